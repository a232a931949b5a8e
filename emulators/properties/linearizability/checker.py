"""Decides whether a history is linearizable, and finds a small conflict if not."""

from __future__ import annotations

import time
from bisect import bisect
from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any

from emulators.base.cannot_tell import CannotTell
from emulators.bootstrap.file_locations import TIME_LIMIT_FACTOR
from emulators.properties.linearizability.history import Operation
from emulators.properties.linearizability.search import (
    make_search,
    relevant_operations,
    values_of_operations,
)
from emulators.properties.linearizability.sequential_objects import (
    Register,
    SequentialSpecification,
)

SEARCH_TIMEOUT = 10.0 * TIME_LIMIT_FACTOR
"""Seconds after which a search without a verdict is given up. To make a conflict smaller may take
half as long again."""
STEPS_PER_TURN = 500
"""Steps that one key is searched before the next has its turn."""


@dataclass(frozen=True)
class Linearization:
    """Result of a linearizability check: the order of operations for each key, or a `conflict`.

    The conflict are operations on one key, as few as possible, that cannot be put into an order
    even if all others are left out; the last of them to return is the first operation of the
    history (in the order of responses) that does not fit what was before.
    """

    orders: dict[Hashable, tuple[Operation, ...]] = field(default_factory=dict)
    conflict: tuple[Operation, ...] = ()

    @property
    def linearizable(self) -> bool:
        """Whether there is a valid order of all operations."""
        return not self.conflict


def linearize(
    operations: Iterable[Operation],
    specification: SequentialSpecification | None = None,
    patience: float = SEARCH_TIMEOUT,
) -> Linearization:
    """Search for an order of the operations that explains all their results.

    The specification applies to each key separately, and is a register by default. The result says
    whether the history is `linearizable`, and has either the `orders` by key, or a `conflict`: as
    few operations as possible for which no valid order exists.

    Raises `ValueError` for an operation that the specification does not know, and `CannotTell` if
    `patience` seconds are not enough.
    """
    specification = specification or Register()
    parts = _by_key(operations)
    searches = {key: make_search(part, specification) for key, part in parts.items()}
    orders: dict[Hashable, tuple[Operation, ...]] = {}
    deadline = time.monotonic() + patience
    while len(orders) < len(parts):
        for key in [key for key in parts if key not in orders]:
            found = searches[key].advance(STEPS_PER_TURN)
            if found:
                orders[key] = searches[key].order()
            elif found is False:
                others = [parts[other] for other in parts if other not in orders and other != key]
                return Linearization(
                    conflict=_conflict(parts[key], others, specification, patience / 2)
                )
        if time.monotonic() > deadline and len(orders) < len(parts):
            many = len(parts[key])
            raise CannotTell(
                f"{patience:.2g} s was not enough to try the orders of {many} operations",
                "use fewer concurrent clients, or never write the same value twice",
            )
    return Linearization({key: orders[key] for key in parts})


def _by_key(operations: Iterable[Operation]) -> dict[Hashable, list[Operation]]:
    parts: dict[Hashable, list[Operation]] = {}
    for operation in operations:
        parts.setdefault(operation.key, []).append(operation)
    return parts


# -- the conflict


def _conflict(
    part: list[Operation],
    others: Iterable[list[Operation]],
    specification: SequentialSpecification,
    patience: float,
) -> tuple[Operation, ...]:
    """Return the smallest part of a history that is not linearizable.

    There is no order of `part`; whether there is one of the `others` is not known. When the time
    is over, what was found by then is returned.
    """
    deadline = time.monotonic() + patience

    def fails(operations: Sequence[Operation]) -> bool:
        search = make_search(operations, specification)
        while time.monotonic() < deadline:
            found = search.advance(STEPS_PER_TURN)
            if found is not None:
                return not found
        return False

    end = _first_misfit(part, fails)
    for other in others:
        before = history_until(other, end)
        if fails(before):
            part, end = other, _first_misfit(before, fails)
    return tuple(_smallest(history_until(part, end), specification, fails, deadline))


def _first_misfit(part: list[Operation], fails: Callable[[Sequence[Operation]], bool]) -> int:
    """Return the time of the first response after which no valid order exists."""
    ends = sorted(one.end for one in part if one.end is not None)
    return ends[
        bisect(ends, False, hi=len(ends) - 1, key=lambda end: fails(history_until(part, end)))
    ]


def history_until(operations: Iterable[Operation], end: int) -> list[Operation]:
    """Return a history as it was at the time `end`: later operations and results removed."""
    return [
        one if one.end is not None and one.end <= end else one._replace(end=None, result=None)
        for one in operations
        if one.start < end
    ]


def _smallest(
    operations: list[Operation],
    specification: SequentialSpecification,
    fails: Callable[[Sequence[Operation]], bool],
    deadline: float,
) -> list[Operation]:
    """Remove operations from a history as long as it remains not linearizable.

    Leaving out is allowed for reads, and for all that is about one thing: if there were an order
    with them, there would be one without.
    """
    operations = list(relevant_operations(operations, specification))
    things = values_of_operations(operations, specification)

    def about(some: list[Hashable]) -> list[Operation]:
        kept = set(some)
        return [one for one in operations if things[one.start] in kept]

    if things:
        values = list(dict.fromkeys(things.values()))
        operations = about(_reduced(values, lambda some: fails(about(some)), deadline))
    reads = [one for one in operations if one.name in specification.reads]
    others = [one for one in operations if one.name not in specification.reads]
    reads = _reduced(reads, lambda some: fails(others + some), deadline)
    return sorted(others + reads, key=lambda one: one.start)


def _reduced(parts: list[Any], fails: Callable[[list[Any]], bool], deadline: float) -> list[Any]:
    """Return a part of the operations that still fails, found by removing ever smaller groups."""
    size = max(1, len(parts) // 2)
    while True:
        place = 0
        while place < len(parts) and time.monotonic() < deadline:
            rest = parts[:place] + parts[place + size :]
            if fails(rest):
                parts = rest
            else:
                place += size
        if size == 1:
            return parts
        size = (size + 1) // 2
