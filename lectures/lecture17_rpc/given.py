"""Given code of lecture 17: operations, messages, the store, and the work of the clients."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from string import ascii_lowercase
from typing import Any, NamedTuple

from emulators.api.lectures import mix
from emulators.api.students import Device, Medium, MessageStub, invoke, respond

SERVER = 0
"""Index of the server; with primary and backup, that of the view server."""
KEYS = ("x", "y")


class Operation(NamedTuple):
    """What to do with the text of a `key`: ``put`` or ``append`` a `word`, or ``get`` it."""

    name: str
    key: str
    word: str | None = None

    def __str__(self) -> str:
        return f"{self.name} {self.key} {self.word or ''}".strip()


class View(NamedTuple):
    """Who is primary and who is backup, if anybody is. Each new view has the next `number`."""

    number: int
    primary: int
    backup: int | None

    def __str__(self) -> str:
        backup = "no backup" if self.backup is None else f"backup {self.backup}"
        return f"view {self.number}, primary {self.primary}, {backup}"


FIRST_VIEW = View(1, primary=1, backup=2)


# -- messages: each begins with sender and destination, as in Request(1, SERVER, 7, operation)


class Message(MessageStub):
    """Base class of the messages of this lecture; `words` says what one carries."""

    def words(self) -> str:
        """Return what the output shows of the fields."""
        raise NotImplementedError

    def __str__(self) -> str:
        return f"{type(self).__name__} {self.source} -> {self.destination}: {self.words()}"


@dataclass
class Request(Message):
    """A client asks for an operation."""

    number: int
    operation: Operation

    def words(self) -> str:
        """Return number and operation."""
        return f"#{self.number} {self.operation}"


@dataclass
class Reply(Message):
    """A server answers the `Request` with this number."""

    number: int
    result: str | None

    def words(self) -> str:
        """Return number and result."""
        return f"#{self.number} {self.result!r}"


@dataclass
class Done(Message):
    """A client has the answer to the `Request` with this number."""

    number: int

    def words(self) -> str:
        """Return the number."""
        return f"#{self.number}"


@dataclass
class Ping(MessageStub):
    """A replica is alive. `confirmed` is the number of the last view that it confirms, or 0."""

    confirmed: int


class WhichView(MessageStub):
    """A client asks the view server."""


@dataclass
class ViewIs(Message):
    """The view server answers a `Ping` or a `WhichView`."""

    view: View

    def words(self) -> str:
        """Return the view."""
        return str(self.view).removeprefix("view ")


@dataclass
class Call(Message):
    """A request without a number, for `request` of the framework."""

    operation: Operation

    def words(self) -> str:
        """Return the operation."""
        return str(self.operation)


@dataclass
class Answer(Message):
    """The answer to a `Call`."""

    result: str | None

    def words(self) -> str:
        """Return the result."""
        return repr(self.result)


# -- devices


class Service(Device):
    """Base class of all servers: it handles one message after another, for ever."""

    time_unit = "seconds"
    serves = True

    def run(self) -> None:
        """Handle each message that comes."""
        while True:
            self.handle(self.medium.wait_for_message())

    def handle(self, message: Any) -> None:
        """Do what a message asks for."""
        raise NotImplementedError


class StoreServer(Service):
    """Base class of servers with a `store`, which has a text for each key."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.store = dict.fromkeys(KEYS, "")

    def execute(self, operation: Operation) -> str | None:
        """Apply an operation to the store. Return the text as it is then; for a put, None."""
        name, key, word = operation
        if word is not None:
            self.store[key] = self.store[key] + word if name == "append" else word
        result = None if name == "put" else self.store[key]
        self.medium.log(execution(operation, result))
        return result

    def print_result(self) -> None:
        """Print the store."""
        texts = ", ".join(f"{key} = {text!r}" for key, text in self.store.items())
        print(f"Server {self.index}: {texts}")


def execution(operation: Operation, result: object) -> str:
    """Return the line that a server logs when it executes an operation. The grader reads it."""
    return f"executes {operation}: {result!r}"


class StoreClient(Device):
    """Base class of clients. It keeps its `last_call`, and counts the `calls_answered`."""

    time_unit = "seconds"

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.last_call = ""
        self.calls_answered = 0  # the grader reads this

    def work(self, operations: int, pause: float, choice: Callable[[Any], Any]) -> None:
        """Perform so many operations, with pauses, and close.

        No word comes twice in a run, unless its mix has equal or empty values.
        """
        laps, rank = divmod(self.medium.ids_of(StoreClient).index(self.index), 26)
        letter = ascii_lowercase[rank] * (1 + laps)
        first = (
            [] if mix.has("any_first_call") else [("append", "x"), ("get", "x"), ("append", "x")]
        )
        for place in range(operations):
            name, key = first[place] if place < len(first) else choice(_MIX)
            self.perform(name, key, None if name == "get" else mix.value(f"{letter}{place + 1}"))
            rested = self.medium.now + mix.pause(pause and pause * choice((0.5, 0.75, 1)))
            while self.medium.now < rested:
                self.medium.wait_for_next_round()
        self.close()

    # The grader reads `perform`.
    def perform(self, name: str, key: str, word: str | None = None) -> None:
        """Call an operation, and tell the run when it begins and what it returns."""
        operation = Operation(name, key, word)
        self.last_call = f"{operation}…"
        invoke(self, name, word, key)
        result = self.call(operation)
        self.last_call = f"{operation}: {result!r}"
        self.calls_answered += 1
        respond(self, result)

    def call(self, operation: Operation) -> str | None:
        """Have the server execute an operation, and return its result."""
        raise NotImplementedError

    def close(self) -> None:
        """Called once, after the last operation."""

    def print_result(self) -> None:
        """Print how far the client has come."""
        print(f"Client {self.index}: {self.calls_answered} answered, last {self.last_call}")


_MIX = [
    (name, key)
    for name in ("append", "append", "append", "get", "get", "put")
    for key in ("x", "x", "y")
]
