"""Finds cases that a suite's author has written, but that the grader would silently leave out.

This happens if two functions have the same name, if a name lacks ``test_``, or if a decorator is
never executed. To notice it, each use of ``@case`` leaves a `CaseDefinition` in the module that is
being loaded. These are then compared with the source text and with the cases that were collected.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from functools import lru_cache
from types import ModuleType
from typing import Any, NamedTuple

from emulators.engine.inspection.source import parse_source
from emulators.teaching.grading.cases.case import Case, get_definitions
from emulators.teaching.grading.cases.case import case as case_decorator

_TOP_LEVEL_ADVICE = "put it at the top level of the file, or leave it out with @pytest.mark.skip"


class UncollectedCase(NamedTuple):
    """The line of a case that would not be graded, and a message that says why."""

    line: int
    problem: str


def find_uncollected_cases(
    suite: ModuleType, source: str | bytes, collected: Sequence[Case]
) -> Iterator[UncollectedCase]:
    """Yield the cases of a loaded suite that would not be graded.

    `source` is the text of the suite, and `collected` are the cases that its test functions have.
    """
    first_case_by_name: dict[str, Case] = {}
    for case in collected:
        first_case_by_name.setdefault(case.name, case)

    for definition in get_definitions(suite):
        if any(first_case_by_name.get(case.name) is not case for case in definition.cases):
            top_level_line = definition.lines[-1]
            reason = _explain_lost_function(suite, definition.function)
            yield UncollectedCase(top_level_line, f"{definition.function} is not graded: {reason}")

    yield from _find_unused_decorators(suite, source)


def _explain_lost_function(suite: ModuleType, name: str) -> str:
    if not name.startswith("test_"):
        return "the name of a case must begin with test_"
    decorated_names = [definition.function for definition in get_definitions(suite)]
    if decorated_names.count(name) > 1:
        return (
            "another @case has a function with the same name; give each its own function and name"
        )
    if name in vars(suite):
        return "another function, a decorator or an import has taken its name"
    return f"the suite has no function of that name; {_TOP_LEVEL_ADVICE}"


def _find_unused_decorators(suite: ModuleType, source: str | bytes) -> Iterator[UncollectedCase]:
    """Yield the calls of `case` in the source that have never decorated a function."""
    executed_lines = {line for definition in get_definitions(suite) for line in definition.lines}
    for function_name, call in _find_decorator_candidates(source):
        if _resolve_name(call.func, suite) is not case_decorator:
            continue
        call_lines = range(call.lineno, (call.end_lineno or 0) + 1)
        if function_name is None:
            yield UncollectedCase(call.lineno, "this case is not graded: write @ before it")
        elif executed_lines.isdisjoint(call_lines):
            problem = f"{function_name} is not graded: its @case never runs; {_TOP_LEVEL_ADVICE}"
            yield UncollectedCase(call.lineno, problem)


@lru_cache(maxsize=64)
def _find_decorator_candidates(source: str | bytes) -> list[tuple[str | None, ast.Call]]:
    """Return `(name of the decorated function, call)` for each call that may be a decorator.

    A call that stands alone at the top level is included too, because its author may have forgotten
    the ``@``. Such a call has None as the name.
    """
    tree = parse_source(source)
    expressions: list[tuple[str | None, ast.expr]] = []
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef):
            expressions.extend((node.name, decorator) for decorator in node.decorator_list)
    expressions.extend((None, node.value) for node in tree.body if isinstance(node, ast.Expr))
    return [(name, call) for name, call in expressions if isinstance(call, ast.Call)]


def _resolve_name(node: ast.expr, suite: ModuleType) -> Any:
    if isinstance(node, ast.Attribute):
        owner = _resolve_name(node.value, suite)
        return getattr(owner, node.attr, None)
    if isinstance(node, ast.Name):
        return vars(suite).get(node.id)
    return None
