"""Finds the lines that have made the `run` of a device return."""

from __future__ import annotations

import ast
from collections.abc import Sequence

from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.tracing.calls import TracedCall
from emulators.explanation.tracing.executions import Execution
from emulators.explanation.tracing.history import TracedEvent
from emulators.explanation.tracing.mailboxes import RECEIVE_CALLS
from emulators.explanation.tracing.statements import StatementKind

_MAX_LOOK_BACK = 200
"""How many of the last executions of a call are searched."""


def reasons_for_return(graph: DependenceGraph, end: TracedEvent) -> list[Execution]:
    """Return the executions that have made `run` return, the one that computed the answer first."""
    run = _call_of_run(graph, end)
    if run is None:
        return []
    exit_point = _exit_of(graph, run)
    reasons = [exit_point]
    while (result := _result_in(reasons[0])) is not None:
        reasons.insert(0, result)
    later = [other for other in exit_point.call.executions if other.number > exit_point.number]
    jump = next(filter(_is_jump, later), None)
    if jump is None or exit_point.statement.is_while:
        return reasons
    # A jump that comes after other work is not simply what its condition asks for.
    return [*reasons, jump] if jump is later[0] else [jump, *reasons]


def _is_jump(execution: Execution) -> bool:
    return any(isinstance(node, (ast.Return, ast.Break)) for node in execution.statement.nodes)


def _call_of_run(graph: DependenceGraph, end: TracedEvent) -> TracedCall | None:
    _, _, device, _ = end.event
    for execution in graph.find_last_executions(device, end.clock):
        *_, outermost = execution.iter_call_stack()
        if outermost.statement.function.name == "run":
            return outermost.call
    return None


def _exit_of(graph: DependenceGraph, run: TracedCall) -> Execution:
    """Return the execution after which `run` has stopped taking messages.

    That is the condition that has left the function or its last loop over messages, or the head of
    such a ``for`` loop that has run out, or else the last statement that took a message.
    """
    execution = _last_reader(graph, run)
    while (callee := _delegate_of(execution)) is not None:
        execution = _last_reader(graph, callee)
    if execution.statement.kind is StatementKind.TEST or not _reads_mail(execution):
        return execution
    return _outermost_loop_around(execution)


def _last_reader(graph: DependenceGraph, call: TracedCall) -> Execution:
    """Return the last execution of a call that takes a message or ends that, or else its last."""
    recent = call.executions[-_MAX_LOOK_BACK:]
    for execution in reversed(recent):
        if _ends_reading(graph, execution, recent) or _reads_mail(execution):
            return execution
    return recent[-1]


def _delegate_of(execution: Execution) -> TracedCall | None:
    """Return the call to which a statement leaves all the sending and receiving of its function."""
    statement = execution.statement
    callees = _callees_of(execution)
    if not callees or statement.loop or statement.uses_result or not _reads_mail(execution):
        return None
    recent = execution.call.executions[-_MAX_LOOK_BACK:]
    others = (other for other in recent if other is not execution)
    return None if any(other.events or _reads_mail(other) for other in others) else callees[-1]


def _ends_reading(
    graph: DependenceGraph, execution: Execution, recent: Sequence[Execution]
) -> bool:
    """Return whether a condition has left its function, or a loop that takes messages."""
    statement = execution.statement
    if statement.kind is not StatementKind.TEST or execution.outcome is None:
        return False
    if statement.is_while:
        return not execution.outcome and not graph.find_skipped_effects(execution).isdisjoint(
            RECEIVE_CALLS
        )

    # `branches` has the code that an outcome skips, so the opposite one has the code that ran.
    taken = [
        node for node in statement.branches[not execution.outcome] if node.lineno in statement.block
    ]
    if any(isinstance(node, ast.Return) for node in taken):
        return True
    if not any(isinstance(node, ast.Break) for node in taken):
        return False
    in_loop = (other for other in recent if other.statement.lines[0] in (statement.loop or ()))
    return any(map(_reads_mail, in_loop))


def _reads_mail(execution: Execution) -> bool:
    """Return whether an execution asks for a message, itself or in a function that it calls."""
    pending = [execution]
    while pending:
        current = pending.pop()
        if not current.statement.effects.isdisjoint(RECEIVE_CALLS):
            return True
        for call in _callees_of(current):
            pending += call.executions[-_MAX_LOOK_BACK:]
    return False


def _callees_of(execution: Execution) -> list[TracedCall]:
    inner = execution.children or ()
    return [call for call in inner if isinstance(call, TracedCall) and call.executions]


def _outermost_loop_around(execution: Execution) -> Execution:
    """Return the head of the outermost ``for`` loop of a call in which an execution lies."""
    line = execution.statement.lines[0]
    heads = [
        other
        for other in execution.call.executions
        if other.statement.kind is StatementKind.LOOP and line in (other.statement.loop or ())
    ]
    if not heads:
        return execution
    return min(reversed(heads), key=lambda head: head.statement.lines[0])


def _result_in(execution: Execution) -> Execution | None:
    """Return the statement by which the last function that a condition calls has returned."""
    if execution.statement.kind not in (StatementKind.TEST, StatementKind.RETURN):
        return None
    calls = _callees_of(execution)
    if not calls:
        return None
    last = calls[-1].executions[-1]
    if last.statement.kind is not StatementKind.RETURN:
        return None
    if last.values or len(calls[-1].executions) == 1:
        return last
    return calls[-1].executions[-2]  # the condition above a plain `return False`
