"""Lecture 13: snapshots of a bank, after Chandy and Lamport.

The idea
    The nodes of a bank send each other money. How much money is there? Whoever asks one node after
    the other may count an amount twice, or miss it while it is on its way. A snapshot is a state of
    all nodes and all channels that could have been there at one moment, taken while the bank works.

The rules (marker rules; a marker is called a token here)
    begin       The node that begins records its balance. Then, before anything else, it sends a
                token into each of its outgoing channels, and records its incoming channels.
    first token A node that gets a token of a snapshot of which it has no record does the same. The
                channel on which the token came is recorded as empty.
    money       An amount that comes on a channel that is being recorded belongs to the state of
                the channel: it left before the sender's record, and comes after the receiver's.
    next tokens The channel on which the token came is complete: nothing more is recorded there.
                With a token from each incoming channel the record of the node is complete.
    Several snapshots can be on their way at the same time. A token names its snapshot, and each
    snapshot has a record of its own.

What is needed
    FIFO channels: FIFO = False shows why (--set FIFO=False).
    No message may be lost.

What is promised
    The cut is consistent: what a record has seen coming, another one has seen leaving.
    The states of the channels are exactly the amounts that were on their way.
    So all balances and all channels of a snapshot together are the money of the bank.

Sources
    Chandy, Lamport: "Distributed Snapshots: Determining Global States of Distributed Systems", ACM
    TOCS 3(1), 1985. [CDK] 14.5.

Messages
    Transfer        money on its way
    SnapshotToken   the token of a snapshot
    Command, Reply  between master, observer and nodes (given, lectures/lecture13_bank/nodes.py)

The devices: the nodes first, then the observer, which begins and collects snapshots, and last the
master. Without a script the nodes send money as they like, and SNAPSHOTS snapshots are taken
meanwhile. With --script FILE the master does what the file says, one command after the other.

Transfers also name the snapshots that their sender has recorded, and tokens say how many transfers
went before them (Lai and Yang). On FIFO channels this changes nothing; without, it saves the sums.

    python3 exercise_runner.py --lecture 13 --algorithm Bank --type async --devices 5
"""

from collections import defaultdict
from dataclasses import dataclass, field

from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from lectures.lecture13_bank.nodes import Command, Node, Observer, Record, Reply
from lectures.lecture13_bank.script_runner import Master

__all__ = ["Bank", "BankNode", "Command", "Record", "Reply", "SnapshotToken", "Transfer"]

BALANCE = 1000  # of each node at the start
TRANSFERS = 10  # how often each node sends money
SNAPSHOTS = 3  # how many snapshots are taken; the grader reads this
SCRIPT = ""  # the text of a script; --script FILE sets it; the grader reads this
FIFO = True  # whether channels keep the order of messages; the grader reads this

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


class Transfer(MessageStub):  # the grader reads this
    """An amount of money on its way."""

    def __init__(self, sender: int, destination: int, amount: int, after=()):
        super().__init__(sender, destination)
        self.amount = amount
        self.after = list(after)  # the snapshots that the sender had recorded

    def __str__(self):
        return f"Transfer {self.source} -> {self.destination}: {self.amount}"


class SnapshotToken(MessageStub):
    """All that I have sent before this token belongs to the time before my record."""

    def __init__(self, sender: int, destination: int, snapshot: int, transfers: int = 0):
        super().__init__(sender, destination)
        self.snapshot = snapshot
        self.transfers = transfers  # how many went into this channel before the token

    def __str__(self):
        return f"SnapshotToken {self.source} -> {self.destination}: snapshot {self.snapshot}"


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
    """A node of the bank.

    self.balance            the money that is here
    self.others             the other nodes; there is a channel to each, and one from each
    self.record(snapshot)   writes down the balance, and opens all incoming channels. From then on
    self.records[snapshot]  is the record:
        .balance            the balance that was written down
        .channels[source]   the list of the amounts that were on their way from `source`
        .open               the set of the nodes whose channels are still being recorded
    """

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


class Bank:
    """Decides by index what a device is: the nodes, then the observer, then the master."""

    node = BankNode  # the class of the nodes

    def __new__(cls, index: int, number_of_devices: int, medium: Medium):
        if index == number_of_devices - 1:
            return Master(
                index,
                number_of_devices,
                medium,
                observer=number_of_devices - 2,
                script=SCRIPT,
                balance=BALANCE,
                transfers=TRANSFERS,
                snapshots=SNAPSHOTS,
            )
        if index == number_of_devices - 2:
            return Observer(index, number_of_devices, medium)
        return cls.node(index, number_of_devices, medium)
