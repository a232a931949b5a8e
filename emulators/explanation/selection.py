"""Selects the few executions of a slice whose lines an explanation shows.

Each execution gets a score, which is its distance plus penalties for lines that tell a reader
little. A lower score is better. The best executions are added greedily until there is no more room.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence

from emulators.explanation.dependence_kinds import DependenceKind
from emulators.explanation.dependences import FRAMEWORK_ATTRIBUTES, DependenceGraph
from emulators.explanation.line_roles import LineRole, classify_execution
from emulators.explanation.listing import MAX_LINES_PER_STEP, list_code_lines
from emulators.explanation.same_iteration import add_consistently
from emulators.explanation.slicing import PROXIMITY_KINDS, SliceEntry
from emulators.explanation.tracing.executions import OUTSIDE, Cause, Execution
from emulators.explanation.tracing.statements import Statement, StatementKind

_TARGET_LINES = 6
_MAX_LINES = 8
"""A statement of several lines is shown whole, even if that exceeds `_TARGET_LINES`."""
_MAX_CAUSES = 4

DEFAULT_MAX_SCORE = 7.5
_MAX_ROUTINE_SCORE = 4.5
"""The limit for a line that only passes something on, such as a plain call or a wait."""
_ROUTINE_ROLES = frozenset(
    {LineRole.COPY, LineRole.DISPATCH, LineRole.WAIT, LineRole.OUTPUT, LineRole.POLL}
)
_CONSTANT_ATTRIBUTES = FRAMEWORK_ATTRIBUTES - {"medium"}

_AFTER_VIOLATION_PENALTY = 2.5
_NEW_STEP_PENALTY = 0.6
_LONE_CONSTANT_TEST_PENALTY = 4.0
"""For a condition such as ``if self.index == 0``, if it would be the only line of its step."""
_SIMILAR_LINE_PENALTY = 0.4
_UNUSED_INITIALIZATION_PENALTY = 2.5
_CENTRAL_LINE_BONUS = 0.6
_CENTRAL_EVENT_BONUS = 2.5


def select_executions(
    graph: DependenceGraph,
    entries: Sequence[SliceEntry],
    required: Sequence[Execution],
    central_causes: Sequence[Cause] = (),
    max_score: float = DEFAULT_MAX_SCORE,
) -> list[Execution]:
    """Return the executions to show, the most important first, and each statement only once.

    The `required` executions come first. The rest are the best `entries` of the slice, up to
    `max_score`. Lines that ran for one of the `central_causes`, the messages that the violation
    names, are preferred. Provided code is shown only if the slice has none of the student's.
    """
    student_entries = [
        entry for entry in entries if not graph.is_provided(entry.execution.statement)
    ]
    # A constant alone does not count as the student's code.
    if any(not entry.execution.statement.function.is_body for entry in student_entries):
        entries = student_entries
        required = [other for other in required if not graph.is_provided(other.statement)]

    selection: list[Execution] = []
    for execution in required:
        if _can_add(execution, selection) and _count_lines(selection) < _TARGET_LINES:
            selection.append(execution)

    scores = _score_candidates(graph, entries, central_causes)
    while scores and _count_lines(selection) < _TARGET_LINES:
        best, score = _find_best_candidate(scores, selection)
        if score > max_score and selection:
            break
        del scores[best]
        if _can_add(best, selection):
            new_selection = add_consistently(graph, best, selection, required, central_causes)
            if _is_within_limits(new_selection):
                selection = new_selection
    return selection


# Scores


def _score_candidates(
    graph: DependenceGraph, entries: Sequence[SliceEntry], central_causes: Sequence[Cause]
) -> dict[Execution, float]:
    """Return the score of each execution in a slice that is worth showing at all."""
    scores = {}
    for entry in entries:
        score = _compute_score(graph, entry, central_causes)
        is_padding = score > _MAX_ROUTINE_SCORE and _is_routine(graph, entry.execution)
        if _is_informative(entry.execution) and not is_padding:
            scores[entry.execution] = score
    return scores


def _compute_score(
    graph: DependenceGraph, entry: SliceEntry, central_causes: Sequence[Cause]
) -> float:
    """Return the score of an execution by itself. The lower it is, the more the line explains."""
    execution = entry.execution
    role = classify_execution(graph, execution)
    is_value_used = entry.kind is DependenceKind.VARIABLE
    score = entry.distance
    # A line that takes a message tells a lot if its result, such as None, is the value in question.
    if not (role is LineRole.WAIT and is_value_used):
        score += role.penalty
    if execution.cause in central_causes:
        score -= _CENTRAL_EVENT_BONUS if execution.events else _CENTRAL_LINE_BONUS
    if _is_initialization(execution) and not is_value_used:
        score += _UNUSED_INITIALIZATION_PENALTY
    is_late = execution.number >= graph.history.goal_clock and execution.cause.kind != OUTSIDE
    if is_late and entry.kind in PROXIMITY_KINDS:
        score += _AFTER_VIOLATION_PENALTY
    return score


def _find_best_candidate(
    scores: dict[Execution, float], selection: Sequence[Execution]
) -> tuple[Execution, float]:
    """Return the best execution to add to a selection, and its score plus the cost of adding it."""
    totals = {
        execution: score + _compute_cost_of_adding(execution, selection)
        for execution, score in scores.items()
    }
    best = min(totals, key=lambda execution: totals[execution])
    return best, totals[best]


def _compute_cost_of_adding(execution: Execution, selection: Sequence[Execution]) -> float:
    """Return the penalty for adding an execution, given the executions that are selected.

    A line costs more if it needs a step of its own, or if its step already has lines of the same
    kind from the same call.
    """
    kind = execution.statement.kind
    neighbors = [other for other in selection if other.cause is execution.cause]
    needs_new_step = _count_lines(neighbors) % MAX_LINES_PER_STEP == 0
    cost = _NEW_STEP_PENALTY if needs_new_step else 0.0
    if not neighbors and kind is StatementKind.TEST and _uses_only_constants(execution):
        cost += _LONE_CONSTANT_TEST_PENALTY
    similar_lines = [
        other
        for other in neighbors
        if other.call is execution.call and other.statement.kind is kind
    ]
    return cost + _SIMILAR_LINE_PENALTY * len(similar_lines)


# Lines that tell little


def _is_routine(graph: DependenceGraph, execution: Execution) -> bool:
    """Return whether a line is worth showing only if it is very close to the violation."""
    statement = execution.statement
    if statement.function.name in ("__new__", "create_device"):
        return True  # it only chooses the class of a device
    match statement.nodes:
        case [ast.Expr(value=ast.Call(args=[], keywords=[]))] if execution.children:
            return True  # the lines of the method that it calls say more
    return classify_execution(graph, execution) in _ROUTINE_ROLES or _uses_only_constants(execution)


def _is_initialization(execution: Execution) -> bool:
    """Return whether a statement gives a local variable a value that no message can affect."""
    statement = execution.statement
    assigns_local = bool(statement.bound_names) and not statement.function.is_body
    is_simple = statement.kind is StatementKind.PLAIN
    return assigns_local and is_simple and _uses_only_constants(execution)


def _uses_only_constants(execution: Execution) -> bool:
    """Return whether a statement uses nothing but literals and attributes such as ``index``."""
    if execution.children:
        return False
    attributes = {name.lstrip("_") for name, _ in execution.reads}
    variables = set(execution.statement.read_names)
    return attributes.issubset(_CONSTANT_ATTRIBUTES) and variables.issubset({"self"})


def _is_informative(execution: Execution) -> bool:
    """Return False for a line that is never worth showing, however close it is."""
    statement = execution.statement
    function = statement.function
    if isinstance(function.node, ast.Lambda):
        # A lambda that its own statement calls is a sort key or the like. One call says nothing.
        caller = execution.call.caller
        return caller is None or statement.lines[0] not in caller.statement.lines
    if not statement.nodes or statement.is_endless or _is_constructor_boilerplate(statement):
        return False
    return not function.is_enumeration and function.name not in ("__str__", "__repr__")


def _is_constructor_boilerplate(statement: Statement) -> bool:
    """Return whether a statement is like ``self.number = number``, or ``super().__init__(…)``."""
    if statement.function.name != "__init__":
        return False
    match statement.nodes[0]:
        case ast.Assign(targets=[ast.Attribute(attr=attribute)], value=ast.Name(id=variable)):
            return attribute.lstrip("_") == variable
        case ast.Expr(value=ast.Call(func=ast.Attribute(attr="__init__"), args=arguments)):
            # It is boilerplate if it passes on the first parameters after `self`, in order.
            names = tuple(getattr(argument, "id", "") for argument in arguments)
            return names == statement.function.parameters[1 : len(names) + 1]
    return False


# Limits


def _can_add(execution: Execution, selection: Sequence[Execution]) -> bool:
    """Return whether an execution can join a selection, in which each line appears only once.

    A comprehension and its condition may share a line, but must fit under one step together.
    """
    for other in selection:
        if other.parent is execution or execution.parent is other:
            if _count_lines([other, execution]) > MAX_LINES_PER_STEP:
                return False
        elif _is_on_same_line(other.statement, execution.statement):
            return False
    return True


def _is_on_same_line(first: Statement, second: Statement) -> bool:
    return first.function.file == second.function.file and first.lines[0] == second.lines[0]


def _is_within_limits(selection: Sequence[Execution]) -> bool:
    causes = {execution.cause for execution in selection}
    return _count_lines(selection) <= _MAX_LINES and len(causes) <= _MAX_CAUSES


def _count_lines(executions: Sequence[Execution]) -> int:
    """Count the lines that some executions take. Those with the same cause can share a line."""
    lines: set[tuple[Cause, int]] = set()
    for execution in executions:
        lines.update((execution.cause, line) for line in list_code_lines(execution.statement))
    return len(lines)
