"""Lecture 20: eventual consistency.

Every replica answers its user at once, and tells the others later. docs/lectures/20.md has all
rules and tasks. Begin with `Counter`; `GrowingSet` is a complete example. It lies with all
given code in lectures/lecture20_eventual_consistency/given.py.

A data type has its updates, `value()` and `merge(other)`. Merging must give the same value in any
order, and however often a state arrives. The grader calls these methods, and reads nothing else:
keep in an object what you like. `self.index` is its replica, one of `self.number_of_replicas`.

    python3 exercise_runner.py --lecture 20 --algorithm CounterOnce
"""

# ruff: noqa: F401
from dataclasses import dataclass

from emulators.MessageStub import MessageStub
from emulators.System import System
from emulators.todo import todo
from lectures.lecture20_eventual_consistency.given import (
    HOME,
    STAND_INS,
    BaseCounter,
    BaseRegister,
    BaseSet,
    R,
    Replica,
    SendOnce,
    Shopper,
    State,
    StorageNode,
    W,
)


class Counter(BaseCounter):
    """Task 1: a counter that shows the sum of all updates that its replica has seen."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.up = [0] * number_of_replicas
        self.down = [0] * number_of_replicas

    def increment(self, amount: int):
        self.up[self.index] += amount

    def decrement(self, amount: int):
        self.down[self.index] += amount

    def value(self) -> int:
        return sum(self.up) - sum(self.down)

    def merge(self, other: "Counter"):
        self.up = list(map(max, self.up, other.up))
        self.down = list(map(max, self.down, other.down))


class Register(BaseRegister):
    """Task 2: a register in which the last writer wins. It is None before the first write."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.stamp = (0, 0)
        self.text = None

    def write(self, value: str):
        self.stamp, self.text = (self.stamp[0] + 1, int(self.index)), value

    def value(self) -> str | None:
        return self.text

    def merge(self, other: "Register"):
        if other.stamp > self.stamp:
            self.stamp, self.text = other.stamp, other.text


class ORSet(BaseSet):
    """Task 3: a set in which a remove undoes only the adds that its replica has seen."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.added = set()
        self.removed = set()

    def add(self, element: str):
        self.added.add((element, int(self.index), len(self.added)))

    def remove(self, element: str):
        self.removed |= {tag for tag in self.added if tag[0] == element}

    def value(self) -> set[str]:
        return {tag[0] for tag in self.added - self.removed}

    def merge(self, other: "ORSet"):
        self.added |= other.added
        self.removed |= other.removed


class AntiEntropy(Replica):
    """Task 4: a replica that catches up with the others, whatever was lost.

    `self.data` is an object of any data type; here it is a `GrowingSet`. The user updates it while
    you wait. `State(self.index, destination, self.data)` is a message with a copy of it.
    """

    def run(self):
        self.push()
        while True:
            self.data.merge(self.medium.wait_for_message().data)

    def push(self):
        for other in self.medium.neighbors:
            self.medium.send(State(self.index, other, self.data))
        self.medium.set_timer(1, self.push)


# Each data type with the given SendOnce, and with your AntiEntropy. Leave these six as they are.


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


# Task 6, bonus: sloppy quorums. The messages are yours.


TIMEOUT = 0.5


@dataclass
class Access(MessageStub):
    """A put of the versions, or a get if there are none. A version is (value, vector)."""

    number: int
    versions: list
    hint: list


@dataclass
class Answer(MessageStub):
    number: int
    versions: list


@dataclass
class Sync(MessageStub):
    versions: list


@dataclass
class Taken(MessageStub):
    versions: list


def replaces(new: dict, old: dict) -> bool:
    return new != old and all(new.get(client, 0) >= count for client, count in old.items())


def siblings(versions: list) -> list:
    kept = []
    for version in versions:
        if version not in kept and not any(replaces(v[1], version[1]) for v in versions):
            kept.append(version)
    return kept


class Node(StorageNode):
    """A home node of the cart, or a stand-in."""

    def run(self):
        self.push()
        while True:
            message = self.medium.wait_for_message()
            if isinstance(message, Taken):
                self.versions = [v for v in self.versions if v not in message.versions]
                continue
            self.versions = siblings(self.versions + message.versions)
            if isinstance(message, Access):
                found = [] if message.versions else self.versions
                self.medium.send(Answer(self.index, message.source, message.number, found))
            elif message.source in STAND_INS:
                self.medium.send(Taken(self.index, message.source, message.versions))

    def value(self) -> set[str]:
        """Return the values of the versions that this node holds."""
        return {value for value, _ in self.versions}

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.versions = []

    def push(self):
        for home in HOME:
            if home != self.index and self.versions:
                self.medium.send(Sync(self.index, home, self.versions))
        self.medium.set_timer(1, self.push)


class Client(Shopper):
    def get(self) -> set[str]:
        found = siblings(self.access([], R))
        for _, vector in found:
            for client, count in vector.items():
                self.context[client] = max(count, self.context.get(client, 0))
        return {value for value, _ in found}

    def put(self, value: str):
        me = int(self.index)
        self.context[me] = self.context.get(me, 0) + 1
        self.access([(value, dict(self.context))], W)

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.context = {}
        self.number = 0

    def access(self, versions: list, quorum: int) -> list:
        self.number += 1
        answers, nodes = {}, HOME
        while True:
            hint = [home for home in HOME if home not in answers]
            for node in nodes:
                if node not in answers:
                    self.medium.send(Access(self.index, node, self.number, versions, hint))
            deadline = self.medium.now + TIMEOUT
            while (left := deadline - self.medium.now) > 1e-9:
                message = self.medium.wait_for_message(left)
                if message is not None and message.number == self.number:
                    answers.setdefault(message.source, []).extend(message.versions)
                    if len(answers) >= quorum:
                        return [version for found in answers.values() for version in found]
            nodes = HOME + STAND_INS


class Dynamo(System):
    roles = {Node: 5, Client: ...}
