"""Slicing: the executions nearest to some starting points, and the lines of them that are shown.

Distance is the length of the shortest chain of dependences. It is the same for a right program and
a wrong one: nothing here knows what a line should do.
"""

from __future__ import annotations

import ast
import heapq
from collections import defaultdict
from collections.abc import Callable, Iterable
from itertools import count
from typing import NamedTuple

from emulators.why.answer import MOST_FUNCTIONS, MOST_LINES
from emulators.why.dependences import Graph, is_idle
from emulators.why.executions import Execution
from emulators.why.statements import Function, Kind, Statement

_FARTHEST = 7.0
_MOST_VISITED = 400
_VISITS = 3
"""Executions of one statement whose dependences are followed."""
_NOISE = 3.0
"""What is added to the distance of a line that only passes something on."""
_HALVING = 1.5
"""Distance at which a line counts half in the choice of functions."""
_WHOLE = 3
"""Lines of a statement that is shown whole."""


class Reached(NamedTuple):
    """An execution, and its distance from the subjects."""

    distance: float
    execution: Execution


def nearest(graph: Graph, starts: Iterable[Reached]) -> list[Reached]:
    """Return the nearest execution of each statement within reach (Dijkstra)."""
    order = count()
    waiting = [(distance, next(order), execution) for distance, execution in starts]
    heapq.heapify(waiting)
    found: dict[Statement, Reached] = {}
    visits: dict[Statement, int] = defaultdict(int)
    seen: set[Execution] = set()
    while waiting and len(seen) < _MOST_VISITED:
        distance, _, execution = heapq.heappop(waiting)
        statement = execution.statement
        if execution in seen or visits[statement] == _VISITS:
            continue
        seen.add(execution)
        visits[statement] += 1
        found.setdefault(statement, Reached(distance, execution))
        for other, link, rank in graph.dependences(execution):
            length = link.length + rank * link.further
            further = distance + (length / 2 if passes_on(execution) else length)
            if further <= _FARTHEST and other not in seen:
                heapq.heappush(waiting, (further, next(order), other))
    return [*found.values()]


def passes_on(execution: Execution) -> bool:
    """Return whether an execution only dispatches, waits, or copies an argument to an attribute."""
    statement = execution.statement
    if statement.is_dispatch or (statement.kind is Kind.ITEM and not statement.nodes):
        return True
    node = statement.nodes[0] if statement.nodes else None
    if statement.function.name == "__init__":
        copied = getattr(node, "value", None)
        return (
            isinstance(node, ast.Expr) or getattr(copied, "id", "") in statement.function.parameters
        )
    return is_idle(execution)


def chosen(
    reached: list[Reached], is_given: Callable[[str, int], bool]
) -> dict[Function, dict[int, Execution]]:
    """Return the lines to show by function, the nearest function first, each with its execution."""
    own = [
        entry for entry in reached if not _is_given(entry.execution.statement, is_given)
    ] or reached
    ranked = sorted(
        (
            Reached(distance + _NOISE * (distance > 0 and passes_on(execution)), execution)
            for distance, execution in own
        ),
        key=lambda entry: entry.distance,
    )
    weights: dict[Function, dict[int, float]] = {}
    for distance, execution in ranked:
        statement = execution.statement
        weights.setdefault(statement.function.shown, {}).setdefault(
            statement.lines[0], 0.5 ** (distance / _HALVING)
        )
    first, others = [*weights][:1], [*weights][1:]
    others.sort(key=lambda function: -sum([*weights[function].values()][:3]))
    functions = {*first, *others[: MOST_FUNCTIONS - 1]}
    shown: dict[Function, dict[int, Execution]] = {}
    room = MOST_LINES
    for distance, execution in ranked:
        function = execution.statement.function.shown
        if function in functions and distance <= _FARTHEST:
            lines = [
                line
                for line in _lines_of(execution.statement)
                if line not in shown.get(function, ())
            ]
            if lines and len(lines) <= room:
                room -= len(lines)
                shown.setdefault(function, {}).update(dict.fromkeys(lines, execution))
    return shown


def _is_given(statement: Statement, is_given: Callable[[str, int], bool]) -> bool:
    return is_given(statement.function.file, statement.lines[0])


def _lines_of(statement: Statement) -> list[int]:
    """Return the lines of a statement that have more than brackets; of a long one the first."""
    source = statement.function.source
    code = [
        line for line in statement.lines if source[line - 1].partition("#")[0].strip(" \t()[]{}:,")
    ]
    return code[: _WHOLE + 1]
