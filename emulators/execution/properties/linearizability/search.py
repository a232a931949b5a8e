"""Searches for a linearization: an order of operations that fits their times and a specification.

The general search is that of Wing and Gong (1993). It takes an operation that no other one
precedes, checks whether its result fits, continues with the rest, and backtracks if that fails.
Following Lowe (2017), it remembers each configuration, which is the set of operations taken so far
and the state of the object, so that none is searched twice. A register in which each value is
written only once needs no search at all (Gibbons and Korach 1997).

A pending operation may have taken effect at any time after its invocation, or not at all. The fewer
of them a configuration has used, the more options remain. So a configuration is skipped if an
earlier one was the same except that it used only a subset of its pending operations.
"""

from __future__ import annotations

import math
from bisect import bisect
from collections import Counter
from collections.abc import Hashable, Iterable, Sequence
from itertools import pairwise
from operator import attrgetter, itemgetter
from typing import Any, NamedTuple

from emulators.execution.properties.linearizability.history import (
    Operation,
    initial_write,
    value_key,
)
from emulators.execution.properties.linearizability.sequential_objects import (
    Register,
    SequentialSpecification,
)

# Events have whole numbers as positions, so these fractions place a cluster between two events.
# Within one such gap, an instantaneous cluster comes before the start of a span.
_INSTANT_DELAY = 0.5
_SPAN_LEAD = 0.25
_HEAD = 0
"""The node at which the linked list of a `_BacktrackingSearch` starts and ends."""


def make_search(
    operations: Sequence[Operation], specification: SequentialSpecification
) -> _BacktrackingSearch | _RegisterCheck:
    """Return the fastest algorithm that can decide whether the operations are linearizable."""
    if is_read_write_register(operations, specification):
        initial = specification.initial
        if _is_decidable_without_search(operations, initial):
            return _RegisterCheck(operations, initial)
    return _BacktrackingSearch(operations, specification)


def is_read_write_register(
    operations: Iterable[Operation], specification: SequentialSpecification
) -> bool:
    """Return whether the object is a register, and the operations only read and write it."""
    names = {operation.name for operation in operations}
    return type(specification) is Register and names.issubset({"read", "write"})


# -- a register in which each value is written only once


def _is_decidable_without_search(operations: Sequence[Operation], initial: Hashable) -> bool:
    """Return whether `_RegisterCheck` gives the right answer for this history of a register.

    It does if no value is written twice. It also does if a read returns a value that nobody has
    started to write, because then there is certainly no valid order.
    """
    writes = [operation for operation in operations if operation.name == "write"]
    writes.sort(key=attrgetter("start"), reverse=True)  # The earliest write of each value wins.
    first_write_starts = {value_key(write.argument): write.start for write in writes}
    first_write_starts[value_key(initial)] = -1  # before every operation
    are_values_unique = len(first_write_starts) == len(writes) + 1  # 1 for the initial value
    if are_values_unique:
        return True
    for operation in operations:
        if operation.name == "read" and operation.end is not None:
            written_at = first_write_starts.get(value_key(operation.result))
            if written_at is None or written_at >= operation.end:
                return True
    return False


class _Cluster(NamedTuple):
    """A write, followed by the reads that return its value."""

    first_end: int
    """The position of the earliest response."""
    last_start: int
    """The position of the latest invocation."""
    operations: list[Operation]


