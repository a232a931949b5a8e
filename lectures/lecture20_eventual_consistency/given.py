"""Given code of lecture 20: what a data type offers, a replica with its user, and `SendOnce`."""

from __future__ import annotations

import random
import threading
from collections.abc import Collection
from typing import Any

from emulators.api.lectures import index_for, mix
from emulators.api.students import Device, Medium, MessageStub, invoke, respond

MOST_UPDATES = 5  # of each user
BUSY_FOR = 2.0  # seconds in which the users make their updates
LOOK_EVERY = 0.25  # seconds after which a user looks whether the value has changed
GROCERIES = ("tea", "jam")
_SIMILAR = ("tea", "tea1", "tea:1", "Tea")
_FIRST_UPDATE = 0.01  # seconds, so that `run` has begun


class DataType:
    """Base class of replicated data. Each replica has an object of its own."""

    def __init__(self, index: int, number_of_replicas: int) -> None:
        # Of the replica that has made this object. A file may write self.index(), as in a device.
        self.index = index_for(type(self), index)
        self.number_of_replicas = number_of_replicas

    def value(self) -> Any:
        """Return what the user sees."""
        raise NotImplementedError(f"{type(self).__name__} has no method value")

    def merge(self, other: Any) -> None:
        """Take in what `other` knows: a copy of the object of some replica, perhaps an old one."""
        raise NotImplementedError(f"{type(self).__name__} has no method merge")

    def appearance(self) -> dict[str, Any]:
        """Return the marks that explain the value; by default, what the attributes hold."""
        from lectures.lecture20_eventual_consistency.contents import contents

        return contents(self, snapshot(self.value()))

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return the method that a user calls next, and its argument. No `serial` comes twice."""
        raise NotImplementedError


class BaseCounter(DataType):
    """Base class of counters, whose users call `increment` and `decrement` with an amount."""

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return a step up or down."""
        method = random.choice(("increment", "increment", "decrement"))
        amount = random.randint(1, 9)
        return method, mix.value(amount, empty=amount)


class BaseRegister(DataType):
    """Base class of registers, whose users call `write` with a text."""

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return a write of a text that, as a rule, nobody else writes."""
        return "write", mix.value(
            f"{random.choice('abcdefgh')}{serial}", equal="ab"[serial % 3 // 2]
        )


class BaseSet(DataType):
    """Base class of sets, whose users call `add` and `remove` with a text."""

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return an add or a remove. There are few elements, so that updates conflict."""
        elements = _SIMILAR if mix.has("similar_values") else (*GROCERIES, GROCERIES[0])
        return random.choice(("add", "remove")), mix.value(random.choice(elements), GROCERIES[0])


class GrowingSet(DataType):
    """The simplest replicated data type: a set from which nothing is ever removed."""

    def __init__(self, index: int, number_of_replicas: int) -> None:
        super().__init__(index, number_of_replicas)
        self.elements: set[str] = set()

    def add(self, element: str) -> None:
        """Put an element into the set."""
        self.elements.add(element)

    def value(self) -> set[str]:
        """Return the elements."""
        return self.elements

    def merge(self, other: GrowingSet) -> None:
        """Add the elements of another replica."""
        self.elements |= other.elements

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return an add of an element that nobody else adds."""
        return "add", _letter(serial)


class TwoPhaseSet(DataType):
    """A set in which a removed element never comes back. Its updates return their deltas."""

    def __init__(self, index: int, number_of_replicas: int) -> None:
        super().__init__(index, number_of_replicas)
        self.added: set[str] = set()
        self.removed: set[str] = set()

    def add(self, element: str) -> TwoPhaseSet:
        """Put a new element into the set, and return the delta."""
        return self._change({element}, set())

    def remove(self, element: str) -> TwoPhaseSet:
        """Take an element out if it is there, and return the delta."""
        return self._change(set(), self.value() & {element})

    def _change(self, added: set[str], removed: set[str]) -> TwoPhaseSet:
        delta = TwoPhaseSet(self.index, self.number_of_replicas)
        delta.added, delta.removed = added, removed
        self.merge(delta)
        return delta

    def value(self) -> set[str]:
        """Return the elements."""
        return self.added - self.removed

    def merge(self, other: TwoPhaseSet) -> None:
        """Take in the adds and removes of another replica."""
        self.added |= other.added
        self.removed |= other.removed

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return an add of an element that nobody else adds, or a remove of an earlier one."""
        if serial and random.random() < 0.4:
            return "remove", _letter(random.randrange(serial))
        return "add", _letter(serial)


