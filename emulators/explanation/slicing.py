"""Slicing: the executions nearest to some starting points, and the lines of them that are shown.

Distance is the length of the shortest chain of dependences. It is the same for a right program and
a wrong one: nothing here knows what a line should do.
"""

from __future__ import annotations

import ast
import heapq
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from enum import Enum
from itertools import combinations, count, islice, pairwise
from math import inf
from typing import NamedTuple

from emulators.explanation.answer import MOST_FUNCTIONS, MOST_LINES
from emulators.explanation.dependences import Graph, Link, is_idle, turn_of
from emulators.explanation.executions import RESUME, Execution
from emulators.explanation.statements import Function, Kind, Statement

FARTHEST = 9.9
_MOST_VISITED = 300
_VISITS = 3
"""Executions of one statement whose dependences are followed."""
_THROUGH_GIVEN = 0.9
"""Factor for the length of a dependence of given code."""
_HALVING = 1.1
"""Distance at which a line counts half in the choice of functions."""
_NOT_RUN = 2.0
"""Distance from a condition to the first line that it has skipped."""
_LONG_AGO = 200
"""Steps after which an execution is no longer a part of the same episode."""
_CANDIDATES = 7
_WIDEST_GAP = 3
_WHOLE = 4
"""Lines of a statement that are shown at most."""


class Role(Enum):
    """What a line does, with the distance that this adds to it, and a factor for its dependences.

    A line that only passes something on tells a reader little, and a chain goes through it fast.
    """

    DISPATCH = "dispatch", 3.2, 0.5
    UNHANDLED = "dispatch of a message without effect", 1.1, 0.6
    POLL = "poll without effect", 1.4, 1.2
    WAIT = "wait", 3.8, 0.5
    COPY = "copy", 2.4, 0.7
    OUTPUT = "output", 2.7, 1.1
    CALL = "call", 0.6, 0.7
    JUMP = "jump", 0.0, 1.4
    CONSTANT = "constant", 0.0, 1.1
    SETUP = "setup", 1.0, 1.3
    LOOP = "loop", 1.0, 0.5
    CONDITION = "condition", 0.0, 1.0
    CHANGE = "change", 0.0, 0.9
    SEND = "send", 1.4, 1.1
    COMPUTATION = "computation", 0.0, 0.6

    def __init__(self, word: str, added: float, factor: float) -> None:
        self.added, self.factor = added, factor


class Reached(NamedTuple):
    """An execution, and its distance from the subjects."""

    distance: float
    execution: Execution


class Shown(NamedTuple):
    """A line of an execution; one that it has skipped (False); or one beside it (None)."""

    distance: float
    line: int
    execution: Execution
    has_run: bool | None = True


def role_of(graph: Graph, execution: Execution) -> Role:
    """Return what an execution does."""
    statement, function = execution.statement, execution.statement.function
    node = statement.nodes[0] if statement.nodes else None
    if statement.is_dispatch or node is None:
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
    return _ROLES.get(statement.kind) or _role_of_simple(execution, node)


_ROLES = {
    **dict.fromkeys((Kind.TEST, Kind.FILTER, Kind.ITEM), Role.CONDITION),
    Kind.LOOP: Role.LOOP,
}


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
    return Role.CALL if execution.inner or isinstance(node, ast.Expr) else Role.JUMP


def nearest(
    graph: Graph,
    starts: Iterable[Reached],
    lengths: Mapping[Link, float] | None = None,
) -> list[Reached]:
    """Return the executions within reach, the nearest first (Dijkstra).

    With `lengths`, only those links are followed.
    """
    order = count()
    waiting = [(distance, next(order), execution) for distance, execution in starts]
    heapq.heapify(waiting)
    found: dict[Execution, Reached] = {}
    visits: dict[Statement, int] = defaultdict(int)
    while waiting and len(found) < _MOST_VISITED:
        distance, _, execution = heapq.heappop(waiting)
        if execution in found or visits[execution.statement] == _VISITS:
            continue
        found[execution] = Reached(distance, execution)
        visits[execution.statement] += 1
        factor = role_of(graph, execution).factor * (
            _THROUGH_GIVEN if graph.is_given(execution.statement) else 1
        )
        for other, link, rank in graph.dependences(execution):
            if link is Link.CONSTANT and graph.is_given(execution.statement):
                continue
            length = link.length(rank) if lengths is None else lengths.get(link, inf)
            further = distance + factor * length
            if further <= FARTHEST and other not in found:
                heapq.heappush(waiting, (further, next(order), other))
    return [*found.values()]


def chosen(graph: Graph, reached: list[Reached], first: Execution | None) -> list[Shown]:
    """Return the lines to show, the nearest first. That of `first` is one, unless it is given.

    Given lines are shown only where no function of the student's own is within reach.
    """
    own = [entry for entry in reached if not graph.is_given(entry.execution.statement)]
    if all(entry.execution.statement.function.is_body for entry in own):
        own = reached
    statements = sorted(_statements(graph, own, first), key=lambda lines: lines[0].distance)
    weights: dict[Function, float] = defaultdict(float)
    for lines in statements:
        weights[_function_of(lines)] += _weight(lines)
    fixed = [_function_of(lines) for lines in statements[:1] if lines[0].execution is first]
    others = sorted(
        (known for known in weights if known not in fixed), key=lambda known: -weights[known]
    )
    free = min(MOST_FUNCTIONS - len(fixed), len(others))
    choices = (
        _filled(statements, {*fixed, *functions})
        for functions in combinations(others[:_CANDIDATES], free)
    )
    best = max(choices, key=lambda choice: sum(map(_weight, choice)))
    shown = [line for lines in best for line in lines]
    return [*shown, *islice(_gaps(shown), MOST_LINES - len(shown))]