class _RegisterCheck:
    """Decides without a search whether a register with unique writes is linearizable.

    In a valid order, each write is followed directly by the reads of its value. Such a cluster is
    of one of two kinds:

    - If one of its responses precedes one of its invocations, the register must hold the value for
      the whole *span* from the first response to the last invocation. Spans must not overlap.
    - Otherwise all its operations overlap. They can all take effect at any one of their common
      instants, as long as that is outside every span.
    """

    def __init__(self, operations: Sequence[Operation], initial: Hashable) -> None:
        self._schedule: list[tuple[float, list[Operation]]] = []
        """The operations of each cluster, with the instant at which the cluster begins."""
        # A cluster is a write with the reads of its value. None means that a read fits no write.
        clusters = _find_clusters(operations, initial)
        self._is_linearizable = clusters is not None and self._schedule_clusters(clusters)

    def _schedule_clusters(self, clusters: list[_Cluster]) -> bool:
        """Choose an instant for each cluster, and return whether that was possible for all.

        A cluster is a write with the reads of its value. If one of them returns before another
        begins, the register must hold the value for that whole *span*, and spans must not overlap.
        Any other cluster takes effect at a single instant, outside every span.
        """
        instantaneous = []
        spans: list[tuple[int, int]] = []
        previous_span_end = -math.inf
        for cluster in sorted(clusters, key=attrgetter("first_end", "last_start")):
            if cluster.first_end > cluster.last_start:
                instantaneous.append(cluster)
                continue
            if previous_span_end >= cluster.first_end:
                return False
            previous_span_end = cluster.last_start
            spans.append((cluster.first_end, cluster.last_start))
            self._schedule.append((cluster.first_end - _SPAN_LEAD, cluster.operations))
        for cluster in instantaneous:
            # It takes effect after its last invocation, and after any span that covers that.
            earliest = cluster.last_start
            spans_begun = bisect(spans, (cluster.last_start, 0))
            if spans_begun > 0:
                _, span_end = spans[spans_begun - 1]
                earliest = max(earliest, span_end)
            if earliest >= cluster.first_end:
                return False
            self._schedule.append((earliest + _INSTANT_DELAY, cluster.operations))
        return True

    def advance(self, steps: int) -> bool:
        """Return whether there is a valid order. That is known already, so `steps` is unused."""
        return self._is_linearizable

    def order(self) -> tuple[Operation, ...]:
        """Return the operations in a valid order, given that there is one."""
        order: list[Operation] = []
        for _, operations in sorted(self._schedule, key=itemgetter(0)):
            order.extend(operations)
        # Only the imaginary write of the initial value has a negative position.
        return tuple(operation for operation in order if operation.start >= 0)


def _find_clusters(operations: Sequence[Operation], initial: Hashable) -> list[_Cluster] | None:
    """Group each write with the completed reads of its value.

    Return None if a read has no write that starts before the read ends.
    """
    groups = {value_key(initial): [initial_write(initial)]}
    for operation in operations:
        if operation.name == "write":
            groups[value_key(operation.argument)] = [operation]
    for operation in sorted(operations, key=attrgetter("start")):
        if operation.name == "read" and operation.end is not None:
            group = groups.get(value_key(operation.result))
            if group is None or operation.end < group[0].start:  # A group starts with its write.
                return None
            group.append(operation)
    clusters = []
    for group in groups.values():
        ends = [operation.end for operation in group if operation.end is not None]
        if ends:  # Otherwise it is a pending write that nobody has read, which can be left out.
            last_start = max(operation.start for operation in group)
            clusters.append(_Cluster(min(ends), last_start, group))
    return clusters


# -- the general search


class _Choice(NamedTuple):
    """An operation that can come next in the order."""

    number: int
    state: Any
    """The state of the object after the operation."""


class _Step(NamedTuple):
    """An operation that has been placed in the order, with what is needed to backtrack."""

    number: int
    alternatives: list[_Choice]
    """The choices that have not been tried in its place."""
    state: Any
    """The state of the object before the operation."""


