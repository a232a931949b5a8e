"""Chooses among the executions of one statement, so that the lines of a step belong together.

A statement runs for many messages and in many turns of a loop. Were each line shown with whichever
execution is nearest, a false condition could stand above the body that ran in another turn.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import find_iteration
from emulators.explanation.tracing.executions import Cause, Execution


def add_consistently(
    graph: DependenceGraph,
    execution: Execution,
    selected: Sequence[Execution],
    fixed: Collection[Execution],
    central: Sequence[Cause],
) -> list[Execution]:
    """Return the `selected` executions with one of another statement, if one goes with them.

    A selected condition may be replaced by the one that has let the new line run, unless it is
    among the `fixed` executions.
    """
    execution = _in_best_turn(graph, _in_central_step(graph, execution, central), selected)
    for other in selected:
        execution = _governing(execution, other) or execution

    extended = []
    for other in selected:
        condition = _governing(other, execution) or other
        if condition is not other and (other in fixed or _governs_any(other, selected)):
            return list(selected)
        extended.append(condition)
    return [*extended, execution]


def _in_central_step(
    graph: DependenceGraph, execution: Execution, central: Sequence[Cause]
) -> Execution:
    """Return the execution of the same statement for a message that the violation names, if any.

    A write stays where it is, because the violation may depend on the very value that it wrote.
    """
    if execution.cause in central or execution.writes:
        return execution
    for cause in central:
        if cause.device == execution.cause.device:
            for other in reversed(graph.get_executions(cause)):
                if other.statement is execution.statement:
                    return other
    return execution


def _in_best_turn(
    graph: DependenceGraph, execution: Execution, selected: Sequence[Execution]
) -> Execution:
    """Return the execution in the turn that is shown, or in the turn for the key in question."""
    if find_iteration(execution) is None:
        return execution
    siblings = [
        other
        for other in execution.call.executions
        if other.statement is execution.statement and other.cause is execution.cause
    ]
    shown_turns = [find_iteration(other) for other in selected if other.call is execution.call]
    in_shown_turn = [other for other in siblings if find_iteration(other) in shown_turns]
    if in_shown_turn:
        return in_shown_turn[0]
    if graph.has_seen_keys(execution):
        return execution
    return next(filter(graph.has_seen_keys, siblings), execution)


def _governing(condition: Execution, inner: Execution) -> Execution | None:
    """Return the execution of a condition's statement that has let another one run.

    The result is None unless `inner` lies in the body of that ``if``, and in the same step.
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


def _governs_any(condition: Execution, selected: Sequence[Execution]) -> bool:
    return any(_governing(condition, other) is condition for other in selected)
