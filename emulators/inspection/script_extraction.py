"""Definitions of a script or a notebook: what some of its classes need, as a file of its own.

A script cannot be executed anew for each run, since it would start its runs again. This file can.
"""

from __future__ import annotations

import ast
import math
import sys
from collections.abc import Iterable, Iterator, Sequence
from enum import Enum
from pathlib import Path, PurePath
from traceback import walk_stack
from types import FunctionType
from typing import Any, NamedTuple

from emulators.base.source_locations import is_framework_file, is_library_file
from emulators.bootstrap.file_locations import IMPORT_PATHS_GLOBAL
from emulators.inspection.referenced_classes import closure_variables
from emulators.inspection.source import current_source_text, symbol_table_of, syntax_tree_or_empty

_Definition = ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef
_Assignment = ast.Assign | ast.AnnAssign


_PURE_MODULES = ("__future__", "abc", "collections", "dataclasses", "emulators", "enum", "typing")
"""Modules that are the same in every run."""
_IMMUTABLE = (bool, int, float, str, bytes, type(None), range, Enum, PurePath)
_FILLING = ("add", "append", "extend", "insert", "setdefault", "update")
_UNKNOWN = object()
_shared: dict[int, object] = {}


class DefinitionNotFound(Exception):
    """Raised for a class whose definition is not in the source."""


class ExtractedSource(NamedTuple):
    """The `source` that defines some classes anew, among them the `copied_classes` ones.

    If it `shares_objects` objects with the script, only this process can execute it.
    """

    source: str
    copied_classes: list[type]
    shares_objects: bool


def extract_definitions(
    classes: Sequence[type], may_share: bool = False, in_full: bool = False
) -> ExtractedSource:
    """Return the definitions of some classes of one module, each on the lines that it has there.

    A constant has the value that it has now. Classes without a state of their own, such as enums
    and messages, stay those of the script if it `may_share` them, or must. `in_full`, it also has
    earlier definitions of a name, and statements that fill a table or change a class.
    Raises `DefinitionNotFound`.
    """
    needed = _Needed(classes, may_share, in_full)
    if needed.shares and not may_share:
        needed = _Needed(classes, True, in_full)
    return needed.result()


def shared(key: int) -> object:
    """Return an object of the script, for the source of some definitions."""
    return _shared[key]


