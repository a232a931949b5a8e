"""Lecture 20: eventual consistency.

Each replica responds to its user immediately and tells the other replicas later. Their copies may
differ for a while, but they must converge without losing an update.

Write three data types that can be merged (tasks 1 to 3) and the protocol that merges them (task 4).
Start with `Counter`. Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 20 --algorithm CounterOnce

The rules and tasks are in docs/lectures/20.md, along with a complete example of a data type.
The base classes and the users are provided in lectures/lecture20_eventual_consistency/given.py.
"""

from dataclasses import dataclass

from emulators.api.students import MessageStub, System, todo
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

# Keep these names, because the grader reads them: all classes and methods in this file, and the
# imported SendOnce. You can add any attributes and methods that you need.


class Counter(BaseCounter):
    """Task 1: a counter whose value is the sum of all updates that it has seen (rule 1).

    In every data type, `self.index` is the index of the replica that owns the object, from 0 to
    `self.number_of_replicas` - 1.
    """

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)

    def increment(self, amount: int):
        todo("Counter.increment: add the amount")

    def decrement(self, amount: int):
        todo("Counter.decrement: subtract the amount")

    def value(self) -> int:
        return 0  # TODO (task 1)

    def merge(self, other: "Counter"):
        todo("Counter.merge: include the other counter's updates, without counting any twice")


class Register(BaseRegister):
    """Task 2: a register in which the last writer wins (rules 2 and 4)."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)

    def write(self, value: str):
        todo("Register.write: replace every write that this replica has seen")

    def value(self) -> str | None:
        return None  # TODO (task 2)

    def merge(self, other: "Register"):
        todo("Register.merge: keep the later write")


class ORSet(BaseSet):
    """Task 3: a set in which a remove undoes only the adds that its replica has seen (rule 3)."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)

    def add(self, element: str):
        todo("ORSet.add: add the element, even if it is already present or was removed before")

    def remove(self, element: str):
        todo("ORSet.remove: undo every add of the element that this replica has seen")

    def value(self) -> set[str]:
        return set()  # TODO (task 3)

    def merge(self, other: "ORSet"):
        todo("ORSet.merge: include the other set's adds and removes")


class AntiEntropy(Replica):
    """Task 4: a replica that catches up with the others, even if messages are lost."""

    def run(self):
        # TODO (task 4, rules 5 to 7): `self.data` is this replica's object, of any data type.
        # `State(self.index, destination, self.data)` is a message that carries a copy of it.
        todo("AntiEntropy.run: exchange states with the other replicas, and merge them")
        while True:
            self.medium.wait_for_message()


class Node(StorageNode):
    """Task 6 (bonus): a home node or a stand-in that stores the cart (rules 8 to 13)."""

    def run(self):
        # TODO (task 6): Define your own messages for the nodes and the clients.
        todo("Node.run: store versions, reply to clients, and send versions to the home nodes")
        while True:
            self.medium.wait_for_message()

    def value(self) -> set[str]:
        """Return the values of the versions that this node holds."""
        return set()  # TODO (task 6)


class Client(Shopper):
    """Task 6 (bonus): a client that reads and writes the cart (rules 9 to 13)."""

    def get(self) -> set[str]:
        todo("Client.get: read from R nodes, and return the values of the siblings")
        return set()

    def put(self, value: str):
        todo("Client.put: store a new version on W nodes")


# The rest of this file is provided, so leave it as it is. It runs each of your data types with
# SendOnce (tasks 1 to 3) and with your AntiEntropy (task 5), and sets up the devices for task 6.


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


class Dynamo(System):
    roles = {Node: 5, Client: ...}
