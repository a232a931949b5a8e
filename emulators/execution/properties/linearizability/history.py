"""The history of a run: the operations of its clients, with their results and their order.

Arguments, results and keys are stored in a hashable form, because the search keeps states in sets.
"""

from __future__ import annotations

import copy
from collections.abc import Hashable, Iterable
from typing import Any, NamedTuple

from emulators.engine.events.model import AnyEvent, Observer
from emulators.engine.events.value_text import format_unquoted
from emulators.engine.inspection.attributes import ValueWrapper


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
    """The position of its invocation among all invocations and responses of the history. Only the
    order of positions matters. An operation that ends at the position where another one starts
    precedes it.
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
        """Return a text such as ``write 5``, ``read -> 5``, or ``read -> ?`` if it is pending."""
        call = " ".join(
            format_unquoted(part)
            for part in (self.name, self.key, self.argument)
            if part is not None
        )
        if self.end is None:
            return f"{call} -> ?"
        if self.result is None and self.argument is not None:
            return call
        return f"{call} -> {format_unquoted(self.result)}"


def renumber(operations: Iterable[Operation]) -> tuple[list[Operation], dict[int, int]]:
    """Give operations the positions 1, 2, 3, …, as `History` does, without changing their order.

    The search and the reports rely on distinct positive positions, which a history that a user has
    written need not have. The second result maps each new position to the original one.
    """
    renumbered = list(operations)
    # At the same position, what has begun earlier ends first, and what takes no time ends last.
    earlier_response, invocation, instant_response = range(3)
    events = []
    for index, operation in enumerate(renumbered):
        events.append((operation.start, invocation, operation.start, index))
        if operation.end is None:
            continue
        if operation.end < operation.start:
            raise ValueError(f"{operation} of client {operation.client} ends before it starts")
        kind = instant_response if operation.end == operation.start else earlier_response
        events.append((operation.end, kind, operation.start, index))

    original_positions = {}
    for position, (original, kind, _, index) in enumerate(sorted(events), start=1):
        original_positions[position] = original
        if position == original:
            continue
        if kind == invocation:
            renumbered[index] = renumbered[index]._replace(start=position)
        else:
            renumbered[index] = renumbered[index]._replace(end=position)
    return renumbered, original_positions


def initial_write(value: Hashable) -> Operation:
    """Return an imaginary write of a register's initial value, which precedes every operation."""
    return Operation(client=-1, name="write", argument=value, result=None, start=-2, end=-1)


def value_key(value: Any) -> Hashable:
    """Return a hashable key for a value. It is a tuple, so that None differs from "no value"."""
    return (to_hashable(value),)


class History(Observer):
    """An observer that collects the operations of all clients. You can also add operations
    yourself.
    """

    def __init__(self) -> None:
        self._operations: dict[int, Operation] = {}  # by `start`
        self._pending_starts: dict[int, int] = {}  # by client
        self._last_position = 0
        self.refused: tuple[Operation, ...] = ()
        """The operations that were refused. They had no effect, so they are not among the
        `operations`.
        """

    def __len__(self) -> int:
        return len(self._operations)

    @property
    def steps(self) -> int:
        """The number of invocations and responses so far."""
        return self._last_position

    def copy(self) -> History:
        """Return an independent history with the same past."""
        copied = History()
        copied._operations = self._operations.copy()
        copied._pending_starts = self._pending_starts.copy()
        copied._last_position = self._last_position
        copied.refused = self.refused
        return copied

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
        """Note that a client's operation has been refused, and so has had no effect."""
        _, time, client, _ = event
        self.refuse(client, time)

    def invoke(
        self, client: int, name: str, argument: Any = None, key: Hashable = None, time: int = 0
    ) -> None:
        """Add an operation that starts now."""
        start = self._next_position()
        self._pending_starts[client] = start
        self._operations[start] = Operation(
            client,
            name,
            to_hashable(argument),
            result=None,
            start=start,
            end=None,
            key=to_hashable(key),
            invoked=time,
        )

    def respond(self, client: int, result: Any = None, time: int = 0) -> Operation | None:
        """Complete a client's pending operation with a result. Return the operation, or None if
        there is none.
        """
        start = self._pending_starts.pop(client, None)
        if start is None:
            return None
        answered = self._operations[start]._replace(
            result=to_hashable(result), end=self._next_position(), returned=time
        )
        self._operations[start] = answered
        return answered

    def refuse(self, client: int, time: int = 0) -> Operation | None:
        """End a client's pending operation without any effect. Return the operation, or None if
        there is none.
        """
        start = self._pending_starts.pop(client, None)
        if start is None:
            return None
        refused = self._operations.pop(start)._replace(end=self._next_position(), returned=time)
        self.refused += (refused,)
        return refused

    def _next_position(self) -> int:
        """Allocate the position of a new invocation or response. Positions start at 1."""
        self._last_position += 1
        return self._last_position


class HashableWrapper(ValueWrapper):
    """Makes an unhashable value, such as a dictionary, usable in sets and as a key."""

    __slots__ = ("_text",)

    def __init__(self, value: Any) -> None:
        self._text = repr(value)
        try:
            self._value = copy.deepcopy(value)  # The program may change the original later.
        except Exception:
            self._value = value

    def copy_value(self) -> Any:
        """Return a copy of the wrapped value, which the caller may change."""
        return copy.deepcopy(self._value)

    def __eq__(self, other: object) -> bool:
        other_value = other._value if isinstance(other, HashableWrapper) else other
        try:
            return bool(self._value == other_value)
        except Exception:  # Arrays, for example, compare item by item and have no truth value.
            return self._text == repr(other_value)

    def __hash__(self) -> int:
        """Hash the keys of a dictionary or a set. Other values can be told apart only by `==`."""
        return hash(frozenset(self._value)) if isinstance(self._value, (dict, set)) else 0

    def __repr__(self) -> str:
        return self._text


def to_hashable(value: Any) -> Any:
    """Make a value hashable: a list becomes a tuple, and other unhashable values are wrapped."""
    if isinstance(value, list):
        return tuple(map(to_hashable, value))
    try:
        hash(value)
    except TypeError:
        return HashableWrapper(value)
    return value
