"""Chooses among the executions of one statement, so that the lines of a step belong together.

A statement runs for many messages and in many iterations of a loop. If each line were shown with
its nearest execution, a false condition could appear above a body that ran in another iteration.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import find_iteration
from emulators.explanation.tracing.executions import Cause, Execution


def add_consistently(
    graph: DependenceGraph,
    candidate: Execution,
    selection: Sequence[Execution],
    required: Collection[Execution],
    central_causes: Sequence[Cause],
) -> list[Execution]:
    """Return `selection` with `candidate`, or with a better execution of the same statement.

    The lines of a step must not contradict each other. So if the new line is inside a selected
    ``if``, that condition is replaced by the execution which let the new line run. If the condition
    cannot be replaced, because it is `required` or another line depends on it, nothing is added.

    `central_causes` are the receipts of the messages that the violation names.
    """
    addition = _move_to_central_cause(graph, candidate, central_causes)
    addition = _move_to_best_iteration(graph, addition, selection)
    for other in selection:
        # If the new line is the condition above a selected one, take the execution that let it run.
        if guard := _find_guard(addition, other):
            addition = guard

    new_selection = []
    for other in selection:
        guard = _find_guard(other, addition)
        if guard is None or guard is other:
            new_selection.append(other)
        elif other in required or _guards_any(other, selection):
            return list(selection)
        else:
            new_selection.append(guard)
    return [*new_selection, addition]


def _move_to_central_cause(
    graph: DependenceGraph, execution: Execution, central_causes: Sequence[Cause]
) -> Execution:
    """Prefer an execution of the same statement for a message that the violation names.

    A write stays where it is, because the violation may depend on the very value that it wrote.
    """
    if execution.cause in central_causes or execution.writes:
        return execution
    for cause in central_causes:
        if cause.device != execution.cause.device:
            continue
        for other in reversed(graph.get_executions(cause)):
            if other.statement is execution.statement:
                return other
    return execution


def _move_to_best_iteration(
    graph: DependenceGraph, execution: Execution, selection: Sequence[Execution]
) -> Execution:
    """Prefer an execution of the same statement in a loop iteration that is already shown.

    Failing that, prefer the iteration for the key in question, such as 5 for ``table[5]``.
    """
    if find_iteration(execution) is None:
        return execution
    call = execution.call
    siblings = [
        other
        for other in call.executions
        if other.statement is execution.statement and other.cause is execution.cause
    ]
    shown_iterations = {find_iteration(other) for other in selection if other.call is call}
    for sibling in siblings:
        if find_iteration(sibling) in shown_iterations:
            return sibling
    for sibling in [execution, *siblings]:
        if graph.has_seen_keys(sibling):
            return sibling
    return execution


def _find_guard(condition: Execution, inner: Execution) -> Execution | None:
    """Return the execution of `condition`'s ``if`` statement that let `inner` run.

    The result is None unless `inner` is inside that ``if``, and has the same call and cause.
    """
    statement = condition.statement
    is_inside = inner.statement.lines[0] in statement.block and inner.statement is not statement
    is_same_step = inner.call is condition.call and inner.cause is condition.cause
    if not is_inside or not is_same_step or statement.is_while:
        return None
    for other in reversed(inner.call.executions):
        if other.statement is statement and other.number < inner.number:
            return other
    return None


def _guards_any(condition: Execution, selection: Sequence[Execution]) -> bool:
    """Return whether this very execution of a condition let one of the selected lines run."""
    return any(_find_guard(condition, other) is condition for other in selection)
