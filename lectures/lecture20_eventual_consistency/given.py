"""Provided code for lecture 20: data types, replicas and the base classes for Dynamo.

Each replica has a simulated user who updates and reads the replica's data. Users are driven by
timers, so they act only while the replica's `run` method is waiting.
"""

from __future__ import annotations

import random
import threading
from collections.abc import Collection
from string import ascii_lowercase, ascii_uppercase
from typing import Any

from emulators.api.lectures import choosing, index_for, mix
from emulators.api.students import Device, Medium, MessageStub, invoke, respond

MOST_UPDATES = 5  # the maximum number of updates per user
BUSY_FOR = 2.0  # the users make their updates within this many seconds
LOOK_EVERY = 0.25  # the time between a user's checks for a new value, in seconds
GROCERIES = ("tea", "jam")
_SIMILAR = ("tea", "tea1", "tea:1", "Tea")  # elements that a careless implementation might confuse
_FIRST_UPDATE = 0.01  # the earliest time for an update, which lets `run` start first


class DataType:
    """The base class for replicated data types. Each replica has its own instance."""

    def __init__(self, index: int, number_of_replicas: int) -> None:
        # The index of the owning replica. As in a device, `self.index()` works too.
        self.index = index_for(type(self), index)
        self.number_of_replicas = number_of_replicas

    def value(self) -> Any:
        """Return the value that the user sees."""
        raise NotImplementedError(f"{type(self).__name__} has no method value")

    def merge(self, other: Any) -> None:
        """Merge in `other`, which is a copy of some replica's object and may be out of date."""
        raise NotImplementedError(f"{type(self).__name__} has no method merge")

    def appearance(self) -> dict[str, Any]:
        """Return what the visualization shows next to the value: by default, the attributes."""
        from lectures.lecture20_eventual_consistency.contents import annotate_contents

        return annotate_contents(self, snapshot(self.value()))

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return the method name and argument for the user's next update.

        `serial` is a number that is unique across all updates in the run.
        """
        raise NotImplementedError


class BaseCounter(DataType):
    """The base class for counters. Users call `increment` and `decrement` with an amount."""

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return a random increment or decrement."""
        method = random.choice(("increment", "increment", "decrement"))
        amount = random.randint(1, 9)
        return method, mix.value(amount, empty=amount)


class BaseRegister(DataType):
    """The base class for registers. Users call `write` with a string."""

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return a write. Its value is unique, except in edge cases."""
        unique_value = f"{random.choice('abcdefgh')}{serial}"
        common_value = "b" if serial % 3 == 2 else "a"
        return "write", mix.value(unique_value, equal=common_value)


class BaseSet(DataType):
    """The base class for sets. Users call `add` and `remove` with a string."""

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return an add or a remove. There are only a few elements, so updates often conflict."""
        elements = _SIMILAR if mix.has("similar_values") else (*GROCERIES, GROCERIES[0])
        method = random.choice(("add", "remove"))
        element = mix.value(random.choice(elements), equal=GROCERIES[0])
        return method, element


class GrowingSet(DataType):
    """The simplest replicated data type: a set from which nothing is ever removed."""

    def __init__(self, index: int, number_of_replicas: int) -> None:
        super().__init__(index, number_of_replicas)
        self.elements: set[str] = set()

    def add(self, element: str) -> None:
        """Add an element to the set."""
        self.elements.add(element)

    def value(self) -> set[str]:
        """Return the elements."""
        return self.elements

    def merge(self, other: GrowingSet) -> None:
        """Add the elements of another replica."""
        self.elements |= other.elements

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return an update that adds a unique element."""
        return "add", _letter(serial)


class TwoPhaseSet(DataType):
    """A set in which a removed element never comes back. Each update returns a delta."""

    def __init__(self, index: int, number_of_replicas: int) -> None:
        super().__init__(index, number_of_replicas)
        self.added: set[str] = set()
        self.removed: set[str] = set()

    def add(self, element: str) -> TwoPhaseSet:
        """Add a new element to the set and return the delta."""
        return self._change({element}, set())

    def remove(self, element: str) -> TwoPhaseSet:
        """Remove an element if it is present, and return the delta."""
        return self._change(set(), self.value() & {element})

    def _change(self, added: set[str], removed: set[str]) -> TwoPhaseSet:
        delta = TwoPhaseSet(self.index, self.number_of_replicas)
        delta.added = added
        delta.removed = removed
        self.merge(delta)
        return delta

    def value(self) -> set[str]:
        """Return the elements."""
        return self.added - self.removed

    def merge(self, other: TwoPhaseSet) -> None:
        """Include the adds and removes of another replica."""
        self.added |= other.added
        self.removed |= other.removed

    @staticmethod
    def draw_update(serial: int) -> tuple[str, Any]:
        """Return an update that adds a unique element or removes an earlier one."""
        if serial and random.random() < 0.4:
            return "remove", _letter(random.randrange(serial))
        return "add", _letter(serial)


def _letter(serial: int) -> str:
    """Return a unique element for a serial number: A to Z, then A' to Z', and so on."""
    primes, letter_index = divmod(serial, len(ascii_uppercase))
    return ascii_uppercase[letter_index] + "'" * primes


def in_words(value: Any) -> str:
    """Format a value for the output. The empty string is quoted to make it visible."""
    return str(value) or '""'


class Elements(list[Any]):
    """A set's elements, sorted so that the set prints the same way in every run."""

    def __repr__(self) -> str:
        return "{" + ", ".join(in_words(element) for element in self) + "}"


