"""Provided code for lecture 17: operations, messages and device base classes."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from string import ascii_lowercase
from typing import Any, NamedTuple

from emulators.api.lectures import choosing, mix
from emulators.api.students import Device, Medium, MessageStub, invoke, respond

SERVER = 0
"""The index of the server. In task 4, it is the index of the view server."""
KEYS = ("x", "y")

_OPENING_CALLS = (("append", "x"), ("get", "x"), ("append", "x"))
"""A client's usual first calls. They reveal whether an append is executed twice."""
_MIX = [
    (name, key)
    for name in ("append", "append", "append", "get", "get", "put")
    for key in ("x", "x", "y")
]
"""The pool from which later calls are drawn. Repeated entries are drawn more often."""


class Operation(NamedTuple):
    """A ``put``, ``append`` or ``get`` on the string stored under `key`. A get has no `word`."""

    name: str
    key: str
    word: str | None = None

    def __str__(self) -> str:
        return f"{self.name} {self.key} {self.word or ''}".strip()


class View(NamedTuple):
    """The current primary and its backup, if any. `number` increases by one with each view."""

    number: int
    primary: int
    backup: int | None

    def __str__(self) -> str:
        backup = "no backup" if self.backup is None else f"backup {self.backup}"
        return f"view {self.number}, primary {self.primary}, {backup}"


FIRST_VIEW = View(1, primary=1, backup=2)


# Messages. Each constructor takes the sender and the destination first, as in
# Request(1, SERVER, 7, operation).


class Message(MessageStub):
    """The base class for messages that format their own content."""

    def words(self) -> str:
        """Return the content of the message as it appears in the output."""
        raise NotImplementedError

    def __str__(self) -> str:
        return f"{type(self).__name__} {self.source} -> {self.destination}: {self.words()}"


@dataclass
class Request(Message):
    """A client's request to execute an operation."""

    number: int
    operation: Operation

    def words(self) -> str:
        """Return the number and the operation."""
        return f"#{self.number} {self.operation}"


@dataclass
class Reply(Message):
    """A server's reply to the `Request` with the same `number`."""

    number: int
    result: str | None

    def words(self) -> str:
        """Return the number and the result."""
        return f"#{self.number} {self.result!r}"


@dataclass
class Done(Message):
    """A client's acknowledgment that it has received the result of request `number`."""

    number: int

    def words(self) -> str:
        """Return the number."""
        return f"#{self.number}"


@dataclass
class Ping(MessageStub):
    """A heartbeat from a replica to the view server.

    `confirmed` is the number of the last view the replica confirmed, or 0 if there is none.
    """

    confirmed: int


class WhichView(MessageStub):
    """A client's request for the current view."""


@dataclass
class ViewIs(Message):
    """The view server's reply to a `Ping` or a `WhichView`."""

    view: View

    def words(self) -> str:
        """Return the view."""
        return str(self.view).removeprefix("view ")


@dataclass
class Call(Message):
    """A request without a number, for use with the framework's `request` function."""

    operation: Operation

    def words(self) -> str:
        """Return the operation."""
        return str(self.operation)


@dataclass
class Answer(Message):
    """The reply to a `Call`."""

    result: str | None

    def words(self) -> str:
        """Return the result."""
        return repr(self.result)


# Devices


class Service(Device):
    """The base class for all servers. A server runs forever and handles one message at a time."""

    time_unit = "seconds"
    serves = True

    def run(self) -> None:
        """Pass each incoming message to `handle`."""
        while True:
            self.handle(self.medium.wait_for_message())

    def handle(self, message: Any) -> None:
        """Handle one message."""
        raise NotImplementedError


class StoreServer(Service):
    """The base class for servers with a `store`, which maps each key to a string."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.store = dict.fromkeys(KEYS, "")

    def execute(self, operation: Operation) -> str | None:
        """Apply an operation to the store. Return the key's value, or None for a put."""
        name, key, word = operation
        if word is not None:
            if name == "append":
                self.store[key] += word
            else:
                self.store[key] = word
        result = None if name == "put" else self.store[key]
        self.medium.log(execution(operation, result))
        return result

    def print_result(self) -> None:
        """Print the store."""
        contents = ", ".join(f"{key} = {value!r}" for key, value in self.store.items())
        kind = "Replica" if hasattr(self, "view") else "Server"
        print(f"{kind} {self.index}: {contents}")


def execution(operation: Operation, result: object) -> str:
    """Return the line that a server logs when it executes an operation.

    The lecture's properties search the log for these lines to find out what was executed.
    """
    return f"executes {operation}: {result!r}"


class StoreClient(Device):
    """The base class for clients. A subclass implements `call` and may override `close`."""

    time_unit = "seconds"

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.last_call = ""
        self.calls_answered = 0

    def work(self, operations: int, pause: float, choice: Callable[[Any], Any]) -> None:
        """Make `operations` calls, pausing up to `pause` seconds after each, then call `close`.

        `choice` picks a random element of a sequence. Every word written during a run is
        unique, except in the edge cases `equal_values` and `empty_values`.
        """
        # The clients are called a to z, then aa to zz, and so on. Client b writes b1, b2, ...
        rank = self.medium.ids_of(StoreClient).index(self.index)
        extra_letters, letter_index = divmod(rank, len(ascii_lowercase))
        prefix = ascii_lowercase[letter_index] * (1 + extra_letters)

        opening_calls = () if mix.has("any_first_call") else _OPENING_CALLS
        for position in range(operations):
            with choosing(position):
                if position < len(opening_calls):
                    name, key = opening_calls[position]
                else:
                    name, key = choice(_MIX)
                word = None if name == "get" else mix.value(f"{prefix}{position + 1}")
            self.perform(name, key, word)

            delay = pause * choice((0.5, 0.75, 1)) if pause else 0.0
            resume_at = self.medium.now + mix.pause(delay)
            while self.medium.now < resume_at:
                self.medium.wait_for_next_round()
        self.close()

    def perform(self, name: str, key: str, word: str | None = None) -> None:
        """Make one call and record its invocation and response in the run's history."""
        operation = Operation(name, key, word)
        self.last_call = f"{operation}…"
        invoke(self, name, word, key)
        result = self.call(operation)
        self.last_call = f"{operation}: {result!r}"
        self.calls_answered += 1
        respond(self, result)

    def call(self, operation: Operation) -> str | None:
        """Have the server execute an operation and return the result."""
        raise NotImplementedError

    def close(self) -> None:
        """Clean up after the last call. By default, this does nothing."""

    def print_result(self) -> None:
        """Print the number of completed calls, followed by the last call."""
        calls = "1 call" if self.calls_answered == 1 else f"{self.calls_answered} calls"
        print(f"Client {self.index}: {calls} answered (last call: {self.last_call or 'none'})")
