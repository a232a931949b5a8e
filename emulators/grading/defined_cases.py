"""Cases that a module defines, and those among them that the grader would not collect."""

from __future__ import annotations

import ast
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import lru_cache
from types import FrameType, ModuleType
from typing import Any, Protocol

from emulators.inspection.source import parse_source

_DEFINED = "__grading_cases__"
_TOP = "put it at the top level of the file, or leave it out with @pytest.mark.skip"


class _Case(Protocol):
    @property
    def name(self) -> str: ...

    @property
    def hidden(self) -> bool: ...


@dataclass(frozen=True)
class Definition:
    """One use of ``@case`` while a module was loaded, and the `cases` that it has made.

    `lines` are those of the module that were running: the call itself first, the top level last.
    The call has a definition of its own, without cases.
    """

    lines: list[int]
    function: str = ""
    cases: Sequence[_Case] = ()


def begin_definition() -> Callable[[str, Sequence[_Case]], None]:
    """Note a call of `case` in the module that is being loaded; return what notes its cases."""
    frames: list[FrameType] = [sys._getframe(1)]
    while frames[-1].f_code.co_name != "<module>" and frames[-1].f_back is not None:
        frames.append(frames[-1].f_back)
    names, is_loading = frames[-1].f_globals, frames[-1].f_code.co_name == "<module>"
    lines = [frame.f_lineno for frame in frames if frame.f_globals is names]
    definitions: list[Definition] = names.setdefault(_DEFINED, []) if is_loading else []
    definitions.append(Definition(lines))
    return lambda function, cases: definitions.append(Definition(lines, function, cases))


def definitions_in(module: ModuleType) -> list[Definition]:
    """Return the uses of ``@case`` that loading a module has run."""
    return [*vars(module).get(_DEFINED, ())]


def uncollected(
    suite: ModuleType, source: str | bytes, collected: Sequence[_Case], decorator: object
) -> Iterator[tuple[int, str]]:
    """Return the line of each case of a suite that would not be graded, and why in words."""
    first_of_name = {case.name: case for case in reversed(collected)}
    definitions = definitions_in(suite)
    for definition in definitions:
        if any(first_of_name.get(case.name) is not case for case in definition.cases):
            name = definition.function
            yield definition.lines[-1], f"{name} is not graded: {_reason(suite, definition)}"
    lines = {line for definition in definitions for line in definition.lines}
    for name, call in _calls(source):
        if _value(call.func, suite) is not decorator:
            continue
        if not name:
            yield call.lineno, "this case is not graded: write @ before it"
        elif lines.isdisjoint(range(call.lineno, (call.end_lineno or 0) + 1)):
            yield call.lineno, f"{name} is not graded: its @case never runs; {_TOP}"


@lru_cache(maxsize=64)  # also since Python 3.11 cannot parse in two threads at once
def _calls(source: str | bytes) -> list[tuple[str, ast.Call]]:
    """Return the calls that decorate a function, with its name, or are top-level statements."""
    tree = parse_source(source)
    functions = (node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef))
    found = [(function.name, call) for function in functions for call in function.decorator_list]
    found += [("", node.value) for node in tree.body if isinstance(node, ast.Expr)]
    return [(name, call) for name, call in found if isinstance(call, ast.Call)]


def _reason(suite: ModuleType, definition: Definition) -> str:
    name = definition.function
    if not name.startswith("test_"):
        return "the name of a case must begin with test_"
    if sum(other.function == name for other in definitions_in(suite)) > 1:
        return (
            "another @case has a function with the same name; give each its own function and name"
        )
    if name in vars(suite):
        return "another function, a decorator or an import has taken its name"
    return f"the suite has no function of that name; {_TOP}"


def _value(node: ast.expr, suite: ModuleType) -> Any:
    """Return what a name, perhaps with dots, stands for in a suite; None for other expressions."""
    if isinstance(node, ast.Attribute):
        return getattr(_value(node.value, suite), node.attr, None)
    return vars(suite).get(node.id) if isinstance(node, ast.Name) else None
