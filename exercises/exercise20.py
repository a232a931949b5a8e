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

    def increment(self, amount: int):
        todo("Counter.increment: count up")

    def decrement(self, amount: int):
        todo("Counter.decrement: count down")

    def value(self) -> int:
        return 0  # TODO

    def merge(self, other: "Counter"):
        todo("Counter.merge: take in the updates that the other one has seen, each once")


class Register(BaseRegister):
    """Task 2: a register in which the last writer wins. It is None before the first write."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)

    def write(self, value: str):
        todo("Register.write: replace every write that this replica has seen")

    def value(self) -> str | None:
        return None  # TODO

    def merge(self, other: "Register"):
        todo("Register.merge: keep the later write")


class ORSet(BaseSet):
    """Task 3: a set in which a remove undoes only the adds that its replica has seen."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)

    def add(self, element: str):
        todo("ORSet.add: add the element, also if it is there or was removed")

    def remove(self, element: str):
        todo("ORSet.remove: undo the adds of the element that this replica has seen, if any")

    def value(self) -> set[str]:
        return set()  # TODO

    def merge(self, other: "ORSet"):
        todo("ORSet.merge: take in the adds and removes that the other one has seen")


class AntiEntropy(Replica):
    """Task 4: a replica that catches up with the others, whatever was lost.

    `self.data` is an object of any data type; here it is a `GrowingSet`. The user updates it while
    you wait. `State(self.index, destination, self.data)` is a message with a copy of it.
    """

    def run(self):
        todo("AntiEntropy.run: exchange data with the other replicas, and merge what arrives")
        while True:
            self.medium.wait_for_message()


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


class Node(StorageNode):
    """A home node of the cart, or a stand-in."""

    def run(self):
        todo("Node.run: store versions, answer clients, and pass versions on to the home nodes")
        while True:
            self.medium.wait_for_message()

    def value(self) -> set[str]:
        """Return the values of the versions that this node holds."""
        return set()  # TODO


class Client(Shopper):
    def get(self) -> set[str]:
        todo("Client.get: ask R nodes, and return the values of the siblings")
        return set()

    def put(self, value: str):
        todo("Client.put: store a new version on W nodes")


class Dynamo(System):
    roles = {Node: 5, Client: ...}