def _gaps(shown: list[Shown]) -> Iterator[Shown]:
    """Return the lines between those of a function, so that it reads whole; small gaps first."""
    functions: dict[Function, list[Shown]] = defaultdict(list)
    for line in shown:
        functions[_function_of([line])].append(line)
    gaps = []
    for function, lines in functions.items():
        own = [known for known in function.statements if known.function is function and known.nodes]
        for above, below in pairwise(sorted(lines, key=lambda line: line.line)):
            between = [known for known in own if above.line < known.lines[0] < below.line]
            if len(between) <= _WIDEST_GAP and not function.is_body:
                gaps.append([_near(known, lines[0].execution) for known in between])
    found = (line for gap in sorted(gaps, key=len) for line in gap)
    return iter({(_function_of([line]), line.line): line for line in found}.values())


def _near(statement: Statement, anchor: Execution) -> Shown:
    """Return the first line of a statement as it has run in the call of an execution, or not."""
    own = [
        other for other in anchor.call.executions[-_MOST_VISITED:] if other.statement is statement
    ]
    closest = min(own, key=lambda other: abs(other.number - anchor.number), default=None)
    return Shown(FARTHEST, statement.lines[0], closest or anchor, None if closest is None else True)


def _statements(
    graph: Graph, reached: list[Reached], first: Execution | None
) -> Iterator[list[Shown]]:
    """Return the lines of each statement; of its executions, one in the function's nearest call."""
    calls: dict[Function, Execution] = {}
    executions: dict[Statement, list[Reached]] = defaultdict(list)
    for entry in sorted(reached, key=lambda entry: entry.execution is not first):
        calls.setdefault(entry.execution.statement.function.shown, entry.execution)
        executions[entry.execution.statement].append(entry)
    for statement, entries in executions.items():
        is_text = (
            statement.function.name in ("__str__", "__repr__") and entries[0].execution is not first
        )
        if is_text or statement.function.is_enumeration:
            continue
        anchor, (distance, execution) = calls[statement.function.shown], entries[0]
        distance += role_of(graph, execution).added
        distance = -1 if execution is first else max(distance, -0.5)
        execution = execution if execution is first else _fitting(graph, entries, anchor)
        if distance <= FARTHEST:
            yield [Shown(distance, line, execution) for line in _lines_of(statement)]
        skipped = statement.branches.get(False) if execution.outcome == 0 else None
        is_if = statement.kind is Kind.TEST and not statement.is_while
        if skipped and is_if and distance + _NOT_RUN <= FARTHEST:
            yield [_skipped_line(distance + _NOT_RUN, skipped[0].lineno, execution, reached)]


def _skipped_line(
    distance: float, line: int, condition: Execution, reached: list[Reached]
) -> Shown:
    """Return a line that a condition has skipped. If it mattered long ago, show that instead."""
    for _, other in reached:
        statement = other.statement
        is_line = statement.function is condition.statement.function and statement.lines[0] == line
        if is_line and _is_long_before(other, condition):
            return Shown(distance, line, other)
    return Shown(distance, line, condition, has_run=False)


def _is_long_before(execution: Execution, other: Execution) -> bool:
    return other.step - execution.step > _LONG_AGO


def _fitting(graph: Graph, entries: list[Reached], anchor: Execution) -> Execution:
    """Return the execution of a statement that goes with an anchor: of its call, and its turn."""
    statement = entries[0].execution.statement
    for _, write in anchor.reads:
        # Of the many items that a statement writes, the one that the anchor reads is of interest.
        is_item = write is not None and write.key is not None and not write.is_attribute
        writer = write.execution if write is not None and is_item else None
        if writer and writer.statement is statement and _is_long_before(writer, anchor):
            return writer
    done = (
        anchor.call.executions[-_MOST_VISITED:]
        if statement.loop
        else [other for _, other in entries]
    )
    same = [
        other
        for other in done
        if other.statement is statement
        and other.call is anchor.call
        and other.cause is anchor.cause
    ]
    turn = turn_of(anchor)
    keyed = [other for other in same if (turn_of(other) is turn if turn else graph.has_keys(other))]
    reached = [other for _, other in entries if other in same]
    return (keyed or reached or [entries[0].execution])[0]


def _filled(statements: list[list[Shown]], functions: set[Function]) -> list[list[Shown]]:
    """Return the nearest statements of some functions for which there is room."""
    choice: list[list[Shown]] = []
    taken: set[tuple[Function, int]] = set()
    conditions: set[Execution] = set()
    for lines in statements:
        function, head = _function_of(lines), lines[0]
        new = [line for line in lines if (function, line.line) not in taken]
        is_wanted = function in functions and (head.has_run or head.execution in conditions)
        if is_wanted and new and len(taken) + len(new) <= MOST_LINES:
            taken.update((function, line.line) for line in new)
            conditions.add(head.execution)
            choice.append(new)
    return choice


def _function_of(lines: list[Shown]) -> Function:
    return lines[0].execution.statement.function.shown


def _weight(lines: list[Shown]) -> float:
    return float(0.5 ** (lines[0].distance / _HALVING))


def _lines_of(statement: Statement) -> list[int]:
    """Return the lines of a statement that have more than brackets; of a long one the first.

    An ``else`` just above it is one of them.
    """
    source = statement.function.source
    code = (
        line for line in statement.lines if source[line - 1].partition("#")[0].strip(" \t()[]{}:,")
    )
    above = statement.lines[0] - 1
    is_else = source[above - 1].partition("#")[0].strip() in ("else:", "finally:")
    return [*[above] * is_else, *([*code][:_WHOLE] or statement.lines[:1])]
