"""Small questions about one execution or write, which need no search through the whole history."""

from __future__ import annotations

import ast
from bisect import bisect_left

from emulators.engine.events.snapshots import OPAQUE
from emulators.views.explanation.tracing.executions import (
    BATCH,
    OUTSIDE,
    CallRecord,
    Execution,
    Write,
)
from emulators.views.explanation.tracing.statements import Statement, StatementKind

_MAX_ITERATION_LENGTH = 40
"""How many executions back the start of an iteration is looked for."""


def is_idle(execution: Execution) -> bool:
    """Return whether an execution only takes messages, waits, or checks if there is a message."""
    has_done_work = execution.writes or execution.events or execution.children
    if has_done_work or execution.cause.kind == OUTSIDE:
        return False
    if execution.statement.kind is StatementKind.TEST:
        return _is_idle_condition(execution)

    attributes = {name.lstrip("_") for name, _ in execution.reads}
    if not attributes:
        return execution.cause.kind == BATCH
    return attributes == {"medium"}


def _is_idle_condition(execution: Execution) -> bool:
    """Return whether a condition is like ``while True`` or ``if message is None``."""
    statement = execution.statement
    if execution.reads or isinstance(statement.nodes[0], ast.Attribute):
        return False
    if not execution.values:
        return statement.is_endless
    _, first_value = execution.values[0]
    return first_value in (None, OPAQUE)  # the snapshot of a received message is opaque


def may_have_effect(execution: Execution) -> bool:
    """Return whether an execution may have a lasting effect.

    That is an event, a write that changes something, a call of untraced code, or an assignment to
    a variable that outlives the handling of the execution's cause.
    """
    if execution.events:
        return True
    if execution.writes:
        return any(write.has_changed for write in execution.writes)

    statement = execution.statement
    if statement.kind is not StatementKind.PLAIN or not statement.nodes or is_idle(execution):
        return False
    if statement.bound_names:
        call_predates_cause = execution.call.executions[0].cause is not execution.cause
        only_stores_message = execution.bound_values == (OPAQUE,)
        return call_predates_cause and not only_stores_message
    if execution.children:  # the functions that it calls are traced, and speak for themselves
        return False
    return any(effect.endswith("()") and effect != "print()" for effect in statement.effects)


def list_callees(execution: Execution) -> list[CallRecord]:
    """Return the calls that an execution has made, except those that have run no statement."""
    children = execution.children or ()
    return [child for child in children if isinstance(child, CallRecord) and child.executions]


def is_in_constructor(execution: Execution) -> bool:
    """Return whether an execution is of a statement in an ``__init__`` method."""
    return execution.statement.function.name == "__init__"


def has_iterated(execution: Execution) -> bool:
    """Return whether an execution is the head of a loop that has run its body at least once."""
    return execution.statement.kind is StatementKind.LOOP and bool(execution.outcome)


def begins_iteration(statement: Statement) -> bool:
    """Return whether a statement takes the next item of a ``for`` loop."""
    # A `case` has the same kind, but it has a pattern as its node.
    return statement.kind is StatementKind.ITEM and not statement.nodes


def find_iteration(execution: Execution) -> Execution | None:
    """Return the execution that began the ``for`` iteration in which this one lies, if any."""
    # The call does not list the conditions of comprehensions, so search for the whole statement.
    outermost = execution.outermost
    loop = outermost.statement.loop
    if loop is None or outermost.statement.kind is StatementKind.LOOP:
        return None

    executions = execution.call.executions
    end = bisect_left(executions, outermost.number, key=lambda other: other.number) + 1
    start = max(0, end - _MAX_ITERATION_LENGTH)
    for candidate in reversed(executions[start:end]):
        if begins_iteration(candidate.statement) and candidate.statement.loop == loop:
            return candidate
    return None


def find_restart_write(write: Write | None) -> Write | None:
    """Return the write by which a restart has reset a value, if the value still stems from it.

    That is `write` itself, or the write before it if `write` is an update like ``self.n += 1``.
    """
    if write is None or write.restart:
        return write
    previous = write.previous
    if previous is None or not previous.restart:
        return None
    is_update = any(source is previous for _, source in write.execution.reads)
    return previous if is_update else None
