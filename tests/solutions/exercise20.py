"""Lecture 20, reference solution: three replicated data types, anti-entropy, and sloppy quorums.

Each `merge` takes the least upper bound of two states, and each update makes a state larger. So
replicas that have seen the same updates have the same state, in whatever order and however often
they have merged. [Shapiro, Preguiça, Baquero, Zawirski: Conflict-free Replicated Data Types, 2011.]
"""

import random
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Any, NamedTuple

from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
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

GOSSIP_EVERY = 0.5  # seconds
PATIENCE = 0.4  # seconds after which a client asks again, and asks the stand-ins


class Counter(BaseCounter):
    """Counter with two totals for each replica. Only that replica changes them, upwards."""

    def __init__(self, index: int, number_of_replicas: int) -> None:
        super().__init__(index, number_of_replicas)
        self.ups = [0] * number_of_replicas
        self.downs = [0] * number_of_replicas

    def increment(self, amount: int) -> None:
        self.ups[self.index] += amount

    def decrement(self, amount: int) -> None:
        self.downs[self.index] += amount

    def value(self) -> int:
        return sum(self.ups) - sum(self.downs)

    def merge(self, other: "Counter") -> None:
        self.ups = list(map(max, self.ups, other.ups))
        self.downs = list(map(max, self.downs, other.downs))


class Register(BaseRegister):
    """Register whose writes are ordered by a Lamport clock, and then by their replicas."""

    def __init__(self, index: int, number_of_replicas: int) -> None:
        super().__init__(index, number_of_replicas)
        self.stamp = (0, 0)
        self.content: str | None = None

    def write(self, value: str) -> None:
        self.stamp = (self.stamp[0] + 1, self.index)
        self.content = value

    def value(self) -> str | None:
        return self.content

    def merge(self, other: "Register") -> None:
        if other.stamp > self.stamp:
            self.stamp, self.content = other.stamp, other.content


class ORSet(BaseSet):
    """Set in which each add has a tag of its own, and a remove leaves tombstones of tags."""

    def __init__(self, index: int, number_of_replicas: int) -> None:
        super().__init__(index, number_of_replicas)
        self.adds = 0
        self.added: set[tuple[str, tuple[int, int]]] = set()
        self.removed: set[tuple[str, tuple[int, int]]] = set()

    def add(self, element: str) -> None:
        self.adds += 1
        self.added.add((element, (self.index, self.adds)))

    def remove(self, element: str) -> None:
        self.removed |= {pair for pair in self.added if pair[0] == element}

    def value(self) -> set[str]:
        return {element for element, _ in self.added - self.removed}

    def merge(self, other: "ORSet") -> None:
        self.added |= other.added
        self.removed |= other.removed


class AntiEntropy(Replica):
    """Replica that sends its data to a random other one, again and again."""

    def run(self) -> None:
        self.medium.set_timer(random.uniform(0, GOSSIP_EVERY), self.gossip)
        while True:
            message = self.medium.wait_for_message()
            self.data.merge(message.data)

    def gossip(self) -> None:
        partner = random.choice(self.medium.neighbors)
        self.medium.send(State(self.index, partner, self.data))
        self.medium.set_timer(GOSSIP_EVERY, self.gossip)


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


# -- sloppy quorums [DeCandia and others: Dynamo, 2007]


class Version(NamedTuple):
    """A value with its version vector: how many writes of each device it includes."""

    value: str
    vector: tuple[int, ...]

    def __repr__(self) -> str:
        return f"{self.value} {self.vector[len(HOME + STAND_INS) :]}"

    def replaces(self, other: "Version") -> bool:
        pairs = zip(self.vector, other.vector, strict=True)
        return self != other and all(mine >= theirs for mine, theirs in pairs)


def siblings(versions: Iterable[Version]) -> list[Version]:
    """Return the versions that no other one replaces."""
    known = set(versions)
    return sorted(old for old in known if not any(new.replaces(old) for new in known))


@dataclass
class Message(MessageStub):
    source: int
    destination: int


@dataclass
class Fetch(Message):
    """Which versions do you hold?"""

    request: int


@dataclass
class Store(Message):
    """Keep this version. A stand-in keeps it for the home nodes in `hint`."""

    request: int
    version: Version
    hint: list[int]


@dataclass
class Answer(Message):
    """Answer to Fetch and Store: the versions that a node holds."""

    request: int
    versions: list[Version]


@dataclass
class Offer(Message):
    """Versions for a home node, from another one or from a stand-in."""

    versions: list[Version]


@dataclass
class Taken(Message):
    """Answer to the Offer of a stand-in, which may now forget these versions."""

    versions: list[Version]


class Node(StorageNode):
    """A home node, which keeps the siblings, or a stand-in, which hands them off."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.versions: list[Version] = []
        self.partners = {home for home in HOME if home != index} if index in HOME else set()

    def value(self) -> set[str]:
        return {version.value for version in self.versions}

    def run(self) -> None:
        self.offer()
        while True:
            self.handle(self.medium.wait_for_message())

    def offer(self) -> None:
        for home in sorted(self.partners) if self.versions else ():
            self.medium.send(Offer(self.index, home, self.versions))
        self.medium.set_timer(2 * GOSSIP_EVERY, self.offer)

    def handle(self, message: Any) -> None:
        if isinstance(message, Store):
            self.keep([message.version])
            self.partners.update(message.hint)
        if isinstance(message, (Fetch, Store)):
            self.medium.send(Answer(self.index, message.source, message.request, self.versions))
        elif isinstance(message, Offer):
            self.keep(message.versions)
            if message.source in STAND_INS:
                self.medium.send(Taken(self.index, message.source, message.versions))
        elif isinstance(message, Taken):
            self.versions = [held for held in self.versions if held not in message.versions]

    def keep(self, versions: list[Version]) -> None:
        self.versions = siblings(self.versions + versions)


class Client(Shopper):
    """A client that coordinates its own reads and writes."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.context = [0] * number_of_devices
        self.request = 0

    def get(self) -> set[str]:
        answers = self.ask(R, lambda node, _: Fetch(self.index, node, self.request))
        found = siblings(version for answer in answers for version in answer.versions)
        for version in found:
            self.context = list(map(max, self.context, version.vector))
        return {version.value for version in found}

    def put(self, value: str) -> None:
        self.context[self.index] += 1
        version = Version(value, tuple(self.context))
        self.ask(W, lambda node, hint: Store(self.index, node, self.request, version, hint))

    def ask(self, quorum: int, question: Callable[[int, list[int]], MessageStub]) -> list[Answer]:
        """Ask the home nodes, and later the stand-ins too, until enough nodes have answered."""
        self.request += 1
        answers: dict[int, Answer] = {}
        nodes: tuple[int, ...] = HOME
        while len(answers) < quorum:
            silent = [home for home in HOME if home not in answers]
            for node in nodes:
                if node not in answers:
                    self.medium.send(question(node, silent if node in STAND_INS else []))
            while len(answers) < quorum and (answer := self.medium.wait_for_message(PATIENCE)):
                if answer.request == self.request:
                    answers[answer.source] = answer
            nodes = HOME + STAND_INS
        return list(answers.values())


class Dynamo(System):
    roles = {Node: 5, Client: ...}
