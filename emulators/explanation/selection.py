"""Selects the few executions of a slice whose lines an explanation shows."""

from __future__ import annotations

import ast
from collections.abc import Sequence

from emulators.explanation.dependence_kinds import DependenceKind
from emulators.explanation.dependences import FRAMEWORK_ATTRIBUTES, DependenceGraph
from emulators.explanation.listing import MAX_LINES_PER_STEP, list_code_lines
from emulators.explanation.same_turn import add_consistently
from emulators.explanation.slicing import BESIDE, Reached, Role, role_of
from emulators.explanation.tracing.executions import OUTSIDE, Cause, Execution
from emulators.explanation.tracing.statements import Statement, StatementKind

_USUAL_LINES = 6
_MAX_LINES = 8
"""A statement of several lines is shown whole, even if it goes beyond the usual number."""
_MAX_CAUSES = 4
USUAL_MAX_SCORE = 7.5
MAX_SCORE_BESIDE_KNOWN_LINE = 5.0
"""The limit once the line is known at which things went wrong."""
_MAX_SCORE_OF_ROUTINE = 4.5
"""The limit for a line that only passes something on, such as a plain call or a wait."""
_ROUTINE = frozenset({Role.COPY, Role.DISPATCH, Role.WAIT, Role.OUTPUT, Role.POLL})
_TO_TEXT = ("__str__", "__repr__")

# What is added to the score of a line.
_AFTER_VIOLATION = 2.5
_NEEDS_ANOTHER_STEP = 0.6
_STEP_ONLY_FOR_ROLE = 4.0
"""For a condition such as ``if self.index == 0``, if it would be the only line of its step."""
_FOR_EACH_ALIKE = 0.4
_UNUSED_INITIALIZATION = 2.5
_IN_CENTRAL_STEP = -0.6
_EVENT_IN_CENTRAL_STEP = -2.5


def select_executions(
    graph: DependenceGraph,
    reached: Sequence[Reached],
    required: Sequence[Execution],
    central: Sequence[Cause] = (),
    max_score: float = USUAL_MAX_SCORE,
) -> list[Execution]:
    """Return the executions to show, the most important first, and each statement only once.

    Given lines are shown only if none of the student's own is within reach. The `central` causes
    are those that the violation names, and their executions are preferred. Beyond the
    `required` ones, a line with a score above `max_score` would only be padding.
    """
    own = [entry for entry in reached if not graph.is_provided(entry.execution.statement)]
    if all(entry.execution.statement.function.is_body for entry in own):
        own = list(reached)
    else:
        required = [
            execution for execution in required if not graph.is_provided(execution.statement)
        ]

    selected: list[Execution] = []
    for execution in required:
        if _is_new(execution, selected) and _count_lines(selected) < _USUAL_LINES:
            selected.append(execution)

    scores = {}
    for entry in own:
        score = _score(graph, entry, central)
        is_padding = _is_routine(graph, entry.execution) and score > _MAX_SCORE_OF_ROUTINE
        if _is_informative(entry.execution) and not is_padding:
            scores[entry.execution] = score
    while scores and _count_lines(selected) < _USUAL_LINES:
        totals = {
            other: score + _cost_of_adding(other, selected) for other, score in scores.items()
        }
        best = min(totals, key=totals.__getitem__)
        if totals[best] > max_score and selected:
            break
        del scores[best]
        if _is_new(best, selected):
            extended = add_consistently(graph, best, selected, required, central)
            if _fits(extended):
                selected = extended
    return selected


def _score(graph: DependenceGraph, entry: Reached, central: Sequence[Cause]) -> float:
    """Return how little an execution tells about the violation."""
    execution = entry.execution
    role = role_of(graph, execution)
    # A line that takes a message tells a lot if its result, such as None, is the value in question.
    has_given_value = role is Role.WAIT and entry.link is DependenceKind.VARIABLE
    score = entry.distance if has_given_value else entry.distance + role.added
    if execution.cause in central:
        score += _EVENT_IN_CENTRAL_STEP if execution.events else _IN_CENTRAL_STEP
    if _is_initialization(execution) and entry.link is not DependenceKind.VARIABLE:
        score += _UNUSED_INITIALIZATION
    is_late = execution.number >= graph.history.goal_clock and execution.cause.kind != OUTSIDE
    if is_late and entry.link in BESIDE:
        score += _AFTER_VIOLATION
    return score