def _letter(serial: int) -> str:
    return chr(ord("A") + serial % 26) + "'" * (serial // 26)


def in_words(value: Any) -> str:
    """Return a value as a text, in which an empty text can be seen."""
    return str(value) or '""'


class Elements(list[Any]):
    """The elements of a set in their order, so that it is written the same way in every run."""

    def __repr__(self) -> str:
        return f"{{{', '.join(map(in_words, self))}}}"


def snapshot(value: Any) -> Any:
    """Return a value as it is now; a collection as `Elements`."""
    is_collection = isinstance(value, Collection) and not isinstance(value, str)
    return Elements(sorted(value, key=str)) if is_collection else value


class State(MessageStub):
    """A copy of the data of a replica."""

    def __init__(self, sender: int, destination: int | None, data: Any) -> None:
        super().__init__(sender, destination)
        self.data = data

    def __str__(self) -> str:
        return f"State {self.source} -> {self.destination}: {snapshot(self.data.value())}"


class Delta(State):
    """What an update has returned, if that is an object of its data type."""

    def __str__(self) -> str:
        return f"Delta {self.source} -> {self.destination}"


class Watched(Device):
    """Base class of servers whose value somebody reads whenever it has changed."""

    time_unit = "seconds"
    serves = True
    lingers = BUSY_FOR + 11

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._shown: Any = ...
        self._turn = threading.Lock()  # an update that reads `time` would let other code in
        self._glance = self.medium.timer(self._keep_looking)
        self._glance.start(0)

    def value(self) -> Any:
        """Return what a user sees."""
        raise NotImplementedError(f"{type(self).__name__} has no method value")

    def _keep_looking(self) -> None:
        with self._turn:
            self._look()
        self._glance.start(LOOK_EVERY)

    def _look(self) -> None:
        value = snapshot(self.value())
        if value != self._shown and (self._shown is not ... or value):
            self._read()

    def _read(self) -> None:
        invoke(self, "read", quiet=True)
        self._respond()

    def _respond(self) -> None:
        self._shown = snapshot(self.value())
        respond(self, self._shown)

    def appearance(self) -> dict[str, Any]:
        """Return the value as a mark."""
        return {"values": {"value": str(snapshot(self.value()))}}

    def print_result(self) -> None:
        """Print the value."""
        print(f"Device {self.index} shows {snapshot(self.value())}")


def _moment() -> float:
    """Return a random time for an update."""
    return max(_FIRST_UPDATE, mix.pause(random.uniform(_FIRST_UPDATE, BUSY_FOR)))


class Replica(Watched):
    """Base class of replicas. Each has its `data`, and a user who updates it while `run` waits."""

    data_type: type[DataType] = GrowingSet

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        if self.data_type is GrowingSet and mix.has("other_data_type"):
            self.data_type = TwoPhaseSet
        self.data = self.data_type(index, number_of_devices)
        self._next_serial = index
        if mix.has("empty_values"):  # so that a look tells the empty text from no value
            self.medium.set_timer(0, self._read)
        fewest = MOST_UPDATES if mix.has("busy_users") else 1
        self._plans = [
            self.medium.set_timer(_moment(), self._use)
            for _ in range(mix.count(random.randint(fewest, MOST_UPDATES), long=MOST_UPDATES))
        ]

    def value(self) -> Any:
        """Return the value of the data."""
        return self.data.value()

    def appearance(self) -> dict[str, Any]:
        """Return the value, and after it the marks of the data."""
        marks: dict[str, Any] = getattr(self.data, "appearance", dict)()
        value = super().appearance()["values"]
        return {"values": None, **marks} | {"values": value | marks.get("values", {}) | value}

    def updated(self, result: Any) -> None:
        """Hear of an update by the user, and what its method has returned. It must not wait."""

    def do_update(self, method: str, argument: Any) -> None:
        """Call a method of the data for the user, as in ``do_update("add", "tea")``."""
        with self._turn:
            self._look()
            invoke(self, method, argument)
            self.updated(getattr(self.data, method)(argument))
            self._respond()
        print(f"Device {self.index}: {method} {in_words(argument)}, and now shows {self._shown}")

    def dismiss_user(self) -> None:
        """Cancel the random updates, so that a test can make its own."""
        for timer in self._plans:
            timer.cancel()

    def _use(self) -> None:
        serial = self._next_serial
        self._next_serial += self.number_of_devices
        self.do_update(*self.data_type.draw_update(serial))


class SendOnce(Replica):
    """Replica that sends its data to all others after each update, and never again."""

    _sends_deltas = False

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        if mix.has("extra_states"):  # as anti-entropy sends them: an empty one, and a merged one
            for moment in (_FIRST_UPDATE / 2, random.uniform(0, BUSY_FOR + 1)):
                self._plans.append(self.medium.set_timer(moment, self._share))

    def _share(self) -> None:
        with self._turn:
            self.updated(None)

    def send_deltas(self) -> None:
        """Send a delta in place of the data, whenever an update returns one.

        That is for a test with two replicas, in which all messages arrive, in their order.
        """
        self._sends_deltas = True

    def updated(self, result: Any) -> None:
        """Tell all others."""
        is_delta = self._sends_deltas and type(result) is type(self.data)
        kind, data = (Delta, result) if is_delta else (State, self.data)
        for neighbor in self.medium.neighbors:
            self.medium.send(kind(self.index, neighbor, data))

    def run(self) -> None:
        """Merge all that arrives, and show the user the new value."""
        self._glance.cancel()
        while True:
            message = self.medium.wait_for_message()
            with self._turn:
                self.data.merge(message.data)
                self._read()


# -- the bonus: a shopping cart on five nodes

HOME = (0, 1, 2)  # the nodes on which the cart belongs
STAND_INS = (3, 4)
R, W = 2, 2  # nodes that must answer a get, and a put
_MOST_PUTS = 24  # of all clients together, with a long backlog


class StorageNode(Watched):
    """Base class of nodes, whose `value` is the set of the values that they hold."""

    lingers = 11


class Shopper(Device):
    """Base class of clients. Each reads the cart and then writes it, a few times."""

    time_unit = "seconds"
    user_waits = False  # for the end of a get or a put
    _is_dismissed = False

    def get(self) -> Collection[str]:
        """Return the siblings: the values that no other of those found replaces."""
        raise NotImplementedError(f"{type(self).__name__} has no method get")

    def put(self, value: str) -> None:
        """Write a value that replaces all that this client has read or written."""
        raise NotImplementedError(f"{type(self).__name__} has no method put")

    def run(self) -> None:
        """Read and write, with pauses."""
        nodes = len(HOME + STAND_INS)
        most = max(2, _MOST_PUTS // max(1, self.number_of_devices - nodes))
        siblings = Elements()
        for number in range(1, mix.count(random.randint(1, MOST_UPDATES), long=most) + 1):
            self._pause()
            if not mix.has("blind_puts") or random.random() < 0.5:
                siblings = self.user_gets()
            self._pause()
            value = f"{chr(ord('a') + (self.index - nodes) % 26)}{number}"
            self.user_puts(value)
            print(f"Device {self.index} has read {siblings}, and put {value}")

    def user_gets(self) -> Any:
        """Call `get` for the user, and return the result."""
        self.user_waits = True
        invoke(self, "get")
        siblings = snapshot(self.get())
        respond(self, siblings)
        self.user_waits = False
        return siblings

    def user_puts(self, value: str) -> None:
        """Call `put` for the user."""
        self.user_waits = True
        invoke(self, "put", value)
        self.put(value)
        respond(self)
        self.user_waits = False

    def dismiss_user(self) -> None:
        """Let the next pause last for ever, so that a test can make its own calls."""
        self._is_dismissed = True

    def _pause(self) -> None:
        end = self.medium.now + mix.pause(random.uniform(0, BUSY_FOR / 4))
        while self.medium.now < end or self._is_dismissed:
            self.medium.wait_for_next_round()
