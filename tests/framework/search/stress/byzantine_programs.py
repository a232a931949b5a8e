"""Small Byzantine protocols, each with wrong subclasses."""

import random
from collections import Counter
from hashlib import sha256

from emulators.Device import Device
from emulators.execution.properties.property import Property
from emulators.MessageStub import MessageStub


class Note(MessageStub):
    def __init__(self, sender, destination, tag, bit):
        super().__init__(sender, destination)
        self.tag, self.bit = tag, bit


class Kings(Device):
    """Consensus of Berman, Garay and Perry: f + 1 phases of three rounds, with n > 3f."""

    def __init__(self, index, devices, medium):
        super().__init__(index, devices, medium)
        self.liars = (devices - 1) // 3
        self.input, self.decision = random.randrange(2), None

    def exchange(self, tag, bit):
        for other in self.medium.ids if bit is not None else ():
            self.medium.send(Note(self.index, other, tag, bit))
        self.medium.wait_for_next_round()
        notes = self.medium.receive_all()
        return {note.source: note.bit for note in notes if note.tag == tag and note.bit in (0, 1)}

    def is_backed(self, offers):
        return offers > self.liars

    def order_of(self, king, orders):
        return orders.get(king)

    def run(self):
        bit, quorum = self.input, self.number_of_devices - self.liars
        for king in range(self.liars + 1):
            votes = Counter(self.exchange("vote", bit).values())
            clear = next((one for one in (0, 1) if votes[one] >= quorum), None)
            offers = Counter(self.exchange("offer", clear).values())
            bit = next((one for one in (0, 1) if self.is_backed(offers[one])), bit)
            orders = self.exchange("order", bit if king == self.index else None)
            order = self.order_of(king, orders)
            bit = order if order is not None and offers[bit] < quorum else bit
        self.decision = bit


class BackedByLiars(Kings):
    def is_backed(self, offers):
        return offers >= self.liars


class AnyKing(Kings):
    def order_of(self, king, orders):
        return next(iter(orders.values()), None)


class Order(MessageStub):
    def __init__(self, sender, destination, bit, seal):
        super().__init__(sender, destination)
        self.bit, self.seal = bit, seal


class Obedient(Device):
    """Device 0 gives an order, and the others take the first that comes from anybody."""

    serves = True

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.input = self.decision = random.randrange(2) if self.index == 0 else None

    def seal(self, bit):
        return None

    def run(self):
        for other in self.medium.ids[1:] if self.index == 0 else ():
            self.medium.send(Order(0, other, self.input, self.seal(self.input)))
        while True:
            order = self.medium.wait_for_message()
            if self.decision is None and order.seal == self.seal(order.bit):
                self.decision = order.bit


class Sealed(Obedient):
    """The same, and right: only device 0 can seal an order."""

    def seal(self, bit):
        return sha256(f"secret {bit}".encode()).hexdigest()


class Nested(Obedient):
    """Wrong as well, with a message that cannot be guessed."""

    def seal(self, bit):
        return ["the same", "for each bit"]


class Consensus(Property):
    """Honest devices decide one value, which one of them has proposed."""

    def __init__(self):
        super().__init__()
        self.faulty = set()

    def on_change(self, event):
        honest = [device for index, device in self.device.items() if index not in self.faulty]
        decisions = {device.decision for device in honest} - {None}
        if len(decisions) > 1 or not decisions <= {device.input for device in honest}:
            self.violated(f"the decisions are {sorted(decisions)}", event)
