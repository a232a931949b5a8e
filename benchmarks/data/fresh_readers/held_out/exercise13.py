"""Lecture 13: Chandy-Lamport snapshots of a bank.

The bank's nodes keep sending each other money. If you ask for their balances one at a time, you may
count an amount twice or miss it while it is in transit. A snapshot counts all the money correctly
without stopping the bank.

A node keeps a ledger of what comes in while it records. The token that completes a channel copies
the part of the ledger since the cut into the record.

Run it:
    python3 exercise_runner.py --lecture 13 --algorithm Bank --type async --devices 5

The rules and tasks are in docs/lectures/13.md.
The messages, the observer and the master are provided in lectures/lecture13_bank/.
"""

from emulators.api.students import Medium, MessageStub
from lectures.lecture13_bank.given import BaseBank, SnapshotToken, Transfer
from lectures.lecture13_bank.nodes import Command, Node, Observer, Record, Reply  # noqa: F401
from lectures.lecture13_bank.script_runner import Master  # noqa: F401

# Keep these names unchanged. The grader depends on them:
# Bank, BankNode, BankNode.begin_snapshot, BankNode.receive_token, BankNode.receive_money,
# BankNode.balance, BankNode.records, Transfer, SnapshotToken, TRANSFERS, SNAPSHOTS, SCRIPT, FIFO
# Keep the imports too.

BALANCE = 1000  # each node's opening balance
TRANSFERS = 10  # the number of transfers per node
SNAPSHOTS = 3  # the number of snapshots to take
SCRIPT = ""  # commands that replace the random transfers and snapshots (task 3)
FIFO = True  # whether each channel delivers its messages in order (task 4)

# Scripts for task 3. To run one: SCRIPT = ALL_IN_CHANNELS
ALL_IN_CHANNELS = """
StartMaster
CreateNode 1 0
CreateNode 2 100
Send 2 1 100
BeginSnapshot 1
ReceiveAll
CollectState
PrintSnapshot
"""
TWO_AT_ONCE = """
StartMaster
CreateNode 1 70
CreateNode 2 30
Send 1 2 5
Send 2 1 8
BeginSnapshot 1
BeginSnapshot 2
ReceiveAll
CollectState 1
PrintSnapshot 1
CollectState 2
PrintSnapshot 2
"""
NEVER_SO = """
StartMaster
CreateNode 1 70
CreateNode 2 30
BeginSnapshot 1
Send 1 2 5
Send 2 1 8
ReceiveAll
CollectState
PrintSnapshot
"""


class BankNode(Node):
    """A bank node with a channel to and from each node in `self.others`."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.ledger: tuple[tuple[int, int], ...] = ()  # (source, amount), while any record is open
        self.bookmarks: dict[int, int] = {}  # open snapshot -> length of the ledger at its cut

    def send_money(self, destination: int, amount: int):
        self.balance -= amount
        self.medium.send(Transfer(self.index, destination, amount))

    def handle(self, message: MessageStub):
        """Handle a message from another node."""
        if isinstance(message, Transfer):
            self.receive_money(message)
        elif isinstance(message, SnapshotToken):
            self.receive_token(message)

    def receive_money(self, message: Transfer):
        self.balance += message.amount
        if self.bookmarks:
            self.ledger += ((message.source, message.amount),)

    def begin_snapshot(self, snapshot: int):
        if snapshot in self.records:
            return
        self.record(snapshot)
        self.bookmarks = {**self.bookmarks, snapshot: len(self.ledger)}
        for other in sorted(self.others, key=lambda other: (other > self.index, -other)):
            self.medium.send(SnapshotToken(self.index, other, snapshot))

    def receive_token(self, message: SnapshotToken):
        snapshot, source = message.snapshot, message.source
        self.begin_snapshot(snapshot)
        record = self.records[snapshot]
        if source not in record.open:
            return
        record.channels = {**record.channels, source: list(self.caught(snapshot, source))}
        record.open = record.open - {source}
        self.bookmarks = {s: at for s, at in self.bookmarks.items() if self.records[s].open}
        if not self.bookmarks:
            self.ledger = ()

    def caught(self, snapshot: int, source: int):
        """Yield the amounts that have come from a node since the cut of a snapshot."""
        for sender, amount in self.ledger[self.bookmarks[snapshot] :]:
            if sender == source:
                yield amount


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
