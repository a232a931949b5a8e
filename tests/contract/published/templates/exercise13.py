"""Lecture 13: Chandy-Lamport snapshots of a bank.

The bank's nodes keep sending each other money. If you ask for their balances one at a time, you may
count an amount twice or miss it while it is in transit. A snapshot counts all the money correctly
without stopping the bank.

Complete `begin_snapshot`, `receive_token` and `receive_money` in `BankNode` (task 2).
Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 13 --algorithm Bank --type async --devices 5

The rules and tasks are in docs/lectures/13.md.
The messages, the observer and the master are provided in lectures/lecture13_bank/.
"""

from emulators.api.students import Medium, MessageStub, todo
from lectures.lecture13_bank.given import BaseBank, SnapshotToken, Transfer
from lectures.lecture13_bank.nodes import Command, Node, Observer, Record, Reply
from lectures.lecture13_bank.script_runner import Master

# Keep these names unchanged. The grader depends on them:
# Bank, BankNode, BankNode.begin_snapshot, BankNode.receive_token, BankNode.receive_money,
# BankNode.balance, BankNode.records, Transfer, SnapshotToken, TRANSFERS, SNAPSHOTS, SCRIPT, FIFO
# Keep the imports too.

BALANCE = 1000  # each node's opening balance
TRANSFERS = 10  # the number of transfers per node
SNAPSHOTS = 3  # the number of snapshots to take
SCRIPT = ""  # commands that replace the random transfers and snapshots (task 3)
FIFO = True  # whether each channel delivers its messages in order (task 4)


class BankNode(Node):
    """A bank node with a channel to and from each node in `self.others`."""

    def begin_snapshot(self, snapshot: int):
        """Start a snapshot. `snapshot` is the number that identifies it."""
        # TODO (task 2, rule 1): `self.record(snapshot)` creates `self.records[snapshot]`.
        todo("BankNode.begin_snapshot: record the balance and send the tokens")

    def receive_token(self, message: SnapshotToken):
        # TODO (task 2, rules 2 and 4): `record.open` is the set of nodes whose channels are still
        # being recorded.
        todo("BankNode.receive_token: start a record if needed and complete the token's channel")

    def receive_money(self, message: Transfer):
        self.balance += message.amount
        # TODO (task 2, rules 3 and 5): `record.channels` maps each sender to a list of amounts.
        todo("BankNode.receive_money: record the money that was in transit")

    # The rest of this file is provided.

    def send_money(self, destination: int, amount: int):
        self.balance -= amount
        self.medium.send(Transfer(self.index, destination, amount))

    def handle(self, message: MessageStub):
        """Handle a message from another node."""
        if isinstance(message, Transfer):
            self.receive_money(message)
        elif isinstance(message, SnapshotToken):
            self.receive_token(message)


class Bank(BaseBank):
    """The last two devices are the observer and the master. The rest are bank nodes."""

    node = BankNode

    @staticmethod
    def master_settings():
        return {
            "balance": BALANCE,
            "transfers": TRANSFERS,
            "snapshots": SNAPSHOTS,
            "script": SCRIPT,
        }
