"""Lecture 20 without the bonus, with a helper class, named tuples and comprehensions."""

from typing import NamedTuple

from lectures.lecture20_eventual_consistency.given import (
    BaseCounter,
    BaseRegister,
    BaseSet,
    Replica,
    SendOnce,
    State,
)


class Tallies:
    """A number for each replica, which only grows."""

    def __init__(self, size: int):
        self.slots = [0] * size

    def bump(self, replica: int, amount: int):
        self.slots[replica] += amount

    def absorb(self, other: "Tallies"):
        self.slots = [max(pair) for pair in zip(self.slots, other.slots, strict=True)]


class Counter(BaseCounter):
    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.up, self.down = Tallies(number_of_replicas), Tallies(number_of_replicas)

    def increment(self, amount: int):
        self.up.bump(self.index, amount)

    def decrement(self, amount: int):
        self.down.bump(self.index, amount)

    def value(self) -> int:
        return sum(self.up.slots) - sum(self.down.slots)

    def merge(self, other: "Counter"):
        self.up.absorb(other.up)
        self.down.absorb(other.down)


class Write(NamedTuple):
    clock: int
    writer: int
    text: str | None


class Register(BaseRegister):
    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.latest = Write(0, -1, None)

    def write(self, value: str):
        self.latest = Write(self.latest.clock + 1, self.index, value)

    def value(self) -> str | None:
        return self.latest.text

    def merge(self, other: "Register"):
        self.latest = max(self.latest, other.latest, key=lambda write: (write.clock, write.writer))


class ORSet(BaseSet):
    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.serial = 0
        self.born = set()
        self.buried = set()

    def add(self, element: str):
        self.serial += 1
        self.born.add((element, self.index, self.serial))

    def remove(self, element: str):
        self.buried |= {tag for tag in self.born if tag[0] == element}

    def value(self) -> set[str]:
        return {tag[0] for tag in self.born - self.buried}

    def merge(self, other: "ORSet"):
        self.born |= other.born
        self.buried |= other.buried


class AntiEntropy(Replica):
    def run(self):
        peers = [peer for peer in self.medium.ids if peer != self.index]
        due = self.medium.now
        while True:
            if self.medium.now >= due:
                for peer in peers:
                    self.medium.send(State(self.index, peer, self.data))
                due = self.medium.now + 1
            if message := self.medium.wait_for_message(max(due - self.medium.now, 0.01)):
                self.data.merge(message.data)


# Do not change the code below. It sets up the devices for each task.


class CounterOnce(SendOnce):
    data_type = Counter


class RegisterOnce(SendOnce):
    data_type = Register


class SetOnce(SendOnce):
    data_type = ORSet


class SharedCounter(AntiEntropy):
    data_type = Counter


class SharedRegister(AntiEntropy):
    data_type = Register


class SharedSet(AntiEntropy):
    data_type = ORSet