class _BacktrackingSearch:
    """A depth-first search for a valid order of the operations on one key.

    Operations are numbered in the order of their responses, with the pending ones last. So the
    operation `number` is completed if ``number < self._completed_count``.

    The invocations and responses of the operations that have not been taken form a doubly linked
    list in the order of time. An operation can come next if its invocation precedes the first
    response in that list. Node 0 is the head. Operation i has the invocation node 2i + 1 and,
    unless it is pending, the response node 2i + 2.
    """

    def __init__(
        self, operations: Sequence[Operation], specification: SequentialSpecification
    ) -> None:
        self._specification = specification
        self._operations = sorted(
            relevant_operations(operations, specification), key=_completed_first
        )
        self._completed_count = sum(operation.end is not None for operation in self._operations)
        self._earlier_twins = _find_earlier_twins(self._operations)
        self._build_linked_list()
        self._steps: list[_Step] = []
        # The operations in `_steps`, as bit sets of their numbers.
        self._taken_completed = 0
        self._taken_pending = 0
        self._visited: dict[Hashable, list[int]] = {}
        """For each configuration, the sets of pending operations with which it was reached."""
        # For a register only: how many reads and writes of each value have not been taken.
        self._reads_left: Counter[Any] = Counter()
        self._writes_left: Counter[Any] = Counter()
        if is_read_write_register(self._operations, specification):
            for number in range(len(self._operations)):
                self._adjust_counts(number, 1)
        # The point from which `advance` continues.
        self._remaining = self._completed_count
        self._state: Any = specification.initial
        self._choices = self._find_choices(self._state)

    def _build_linked_list(self) -> None:
        """Link the nodes of all invocations and responses into a ring, in the order of time.

        Operation i has the invocation node 2i + 1 and, unless it is pending, the response node
        2i + 2.
        """
        positioned_nodes = []
        for number, operation in enumerate(self._operations):
            positioned_nodes.append((operation.start, 2 * number + 1))
            if operation.end is not None:
                positioned_nodes.append((operation.end, 2 * number + 2))
        nodes = [node for _, node in sorted(positioned_nodes)]
        node_count = 2 * len(self._operations) + 1
        self._next = [_HEAD] * node_count
        self._previous = [_HEAD] * node_count
        for left, right in pairwise([_HEAD, *nodes, _HEAD]):
            self._next[left] = right
            self._previous[right] = left

    def order(self) -> tuple[Operation, ...]:
        """Return the operations in the order that was found."""
        return tuple(self._operations[step.number] for step in self._steps)

    def advance(self, steps: int) -> bool | None:
        """Continue the search for at most `steps` steps.

        Return whether there is a valid order, or None if that is not known yet.
        """
        remaining = self._remaining  # Only completed operations have to be placed.
        state = self._state
        choices = self._choices
        for _ in range(steps):
            if remaining == 0:
                return True
            if choices:
                number, next_state = choices.pop()
                if self._visit(number, next_state):
                    self._steps.append(_Step(number, choices, state))
                    self._take(number)
                    if number < self._completed_count:
                        remaining -= 1
                    state = next_state
                    choices = self._find_choices(state)
            elif self._steps:
                number, choices, state = self._steps.pop()
                self._put_back(number)
                if number < self._completed_count:
                    remaining += 1
            else:
                return False
        self._remaining = remaining
        self._state = state
        self._choices = choices
        return None

    def _find_choices(self, state: Any) -> list[_Choice]:
        """Return the operations that can come next in `state`, with the most promising one last."""
        completed: list[int] = []
        pending: list[int] = []
        node = self._next[_HEAD]
        while node % 2 == 1:  # Odd nodes are invocations, so this stops at the first response.
            number = node // 2
            if number < self._completed_count:
                completed.append(number)
            else:
                pending.append(number)
            node = self._next[node]

        completed.sort(reverse=True)  # The earliest response is the most promising.
        completed_choices = []
        for number in completed:
            operation = self._operations[number]
            new_state, result = self._specification.apply(state, operation.name, operation.argument)
            if result == operation.result:
                completed_choices.append(_Choice(number, new_state))
        for choice in completed_choices:
            if self._operations[choice.number].name in self._specification.reads:
                return [choice]  # A read changes nothing, so taking it now rules out no order.
        # The counts are kept only for a register that is read.
        is_still_to_be_read = self._reads_left and self._reads_left[state]
        if is_still_to_be_read and not self._writes_left[state]:
            return []  # Any write would destroy a value that still has to be read.
        pending_choices = [
            candidate for number in pending if (candidate := self._try_pending(number, state))
        ]
        return pending_choices + completed_choices

    def _try_pending(self, number: int, state: Any) -> _Choice | None:
        """Return a pending operation as a choice, or None if taking it now would be redundant."""
        # Of two identical pending operations, the one that was invoked first is taken first.
        twin = self._earlier_twins.get(number)
        if twin is not None and not self._taken_pending & (1 << twin):
            return None
        operation = self._operations[number]
        apply = self._specification.apply
        next_state, _ = apply(state, operation.name, operation.argument)
        # If the previous step was pending and makes no difference, this one could have replaced it.
        follows_pending = self._steps and self._steps[-1].number >= self._completed_count
        if follows_pending:
            state_without_it, _ = apply(self._steps[-1].state, operation.name, operation.argument)
            if state_without_it == next_state:
                return None
        if next_state == state:
            return None
        return _Choice(number, next_state)

    def _visit(self, number: int, state: Any) -> bool:
        """Record the configuration that results from taking an operation and reaching `state`.

        Return False if it need not be searched, because it was reached before with the same pending
        operations or a subset of them. Sets of operations are integers with one bit per number.
        """
        completed = self._taken_completed
        pending = self._taken_pending
        if number < self._completed_count:
            completed |= 1 << number
        else:
            pending |= 1 << number
        # The lowest bits are usually all set. Storing just their count keeps the keys small.
        lowest_clear_bit = ~completed & (completed + 1)
        prefix_length = lowest_clear_bit.bit_length() - 1
        key = (prefix_length, completed >> prefix_length, state)
        earlier_visits = self._visited.setdefault(key, [])
        # `earlier & pending == earlier` tests whether `earlier` is a subset of `pending`.
        if any(earlier & pending == earlier for earlier in earlier_visits):
            return False
        earlier_visits.append(pending)
        return True

    def _adjust_counts(self, number: int, change: int) -> None:
        """Add `change` to the count of remaining reads or writes of an operation's value."""
        operation = self._operations[number]
        if operation.name == "read":
            self._reads_left[operation.result] += change
        else:
            self._writes_left[operation.argument] += change

    def _take(self, number: int) -> None:
        """Mark an operation as placed, and unlink its invocation node and its response node."""
        if self._reads_left:  # The counts are kept only for a register that is read.
            self._adjust_counts(number, -1)
        invocation_node = 2 * number + 1
        self._unlink(invocation_node)
        if number < self._completed_count:
            self._taken_completed |= 1 << number
            self._unlink(invocation_node + 1)  # Its response is the next node by number.
        else:
            self._taken_pending |= 1 << number

    def _put_back(self, number: int) -> None:
        """Undo `_take`. The response node and the invocation node are relinked in reverse order."""
        if self._reads_left:  # The counts are kept only for a register that is read.
            self._adjust_counts(number, 1)
        invocation_node = 2 * number + 1
        if number < self._completed_count:
            self._taken_completed ^= 1 << number
            self._relink(invocation_node + 1)  # Its response is the next node by number.
        else:
            self._taken_pending ^= 1 << number
        self._relink(invocation_node)

    def _unlink(self, node: int) -> None:
        """Remove a node from the list. It keeps its own links, so that `_relink` can restore it."""
        previous = self._previous[node]
        following = self._next[node]
        self._next[previous] = following
        self._previous[following] = previous

    def _relink(self, node: int) -> None:
        """Put the most recently unlinked node back between its former neighbors."""
        self._next[self._previous[node]] = node
        self._previous[self._next[node]] = node