def snapshot(value: Any) -> Any:
    """Return a sorted copy of a collection, which later updates cannot change.

    Any other value, including a string, is returned as it is.
    """
    if isinstance(value, Collection) and not isinstance(value, str):
        return Elements(sorted(value, key=str))
    return value


class State(MessageStub):
    """A message with a copy of a replica's data."""

    def __init__(self, sender: int, destination: int | None, data: Any) -> None:
        super().__init__(sender, destination)
        self.data = data

    def __str__(self) -> str:
        return f"State {self.source} -> {self.destination}: {snapshot(self.data.value())}"


class Delta(State):
    """A message with a delta: a small state returned by an update."""

    def __str__(self) -> str:
        return f"Delta {self.source} -> {self.destination}"


class Watched(Device):
    """The base class for servers that have a user. The user reads the value whenever it changes."""

    time_unit = "seconds"
    serves = True
    lingers = BUSY_FOR + 11

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._shown: Any = ...  # the value that the user saw last, or `...` before the first read
        # Reading the clock can switch to another task, which must not interrupt an update.
        self._turn = threading.Lock()
        self._glance = self.medium.timer(self._keep_looking)
        self._glance.start(0)

    def value(self) -> Any:
        """Return the value that the user sees."""
        raise NotImplementedError(f"{type(self).__name__} has no method value")

    def _keep_looking(self) -> None:
        with self._turn:
            self._look()
        self._glance.start(LOOK_EVERY)

    def _look(self) -> None:
        """Read the value if it has changed. An empty initial value does not count as a change."""
        value = snapshot(self.value())
        is_initial = self._shown is ... and not value
        if value != self._shown and not is_initial:
            self._read()

    def _read(self) -> None:
        """Record a read of the current value in the run's history."""
        invoke(self, "read", quiet=True)
        self._respond()

    def _respond(self) -> None:
        self._shown = snapshot(self.value())
        respond(self, self._shown)

    def appearance(self) -> dict[str, Any]:
        """Show the value."""
        return {"values": {"value": str(snapshot(self.value()))}}

    def print_result(self) -> None:
        """Print the value."""
        print(f"Device {self.index} shows {snapshot(self.value())}")


def _moment() -> float:
    """Return a random time for an update."""
    return max(_FIRST_UPDATE, mix.pause(random.uniform(_FIRST_UPDATE, BUSY_FOR)))


class Replica(Watched):
    """The base class for replicas. A user updates the replica's `data` while `run` is waiting."""

    data_type: type[DataType] = GrowingSet

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        if self.data_type is GrowingSet and mix.has("other_data_type"):
            self.data_type = TwoPhaseSet
        self.data = self.data_type(index, number_of_devices)
        self._next_serial = index
        if mix.has("empty_values"):
            # Read the initial value, so that a later empty string counts as a change.
            self.medium.set_timer(0, self._read)
        min_updates = MOST_UPDATES if mix.has("busy_users") else 1
        with choosing("count"):
            updates = mix.count(random.randint(min_updates, MOST_UPDATES), long=MOST_UPDATES)
        self._plans = [self.medium.set_timer(_moment(), self._use) for _ in range(updates)]

    def value(self) -> Any:
        """Return the value of the data."""
        return self.data.value()

    def appearance(self) -> dict[str, Any]:
        """Show the value, followed by whatever the data type shows."""
        of_data: dict[str, Any] = getattr(self.data, "appearance", dict)()
        of_replica = super().appearance()["values"]
        appearance = {"values": {}, **of_data}
        # The replica's value comes first, and the data type cannot override it.
        appearance["values"] = {**of_replica, **appearance["values"], **of_replica}
        return appearance

    def updated(self, result: Any) -> None:
        """React to an update that returned `result`. An override must not block."""

    def do_update(self, method: str, argument: Any) -> None:
        """Update the data on behalf of the user, as in ``do_update("add", "tea")``."""
        with self._turn:
            self._look()
            invoke(self, method, argument)
            result = getattr(self.data, method)(argument)
            self.updated(result)
            self._respond()
        print(f"Device {self.index} shows {self._shown} after {method}({in_words(argument)})")

    def dismiss_user(self) -> None:
        """Cancel the random updates so that a test case can make its own."""
        for timer in self._plans:
            timer.cancel()

    def _use(self) -> None:
        """Make one random update."""
        serial = self._next_serial
        self._next_serial += self.number_of_devices
        with choosing(serial):
            method, argument = self.data_type.draw_update(serial)
        self.do_update(method, argument)


