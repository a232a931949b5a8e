"""Slicing: the executions that are nearest to some starting points, and what each of them does.

Distance is the length of the shortest chain of dependences. It is the same for a right program and
a wrong one: nothing here knows what a line should do.
"""

from __future__ import annotations

import ast
import heapq
from collections import defaultdict
from collections.abc import Callable, Iterable
from enum import Enum
from itertools import count
from math import inf
from typing import NamedTuple

from emulators.events.outlines import Collection
from emulators.explanation.dependence_kinds import DependenceKind
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import is_idle
from emulators.explanation.tracing.executions import RESUME, Execution
from emulators.explanation.tracing.statements import Statement, StatementKind

_FARTHEST = 9.9
_MOST_VISITED = 300
_VISITS = 3
"""Executions of one statement whose dependences are followed."""
_THROUGH_GIVEN = 0.9
"""Factor for the length of a dependence of given code."""


class Role(Enum):
    """What a line does, with the distance that this adds to it, and a factor for its dependences.

    A line that only passes something on tells a reader little, and a chain goes through it fast.
    """

    DISPATCH = "dispatch", 3.0, 0.5
    UNHANDLED = "dispatch of a message without effect", 1.1, 0.6
    POLL = "poll without effect", 1.1, 1.2
    WAIT = "wait", 2.8, 0.5
    COPY = "copy", 2.8, 0.7
    OUTPUT = "output", 6.0, 1.1
    CALL = "call", 1.8, 0.7
    JUMP = "jump", 0.1, 1.4
    CONSTANT = "constant", 0.4, 1.1
    SETUP = "setup", 1.1, 1.3
    LOOP = "loop", 1.3, 0.5
    CONDITION = "condition", 0.0, 1.0
    CHANGE = "change", 0.3, 0.9
    SEND = "send", 1.8, 1.1
    COMPUTATION = "computation", -0.5, 0.6

    def __init__(self, word: str, added: float, factor: float) -> None:
        self.added, self.factor = added, factor


class Reached(NamedTuple):
    """An execution, its distance from the subjects, and the last link on the way to it."""

    distance: float
    execution: Execution
    link: DependenceKind = DependenceKind.DECIDES


def role_of(graph: DependenceGraph, execution: Execution) -> Role:
    """Return what an execution does."""
    statement, function = execution.statement, execution.statement.function
    node = statement.nodes[0] if statement.nodes else None
    if statement.is_dispatch or node is None or _rules_out_a_kind(execution):
        is_unhandled = node and execution.cause.event and not graph.has_had_effect(execution.cause)
        return Role.UNHANDLED if is_unhandled else Role.DISPATCH
    if function.is_body:
        return Role.CONSTANT
    if function.name == "__init__":
        is_copy = getattr(getattr(node, "value", None), "id", "") in function.parameters
        return Role.COPY if is_copy or isinstance(node, ast.Expr) else Role.SETUP
    if is_idle(execution):
        return Role.WAIT
    if execution.cause.kind == RESUME and not graph.has_had_effect(execution.cause):
        return Role.POLL
    if statement.kind is StatementKind.LOOP and execution.outcome == 0:  # it has skipped its body
        return Role.CONDITION
    if _passes_over_itself(execution):
        return Role.DISPATCH
    return _ROLES.get(statement.kind) or _role_of_simple(execution, node)


_ROLES = {
    **dict.fromkeys((StatementKind.TEST, StatementKind.FILTER, StatementKind.ITEM), Role.CONDITION),
    StatementKind.LOOP: Role.LOOP,
}


def _rules_out_a_kind(execution: Execution) -> bool:
    """Return whether an execution is, or is called by, a false test like ``message.is_grant()``."""
    test = execution if execution.statement.kind is StatementKind.TEST else execution.call.caller
    if test is None or test.outcome is not False or not test.messages:
        return False
    match test.statement.nodes:
        case [ast.Call(func=ast.Attribute(value=ast.Name(id=name)), args=[])]:
            return name != "self"
    return False


