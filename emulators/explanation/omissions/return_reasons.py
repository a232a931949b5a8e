"""Finds the lines that have made the `run` of a device return."""

from __future__ import annotations

import ast

from emulators.explanation.dependences import Graph
from emulators.explanation.executions import Call, Execution
from emulators.explanation.history import Happening
from emulators.explanation.omissions.mailboxes import READS_OF_MAIL
from emulators.explanation.statements import Kind

_MAX_LOOK_BACK = 200
"""How many of the last executions of a call are searched."""


def reasons_for_return(graph: Graph, end: Happening) -> list[Execution]:
    """Return the executions that have made `run` return, the one that computed the answer first."""
    run = _call_of_run(graph, end)
    if run is None:
        return []
    exit_point = _exit_of(run)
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


def _call_of_run(graph: Graph, end: Happening) -> Call | None:
    _, _, device, _ = end.event
    for execution in graph.last_executions(device, end.clock):
        *_, outermost = execution.with_callers()
        if outermost.statement.function.name == "run":
            return outermost.call
    return None


def _exit_of(call: Call) -> Execution:
    """Return the execution after which a call has stopped taking messages.

    That is the condition that has left its last loop or the function, or the head of a ``for`` loop
    that has run out, or else the last statement that took a message.
    """
    recent = call.executions[-_MAX_LOOK_BACK:]
    for execution in reversed(recent):
        if _leaves_loop_or_function(execution):
            return execution
        if not _reads_mail(execution):
            continue
        if execution.statement.loop is not None:
            return _outermost_loop_around(execution)
        callees = [inner for inner in execution.inner or () if isinstance(inner, Call)]
        if callees and callees[-1].executions and not execution.statement.uses_result:
            return _exit_of(callees[-1])  # the work is done in another method
        return execution
    return recent[-1]


def _reads_mail(execution: Execution) -> bool:
    if not execution.statement.effects.isdisjoint(READS_OF_MAIL):
        return True
    callees = (inner for inner in execution.inner or () if isinstance(inner, Call))
    return any(
        _reads_mail(other) for call in callees for other in call.executions[-_MAX_LOOK_BACK:]
    )


def _outermost_loop_around(execution: Execution) -> Execution:
    """Return the head of the outermost ``for`` loop of a call in which an execution lies."""
    line = execution.statement.lines[0]
    heads = [
        other
        for other in execution.call.executions
        if other.statement.kind is Kind.LOOP and line in (other.statement.loop or ())
    ]
    if not heads:
        return execution
    return min(reversed(heads), key=lambda head: head.statement.lines[0])


def _leaves_loop_or_function(execution: Execution) -> bool:
    statement = execution.statement
    if statement.kind is not Kind.TEST or execution.outcome is None:
        return False
    if statement.is_while:
        return not execution.outcome
    skipped_otherwise = statement.branches[not execution.outcome]
    taken = [node for node in skipped_otherwise if node.lineno in statement.block]
    return any(isinstance(node, (ast.Return, ast.Break)) for node in taken)


def _result_in(execution: Execution) -> Execution | None:
    """Return the statement by which the last function that a condition calls has returned."""
    if execution.statement.kind not in (Kind.TEST, Kind.RETURN):
        return None
    calls = [inner for inner in execution.inner or () if isinstance(inner, Call)]
    if not calls or not calls[-1].executions:
        return None
    last = calls[-1].executions[-1]
    if last.statement.kind is not Kind.RETURN:
        return None
    if last.values or len(calls[-1].executions) == 1:
        return last
    return calls[-1].executions[-2]  # the condition above a plain `return False`
