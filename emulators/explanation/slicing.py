"""Computes a dynamic slice: the executions that some starting points depend on, with distances.

The distance of an execution is the length of the shortest chain of dependences that leads to it.
It is the same for a correct program and a faulty one: nothing here knows what a line should do.
"""

from __future__ import annotations

import heapq
import itertools
import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from emulators.explanation.dependence_kinds import DependenceKind
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.line_roles import classify_execution
from emulators.explanation.tracing.executions import Execution
from emulators.explanation.tracing.statements import Statement

Metric = Callable[[DependenceKind, int], float]
"""Returns the length of a dependence, given its kind and its rank among those of that kind."""

PROXIMITY_KINDS = frozenset(
    {DependenceKind.BEFORE, DependenceKind.AFTER, DependenceKind.CALLEE, DependenceKind.LATELY}
)
"""Dependences on lines that merely ran nearby. They can still show where something is missing."""
_DATA_KINDS = frozenset(
    {
        DependenceKind.VARIABLE,
        DependenceKind.ATTRIBUTE,
        DependenceKind.FIRST_VALUE,
        DependenceKind.CONSTANT,
        DependenceKind.SENDER,
    }
)
_LENGTHS_WITHIN_STEP = {
    DependenceKind.CONTROL: 0.5,
    DependenceKind.FILTER: 0.5,
    DependenceKind.RESULT: 0.5,
    DependenceKind.CALLER: 1.5,
    DependenceKind.ARGUMENT: 1.5,
    DependenceKind.VARIABLE: 2.0,
}
_DATA_FACTOR = 0.5
_PROXIMITY_PENALTY = 4.0
_PROVIDED_CODE_FACTOR = 0.9
"""Shortens the dependences of provided code, so that a slice gets through to the student's."""

_MAX_DISTANCE = 9.9
_MAX_SLICE_SIZE = 300
_MAX_EXECUTIONS_PER_STATEMENT = 3


class SliceEntry(NamedTuple):
    """An execution in a slice, with its distance from the subjects."""

    distance: float
    execution: Execution
    kind: DependenceKind = DependenceKind.DECIDES
    """The kind of the last dependence on the way to the execution."""

    def add_distance(self, distance: float) -> SliceEntry:
        """Return a copy of this entry that is farther from the subjects."""
        return self._replace(distance=self.distance + distance)


def measure_within_step(kind: DependenceKind, rank: int) -> float:
    """A `Metric` that follows only the dependences within one step, to answer a question."""
    return _LENGTHS_WITHIN_STEP.get(kind, math.inf)


def measure_along_data(kind: DependenceKind, rank: int) -> float:
    """A `Metric` that prefers the lines which computed a statement's values to those nearby.

    That suits a failure whose own line is known, such as an exception.
    """
    length = kind.length(rank)
    if kind in _DATA_KINDS:
        return length * _DATA_FACTOR
    if kind in PROXIMITY_KINDS:
        return length + _PROXIMITY_PENALTY
    return length


def compute_slice(
    graph: DependenceGraph, starts: Iterable[SliceEntry], metric: Metric = DependenceKind.length
) -> list[SliceEntry]:
    """Return the executions within reach of `starts`, the nearest first (Dijkstra's algorithm)."""
    tie_breaker = itertools.count()  # executions cannot be compared
    queue = [(start.distance, next(tie_breaker), start) for start in starts]
    heapq.heapify(queue)
    entries: dict[Execution, SliceEntry] = {}
    visits: Counter[Statement] = Counter()
    while queue and len(entries) < _MAX_SLICE_SIZE:
        _, _, entry = heapq.heappop(queue)
        execution = entry.execution
        if execution in entries or visits[execution.statement] >= _MAX_EXECUTIONS_PER_STATEMENT:
            continue
        entries[execution] = entry
        visits[execution.statement] += 1
        for neighbor in _find_neighbors(graph, entry, metric):
            if neighbor.distance <= _MAX_DISTANCE and neighbor.execution not in entries:
                heapq.heappush(queue, (neighbor.distance, next(tie_breaker), neighbor))
    return list(entries.values())


def _find_neighbors(
    graph: DependenceGraph, entry: SliceEntry, metric: Metric
) -> Iterator[SliceEntry]:
    """Yield an entry for each execution that the execution of `entry` directly depends on."""
    is_provided = graph.is_provided(entry.execution.statement)
    factor = classify_execution(graph, entry.execution).length_factor
    if is_provided:
        factor *= _PROVIDED_CODE_FACTOR
    for execution, kind, rank in graph.find_dependences(entry.execution):
        if is_provided and kind is DependenceKind.CONSTANT:
            continue
        yield SliceEntry(entry.distance + factor * metric(kind, rank), execution, kind)
