"""Computes a dynamic slice: the executions that some starting points depend on.

The slice is the same for a correct program and a faulty one: nothing here knows what a line
should do.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable

from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.tracing.executions import Execution
from emulators.explanation.tracing.statements import Statement

Slice = dict[Execution, int]
"""Executions, the nearest first, each with the number of dependences that lead to it."""

_NEAR_DISTANCE = 3
_MAX_SLICE_SIZE = 400
_MAX_EXECUTIONS_PER_STATEMENT = 3
"""Without this limit, a counter would fill the slice with its own past."""


def compute_slice(graph: DependenceGraph, starts: Iterable[Execution]) -> Slice:
    """Follow the dependences back from `starts`, breadth first."""
    distances = dict.fromkeys(starts, 0)
    queue = deque(distances)
    visits: Counter[Statement] = Counter()
    while queue and len(distances) < _MAX_SLICE_SIZE:
        execution = queue.popleft()
        for source in graph.find_dependences(execution):
            if source not in distances and visits[source.statement] < _MAX_EXECUTIONS_PER_STATEMENT:
                visits[source.statement] += 1
                distances[source] = distances[execution] + 1
                queue.append(source)
    return distances


def list_near_executions(distances: Slice, limit: int = _NEAR_DISTANCE) -> list[Execution]:
    """Return the part of a slice that has much to do with its starting points."""
    return [execution for execution, distance in distances.items() if distance <= limit]
