"""Lecture 13: snapshots of a bank, after Chandy and Lamport.

The nodes of a bank keep sending each other money. If you ask them for their balances one after
another, you may count an amount twice, or miss it while it is in transit. A snapshot counts all the
money correctly, without stopping the bank.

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

# Keep these names, because the grader reads them: Bank, BankNode with its methods, its balance and
# its records, Transfer, SnapshotToken, TRANSFERS, SNAPSHOTS, SCRIPT and FIFO.

BALANCE = 1000  # the opening balance of each node
TRANSFERS = 10  # how many times each node sends money
SNAPSHOTS = 3  # how many snapshots are taken
SCRIPT = ""  # commands that replace the random transfers and snapshots (task 3)
FIFO = True  # whether each channel delivers its messages in order (task 4)


class BankNode(Node):
    """A node of the bank. It has a channel to and from each of the nodes in `self.others`."""

    def begin_snapshot(self, snapshot: int):
        """Start the snapshot with this number."""
        # TODO (task 2, rule 1): `self.record(snapshot)` creates `self.records[snapshot]`.
        todo("BankNode.begin_snapshot: record the balance and send the tokens")

    def receive_token(self, message: SnapshotToken):
        # TODO (task 2, rules 2 and 4): a record's `open` is the set of nodes whose channels are
        # still being recorded.
        todo("BankNode.receive_token: record at the first token, and complete the token's channel")

    def receive_money(self, message: Transfer):
        self.balance += message.amount
        # TODO (task 2, rules 3 and 5): a record's `channels` has a list of amounts for each sender.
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
    """The last two devices are the observer and the master. All the others are nodes."""

    node = BankNode

    @staticmethod
    def master_settings():
        return {
            "balance": BALANCE,
            "transfers": TRANSFERS,
            "snapshots": SNAPSHOTS,
            "script": SCRIPT,
        }
