"""Finds the lines that made the `run` method of a device return."""

from __future__ import annotations

import ast
from collections.abc import Sequence

from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.execution_traits import list_callees
from emulators.views.explanation.tracing.executions import CallRecord, Execution
from emulators.views.explanation.tracing.history import TracedEvent
from emulators.views.explanation.tracing.mailboxes import RECEIVE_CALLS
from emulators.views.explanation.tracing.statements import StatementKind

_MAX_LOOK_BACK = 200
"""How many of the last executions of a call are searched."""


def find_return_reasons(graph: DependenceGraph, end: TracedEvent) -> list[Execution]:
    """Return the executions that made `run` return in an "end" event, the most telling first."""
    run_call = _find_run_call(graph, end)
    if run_call is None:
        return []
    exit_point = _find_exit_point(graph, run_call)
    # If a condition calls a function, the line that computed the result tells more.
    reasons = [exit_point]
    while (result := _find_callee_result(reasons[0])) is not None:
        reasons.insert(0, result)

    successors = [other for other in exit_point.call.executions if other.number > exit_point.number]
    jumps = [execution for execution in successors if _is_jump(execution)]
    if not jumps or exit_point.statement.is_while:
        return reasons
    if jumps[0] is successors[0]:
        return [*reasons, jumps[0]]
    # A jump that comes after other work is a decision of its own, and may be the mistake.
    return [jumps[0], *reasons]


def _is_jump(execution: Execution) -> bool:
    return any(isinstance(node, (ast.Return, ast.Break)) for node in execution.statement.nodes)


def _find_run_call(graph: DependenceGraph, end: TracedEvent) -> CallRecord | None:
    """Return the call of `run` that an "end" event has ended, if it was traced."""
    for execution in graph.find_last_executions(end.device, end.clock):
        *_, outermost = execution.iter_call_stack()
        if outermost.statement.function.name == "run":
            return outermost.call
    return None


def _find_exit_point(graph: DependenceGraph, run_call: CallRecord) -> Execution:
    """Return the execution after which `run` stopped receiving messages.

    Usually that is a condition which left the function or its last loop over messages. Otherwise it
    is the last statement that asked for a message or, if that statement is in a ``for`` loop, the
    head of the loop that ran out.
    """
    execution = _find_end_of_receiving(graph, run_call)
    while (delegate := _find_delegate(execution)) is not None:
        execution = _find_end_of_receiving(graph, delegate)
    if execution.statement.kind is StatementKind.TEST or not _asks_for_message(execution):
        return execution
    return _find_outermost_loop(execution) or execution


def _find_end_of_receiving(graph: DependenceGraph, call: CallRecord) -> Execution:
    """Return the last execution of a call that asks for a message, or decides not to ask again.

    If there is none, return the very last execution of the call.
    """
    last_executions = call.executions[-_MAX_LOOK_BACK:]
    for execution in reversed(last_executions):
        if _stops_receiving(graph, execution, last_executions) or _asks_for_message(execution):
            return execution
    return last_executions[-1]


def _find_delegate(execution: Execution) -> CallRecord | None:
    """Return the call that does all the sending and receiving for the function of `execution`.

    An example is ``self.serve()`` in a `run` method that does not use the network itself. The
    result is None if `execution` makes no such call.
    """
    statement = execution.statement
    callees = list_callees(execution)
    if not callees or statement.loop or statement.uses_result or not _asks_for_message(execution):
        return None
    for other in execution.call.executions[-_MAX_LOOK_BACK:]:
        if other is not execution and (other.events or _asks_for_message(other)):
            return None
    return callees[-1]


def _stops_receiving(
    graph: DependenceGraph, execution: Execution, last_executions: Sequence[Execution]
) -> bool:
    """Return whether an execution is a condition whose outcome ended the receiving of messages.

    Such a condition leads to a ``return``, or ends a loop that asks for messages. `last_executions`
    are the recent executions of the same call.
    """
    statement = execution.statement
    if statement.kind is not StatementKind.TEST or execution.outcome is None:
        return False
    if statement.is_while:
        has_ended_loop = not execution.outcome
        return has_ended_loop and bool(graph.find_skipped_effects(execution) & RECEIVE_CALLS)

    # `branches` has the code that an outcome skips, so the opposite one has the code that ran.
    branch = statement.branches[not execution.outcome]
    body = [node for node in branch if node.lineno in statement.block]
    if any(isinstance(node, ast.Return) for node in body):
        return True
    if statement.loop is None or not any(isinstance(node, ast.Break) for node in body):
        return False
    loop_executions = [
        other for other in last_executions if other.statement.lines[0] in statement.loop
    ]
    return any(_asks_for_message(other) for other in loop_executions)


def _asks_for_message(execution: Execution) -> bool:
    """Return whether an execution tries to receive a message, itself or in a function it calls."""
    pending = [execution]
    while pending:
        current = pending.pop()
        if current.statement.effects & RECEIVE_CALLS:
            return True
        for call in list_callees(current):
            pending += call.executions[-_MAX_LOOK_BACK:]
    return False


def _find_outermost_loop(execution: Execution) -> Execution | None:
    """Return the last start of the outermost ``for`` loop around an execution, within its call."""
    line = execution.statement.lines[0]
    loops = []
    for other in reversed(execution.call.executions):
        head = other.statement
        if head.kind is StatementKind.LOOP and head.loop is not None and line in head.loop:
            loops.append(other)
    return min(loops, key=lambda loop: loop.statement.lines[0], default=None)


def _find_callee_result(execution: Execution) -> Execution | None:
    """Return the line that decided the result of the last function that `execution` called.

    The result is None unless `execution` is a condition or a ``return``, and the called function
    ended with a ``return``.
    """
    callees = list_callees(execution)
    if not callees or execution.statement.kind not in (StatementKind.TEST, StatementKind.RETURN):
        return None
    *predecessors, final_execution = callees[-1].executions
    if final_execution.statement.kind is not StatementKind.RETURN:
        return None
    if predecessors and not final_execution.values:
        return predecessors[-1]  # the condition above a plain `return False`
    return final_execution
