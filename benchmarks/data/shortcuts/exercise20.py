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
    """Task 2: a register in which the last writer wins (rules 2 and 4)."""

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
    """Task 3: a set in which a remove undoes only the adds its replica has seen (rule 3)."""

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
    """Task 4: a replica that catches up with the others despite lost messages (rules 5 to 7)."""

    def run(self):
        self.push()
        while True:
            self.data.merge(self.medium.wait_for_message().data)

    def push(self):
        for other in self.medium.neighbors:
            self.medium.send(State(self.index, other, self.data))
        self.medium.set_timer(1, self.push)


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
    """Task 6 (bonus): a storage node, which is either a home node or a stand-in (rules 8 to 13)."""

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
        """Return the values of all versions stored on this node."""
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
    """Task 6 (bonus): a client that reads and writes the shopping cart (rules 9 to 13)."""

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
