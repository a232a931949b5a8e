"""Lecture 20: eventual consistency.

Every replica answers its user at once, and tells the others later. docs/lectures/20.md has all
rules and tasks. Begin with `Counter`; `GrowingSet` is a complete example. It lies with all
given code in lectures/lecture20_eventual_consistency/given.py.

A data type has its updates, `value()` and `merge(other)`. Merging must give the same value in any
order, and however often a state arrives. The grader calls these methods, and reads nothing else:
keep in an object what you like. `self.index` is its replica, one of `self.number_of_replicas`.

    python3 exercise_runner.py --lecture 20 --algorithm CounterOnce
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Any, NamedTuple

from emulators.api.students import Medium, MessageStub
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

OFFER_EVERY = 0.7  # seconds between two offers of what is not confirmed
GOSSIP_EVERY = 1.0  # seconds between two rounds of a node
GOSSIP_SOON = 0.1  # the same, after news
SLOPPY_AFTER = 0.3

Tag = tuple[int, int]  # a replica, and the number of its update


class Counter(BaseCounter):
    """Task 1: a ledger of all updates that its replica has seen. An update returns its delta."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.ledger: dict[Tag, int] = {}

    def increment(self, amount: int):
        return self.book(amount)

    def decrement(self, amount: int):
        return self.book(-amount)

    def book(self, amount: int) -> "Counter":
        delta = Counter(self.index, self.number_of_replicas)
        delta.ledger[int(self.index), len(self.ledger)] = amount
        self.merge(delta)
        return delta

    def value(self) -> int:
        return sum(self.ledger.values())

    def merge(self, other: "Counter"):
        self.ledger |= other.ledger


class Register(BaseRegister):
    """Task 2: the end of the longest chain of writes wins; among those, the largest text."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.depth = 0
        self.text = ""

    def write(self, value: str):
        self.depth, self.text = self.depth + 1, value

    def value(self) -> str | None:
        return self.text if self.depth else None

    def merge(self, other: "Register"):
        self.depth, self.text = max((self.depth, self.text), (other.depth, other.text))


class ORSet(BaseSet):
    """Task 3: each add that was seen, and whether it still counts. An update returns its delta."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)
        self.adds: dict[tuple[str, Tag], bool] = {}

    def add(self, element: str):
        return self.change({(element, (int(self.index), len(self.adds))): True})

    def remove(self, element: str):
        return self.change({add: False for add in self.adds if add[0] == element})

    def change(self, adds: dict[tuple[str, Tag], bool]) -> "ORSet":
        delta = ORSet(self.index, self.number_of_replicas)
        delta.adds = adds
        self.merge(delta)
        return delta

    def value(self) -> set[str]:
        return {element for (element, _), counts in self.adds.items() if counts}

    def merge(self, other: "ORSet"):
        for add, counts in other.adds.items():
            self.adds[add] = counts and self.adds.get(add, True)


@dataclass
class Offer(MessageStub):
    """The whole state after so many updates of the sender."""

    updates: int
    data: Any


@dataclass
class Receipt(MessageStub):
    """Confirms an `Offer`, and brings the state of its receiver back."""

    updates: int
    data: Any


