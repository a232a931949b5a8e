from exercises.exercise13 import *
from exercises.exercise13 import Bank as GivenBank
from lectures.lecture13_bank.nodes import Node


class Note:
    # what the node keeps for one snapshot; the channels follow from the journal
    def __init__(self, node, balance):
        self.balance = balance
        self.start = {i: len(node.journal[i]) for i in node.others}
        self.channels = {i: [] for i in node.others}
        self.open = list(node.others)


class MyNode(Node):
    """Writes a journal of all money that came; a channel is a piece of it."""

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.journal = {i: [] for i in self.medium().ids()}

    def send_money(self, destination, amount):
        self.balance = self.balance - amount
        self.medium().send(Transfer(self.index(), destination, amount))

    def handle(self, m):
        if hasattr(m, "amount"):
            self.balance = self.balance + m.amount
            self.journal[m.source].append(m.amount)
            return
        if self.records.get(m.snapshot) is None:
            self.begin_snapshot(m.snapshot)
        note = self.records[m.snapshot]
        came = self.journal[m.source]
        note.channels[m.source] = came[note.start[m.source] :]
        note.open.remove(m.source)

    def begin_snapshot(self, snapshot):
        for i in reversed(self.medium().ids()):
            if i != self.index():  # observer and master get one, too: they do not mind
                self.medium().send(SnapshotToken(self.index(), i, snapshot))
        self.records[snapshot] = Note(self, self.balance)


class Bank(GivenBank):
    node = MyNode
