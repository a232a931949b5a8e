"""Decides whether a history is linearizable, and shrinks it to a small conflict if it is not.

A history is linearizable if the operations on each key are (Herlihy and Wing 1990). So the keys are
searched separately. They take turns, so that one hard key cannot hide a conflict on another.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import dataclass, field

from emulators.execution.properties.linearizability.history import Operation, renumber
from emulators.execution.properties.linearizability.search import (
    make_search,
    relevant_operations,
    values_of_operations,
)
from emulators.execution.properties.linearizability.sequential_objects import (
    Register,
    SequentialSpecification,
)
from emulators.support.base import clock
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.clock import running_time
from emulators.support.bootstrap.file_locations import TIME_LIMIT_FACTOR

SEARCH_TIMEOUT = 10.0 * TIME_LIMIT_FACTOR
"""The seconds after which a search gives up. Shrinking a conflict may take half as long again."""
STEPS_PER_TURN = 500
"""How many steps one key is searched before the next key has its turn."""

_FailureTest = Callable[[Sequence[Operation]], bool]
"""Returns whether some operations are known to have no valid order."""


@dataclass(frozen=True)
class Linearization:
    """The result of a linearizability check: a valid order for each key, or else a conflict."""

    orders: dict[Hashable, tuple[Operation, ...]] = field(default_factory=dict)
    """For each key, its operations in a valid order."""
    conflict: tuple[Operation, ...] = ()
    """As few operations on one key as possible that have no valid order, even without all others.
    The last of them to return is the first response in the history that does not fit.
    """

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

    Raises `ValueError` for an operation that the specification does not know or that ends before it
    starts, and `CannotTell` if `patience` seconds are not enough. Shrinking a conflict may take
    half as long again.
    """
    specification = specification or Register()
    operations, original_positions = renumber(operations)

    def restore_positions(renumbered: Iterable[Operation]) -> tuple[Operation, ...]:
        restored = []
        for operation in renumbered:
            start = original_positions[operation.start]
            end = None if operation.end is None else original_positions[operation.end]
            is_unchanged = start == operation.start and end == operation.end
            restored.append(operation if is_unchanged else operation._replace(start=start, end=end))
        return tuple(restored)

    histories: dict[Hashable, list[Operation]] = {}
    for operation in operations:
        histories.setdefault(operation.key, []).append(operation)
    searches = {key: make_search(history, specification) for key, history in histories.items()}
    orders: dict[Hashable, tuple[Operation, ...]] = {}
    deadline = running_time() + patience
    while searches:
        keys = list(searches)
        for key in keys:  # The keys take turns, so a hard one cannot hide a conflict.
            has_order = searches[key].advance(STEPS_PER_TURN)
            if has_order is None:
                continue  # The search for this key has not finished yet.
            search = searches.pop(key)
            if not has_order:
                undecided = [histories[other_key] for other_key in searches]
                conflict = _find_conflict(
                    histories[key], undecided, specification, timeout=patience / 2
                )
                return Linearization(conflict=restore_positions(conflict))
            orders[key] = restore_positions(search.order())
        if searches and running_time() > deadline:
            clock.time_outs.append(patience)
            count = len(histories[keys[-1]])
            raise CannotTell(
                f"{patience:.2g} s was not enough to try the orders of {count} operations",
                "use fewer concurrent clients, or never write the same value twice",
            )
    return Linearization({key: orders[key] for key in histories})


# -- shrinking a history that is not linearizable


def _find_conflict(
    failing: list[Operation],
    undecided: Iterable[list[Operation]],
    specification: SequentialSpecification,
    timeout: float,
) -> tuple[Operation, ...]:
    """Return a small set of operations that shows the earliest violation of linearizability.

    `failing` is the history of a key that has no valid order. `undecided` has the histories of the
    keys whose search has not finished, because one of them may fail earlier. After `timeout`
    seconds, the best conflict so far is returned.
    """
    deadline = running_time() + timeout

    def fails(operations: Sequence[Operation]) -> bool:
        """Return whether the search proves before the deadline that there is no valid order."""
        search = make_search(operations, specification)
        while running_time() < deadline:
            has_order = search.advance(STEPS_PER_TURN)
            if has_order is not None:
                return not has_order
        return False

    end = _first_failing_response(failing, fails)
    for history in undecided:
        prefix = history_until(history, end)
        if fails(prefix):
            failing = history
            end = _first_failing_response(prefix, fails)
    return tuple(_shrink_history(history_until(failing, end), specification, fails, deadline))


def _first_failing_response(history: list[Operation], fails: _FailureTest) -> int:
    """Return the position of the earliest response after which a history has no valid order."""
    ends = sorted(operation.end for operation in history if operation.end is not None)

    def fails_at(end: int) -> bool:
        return fails(history_until(history, end))

    # Once a prefix fails, all longer ones do. The whole history is known to fail, and is not tried.
    # False sorts before True, so this finds the first end at which `fails_at` is true.
    first_failing = bisect_left(ends, True, hi=len(ends) - 1, key=fails_at)
    return ends[first_failing]


def history_until(operations: Iterable[Operation], end: int) -> list[Operation]:
    """Return a history as it was at the position `end`.

    Operations that start later are left out, and those that return later become pending.
    """
    prefix = []
    for operation in operations:
        if operation.start >= end:
            continue
        if operation.end is not None and operation.end <= end:
            prefix.append(operation)
        else:
            prefix.append(operation._replace(end=None, result=None))
    return prefix


def _shrink_history(
    history: list[Operation],
    specification: SequentialSpecification,
    fails: _FailureTest,
    deadline: float,
) -> list[Operation]:
    """Remove operations from a failing history, as long as it still fails.

    Only two kinds of removal are sound: of all operations on one value, and of reads. If there were
    a valid order with those operations, there would also be one without them.
    """
    operations = list(relevant_operations(history, specification))
    values = values_of_operations(operations, specification)

    def operations_on(chosen_values: list[Hashable]) -> list[Operation]:
        chosen = set(chosen_values)
        return [operation for operation in operations if values[operation.start] in chosen]

    if values:
        distinct = list(dict.fromkeys(values.values()))
        needed = _minimize(distinct, lambda subset: fails(operations_on(subset)), deadline)
        operations = operations_on(needed)
    reads = [operation for operation in operations if operation.name in specification.reads]
    updates = [operation for operation in operations if operation.name not in specification.reads]
    reads = _minimize(reads, lambda subset: fails(updates + subset), deadline)
    return sorted(updates + reads, key=lambda operation: operation.start)


def _minimize[Item](
    items: list[Item], fails: Callable[[list[Item]], bool], deadline: float
) -> list[Item]:
    """Return a small sublist of `items` for which `fails` is still true.

    This is delta debugging: it tries to remove ever smaller chunks. After `deadline`, a value of
    `running_time`, nothing more is removed.
    """
    chunk_size = max(1, len(items) // 2)
    while True:
        start = 0
        while start < len(items) and running_time() < deadline:
            candidate = items[:start] + items[start + chunk_size :]
            if fails(candidate):
                items = candidate
            else:
                start += chunk_size
        if chunk_size == 1:
            return items
        chunk_size = (chunk_size + 1) // 2
