"""One order of time for the executions, the events and the causes of a history."""

from __future__ import annotations

from bisect import bisect_right
from operator import attrgetter
from typing import NamedTuple

from emulators.explanation.tracing.executions import OUTSIDE, Cause, Execution
from emulators.explanation.tracing.history import TracedEvent, TraceHistory

_number = attrgetter("number")


class TracePosition(NamedTuple):
    """A point in a history. Positions compare in order of time."""

    clock: int
    """The number of executions that have begun before it."""
    is_execution: bool
    """Events come before the execution that begins at the same `clock`."""
    number: int


def locate_event(happening: TracedEvent) -> TracePosition:
    """Return when an event has happened."""
    return TracePosition(happening.clock, False, happening.number)


def locate_cause(history: TraceHistory, cause: Cause) -> TracePosition:
    """Return when a device has begun to work for a cause."""
    executions = history.by_cause.get(cause)
    if executions:
        return locate_execution(history, executions[0])
    return _earliest_position(history, cause)


def locate_execution(history: TraceHistory, execution: Execution) -> TracePosition:
    """Return when an execution has done its work.

    A statement that waits begins long before the message arrives for which it then works.
    """
    beginning = TracePosition(execution.number, True, 0)
    if execution.cause.kind == OUTSIDE:
        return beginning
    return max(beginning, _earliest_position(history, execution.cause))


def _earliest_position(history: TraceHistory, cause: Cause) -> TracePosition:
    """Causes and events are numbered together, so the last event before a cause gives its clock."""
    index = bisect_right(history.traced_events, cause.number, key=_number)
    clock = history.traced_events[index - 1].clock if index else 0
    return TracePosition(clock, False, cause.number)
