"""Lecture 20: eventual consistency.

Every replica answers its user at once, and tells the others later. docs/lectures/20.md has all
rules and tasks. Begin with `Counter`; `GrowingSet` is a complete example. It lies with all
given code in lectures/lecture20_eventual_consistency/given.py.

A data type has its updates, `value()` and `merge(other)`. Merging must give the same value in any
order, and however often a state arrives. The grader calls these methods, and reads nothing else:
keep in an object what you like. `self.index` is its replica, one of `self.number_of_replicas`.

    python3 exercise_runner.py --lecture 20 --algorithm CounterOnce
"""

from dataclasses import dataclass
from itertools import count, cycle

from emulators.api.students import MessageStub
from emulators.Medium import Medium
from emulators.System import System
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

PERIOD = 1.9  # seconds between two exchanges
PATIENCE = 0.95  # seconds after which a client asks again


def arrivals(medium: Medium, seconds: float):
    """Yield the messages that come within so many seconds."""
    deadline = medium.now + seconds
    while (left := deadline - medium.now) > 1e-6:
        if (message := medium.wait_for_message(left)) is not None:
            yield message


def largest(one: dict, other: dict) -> dict:
    """Return the larger number for each key."""
    return {key: max(one.get(key, 0), other.get(key, 0)) for key in one | other}


class Counter(BaseCounter):
    """Task 1: a counter that shows the sum of all updates that its replica has seen."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.steps = ((),) * number_of_replicas  # by replica: its updates, in order

    def increment(self, amount: int):
        self.note(amount)

    def decrement(self, amount: int):
        self.note(-amount)

    def note(self, step: int):
        self.steps = tuple(
            (*steps, step) if replica == self.index else steps
            for replica, steps in enumerate(self.steps)
        )

    def value(self) -> int:
        return sum(map(sum, self.steps))

    def merge(self, other: "Counter"):
        self.steps = tuple(max(pair, key=len) for pair in zip(self.steps, other.steps, strict=True))


class Register(BaseRegister):
    """Task 2: a register in which the last writer wins. It is None before the first write."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.writes = frozenset()  # (how many writes it had seen, -replica, value)

    def write(self, value: str):
        self.writes |= {(len(self.writes), -self.index, value)}

    def value(self) -> str | None:
        return max(self.writes)[2] if self.writes else None

    def merge(self, other: "Register"):
        self.writes |= other.writes


class ORSet(BaseSet):
    """Task 3: a set in which a remove undoes only the adds that its replica has seen."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.added = {}  # by (element, replica): how often it has added it
        self.undone = {}  # and how many of these adds are undone

    def add(self, element: str):
        key = (element, self.index)
        self.added = {**self.added, key: self.added.get(key, 0) + 1}

    def remove(self, element: str):
        seen = {key: adds for key, adds in self.added.items() if key[0] == element}
        self.undone = self.undone | seen

    def value(self) -> set[str]:
        return {key[0] for key, adds in self.added.items() if adds > self.undone.get(key, 0)}

    def merge(self, other: "ORSet"):
        self.added = largest(self.added, other.added)
        self.undone = largest(self.undone, other.undone)


class Pull(MessageStub):
    """Send me your data."""


class AntiEntropy(Replica):
    """Task 4: a replica that pulls from all others, and merges once in each period."""

    def run(self):
        while True:
            for other in self.medium.neighbors:
                self.medium.send(Pull(self.index, other))
            for data in reversed(tuple(self.states())):
                self.data.merge(data)

    def states(self):
        """Yield the data that comes in one period, and answer those who pull."""
        for message in arrivals(self.medium, PERIOD):
            if isinstance(message, State):
                yield message.data
            else:
                self.medium.send(State(self.index, message.source, self.data))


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


# A version is (value, vector), and a vector a sorted tuple of (client, number).


@dataclass
class Query(MessageStub):
    """From a client: a put has a version to keep, a get has none."""

    number: int
    version: tuple | None
    hint: tuple


@dataclass
class Found(MessageStub):
    """The answer to a `Query`; for a get, with the versions of the node."""

    number: int
    versions: tuple


@dataclass
class Offer(MessageStub):
    """Versions for a home node."""

    versions: tuple


@dataclass
class Taken(MessageStub):
    """A home node confirms these versions to a stand-in."""

    versions: tuple


def replaces(one: tuple, other: tuple) -> bool:
    numbers = dict(one[1])
    return one[1] != other[1] and all(numbers.get(who, 0) >= number for who, number in other[1])


def siblings(*versions: tuple) -> tuple:
    return tuple(sorted({old for old in versions if not any(replaces(v, old) for v in versions)}))


class Node(StorageNode):
    """A home node of the cart, or a stand-in."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.held = {}  # for each version, the home nodes for which it is kept

    def run(self):
        for partner in cycle(home for home in HOME if home != self.index):
            for message in arrivals(self.medium, PERIOD):
                self.handle(message)
            if self.index in STAND_INS:
                for home in HOME:
                    self.offer(home, tuple(v for v, hint in self.held.items() if home in hint))
            else:
                self.offer(partner, tuple(self.held))

    def offer(self, home: int, versions: tuple):
        if versions:
            self.medium.send(Offer(self.index, home, versions))

    def keep(self, versions: tuple, hint: tuple = ()):
        held = dict.fromkeys(versions, hint) | self.held
        self.held = {version: held[version] for version in siblings(*held)}

    def handle(self, message):
        match message:
            case Query(number=number, version=None):
                self.medium.send(Found(self.index, message.source, number, tuple(self.held)))
            case Query(number=number, version=version, hint=hint):
                self.keep((version,), hint)
                self.medium.send(Found(self.index, message.source, number, ()))
            case Offer(versions=versions):
                self.keep(versions)
                if message.source in STAND_INS:
                    self.medium.send(Taken(self.index, message.source, versions))
            case Taken(versions=versions):
                self.held = {v: hint for v, hint in self.held.items() if v not in versions}

    def value(self) -> set[str]:
        """Return the values of the versions that this node holds."""
        return {value for value, _ in self.held}


class Client(Shopper):
    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.context = {}
        self.number = 0

    def get(self) -> set[str]:
        found = siblings(*self.quorum(R, None))
        for _, vector in found:
            self.context = largest(self.context, dict(vector))
        return {value for value, _ in found}

    def put(self, value: str):
        self.context = {**self.context, self.index: self.context.get(self.index, 0) + 1}
        self.quorum(W, (value, tuple(sorted(self.context.items()))))

    def quorum(self, size: int, version: tuple | None) -> tuple:
        """Ask until so many nodes have answered, and return the versions in their answers."""
        self.number += 1
        answers = {}
        for attempt in count():
            hint = tuple(home for home in HOME if home not in answers)
            for node in (*STAND_INS, *hint) if attempt else hint:
                if node not in answers:
                    self.medium.send(Query(self.index, node, self.number, version, hint))
            for message in arrivals(self.medium, PATIENCE):
                if message.number == self.number:
                    answers = {message.source: message.versions, **answers}
                    if len(answers) == size:
                        return sum(answers.values(), ())


class Dynamo(System):
    roles = {Node: 5, Client: ...}