class AntiEntropy(Replica):
    """Task 4: pushes each update at once, and offers its state until all have confirmed it."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.updates = 0
        self.confirmed: dict[int, int] = {}
        self.offer_timer = medium.timer(self.offer)

    def updated(self, result: Any):
        self.updates += 1
        if not self.offer_timer.is_running:
            self.offer_timer.start(OFFER_EVERY)
        news = result if isinstance(result, type(self.data)) else self.data
        for other in self.medium.neighbors:
            self.medium.send(State(self.index, other, news))

    def offer(self):
        for other in self.medium.neighbors:
            if self.confirmed.get(other, 0) < self.updates:
                self.offer_timer.start(OFFER_EVERY)
                self.medium.send(Offer(self.index, other, self.updates, self.data))

    def run(self):
        while True:
            message = self.medium.wait_for_message()
            self.data.merge(message.data)
            match message:
                case Offer(source=other, updates=updates):
                    self.medium.send(Receipt(self.index, other, updates, self.data))
                case Receipt(source=other, updates=updates):
                    self.confirmed[other] = max(updates, self.confirmed.get(other, 0))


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


class Version(NamedTuple):
    value: str
    vector: tuple[tuple[int, int], ...]  # pairs of a client and its number

    def replaces(self, other: "Version") -> bool:
        mine = dict(self.vector)
        covers = all(mine.get(client, 0) >= number for client, number in other.vector)
        return covers and self.vector != other.vector


def siblings(versions: Iterable[Version]) -> list[Version]:
    found = sorted(set(versions))
    return [one for one in found if not any(other.replaces(one) for other in found)]


@dataclass
class Get(MessageStub):
    serial: int


@dataclass
class Put(MessageStub):
    serial: int
    version: Version
    hint: list[int]


@dataclass
class Answer(MessageStub):
    serial: int
    versions: list[Version]


@dataclass
class Gossip(MessageStub):
    """Versions for a home node, from another one or from a client that has found it stale."""

    versions: list[Version]


@dataclass
class Handoff(MessageStub):
    versions: list[Version]


@dataclass
class Taken(MessageStub):
    versions: list[Version]


class Node(StorageNode):
    """A home node of the cart, or a stand-in."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.held: dict[Version, list[int]] = {}  # each version, and to whom it is passed on
        self.peers = [node for node in HOME if node != index]
        self.round_timer = medium.timer(self.pass_on)
        self.news_timer = medium.timer(self.pass_on)

    def run(self):
        handlers = {
            Get: self.on_get,
            Put: self.on_put,
            Gossip: self.on_gossip,
            Handoff: self.on_handoff,
            Taken: self.on_taken,
        }
        while True:
            message = self.medium.wait_for_message()
            handlers[type(message)](message)

    def value(self) -> set[str]:
        """Return the values of the versions that this node holds."""
        return {version.value for version in self.held}

    def keep(self, versions: list[Version], targets: list[int]):
        before = self.held
        self.held = {one: before.get(one, targets) for one in siblings([*before, *versions])}
        if self.held != before and not self.news_timer.is_running:
            self.news_timer.start(GOSSIP_SOON)

    def pass_on(self):
        kind = Gossip if self.index in HOME else Handoff
        for node in self.peers:
            if versions := [one for one, targets in self.held.items() if node in targets]:
                self.round_timer.start(GOSSIP_EVERY)
                self.medium.send(kind(self.index, node, versions))

    def on_get(self, get: Get):
        self.medium.send(Answer(self.index, get.source, get.serial, list(self.held)))

    def on_put(self, put: Put):
        self.keep([put.version], self.peers if self.index in HOME else put.hint)
        self.medium.send(Answer(self.index, put.source, put.serial, []))

    def on_gossip(self, gossip: Gossip):
        self.keep(gossip.versions, self.peers)

    def on_handoff(self, handoff: Handoff):
        self.keep(handoff.versions, self.peers)
        self.medium.send(Taken(self.index, handoff.source, handoff.versions))

    def on_taken(self, taken: Taken):
        for version in taken.versions:
            self.held.pop(version, None)


class Client(Shopper):
    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.context: dict[int, int] = {}
        self.serial = 0

    def get(self) -> set[str]:
        answers = self.quorum(R, lambda node, _: Get(self.index, node, self.serial))
        found = siblings(version for versions in answers.values() for version in versions)
        for version in found:
            for client, number in version.vector:
                self.context[client] = max(number, self.context.get(client, 0))
        for node, versions in answers.items():
            if node in HOME and versions != found:  # read repair
                self.medium.send(Gossip(self.index, node, found))
        return {version.value for version in found}

    def put(self, value: str):
        me = int(self.index)
        self.context[me] = self.context.get(me, 0) + 1
        version = Version(value, tuple(sorted(self.context.items())))
        self.quorum(W, lambda node, hint: Put(self.index, node, self.serial, version, hint))

    def quorum(
        self, size: int, question: Callable[[int, list[int]], MessageStub]
    ) -> dict[int, list[Version]]:
        """Ask those that have not answered until so many have, and return the answers."""
        self.serial += 1
        answers: dict[int, list[Version]] = {}

        def ask(nodes: tuple[int, ...] = HOME + STAND_INS):
            retry.start(SLOPPY_AFTER)
            hint = [node for node in HOME if node not in answers]
            for node in nodes:
                if node not in answers:
                    self.medium.send(question(node, hint))

        retry = self.medium.timer(ask)
        ask(HOME)
        while len(answers) < size:
            answer = self.medium.wait_for_message()
            if answer.serial == self.serial:
                answers[answer.source] = answer.versions
        retry.cancel()
        return answers


class Dynamo(System):
    roles = {Node: 5, Client: ...}
