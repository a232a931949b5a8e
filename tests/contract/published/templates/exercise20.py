"""Lecture 20: eventual consistency.

Each replica responds to its user immediately and propagates updates later. The replicas may
disagree for a while, but they must converge without losing any updates.

Write three mergeable data types (tasks 1 to 3) and a protocol that keeps replicas in sync (task 4).
Start with `Counter`. Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 20 --algorithm CounterOnce

The rules and tasks are in docs/lectures/20.md, along with a complete example of a data type.
The base classes are provided in lectures/lecture20_eventual_consistency/given.py.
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

# Keep these names unchanged. The grader depends on them:
# Counter.increment, Counter.decrement, Counter.value, Counter.merge, Register.write,
# Register.value, Register.merge, ORSet.add, ORSet.remove, ORSet.value, ORSet.merge, AntiEntropy,
# Node.value, Client.get, Client.put, CounterOnce, RegisterOnce, SetOnce, SharedCounter,
# SharedRegister, SharedSet, Dynamo
# Keep the imports too.


class Counter(BaseCounter):
    """Task 1: a counter whose value is the sum of all the updates it has seen (rule 1)."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)

    def increment(self, amount: int):
        todo("Counter.increment: add the amount")

    def decrement(self, amount: int):
        todo("Counter.decrement: subtract the amount")

    def value(self) -> int:
        return 0  # TODO (task 1)

    def merge(self, other: "Counter"):
        todo("Counter.merge: include the other counter's updates without double counting")


class Register(BaseRegister):
    """Task 2: a register in which the last writer wins (rules 2 and 4)."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)

    def write(self, value: str):
        todo("Register.write: store the value, superseding every write this replica has seen")

    def value(self) -> str | None:
        return None  # TODO (task 2)

    def merge(self, other: "Register"):
        todo("Register.merge: keep the later of the two writes")


class ORSet(BaseSet):
    """Task 3: a set in which a remove undoes only the adds its replica has seen (rule 3)."""

    def __init__(self, index: int, number_of_replicas: int):
        super().__init__(index, number_of_replicas)

    def add(self, element: str):
        todo("ORSet.add: add the element, even if it is already present or was removed earlier")

    def remove(self, element: str):
        todo("ORSet.remove: undo every add of the element that this replica has seen")

    def value(self) -> set[str]:
        return set()  # TODO (task 3)

    def merge(self, other: "ORSet"):
        todo("ORSet.merge: include the other set's adds and removes")


class AntiEntropy(Replica):
    """Task 4: a replica that catches up with the others despite lost messages (rules 5 to 7)."""

    def run(self):
        todo("AntiEntropy.run: send self.data to other replicas and merge the states they send")
        while True:
            self.medium.wait_for_message()


class Node(StorageNode):
    """Task 6 (bonus): a storage node, which is either a home node or a stand-in (rules 8 to 13)."""

    def run(self):
        todo("Node.run: store versions, reply to clients and forward versions to the home nodes")
        while True:
            self.medium.wait_for_message()

    def value(self) -> set[str]:
        """Return the values of all versions stored on this node."""
        return set()  # TODO (task 6)


class Client(Shopper):
    """Task 6 (bonus): a client that reads and writes the shopping cart (rules 9 to 13)."""

    def get(self) -> set[str]:
        todo("Client.get: read from R nodes and return the siblings' values")
        return set()

    def put(self, value: str):
        todo("Client.put: store a new version on W nodes")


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


class Dynamo(System):
    roles = {Node: 5, Client: ...}
