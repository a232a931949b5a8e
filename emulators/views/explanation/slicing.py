"""Computes a dynamic slice: the executions that some starting points depend on.

`find_last_write` follows a narrower slice, of data alone, from a wrong answer to stored state.

The slice is the same for a correct program and a faulty one: nothing here knows what a line
should do.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable

from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.execution_traits import is_in_constructor
from emulators.views.explanation.tracing.executions import Execution, Write
from emulators.views.explanation.tracing.history import TracedEvent
from emulators.views.explanation.tracing.statements import Statement

Slice = dict[Execution, int]
"""Executions, the nearest first, each with the number of dependences that lead to it."""

_NEAR_DISTANCE = 3
_MAX_SLICE_SIZE = 400
_MAX_EXECUTIONS_PER_STATEMENT = 3
"""Without this limit, a counter would fill the slice with its own past."""
_MAX_DEVICES_ON_PATH = 3
"""Through how many devices the value of an answer is followed back."""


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


def find_last_write(graph: DependenceGraph, answer: TracedEvent) -> Write | None:
    """Return the last write to the state from which the value of an answer was computed.

    State is what an earlier step of the student's code has stored, or a restart has erased. If the
    device has used none, it only passes on what it was sent, and the senders are searched instead.
    """
    sources = [graph.find_responsible_execution(answer)]
    for _ in range(_MAX_DEVICES_ON_PATH):
        computation = _trace_values(graph, [source for source in sources if source is not None])
        writes = [
            write
            for execution in computation
            for _, write in execution.reads
            if write is not None and _is_state(graph, write, execution) and write.has_changed
        ]
        if writes:
            return max(writes, key=lambda write: write.execution.number)
        sends = [graph.find_send(message) for other in computation for message in other.messages]
        sources = [send.execution for send in sends if send is not None]
    return None


def _trace_values(graph: DependenceGraph, starts: Iterable[Execution]) -> list[Execution]:
    """Follow only the data dependences back from `starts`, as far as state and messages."""
    executions = dict.fromkeys(starts)
    queue = deque(executions)
    while queue and len(executions) < _MAX_SLICE_SIZE:
        execution = queue.popleft()
        sources = list(graph.find_operands(execution))
        for _, write in execution.reads:
            if write is not None and not _is_state(graph, write, execution):
                sources.append(write.execution)
        for source in sources:
            if source not in executions:
                executions[source] = None
                queue.append(source)
    return list(executions)


def _is_state(graph: DependenceGraph, write: Write, reader: Execution) -> bool:
    if write.restart:
        return True
    writer = write.execution
    if is_in_constructor(writer) or graph.is_provided(writer.statement):
        return False
    return writer.cause is not reader.cause