def _completed_first(operation: Operation) -> tuple[bool, int]:
    """Return a sort key: completed operations by response, then pending ones by invocation."""
    if operation.end is None:
        return True, operation.start
    return False, operation.end


def relevant_operations(
    operations: Sequence[Operation], specification: SequentialSpecification
) -> Iterable[Operation]:
    """Yield the operations, without the pending ones that cannot affect linearizability.

    These are pending reads, and pending operations on a value that no completed operation has.
    """
    values = values_of_operations(operations, specification)  # Empty if the values are unknown.
    observed_values = set()
    if values:
        observed_values = {
            values[operation.start] for operation in operations if operation.end is not None
        }
    for operation in operations:
        if operation.end is None:
            if operation.name in specification.reads:
                continue
            if values and values[operation.start] not in observed_values:
                continue
        yield operation


def values_of_operations(
    operations: Sequence[Operation], specification: SequentialSpecification
) -> dict[int, Hashable]:
    """Map the `start` of each operation to the value that it writes, reads or removes.

    The result is empty unless the specification can name that value for every operation.
    """
    values: dict[int, Hashable] = {}
    for operation in operations:
        if operation.end is None and operation.name in specification.reads:
            # Nobody knows what it would have read, so its position serves as a unique value.
            values[operation.start] = operation.start
            continue
        value = specification.about(operation)
        if value is None:
            return {}
        values[operation.start] = value
    return values


def _find_earlier_twins(operations: Sequence[Operation]) -> dict[int, int]:
    """Map each pending operation to the previous pending one with the same name and argument.

    Operations are identified by their index in `operations`.
    """
    latest_by_call: dict[str, int] = {}
    twins = {}
    for number, operation in enumerate(operations):
        if operation.end is None:
            call = repr((operation.name, operation.argument))
            if call in latest_by_call:
                twins[number] = latest_by_call[call]
            latest_by_call[call] = number
    return twins
