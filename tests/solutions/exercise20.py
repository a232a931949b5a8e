"""Lecture 20, reference solution: three replicated data types, anti-entropy, and sloppy quorums.

Each `merge` computes the least upper bound of two states, and no update makes a state smaller.
Replicas that have seen the same updates therefore have the same state, no matter how often or in
what order they merge (Shapiro et al., Conflict-free Replicated Data Types, 2011).
"""

import random
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Any, NamedTuple

from emulators.api.students import Medium, MessageStub, System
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

GOSSIP_EVERY = 0.5  # the time between anti-entropy rounds, in seconds
PATIENCE = 0.4  # the time a client waits before retrying, in seconds (rule 12)


def pointwise_max(first: Iterable[int], second: Iterable[int]) -> list[int]:
    return [max(pair) for pair in zip(first, second, strict=True)]


class Counter(BaseCounter):
    """A counter that keeps each replica's total increments and total decrements (rule 1).

    A replica updates only its own totals, which never decrease, so the larger value is newer.
    """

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
        self.ups = pointwise_max(self.ups, other.ups)
        self.downs = pointwise_max(self.downs, other.downs)


class Register(BaseRegister):
    """A register that orders writes by a Lamport clock, breaking ties by index (rule 2)."""

    def __init__(self, index: int, number_of_replicas: int) -> None:
        super().__init__(index, number_of_replicas)
        self.stamp = (0, 0)  # the last write's logical time and replica index
        self.content: str | None = None

    def write(self, value: str) -> None:
        self.stamp = (self.stamp[0] + 1, self.index)
        self.content = value

    def value(self) -> str | None:
        return self.content

    def merge(self, other: "Register") -> None:
        if other.stamp > self.stamp:
            self.stamp = other.stamp
            self.content = other.content


class ORSet(BaseSet):
    """A set in which each add has a unique tag and a remove leaves tombstones (rule 3)."""

    def __init__(self, index: int, number_of_replicas: int) -> None:
        super().__init__(index, number_of_replicas)
        self.adds = 0  # the number of adds made by this replica
        # Both sets hold (element, tag) pairs. A tag is a replica's index and its count of adds.
        self.added: set[tuple[str, tuple[int, int]]] = set()
        self.removed: set[tuple[str, tuple[int, int]]] = set()

    def add(self, element: str) -> None:
        self.adds += 1
        self.added.add((element, (self.index, self.adds)))

    def remove(self, element: str) -> None:
        self.removed |= {(added, tag) for added, tag in self.added if added == element}

    def value(self) -> set[str]:
        return {element for element, _ in self.added - self.removed}

    def merge(self, other: "ORSet") -> None:
        self.added |= other.added
        self.removed |= other.removed


class AntiEntropy(Replica):
    """A replica that keeps sending its state to randomly chosen replicas (rules 5 to 7)."""

    def run(self) -> None:
        # Unlike a timeout, a timer fires on schedule no matter how many messages arrive.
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


# Task 6: sloppy quorums (DeCandia et al., Dynamo, 2007)


class Version(NamedTuple):
    """A value and a version vector that counts each device's puts (rule 8)."""

    value: str
    vector: tuple[int, ...]

    def __repr__(self) -> str:
        client_counters = self.vector[len(HOME + STAND_INS) :]  # The nodes' counters are always 0.
        return f"{self.value} {client_counters}"

    def replaces(self, other: "Version") -> bool:
        pairs = zip(self.vector, other.vector, strict=True)
        return self != other and all(mine >= theirs for mine, theirs in pairs)


def siblings(versions: Iterable[Version]) -> list[Version]:
    """Return the versions that no other version replaces."""
    known = set(versions)
    return sorted(old for old in known if not any(new.replaces(old) for new in known))


@dataclass
class Message(MessageStub):
    """The base class for messages between nodes and clients."""

    source: int
    destination: int


@dataclass
class Fetch(Message):
    """A client's request for the versions that a node holds."""

    request: int


@dataclass
class Store(Message):
    """A client's request to store a version. A stand-in holds it for the home nodes in `hint`."""

    request: int
    version: Version
    hint: list[int]


@dataclass
class Answer(Message):
    """The reply to a `Fetch` or a `Store`, with the versions that the node holds."""

    request: int
    versions: list[Version]


@dataclass
class Offer(Message):
    """Versions for a home node, sent by another home node or by a stand-in."""

    versions: list[Version]


@dataclass
class Taken(Message):
    """The acknowledgment of a stand-in's `Offer`. The stand-in may now forget these versions."""

    versions: list[Version]


class Node(StorageNode):
    """A home node, which keeps the siblings, or a stand-in, which hands them off (rule 13)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.versions: list[Version] = []
        # The home nodes to which this node sends its versions. A stand-in learns them from hints.
        self.partners = set(HOME) - {index} if index in HOME else set()

    def value(self) -> set[str]:
        return {version.value for version in self.versions}

    def appearance(self) -> dict[str, Any]:
        """Show each version with the clients' counters, which tell whether two are concurrent."""
        first_client = len(HOME + STAND_INS)
        cells = {
            (held.value, ",".join(map(str, held.vector[first_client:]))) for held in self.versions
        }
        return {"cells": {"versions": cells}}

    def run(self) -> None:
        self.offer()
        while True:
            self.handle(self.medium.wait_for_message())

    def offer(self) -> None:
        """Send all versions to the partners. This serves as both anti-entropy and handoff."""
        if self.versions:
            for home in sorted(self.partners):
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
            # Keep any versions that arrived after the offer. They are not acknowledged yet.
            self.versions = [held for held in self.versions if held not in message.versions]

    def keep(self, versions: list[Version]) -> None:
        self.versions = siblings(self.versions + versions)


class Client(Shopper):
    """A client that coordinates its own reads and writes (rules 9 to 12)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.context = [0] * number_of_devices  # the highest counters that this client has seen
        self.request = 0  # the number of the current operation

    def get(self) -> set[str]:
        def fetch(node: int, hint: list[int]) -> Fetch:
            return Fetch(self.index, node, self.request)

        answers = self.ask(R, fetch)
        latest = siblings(version for answer in answers for version in answer.versions)
        for version in latest:
            self.context = pointwise_max(self.context, version.vector)
        return {version.value for version in latest}

    def put(self, value: str) -> None:
        self.context[self.index] += 1
        version = Version(value, tuple(self.context))

        def store(node: int, hint: list[int]) -> Store:
            return Store(self.index, node, self.request, version, hint)

        self.ask(W, store)

    def ask(self, quorum: int, make_request: Callable[[int, list[int]], Message]) -> list[Answer]:
        """Ask the home nodes until a quorum has replied. After a timeout, also ask the stand-ins.

        `make_request(node, hint)` returns the message for one node.
        """
        self.request += 1
        answers: dict[int, Answer] = {}  # by node, so that a duplicate does not count twice
        nodes: tuple[int, ...] = HOME
        while len(answers) < quorum:
            silent = [home for home in HOME if home not in answers]
            for node in nodes:
                if node not in answers:
                    hint = silent if node in STAND_INS else []
                    self.medium.send(make_request(node, hint))
            while len(answers) < quorum:
                answer = self.medium.wait_for_message(PATIENCE)
                if answer is None:
                    break
                if answer.request == self.request:
                    answers[answer.source] = answer
            nodes = HOME + STAND_INS
        return list(answers.values())


class Dynamo(System):
    roles = {Node: 5, Client: ...}
