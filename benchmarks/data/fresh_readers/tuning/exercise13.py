"""Lecture 13: Chandy-Lamport snapshots of a bank.

The bank's nodes keep sending each other money. If you ask for their balances one at a time, you may
count an amount twice or miss it while it is in transit. A snapshot counts all the money correctly
without stopping the bank.

Transfers also name the snapshots that their sender has recorded, and tokens say how many transfers
went before them (Lai and Yang). On FIFO channels this changes nothing; without, it saves the sums.

Run it:
    python3 exercise_runner.py --lecture 13 --algorithm Bank --type async --devices 5

The rules and tasks are in docs/lectures/13.md.
The messages, the observer and the master are provided in lectures/lecture13_bank/.
"""

from collections import defaultdict
from dataclasses import dataclass, field

from emulators.api.students import Medium, MessageStub
from lectures.lecture13_bank import given
from lectures.lecture13_bank.given import BaseBank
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

# Scripts to try: SCRIPT = one of these.
ALL_IN_CHANNELS = """
StartMaster
CreateNode 1 0
CreateNode 2 150
Send 2 1 150
BeginSnapshot 1
ReceiveAll
CollectState
PrintSnapshot
"""
TWO_AT_ONCE = """
StartMaster
CreateNode 1 100
CreateNode 2 100
Send 1 2 10
Send 2 1 20
BeginSnapshot 1
BeginSnapshot 2
ReceiveAll
CollectState 1
PrintSnapshot 1
CollectState 2
PrintSnapshot 2
"""
NEVER_HAPPENED = """
StartMaster
CreateNode 1 100
CreateNode 2 100
BeginSnapshot 1
Send 1 2 10
Send 2 1 20
ReceiveAll
CollectState
PrintSnapshot
"""


class Transfer(given.Transfer):
    def __init__(self, sender: int, destination: int, amount: int, after=()):
        super().__init__(sender, destination, amount)
        self.after = list(after)  # the snapshots that the sender had recorded


class SnapshotToken(given.SnapshotToken):
    def __init__(self, sender: int, destination: int, snapshot: int, transfers: int = 0):
        super().__init__(sender, destination, snapshot)
        self.transfers = transfers  # how many went into this channel before the token


@dataclass
class Tap:
    """The recording of one incoming channel for one snapshot."""

    seen: int  # the transfers that have come, of those sent before the sender's record
    due: int | None = None  # how many there are; the token tells

    @property
    def is_complete(self) -> bool:
        return self.due is not None and self.seen >= self.due


@dataclass
class Link:
    """The two channels between this node and another one."""

    sent: int = 0
    received: int = 0
    taps: dict[int, Tap] = field(default_factory=dict)  # by snapshot


class BankNode(Node):
    """A bank node with a channel to and from each node in `self.others`."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.links: dict[int, Link] = defaultdict(Link)

    def send_money(self, destination: int, amount: int):
        self.balance -= amount
        self.links[destination].sent += 1
        self.medium.send(Transfer(self.index, destination, amount, self.records))

    def handle(self, message: MessageStub):
        """Handle what comes out of a channel."""
        handlers = {Transfer: self.receive_money, SnapshotToken: self.receive_token}
        if handler := handlers.get(type(message)):
            handler(message)

    def receive_money(self, message: Transfer):
        for snapshot in message.after:
            self.begin_snapshot(snapshot)
        link = self.links[message.source]
        for snapshot, tap in link.taps.items():
            if snapshot not in message.after:
                tap.seen += 1
                self.records[snapshot].channels[message.source].append(message.amount)
        link.received += 1
        self.balance += message.amount
        self.close_taps(message.source)

    def begin_snapshot(self, snapshot: int):
        if snapshot in self.records:
            return
        self.record(snapshot)
        for other in sorted(self.others, reverse=True):
            link = self.links[other]
            link.taps[snapshot] = Tap(seen=link.received)
            self.medium.send(SnapshotToken(self.index, other, snapshot, link.sent))

    def receive_token(self, message: SnapshotToken):
        self.begin_snapshot(message.snapshot)
        if tap := self.links[message.source].taps.get(message.snapshot):
            tap.due = message.transfers
        self.close_taps(message.source)

    def close_taps(self, source: int):
        taps = self.links[source].taps
        for snapshot in [snapshot for snapshot, tap in taps.items() if tap.is_complete]:
            del taps[snapshot]
            self.records[snapshot].open.discard(source)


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
