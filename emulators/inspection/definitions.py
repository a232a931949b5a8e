"""Definitions of a script or a notebook: what some of its classes need, as a file of its own.

A script cannot be executed anew for each run, since it would start its runs again. This file can.
"""

from __future__ import annotations

import ast
import contextlib
import math
import sys
from collections.abc import Iterator, Sequence
from types import FunctionType
from typing import Any

from emulators.inspection.source import symbols_of, text_of, tree_or_empty

_Definition = ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef
_Assignment = ast.Assign | ast.AnnAssign


class NoDefinition(Exception):
    """Raised for a name whose definition is not in the source."""


def definitions_for(classes: Sequence[type]) -> str:
    """Return the source that defines some classes of one module, each on its own lines.

    A constant has the value that it has now. Raises `NoDefinition`.
    """
    module = vars(sys.modules[classes[0].__module__])
    cells = (cell for cell in module.get("_ih", ()) if tree_or_empty(cell).body)  # of IPython
    source = "\n".join(cells) or text_of(module.get("__file__") or "")
    needed = _Needed(source, classes, module)
    for kind in classes:
        needed.add(kind.__name__)
    return needed.source()


class _Needed:
    """The statements that some classes need, found by following the names in them."""

    def __init__(self, source: str, classes: Sequence[type], module: dict[str, Any]) -> None:
        self._lines = source.splitlines()
        around = {name for kind in classes for name in kind.__qualname__.split(".")[:-1]}
        self._statements = [*_statements(tree_or_empty(source).body, around)]
        self._values = {**module, **{kind.__name__: kind for kind in classes}}
        self._values |= {name: value for kind in classes for name, value in _enclosed(kind)}
        self._wanted = {kind.__name__ for kind in classes}
        self._seen: set[str] = set()
        self._kept: list[ast.stmt] = []
        self._first = [ast.unparse(node) for node in self._statements if _is_always_kept(node)]
        self._last: list[str] = []

    def add(self, name: str) -> None:
        """Add what defines a name, and all that this needs."""
        if name in self._seen:
            return
        self._seen.add(name)
        value = self._values.get(name, _UNKNOWN)
        if _is_literal(value) and not name.startswith("__"):
            self._first.append(f"{name} = {value!r}")
        elif statement := self._statement_for(name, value):
            self._keep(statement, name, value)
        elif name in self._wanted or (value is not _UNKNOWN and not self._may_be_imported(name)):
            raise NoDefinition(name)

    def _may_be_imported(self, name: str) -> bool:
        return name.startswith("__") or any(line.endswith("*") for line in self._first)

    def _statement_for(self, name: str, value: object) -> ast.stmt | None:
        found = [node for node in self._statements if name in _bound_by(node)]
        lines = [function.__code__.co_firstlineno for function in _functions(value)]
        own = [node for node in found if any(line in _span(node) for line in lines)]
        is_in_file = "_ih" not in self._values  # a cell counts its lines from 1
        return next(reversed(own if own and is_in_file else found), None)

    def _keep(self, statement: ast.stmt, name: str, value: object) -> None:
        if isinstance(statement, (ast.Import, ast.ImportFrom)):
            self._first.append(ast.unparse(statement))
            return
        if statement not in self._kept:
            self._kept.append(statement)
        if isinstance(statement, ast.ClassDef) and isinstance(value, type):
            constants = (pair for pair in vars(value).items() if _is_constant(*pair))
            self._last += (f"{name}.{attribute} = {now!r}" for attribute, now in constants)
        for used in _names_from_outside(statement):
            self.add(used)

    def source(self) -> str:
        """Return the source: imports and constants on the first line, all else where it was."""
        lines = ["; ".join(dict.fromkeys(self._first))]
        for node in sorted(self._kept, key=lambda node: node.lineno):
            span, indent = _span(node), self._lines[node.lineno - 1][: node.col_offset]
            own = [line.removeprefix(indent) for line in self._lines[span[0] - 1 : span[-1]]]
            lines += [""] * (span[0] - 1 - len(lines))
            lines += own if isinstance(node, _Definition) else ast.unparse(node).splitlines()
        return "\n".join([*lines, *self._last, ""])


_UNKNOWN = object()


def _statements(body: list[ast.stmt], around: set[str]) -> Iterator[ast.stmt]:
    """Return the statements of a module, also those in its blocks and in the functions `around`."""
    for node in body:
        yield node
        if not isinstance(node, _Definition) or node.name in around:
            inner = (child for child in ast.iter_child_nodes(node) if isinstance(child, ast.stmt))
            yield from _statements([*inner], around)


def _bound_by(node: ast.stmt) -> set[str]:
    if isinstance(node, _Definition):
        return {node.name}
    if isinstance(node, (ast.Import, ast.ImportFrom)):
        return {alias.asname or alias.name.partition(".")[0] for alias in node.names}
    names = (name for name in ast.walk(node) if isinstance(name, ast.Name))
    is_assignment = isinstance(node, _Assignment)
    return {name.id for name in names if is_assignment and isinstance(name.ctx, ast.Store)}


def _names_from_outside(node: ast.stmt) -> list[str]:
    """Return the names that a statement uses, without the local variables of its functions."""
    tables = [symbols_of(ast.unparse(node))]
    names: list[str] = []
    for table in tables:
        tables += table.get_children()
        is_function = table.get_type() == "function"
        used = (symbol for symbol in table.get_symbols() if symbol.is_referenced())
        names += (symbol.get_name() for symbol in used if symbol.is_global() or not is_function)
    return names


def _is_always_kept(node: ast.stmt) -> bool:
    return isinstance(node, ast.ImportFrom) and (
        node.module == "__future__" or node.names[0].name == "*"
    )


def _span(node: ast.stmt) -> range:
    marks = node.decorator_list if isinstance(node, _Definition) else []
    return range(
        min([node.lineno, *(mark.lineno for mark in marks)]), (node.end_lineno or node.lineno) + 1
    )


def _functions(value: object) -> list[FunctionType]:
    members = vars(value).values() if isinstance(value, type) else [value]
    return [member for member in members if isinstance(member, FunctionType)]


def _enclosed(kind: type) -> Iterator[tuple[str, object]]:
    """Return the variables of the function around a class that its methods use."""
    for function in _functions(kind):
        cells = zip(function.__code__.co_freevars, function.__closure__ or (), strict=True)
        for name, cell in cells:
            with contextlib.suppress(ValueError):  # it has no value yet
                yield name, cell.cell_contents


def _is_literal(value: object) -> bool:
    if type(value) in (tuple, list, set):
        return all(map(_is_literal, value))  # type: ignore[call-overload]
    if type(value) is dict:
        return all(map(_is_literal, value.items()))
    is_finite = type(value) is not float or math.isfinite(value)
    return is_finite and type(value) in (bool, int, float, str, bytes, type(None))


def _is_constant(name: str, value: object) -> bool:
    return not name.startswith("_") and _is_literal(value) and value is not None
