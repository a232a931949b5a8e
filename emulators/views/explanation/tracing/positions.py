"""Puts the executions, events and causes of a history into one order of time."""

from __future__ import annotations

from bisect import bisect_right
from typing import NamedTuple

from emulators.views.explanation.tracing.executions import OUTSIDE, Cause, Execution
from emulators.views.explanation.tracing.history import TracedEvent, TraceHistory


class TracePosition(NamedTuple):
    """A point in a history. Positions compare in order of time."""

    clock: int
    """The number of executions that have begun before it."""
    is_execution: bool
    """Events and causes come before the execution that begins at the same `clock`."""
    number: int
    """The number of the event or cause, or 0 for an execution."""


def locate_event(event: TracedEvent) -> TracePosition:
    """Return the position at which an event happened."""
    return TracePosition(event.clock, is_execution=False, number=event.number)


def locate_cause(history: TraceHistory, cause: Cause) -> TracePosition:
    """Return the position at which a device began to handle a cause."""
    executions = history.by_cause.get(cause)
    if executions:
        return locate_execution(history, executions[0])
    return _find_earliest_position(history, cause)


def locate_execution(history: TraceHistory, execution: Execution) -> TracePosition:
    """Return the position at which an execution did its work.

    That can be later than its start: a statement that waits for a message begins long before the
    message arrives.
    """
    start = TracePosition(execution.number, is_execution=True, number=0)
    if execution.cause.kind == OUTSIDE:
        return start
    return max(start, _find_earliest_position(history, execution.cause))


def _find_earliest_position(history: TraceHistory, cause: Cause) -> TracePosition:
    """Return the position before which a cause cannot have occurred.

    A cause has no clock. But causes and events are numbered together, so the last event before
    the cause gives a lower bound.
    """
    events = history.traced_events
    earlier_count = bisect_right(events, cause.number, key=lambda event: event.number)
    clock = events[earlier_count - 1].clock if earlier_count else 0
    return TracePosition(clock, is_execution=False, number=cause.number)
