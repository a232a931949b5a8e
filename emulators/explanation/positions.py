"""One order of time for the executions, the events and the causes of a history."""

from __future__ import annotations

from bisect import bisect_right
from operator import attrgetter
from typing import NamedTuple

from emulators.explanation.executions import OUTSIDE, Cause, Execution
from emulators.explanation.history import Happening, History

_number = attrgetter("number")


class Position(NamedTuple):
    """A point in a history. Positions compare in order of time."""

    clock: int
    """The number of executions that have begun before it."""
    is_execution: bool
    """Events come before the execution that begins at the same `clock`."""
    number: int


def position_of_event(happening: Happening) -> Position:
    """Return when an event has happened."""
    return Position(happening.clock, False, happening.number)


def position_of_cause(history: History, cause: Cause) -> Position:
    """Return when a device has begun to work for a cause."""
    executions = history.by_cause.get(cause)
    if executions:
        return position_of_execution(history, executions[0])
    return _earliest_position(history, cause)


def position_of_execution(history: History, execution: Execution) -> Position:
    """Return when an execution has done its work.

    A statement that waits begins long before the message arrives for which it then works.
    """
    beginning = Position(execution.number, True, 0)
    if execution.cause.kind == OUTSIDE:
        return beginning
    return max(beginning, _earliest_position(history, execution.cause))


def _earliest_position(history: History, cause: Cause) -> Position:
    """Causes and events are numbered together, so the last event before a cause gives its clock."""
    index = bisect_right(history.happenings, cause.number, key=_number)
    clock = history.happenings[index - 1].clock if index else 0
    return Position(clock, False, cause.number)