class SendOnce(Replica):
    """A replica that sends its data to all the others after each update but never resends it."""

    _sends_deltas = False

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        if mix.has("extra_states"):
            # Also send the initial state and a merged state, as anti-entropy would.
            for delay in (_FIRST_UPDATE / 2, random.uniform(0, BUSY_FOR + 1)):
                self._plans.append(self.medium.set_timer(delay, self._share))

    def _share(self) -> None:
        with self._turn:
            self.updated(None)

    def send_deltas(self) -> None:
        """From now on, send a delta instead of the whole state whenever an update returns one.

        This is meant for test cases in which all messages arrive in the order of their sending.
        """
        self._sends_deltas = True

    def updated(self, result: Any) -> None:
        """Send the new state or the delta to all other replicas."""
        is_delta = self._sends_deltas and type(result) is type(self.data)
        for neighbor in self.medium.neighbors:
            if is_delta:
                self.medium.send(Delta(self.index, neighbor, result))
            else:
                self.medium.send(State(self.index, neighbor, self.data))

    def run(self) -> None:
        """Merge each state that arrives and show the user the new value."""
        self._glance.cancel()
        while True:
            message = self.medium.wait_for_message()
            with self._turn:
                self.data.merge(message.data)
                self._read()


# Task 6: a shopping cart on five nodes

HOME = (0, 1, 2)  # the nodes that normally store the cart
STAND_INS = (3, 4)  # the nodes that hold versions for unreachable home nodes
R = 2  # the number of nodes that must reply to a get
W = 2  # the number of nodes that must acknowledge a put
_MOST_PUTS = 24  # the total for all clients in the edge case `long_backlog`


class StorageNode(Watched):
    """The base class for nodes. A node's `value` is the set of values that it holds."""

    lingers = 11

    def appearance(self) -> dict[str, Any]:
        """Show each value in a cell of its own, because it stands for a version of the cart."""
        values = snapshot(self.value())
        return {"cells": {"versions": set(values)}} if isinstance(values, Elements) else {}

    def print_result(self) -> None:
        """Print the values."""
        print(f"Node {self.index} shows {snapshot(self.value())}")


class Shopper(Device):
    """The base class for clients. Each client reads and then writes the cart a few times."""

    time_unit = "seconds"
    user_waits = False  # whether a get or a put is in progress
    _is_dismissed = False

    def get(self) -> Collection[str]:
        """Return the values of the siblings: the versions that no other version replaces."""
        raise NotImplementedError(f"{type(self).__name__} has no method get")

    def put(self, value: str) -> None:
        """Write a value that replaces everything this client has read or written."""
        raise NotImplementedError(f"{type(self).__name__} has no method put")

    def run(self) -> None:
        """Alternate between reading and writing the cart, with random pauses."""
        nodes = len(HOME + STAND_INS)
        clients = max(1, self.number_of_devices - nodes)
        max_puts = max(2, _MOST_PUTS // clients)
        with choosing("count"):
            puts = mix.count(random.randint(1, MOST_UPDATES), long=max_puts)
        letter = ascii_lowercase[(self.index - nodes) % len(ascii_lowercase)]
        siblings = Elements()
        for number in range(1, puts + 1):
            self._pause()
            with choosing(number):
                reads_first = not mix.has("blind_puts") or random.random() < 0.5
            if reads_first:
                siblings = self.user_gets()
            self._pause()
            value = f"{letter}{number}"
            self.user_puts(value)
            print(f"Device {self.index} has read {siblings} and put {value}")

    def user_gets(self) -> Any:
        """Call `get` on behalf of the user and return the result."""
        self.user_waits = True
        invoke(self, "get")
        siblings = snapshot(self.get())
        respond(self, siblings)
        self.user_waits = False
        return siblings

    def user_puts(self, value: str) -> None:
        """Call `put` on behalf of the user."""
        self.user_waits = True
        invoke(self, "put", value)
        self.put(value)
        respond(self)
        self.user_waits = False

    def dismiss_user(self) -> None:
        """Make the next pause last forever so that a test case can make its own calls."""
        self._is_dismissed = True

    def _pause(self) -> None:
        end = self.medium.now + mix.pause(random.uniform(0, BUSY_FOR / 4))
        while self.medium.now < end or self._is_dismissed:
            self.medium.wait_for_next_round()