class _Needed:
    """The statements that some classes need, found by following the names in them."""

    def __init__(self, classes: Sequence[type], may_share: bool, in_full: bool) -> None:
        self._in_full = in_full
        module = vars(sys.modules[classes[0].__module__])
        cells = (
            cell for cell in module.get("_ih", ()) if syntax_tree_or_empty(cell).body
        )  # of IPython
        source = "\n".join(cells) or current_source_text(module.get("__file__") or "")
        around = {name for kind in classes for name in kind.__qualname__.split(".")[:-1]}
        self._lines, self._may_share, self.shares = source.splitlines(), may_share, False
        self._statements = [*_statements(syntax_tree_or_empty(source).body, around)]
        self._values = {**_locals_of(around, module), **{kind.__name__: kind for kind in classes}}
        self._values |= (
            pair for kind in classes for own in _functions(kind) for pair in closure_variables(own)
        )
        self._seen: set[str] = set()
        self._kept: list[ast.stmt] = []
        self._copied: list[type] = []
        self._first = [ast.unparse(node) for node in self._statements if _is_always_kept(node)]
        self._last: list[str] = []
        always = (node for node in self._statements if isinstance(node, ast.ImportFrom))
        self._imported = {node.module for node in always if _is_always_kept(node)}
        for kind in classes:
            if not isinstance(self._statement_for(kind.__name__), ast.ClassDef):
                raise DefinitionNotFound(kind.__name__)
            self._add(kind.__name__)
        while in_full and (more := [*filter(self._takes_part, self._statements)]):
            self._keep_all(more)

    def _takes_part(self, node: ast.stmt) -> bool:
        """Return whether a further statement changes what is kept, or may register itself there."""
        if self._is_kept(node):
            return False
        if isinstance(node, _Definition):
            bases = node.bases if isinstance(node, ast.ClassDef) else []
            return bool(node.decorator_list) or any(self._registers(base) for base in bases)
        return not self._seen.isdisjoint(_changed_by(node))

    def _is_kept(self, node: ast.stmt) -> bool:
        return any(inner is node for kept in self._kept for inner in ast.walk(kept))

    def _registers(self, base: ast.expr) -> bool:
        return "__init_subclass__" in getattr(self._values.get(ast.unparse(base)), "__dict__", ())

    def _add(self, name: str) -> None:
        """Add what defines a name, and all that this needs."""
        if name in self._seen or name.startswith("__"):
            return
        self._seen.add(name)
        value, statement = self._values.get(name, _UNKNOWN), self._statement_for(name)
        is_table = self._in_full and statement and isinstance(value, (list, dict, set))
        if _is_literal(value) and not is_table:
            self._first.append(f"{name} = {value!r}")
        elif isinstance(statement, (ast.Import, ast.ImportFrom)):
            self._keep_all([statement])
        elif statement and not (self._may_share and self._is_stateless(name, set())):
            self._keep(statement, name, value)
        elif value is not _UNKNOWN and (statement or not self._is_imported_by_star(name, value)):
            _shared[id(value)], self.shares = value, True
            self._first += [f"from {__name__} import shared", f"{name} = shared({id(value)})"]

    def _statement_for(self, name: str) -> ast.stmt | None:
        found = [node for node in self._statements if name in _bound_by(node)]
        lines = [own.__code__.co_firstlineno for own in _functions(self._values.get(name))]
        exact = [node for node in found if any(line in _span(node) for line in lines)]
        is_in_file = "_ih" not in self._values  # a cell counts its lines from 1
        return next(reversed(exact if exact and is_in_file else found), None)

    def _is_imported_by_star(self, name: str, value: object) -> bool:
        modules = (sys.modules.get(module or "") for module in self._imported)
        return any(getattr(module, name, _UNKNOWN) is value for module in modules)

    def _is_stateless(self, name: str, asked: set[str]) -> bool:
        """Return whether a name has a value that is the same in every run."""
        value, statement = self._values.get(name, _UNKNOWN), self._statement_for(name)
        if name in asked or value is _UNKNOWN or isinstance(value, _IMMUTABLE):
            return True
        if isinstance(statement, (ast.Import, ast.ImportFrom)):
            return all(
                module.partition(".")[0] in _PURE_MODULES for module in _modules_of(statement)
            )
        if not (
            isinstance(statement, ast.ClassDef) and isinstance(value, type) and _is_data(value)
        ):
            return False
        used = _names_from_outside(statement)
        return all(self._is_stateless(other, {*asked, name}) for other in used)

    def _keep(self, statement: ast.stmt, name: str, value: object) -> None:
        earlier = (node for node in self._statements if node.lineno < statement.lineno)
        replaced = [node for node in earlier if self._in_full and name in _bound_by(node)]
        if isinstance(statement, ast.ClassDef) and isinstance(value, type):
            self._copied.append(value)
            constants = (pair for pair in vars(value).items() if _is_constant(*pair))
            self._last += (f"{name}.{attribute} = {now!r}" for attribute, now in constants)
        self._keep_all([*replaced, statement])

    def _keep_all(self, statements: list[ast.stmt]) -> None:
        for node in statements:
            if isinstance(node, (ast.Import, ast.ImportFrom)):
                self._imported |= {*_modules_of(node)}
            if not self._is_kept(node):
                self._kept.append(node)
                for used in _names_from_outside(node):
                    self._add(used)

    def result(self) -> ExtractedSource:
        """Return the source: constants on the first line, all else where it was."""
        future = [line for line in self._first if "__future__" in line]
        folders = f"{IMPORT_PATHS_GLOBAL} = {_folders_of(self._imported)!r}"
        lines = ["; ".join(dict.fromkeys([*future, folders, *self._first]))]
        for node in sorted(self._kept, key=lambda node: (node.lineno, node.col_offset)):
            span, indent = _span(node), self._lines[node.lineno - 1][: node.col_offset]
            own = [line.removeprefix(indent) for line in self._lines[span[0] - 1 : span[-1]]]
            lines += [""] * (span[0] - 1 - len(lines))
            is_alone = isinstance(node, _Definition) or not (indent.strip() or ";" in own[-1])
            if len(lines) < span[0] or isinstance(node, _Definition):
                lines += own if is_alone else ast.unparse(node).splitlines()
            else:  # it shares its line with the one before
                lines[-1] += f"; {ast.unparse(node)}"
        return ExtractedSource("\n".join([*lines, *self._last, ""]), self._copied, self.shares)


