"""The history of a run: the operations of its clients."""

from __future__ import annotations

import copy
from collections.abc import Hashable
from typing import Any, NamedTuple

from emulators.events.model import AnyEvent, Observer


class Operation(NamedTuple):
    """One operation of a client, with its result and its times."""

    client: int
    """The index of the client."""
    name: str
    """The name of the operation, such as `"write"`."""
    argument: Any
    """Its argument."""
    result: Any
    """Its result."""
    start: int
    """The position of its invocation among all invocations and responses of the history. No two
    positions are equal.
    """
    end: int | None
    """The position of its response. It is None for a *pending* operation, which never received a
    response and may or may not have taken effect.
    """
    key: Hashable = None
    """The key of the object that it acts on."""
    invoked: int = 0
    """The time of the invocation in ticks, for reports."""
    returned: int | None = None
    """The time of the response in ticks, for reports."""

    def __str__(self) -> str:
        asked = [str(part) for part in (self.name, self.key, self.argument) if part is not None]
        told = "" if self.result is None and self.argument is not None else f" -> {self.result}"
        return " ".join(asked) + (" -> ?" if self.end is None else told)


def value_key(value: Any) -> Hashable:
    """Return a value in a tuple, so that None is different from no value."""
    return (to_hashable(value),)


class History(Observer):
    """An observer that collects the operations of all clients. You can also add operations
    yourself.
    """

    def __init__(self) -> None:
        self._operations: dict[int, Operation] = {}
        self._open: dict[int, int] = {}
        self._places = 0
        self.refused: tuple[Operation, ...] = ()
        """The operations that were refused. They had no effect, so they are not among the
        `operations`.
        """

    def __len__(self) -> int:
        return len(self._operations)

    @property
    def steps(self) -> int:
        """The number of invocations and responses so far."""
        return self._places

    def copy(self) -> History:
        """Return an independent history with the same past."""
        made = History()
        made._operations = self._operations.copy()
        made._open = self._open.copy()
        made._places, made.refused = self._places, self.refused
        return made

    @property
    def operations(self) -> list[Operation]:
        """All operations so far, in the order of their invocations."""
        return list(self._operations.values())

    def on_invoke(self, event: AnyEvent) -> None:
        """Note that a client begins an operation."""
        _, time, client, (name, argument, key) = event
        self.invoke(client, name, argument, key, time)

    def on_respond(self, event: AnyEvent) -> None:
        """Note the result of a client's operation."""
        _, time, client, result = event
        self.respond(client, result, time)

    def on_refuse(self, event: AnyEvent) -> None:
        """Note that a client's operation has had no effect."""
        self.refuse(event[2], event[1])

    def invoke(
        self, client: int, name: str, argument: Any = None, key: Hashable = None, time: int = 0
    ) -> None:
        """Add an operation that starts now."""
        start = self._place()
        self._open[client] = start
        argument, key = to_hashable(argument), to_hashable(key)
        self._operations[start] = Operation(client, name, argument, None, start, None, key, time)

    def respond(self, client: int, result: Any = None, time: int = 0) -> Operation | None:
        """Complete a client's pending operation with a result. Return the operation, or None if
        there is none.
        """
        start = self._open.pop(client, None)
        if start is None:
            return None
        self._operations[start] = answered = self._operations[start]._replace(
            result=to_hashable(result), end=self._place(), returned=time
        )
        return answered

    def refuse(self, client: int, time: int = 0) -> Operation | None:
        """End a client's pending operation without any effect. Return the operation, or None if
        there is none.
        """
        start = self._open.pop(client, None)
        if start is None:
            return None
        refused = self._operations.pop(start)._replace(end=self._place(), returned=time)
        self.refused += (refused,)
        return refused

    def _place(self) -> int:
        self._places += 1
        return self._places


class HashableWrapper:
    """Wrapper that makes a value without a hash, such as a dictionary, comparable in a set."""

    __slots__ = ("_text", "_value")

    def __init__(self, value: Any) -> None:
        self._text = repr(value)
        try:
            self._value = copy.deepcopy(value)  # its owner may change it
        except Exception:
            self._value = value

    def __eq__(self, other: object) -> bool:
        theirs = other._value if isinstance(other, HashableWrapper) else other
        try:
            return bool(self._value == theirs)
        except Exception:  # arrays, for instance, compare each of their items
            return self._text == repr(theirs)

    def __hash__(self) -> int:
        return hash(frozenset(self._value)) if isinstance(self._value, (dict, set)) else 0

    def __repr__(self) -> str:
        return self._text


def to_hashable(value: Any) -> Any:
    """Return a hashable form of a value: lists as tuples, others in `HashableWrapper`."""
    if isinstance(value, list):
        return tuple(map(to_hashable, value))
    try:
        hash(value)
    except TypeError:
        return HashableWrapper(value)
    return value
