"""Selects the few executions of a slice whose lines an explanation shows."""

from __future__ import annotations

import ast
from collections.abc import Sequence

from emulators.explanation.dependences import Graph, Link, turn_of
from emulators.explanation.executions import OUTSIDE, Execution
from emulators.explanation.listing import MAX_LINES_PER_STEP, code_lines_of
from emulators.explanation.slicing import Reached, role_of

_USUAL_LINES = 6
_MAX_LINES = 8
"""A statement of several lines is shown whole, even if it goes beyond the usual number."""
_MAX_CAUSES = 4
_MAX_SCORE = 5.5
"""A line with a higher score would only be padding."""
_TO_TEXT = ("__str__", "__repr__")
_BESIDE = frozenset({Link.BEFORE, Link.AFTER, Link.CALLEE, Link.LATELY, Link.SENDER})
"""Links to lines on which nothing depends. They can still show where something is missing."""

# What is added to the score of a line.
_AFTER_VIOLATION = 2.5
_BESIDE_CLEAR_CAUSE = 2.0
_NEEDS_ANOTHER_STEP = 0.6


def select_executions(
    graph: Graph,
    reached: Sequence[Reached],
    required: Sequence[Execution],
    has_clear_cause: bool = False,
) -> list[Execution]:
    """Return the executions to show, the most important first, and each statement only once.

    Given lines are shown only if none of the student's own is within reach. If a failure
    `has_clear_cause`, such as an exception, lines that merely stand nearby are rarely shown.
    """
    own = [entry for entry in reached if not graph.is_given(entry.execution.statement)]
    if all(entry.execution.statement.function.is_body for entry in own):
        own = list(reached)
    else:
        required = [execution for execution in required if not graph.is_given(execution.statement)]

    selected: list[Execution] = []
    for execution in required:
        if _is_new(execution, selected) and _count_lines(selected) < _USUAL_LINES:
            selected.append(execution)

    scores = {
        entry.execution: _score(graph, entry, has_clear_cause)
        for entry in own
        if _is_informative(entry.execution)
    }
    while scores and _count_lines(selected) < _USUAL_LINES:
        totals = {other: score + _cost_of_room(other, selected) for other, score in scores.items()}
        best = min(totals, key=totals.__getitem__)
        if totals[best] > _MAX_SCORE and selected:
            break
        del scores[best]
        best = _in_selected_turn(best, selected)
        if _is_new(best, selected) and _fits([*selected, best]):
            selected.append(best)
    return selected


def _score(graph: Graph, entry: Reached, has_clear_cause: bool) -> float:
    """Return how little an execution tells about the violation."""
    score = entry.distance + role_of(graph, entry.execution).added
    if entry.link in _BESIDE:
        if has_clear_cause:
            score += _BESIDE_CLEAR_CAUSE
        is_late = entry.execution.number >= graph.history.moment
        if is_late and entry.execution.cause.kind != OUTSIDE:
            score += _AFTER_VIOLATION
    return score


def _cost_of_room(execution: Execution, selected: Sequence[Execution]) -> float:
    """Prefer a line that fits under one of the steps that are shown anyway."""
    in_step = [other for other in selected if other.cause is execution.cause]
    needs_step = _count_lines(in_step) % MAX_LINES_PER_STEP == 0
    return _NEEDS_ANOTHER_STEP if needs_step else 0.0


def _is_informative(execution: Execution) -> bool:
    statement = execution.statement
    function = statement.function
    if isinstance(function.node, ast.Lambda):
        # Of the many calls of a sort key or the like, a single one says nothing.
        caller = execution.call.caller
        return caller is None or statement.lines[0] not in caller.statement.lines
    return bool(statement.nodes) and not function.is_enumeration and function.name not in _TO_TEXT


def _is_new(execution: Execution, selected: Sequence[Execution]) -> bool:
    return all(other.statement is not execution.statement for other in selected)


def _fits(executions: Sequence[Execution]) -> bool:
    causes = {execution.cause for execution in executions}
    return _count_lines(executions) <= _MAX_LINES and len(causes) <= _MAX_CAUSES


def _count_lines(executions: Sequence[Execution]) -> int:
    """A condition of a comprehension shares its line with the statement around it."""
    lines = {
        (execution.cause, line)
        for execution in executions
        for line in code_lines_of(execution.statement)
    }
    return len(lines)


def _in_selected_turn(execution: Execution, selected: Sequence[Execution]) -> Execution:
    """Return the execution of the same statement in the turn of its loop that is already shown.

    Otherwise one step could show a false condition above the body that ran in another turn.
    """
    if turn_of(execution) is None:
        return execution
    for anchor in selected:
        is_same_loop = anchor.statement.loop == execution.statement.loop
        if anchor.call is not execution.call or anchor.cause is not execution.cause:
            continue
        turn = turn_of(anchor)
        if not is_same_loop or turn is None:
            continue
        for other in anchor.call.executions:
            is_candidate = other.statement is execution.statement and other.number > turn.number
            if is_candidate:
                return other if turn_of(other) is turn else execution
    return execution