def _locals_of(functions: set[str], module: dict[str, Any]) -> dict[str, Any]:
    """Return the variables of a module, and those of some of its functions that are running."""
    frames = [frame for frame, _ in walk_stack(sys._getframe())][::-1]
    own = (frame for frame in frames if frame.f_globals is module)
    running = (frame.f_locals for frame in own if frame.f_code.co_name in functions)
    return {name: value for names in (module, *running) for name, value in names.items()}


def _modules_of(node: ast.Import | ast.ImportFrom) -> list[str]:
    if isinstance(node, ast.Import):
        return [alias.name for alias in node.names]
    return [node.module or "", *(f"{node.module}.{alias.name}" for alias in node.names)]


def _folders_of(modules: Iterable[str | None]) -> list[str]:
    """Return the folders from which some modules were imported, if they are the user's own."""
    folders = set()
    for name in filter(None, modules):
        file = getattr(sys.modules.get(name), "__file__", None)
        if file and not (is_library_file(file) or is_framework_file(file)):
            depth = name.count(".") + file.endswith("__init__.py")
            folders.add(str(Path(file).resolve().parents[depth]))
    return sorted(folders)


def _is_data(kind: type) -> bool:
    """Return whether a class is an enum, a message or a record, without variables of its own."""
    bases = {base.__name__ for base in kind.__mro__}
    fields = getattr(kind, "__dataclass_fields__", ())
    variables = [name for name, value in vars(kind).items() if _is_constant(name, value)]
    is_record = bool(fields) or not bases.isdisjoint(("Enum", "MessageStub", "tuple"))
    return is_record and "Device" not in bases and all(name in fields for name in variables)


def _changed_by(node: ast.stmt) -> set[str]:
    """Return the names of the objects to whose parts a statement assigns, or that it fills.

    A loop counts only if it does nothing else.
    """
    if isinstance(node, ast.For):
        inner = [_changed_by(part) for part in node.body]
        return set().union(*inner) if all(inner) else set()
    changed: ast.expr | None = None
    if isinstance(node, ast.Assign) and not isinstance(node.targets[0], ast.Name):
        changed = node.targets[0]
    elif isinstance(node, ast.Expr) and isinstance(call := node.value, ast.Call):
        if ast.unparse(call.func) == "setattr":
            changed = call.args[0]
        elif isinstance(call.func, ast.Attribute) and call.func.attr in _FILLING:
            changed = call.func
    while isinstance(changed, (ast.Attribute, ast.Subscript)):
        changed = changed.value
    return {changed.id} if isinstance(changed, ast.Name) else set()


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
    tables = [symbol_table_of(ast.unparse(node))]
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


def _is_literal(value: object) -> bool:
    if type(value) in (tuple, list, set):
        return all(map(_is_literal, value))  # type: ignore[call-overload]
    if type(value) is dict:
        return all(map(_is_literal, value.items()))
    is_finite = type(value) is not float or math.isfinite(value)
    return is_finite and type(value) in (bool, int, float, str, bytes, type(None))


def _is_constant(name: str, value: object) -> bool:
    return not name.startswith("_") and _is_literal(value) and value is not None
