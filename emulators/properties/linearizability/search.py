"""Search for a linearization: an order of operations that fits their times and a specification.

The search of Wing and Gong (1993): take an operation that no other one precedes, see whether its
result fits, go on with the rest, else take it back. Lowe (2017) remembers pairs of what was taken
and the state, so that no situation is searched twice. A register whose values are written once
needs no search (Gibbons and Korach 1997).

An operation that was never answered may have taken effect at any time after its invocation, or not
at all. The fewer of them a situation uses, the more is possible in it, so a situation that uses
more of them than another one that is otherwise the same is not searched.
"""

from __future__ import annotations

import math
from bisect import bisect
from collections import Counter
from collections.abc import Hashable, Iterable, Sequence
from itertools import pairwise
from typing import Any, NamedTuple

from emulators.properties.linearizability.history import Operation, value_key
from emulators.properties.linearizability.sequential_objects import (
    Register,
    SequentialSpecification,
)


def make_search(
    operations: Sequence[Operation], specification: SequentialSpecification
) -> _Search | _Clusters:
    """Choose the algorithm that looks for a linearization: a fast one if writes are unique."""
    if is_read_write_register(operations, specification):
        writes = [one for one in operations if one.name == "write"]
        since = {value_key(one.argument): one.start for one in reversed(writes)}
        since[value_key(specification.initial)] = -1
        is_once = len(since) == len(writes) + 1
        if is_once or any(
            one.end is not None and since.get(value_key(one.result), one.end) >= one.end
            for one in operations
            if one.name == "read"
        ):  # of a value that nobody has written
            return _Clusters(operations, specification.initial)
    return _Search(operations, specification)


def is_read_write_register(
    operations: Iterable[Operation], specification: SequentialSpecification
) -> bool:
    """Return whether operations only read and write a register."""
    names = {one.name for one in operations}
    return type(specification) is Register and names <= {"read", "write"}


# -- a register whose values are written once


class _Clusters:
    """Fast search for histories of a register in which every value is written only once.

    Where a response of a cluster comes before an invocation of it, the register has the value from
    the first response to the last invocation, and no other then. Else all operations of the
    cluster have a moment in common, and one outside those of the others is enough.
    """

    def __init__(self, operations: Sequence[Operation], initial: Hashable) -> None:
        clusters = {value_key(initial): [Operation(-1, "write", initial, None, -2, -1)]}
        for one in operations:
            if one.name == "write":
                clusters[value_key(one.argument)] = [one]
        self._fits = True
        for one in sorted(operations, key=lambda one: one.start):
            if one.name == "read" and one.end is not None:
                cluster = clusters.get(value_key(one.result))
                if cluster is None or one.end < cluster[0].start:
                    self._fits = False
                    return
                cluster.append(one)
        self._places: list[tuple[float, list[Operation]]] = []
        self._place(
            (min(_end(one) for one in cluster), max(one.start for one in cluster), cluster)
            for cluster in clusters.values()
            if len(cluster) > 1 or cluster[0].end is not None
        )

    def _place(self, clusters: Iterable[tuple[float, int, list[Operation]]]) -> None:
        short = []
        spans: list[tuple[float, int]] = []
        for first_end, last_start, cluster in sorted(clusters, key=lambda one: one[:2]):
            if first_end > last_start:
                short.append((first_end, last_start, cluster))
                continue
            self._fits &= not spans or spans[-1][1] < first_end
            spans.append((first_end, last_start))
            self._places.append((first_end - 0.25, cluster))
        for first_end, last_start, cluster in short:
            before = bisect(spans, (last_start, 0)) - 1
            place = max(last_start, spans[before][1]) if before >= 0 else last_start
            self._fits &= place < first_end
            self._places.append((place + 0.5, cluster))

    def advance(self, steps: int) -> bool:
        """Return whether the operations have a valid order."""
        return self._fits

    def order(self) -> tuple[Operation, ...]:
        """Return the operations in a valid order."""
        placed = sorted(self._places, key=lambda one: one[0])
        return tuple(one for _, cluster in placed for one in cluster if one.start >= 0)