def _is_routine(graph: DependenceGraph, execution: Execution) -> bool:
    statement = execution.statement
    if statement.function.name in ("__new__", "create_device"):
        return True  # it only chooses the class of a device
    match statement.nodes:
        case [ast.Expr(value=ast.Call(args=[], keywords=[]))] if execution.children:
            return True  # the lines of the method that it calls say more
    return role_of(graph, execution) in _ROUTINE or _is_fixed(execution)


def _is_initialization(execution: Execution) -> bool:
    """Return whether a statement gives a local variable a value that no message can affect."""
    statement = execution.statement
    is_local = bool(statement.bound_names) and not statement.function.is_body
    return is_local and statement.kind is StatementKind.PLAIN and _is_fixed(execution)


def _is_fixed(execution: Execution) -> bool:
    """Return whether a statement uses nothing but literals, the index and the number of devices."""
    attributes = {name.lstrip("_") for name, _ in execution.reads}
    if not attributes <= FRAMEWORK_ATTRIBUTES - {"medium"} or execution.children:
        return False
    return set(execution.statement.read_names) <= {"self"}


def _cost_of_adding(execution: Execution, selected: Sequence[Execution]) -> float:
    """Prefer a line that fits under a step that is shown, and that is unlike the lines there."""
    in_step = [other for other in selected if other.cause is execution.cause]
    cost = _NEEDS_ANOTHER_STEP if _count_lines(in_step) % MAX_LINES_PER_STEP == 0 else 0.0
    if not in_step and execution.statement.kind is StatementKind.TEST and _is_fixed(execution):
        cost += _STEP_ONLY_FOR_ROLE
    alike = [
        other
        for other in in_step
        if other.call is execution.call and other.statement.kind is execution.statement.kind
    ]
    return cost + _FOR_EACH_ALIKE * len(alike)


def _is_informative(execution: Execution) -> bool:
    statement = execution.statement
    function = statement.function
    if isinstance(function.node, ast.Lambda):
        # Of the many calls of a sort key or the like, a single one says nothing.
        caller = execution.call.caller
        return caller is None or statement.lines[0] not in caller.statement.lines
    if not statement.nodes or statement.is_endless or _is_routine_of_constructor(statement):
        return False
    return not function.is_enumeration and function.name not in _TO_TEXT


def _is_routine_of_constructor(statement: Statement) -> bool:
    """Return whether a statement is like ``self.number = number``, or ``super().__init__(…)``."""
    if statement.function.name != "__init__":
        return False
    match statement.nodes[0]:
        case ast.Assign(targets=[ast.Attribute(attr=attribute)], value=ast.Name(id=variable)):
            return attribute.lstrip("_") == variable
        case ast.Expr(value=ast.Call(func=ast.Attribute(attr="__init__"), args=arguments)):
            passed = tuple(getattr(argument, "id", "") for argument in arguments)
            return passed == statement.function.parameters[1 : len(passed) + 1]
    return False


def _is_new(execution: Execution, selected: Sequence[Execution]) -> bool:
    """A line is shown once. A comprehension and its condition must fit under one step together."""
    statement = execution.statement
    for other in selected:
        if other.parent is execution or execution.parent is other:
            if _count_lines([other, execution]) > MAX_LINES_PER_STEP:
                return False
        elif other.statement.function.file == statement.function.file and (
            other.statement.lines[0] == statement.lines[0]
        ):
            return False
    return True


def _fits(executions: Sequence[Execution]) -> bool:
    causes = {execution.cause for execution in executions}
    return _count_lines(executions) <= _MAX_LINES and len(causes) <= _MAX_CAUSES


def _count_lines(executions: Sequence[Execution]) -> int:
    """A condition of a comprehension shares its line with the statement around it."""
    lines = {
        (execution.cause, line)
        for execution in executions
        for line in list_code_lines(execution.statement)
    }
    return len(lines)