def _passes_over_itself(execution: Execution) -> bool:
    """Return whether a condition only lets a loop over the devices leave out the device itself."""
    statement = execution.statement
    match statement.nodes[0]:
        case ast.Compare(
            left=ast.Name(), ops=[ast.NotEq()], comparators=[ast.Attribute(attr="index")]
        ):
            return statement.kind is StatementKind.TEST and statement.loop is not None
    return False


def _role_of_simple(execution: Execution, node: ast.AST) -> Role:
    statement = execution.statement
    if execution.writes:
        return Role.CHANGE
    if any(event[0] != "log" for event in execution.events):
        return Role.SEND
    if isinstance(node, ast.Expr) and not statement.effects.isdisjoint({"print()", "log()"}):
        return Role.OUTPUT
    if statement.computes:
        return Role.COMPUTATION
    if _only_passes_on(execution, node):
        return Role.COPY
    if isinstance(node, ast.Expr):
        return Role.CALL
    return Role.SETUP if execution.children else Role.JUMP


def _only_passes_on(execution: Execution, node: ast.AST) -> bool:
    """Return whether a statement gives a value another name, or is a function's routine end."""
    if isinstance(node, ast.Assign):
        # A second name for a collection is no mere copy: a change shows through both.
        is_shared = any(isinstance(value, Collection) for value in execution.bound_values)
        return isinstance(node.value, (ast.Name, ast.Attribute)) and not is_shared
    if isinstance(node, ast.Return) and isinstance(
        node.value, (ast.Name, ast.Attribute, ast.Constant)
    ):
        return node in getattr(execution.statement.function.node, "body", ())
    return isinstance(node, ast.Pass)


_WITHIN_ONE_STEP = {
    DependenceKind.CONTROL: 0.5,
    DependenceKind.FILTER: 0.5,
    DependenceKind.RESULT: 0.5,
    DependenceKind.CALLER: 1.5,
    DependenceKind.ARGUMENT: 1.5,
    DependenceKind.VARIABLE: 2.0,
}
_OF_VALUES = frozenset(
    {
        DependenceKind.VARIABLE,
        DependenceKind.ATTRIBUTE,
        DependenceKind.FIRST_VALUE,
        DependenceKind.CONSTANT,
        DependenceKind.SENDER,
    }
)
BESIDE = frozenset(
    {DependenceKind.BEFORE, DependenceKind.AFTER, DependenceKind.CALLEE, DependenceKind.LATELY}
)
"""Links to lines that merely stand nearby. They can still show where something is missing."""


def length_within_step(link: DependenceKind, rank: int) -> float:
    """Follow only the links that stay in one step, as the answer to a question does."""
    return _WITHIN_ONE_STEP.get(link, inf)


def length_along_values(link: DependenceKind, rank: int) -> float:
    """Prefer the lines that have computed a statement's values to those that stand nearby.

    That suits a failure whose own line is certain, such as an exception.
    """
    length = link.length(rank)
    if link in _OF_VALUES:
        return length / 2
    return length + 4.0 if link in BESIDE else length


def nearest(
    graph: DependenceGraph,
    starts: Iterable[Reached],
    length_of: Callable[[DependenceKind, int], float] = DependenceKind.length,
) -> list[Reached]:
    """Return the executions within reach, the nearest first (Dijkstra).

    `length_of` gives the length of a link that has so many nearer ones of its kind.
    """
    order = count()
    waiting = [(start.distance, next(order), start) for start in starts]
    heapq.heapify(waiting)
    found: dict[Execution, Reached] = {}
    visits: dict[Statement, int] = defaultdict(int)
    while waiting and len(found) < _MOST_VISITED:
        distance, _, entry = heapq.heappop(waiting)
        execution = entry.execution
        if execution in found or visits[execution.statement] == _VISITS:
            continue
        found[execution] = entry
        visits[execution.statement] += 1
        factor = role_of(graph, execution).factor * (
            _THROUGH_GIVEN if graph.is_provided(execution.statement) else 1
        )
        for other, link, rank in graph.find_dependences(execution):
            if link is DependenceKind.CONSTANT and graph.is_provided(execution.statement):
                continue
            further = distance + factor * length_of(link, rank)
            if further <= _FARTHEST and other not in found:
                heapq.heappush(waiting, (further, next(order), Reached(further, other, link)))
    return [*found.values()]