def _end(operation: Operation) -> float:
    return math.inf if operation.end is None else operation.end


# -- the search


class _Choice(NamedTuple):
    """An operation that can be the next in the order, and the state of the object after it."""

    number: int
    state: Any


class _Step(NamedTuple):
    """One operation placed in the order, with the alternatives and the state before it."""

    number: int
    others: list[_Choice]
    state: Any


class _Search:
    """Depth-first search for a valid order of all operations on one key.

    Invocations and responses are a doubly linked list in the order of time, without those of the
    operations taken so far: an operation can be next if its invocation comes before the first
    response in the list. Nodes are numbered: 0 is the head, operation i has the invocation 2i + 1
    and, unless it is pending, the response 2i + 2. Operations are numbered in the order of their
    responses, pending ones last.
    """

    def __init__(
        self, operations: Sequence[Operation], specification: SequentialSpecification
    ) -> None:
        self._specification = specification
        self._operations = sorted(
            relevant_operations(operations, specification),
            key=lambda one: (one.end is None, one.start if one.end is None else one.end),
        )
        self._completed = sum(one.end is not None for one in self._operations)
        self._previous_equal_operations = _previous_equal_operations(self._operations)
        self._link()
        self._steps: list[_Step] = []
        self._taken = 0  # the completed operations taken, a bit each
        self._used = 0  # the pending ones
        self._seen: dict[Hashable, list[int]] = {}
        self._unread: Counter[Any] = Counter()  # reads of each value that are not taken
        self._unwritten: Counter[Any] = Counter()
        if is_read_write_register(self._operations, specification):
            for number in range(len(self._operations)):
                self._count(number, 1)
        self._left = self._completed
        self._state: Any = specification.initial
        self._possible = self._choices(self._state)

    def _link(self) -> None:
        count = 2 * len(self._operations) + 1
        places = []
        for number, one in enumerate(self._operations):
            places.append((one.start, 2 * number + 1))
            if one.end is not None:
                places.append((one.end, 2 * number + 2))
        nodes = [0, *(node for _, node in sorted(places)), 0]
        self._next, self._before = [0] * count, [0] * count
        for left, right in pairwise(nodes):
            self._next[left], self._before[right] = right, left

    def order(self) -> tuple[Operation, ...]:
        """Return the operations in the order that was found."""
        return tuple(self._operations[step.number] for step in self._steps)

    def advance(self, steps: int) -> bool | None:
        """Continue the search; return whether there is an order, or None if that is not known
        yet.
        """
        left, state, choices = self._left, self._state, self._possible
        for _ in range(steps):
            if not left:
                return True
            if choices:
                number, after = choices.pop()
                if self._is_new(number, after):
                    self._steps.append(_Step(number, choices, state))
                    self._take(number)
                    left -= number < self._completed
                    state, choices = after, self._choices(after)
            elif self._steps:
                number, choices, state = self._steps.pop()
                self._put_back(number)
                left += number < self._completed
            else:
                return False
        self._left, self._state, self._possible = left, state, choices
        return None

    def _choices(self, state: Any) -> list[_Choice]:
        """Return the operations that can be next, because their results fit; the best is the last.

        A read that fits is taken at once, as nothing is possible without it only.
        """
        completed: list[int] = []
        pending: list[int] = []
        node = self._next[0]
        while node % 2:
            (completed if node // 2 < self._completed else pending).append(node // 2)
            node = self._next[node]
        completed.sort(reverse=True)
        answered = [choice for number in completed if (choice := self._answered(number, state))]
        for choice in answered:
            if self._operations[choice.number].name in self._specification.reads:
                return [choice]
        if self._unread and self._unread[state] and not self._unwritten[state]:
            return []  # a value that is to be read again would be gone for ever
        found = [choice for number in pending if (choice := self._unanswered(number, state))]
        return found + answered

    def _answered(self, number: int, state: Any) -> _Choice | None:
        one = self._operations[number]
        after, result = self._specification.apply(state, one.name, one.argument)
        return _Choice(number, after) if result == one.result else None

    def _unanswered(self, number: int, state: Any) -> _Choice | None:
        """Return an operation without a response as a choice, unless another one is equivalent.

        After a pending operation that makes no difference to it, it could have come at once; of
        two that ask the same, the one that was invoked first goes first.
        """
        twin = self._previous_equal_operations.get(number)
        if twin is not None and not self._used >> twin & 1:
            return None
        one = self._operations[number]
        after, _ = self._specification.apply(state, one.name, one.argument)
        last = self._steps[-1] if self._steps else None
        if last and last.number >= self._completed:
            at_once, _ = self._specification.apply(last.state, one.name, one.argument)
            if at_once == after:
                return None
        return None if after == state else _Choice(number, after)

    def _is_new(self, number: int, state: Any) -> bool:
        """Return whether the search has not been in this situation before, and remember it."""
        bit = 1 << number
        taken, used = self._taken, self._used
        if number < self._completed:
            taken |= bit
        else:
            used |= bit
        first = (~taken & (taken + 1)).bit_length() - 1  # the first that was not taken
        seen = self._seen.setdefault((first, taken >> first, state), [])
        if any(fewer & used == fewer for fewer in seen):
            return False
        seen.append(used)
        return True

    def _count(self, number: int, change: int) -> None:
        one = self._operations[number]
        if one.name == "read":
            self._unread[one.result] += change
        else:
            self._unwritten[one.argument] += change

    def _take(self, number: int) -> None:
        if self._unread:
            self._count(number, -1)
        if number < self._completed:
            self._taken |= 1 << number
            self._unlink(2 * number + 1)
            self._unlink(2 * number + 2)
        else:
            self._used |= 1 << number
            self._unlink(2 * number + 1)

    def _put_back(self, number: int) -> None:
        if self._unread:
            self._count(number, 1)
        if number < self._completed:
            self._taken ^= 1 << number
            self._relink(2 * number + 2)
        else:
            self._used ^= 1 << number
        self._relink(2 * number + 1)

    def _unlink(self, node: int) -> None:
        before, after = self._before[node], self._next[node]
        self._next[before], self._before[after] = after, before

    def _relink(self, node: int) -> None:
        self._next[self._before[node]] = self._before[self._next[node]] = node


def relevant_operations(
    operations: Sequence[Operation], specification: SequentialSpecification
) -> Iterable[Operation]:
    """Remove pending operations that cannot change the answer, such as reads."""
    things = values_of_operations(operations, specification)
    observed = {things[one.start] for one in operations if one.end is not None and things}
    for one in operations:
        unread = bool(things) and things[one.start] not in observed
        if one.end is not None or not (one.name in specification.reads or unread):
            yield one


def values_of_operations(
    operations: Sequence[Operation], specification: SequentialSpecification
) -> dict[int, Hashable]:
    """Return for each operation the value that it writes or reads, if it has one."""
    things: dict[int, Hashable] = {}
    for one in operations:
        if one.end is None and one.name in specification.reads:
            things[one.start] = one.start  # nobody knows what it would have read
            continue
        thing = specification.about(one)
        if thing is None:
            return {}
        things[one.start] = thing
    return things


def _previous_equal_operations(operations: Sequence[Operation]) -> dict[int, int]:
    """Return for each pending operation the previous one with the same argument."""
    last: dict[str, int] = {}
    twins = {}
    for number, one in enumerate(operations):
        if one.end is None:
            asked = repr((one.name, one.argument))
            if asked in last:
                twins[number] = last[asked]
            last[asked] = number
    return twins
