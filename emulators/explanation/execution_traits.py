"""What can be told about a single execution."""

from __future__ import annotations

import ast
from bisect import bisect_left
from operator import attrgetter

from emulators.events.snapshots import OPAQUE
from emulators.explanation.tracing.executions import (
    BATCH,
    OUTSIDE,
    Execution,
    Write,
)
from emulators.explanation.tracing.statements import StatementKind

_number = attrgetter("number")
_LATE = 40


def is_idle(execution: Execution) -> bool:
    """Return whether an execution only takes messages, waits, or asks if there is one."""
    if (
        execution.writes
        or execution.events
        or execution.children
        or execution.cause.kind == OUTSIDE
    ):
        return False
    names = {name.lstrip("_") for name, _ in execution.reads}
    if execution.statement.kind is StatementKind.TEST:
        if names or isinstance(execution.statement.nodes[0], ast.Attribute):
            return False
        values = [value for _, value in execution.values]
        return values[0] in (None, OPAQUE) if values else execution.statement.is_endless
    return names == {"medium"} or (execution.cause.kind == BATCH and not names)


def may_have_effect(execution: Execution) -> bool:
    """Return whether an execution writes, sends, calls untraced code, or sets a variable."""
    statement = execution.statement
    if execution.writes or execution.events:
        return bool(execution.events) or any(write.has_changed for write in execution.writes)
    if statement.kind is not StatementKind.PLAIN or not statement.nodes or is_idle(execution):
        return False
    if statement.bound_names:
        is_older = execution.call.executions[0].cause is not execution.cause
        return is_older and execution.bound_values != (OPAQUE,)
    calls = {effect for effect in statement.effects if effect.endswith("()")} - {"print()"}
    return bool(calls) and not execution.children


def has_iterated(execution: Execution) -> bool:
    """Return whether an execution is a loop that has run its body."""
    return execution.statement.kind is StatementKind.LOOP and bool(execution.outcome)


def find_iteration(execution: Execution) -> Execution | None:
    """Return the beginning of the turn of the ``for`` loop in which an execution lies."""
    loop, done = execution.statement.loop, execution.call.executions
    if loop is None or execution.statement.kind is StatementKind.LOOP:
        return None
    end = bisect_left(done, execution.number, key=_number) + 1
    turns = (
        other
        for other in reversed(done[max(0, end - _LATE) : end])
        if other.statement.kind is StatementKind.ITEM
    )
    return next(
        (turn for turn in turns if turn.statement.loop == loop and not turn.statement.nodes), None
    )


def find_restart_write(write: Write | None) -> Write | None:
    """Return the write of a restart that a value still goes back to, as after ``self.n += 1``."""
    if write is None or write.restart:
        return write
    before = write.previous
    is_update = any(read is before for _, read in write.execution.reads)
    return before if before is not None and before.restart and is_update else None
