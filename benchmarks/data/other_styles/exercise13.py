"""Lecture 13, with `match`, comprehensions and a helper class for the rules."""

from emulators.api.students import MessageStub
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
