"""Lecture 13, with `match`, comprehensions and a helper class for the rules."""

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


class Transfer(MessageStub):  # the grader reads this
    """An amount of money on its way."""

    def __init__(self, sender: int, destination: int, amount: int):
        super().__init__(sender, destination)
        self.amount = amount

    def __str__(self):
        return f"Transfer {self.source} -> {self.destination}: {self.amount}"


class SnapshotToken(MessageStub):
    """All that I have sent before this token belongs to the time before my record."""

    def __init__(self, sender: int, destination: int, snapshot: int):
        super().__init__(sender, destination)
        self.snapshot = snapshot

    def __str__(self):
        return f"SnapshotToken {self.source} -> {self.destination}: snapshot {self.snapshot}"


class Recorder:
    """The rules for the channels of one node."""

    def __init__(self, node):
        self.node = node

    def listening_to(self, source):
        return [record for record in self.node.records.values() if source in record.open]

    def knows(self, snapshot):
        return snapshot in self.node.records

    def close(self, snapshot, source):
        self.node.records[snapshot].open -= {source}


class BankNode(Node):
    def send_money(self, destination: int, amount: int):
        self.balance -= amount
        self.medium.send(Transfer(self.index, destination, amount))

    def handle(self, message: MessageStub):
        rules = Recorder(self)
        match message:
            case Transfer(source=source, amount=amount):
                self.balance += amount
                for record in rules.listening_to(source):
                    record.channels[source] += [amount]
            case SnapshotToken(source=source, snapshot=snapshot):
                if not rules.knows(snapshot):
                    self.begin_snapshot(snapshot)
                rules.close(snapshot, source)

    def begin_snapshot(self, snapshot: int):
        self.record(snapshot)
        tokens = [SnapshotToken(self.index, other, snapshot) for other in self.others]
        for token in tokens:
            self.medium.send(token)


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
