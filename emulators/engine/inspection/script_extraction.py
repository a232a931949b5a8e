"""Extracts some classes from a script or a notebook, with all that they need, as a separate file.

Each run needs freshly executed classes, but a script cannot be executed again: it would start its
runs again. So we keep only the slice that the classes need (see `slicing`). Each statement stays
on its original line, so that tracebacks still point into the script.
A value that no statement can recreate is shared with the script through `shared`.
"""

from __future__ import annotations

import ast
import math
import sys
from collections.abc import Iterable, Iterator, Sequence
from enum import Enum
from pathlib import Path, PurePath
from types import FunctionType
from typing import Any, NamedTuple

from emulators.engine.inspection.frames import walk_stack
from emulators.engine.inspection.imported_files import modules_imported_by
from emulators.engine.inspection.name_usage import (
    DefinitionNode,
    ImportNode,
    find_bound_names,
    find_read_names,
    find_root_variable,
)
from emulators.engine.inspection.referenced_classes import IPYTHON_HISTORY, closure_variables
from emulators.engine.inspection.slicing import Slice, build_writer_lookup
from emulators.engine.inspection.source import current_source_text, syntax_tree_or_empty
from emulators.engine.inspection.syntax_trees import first_line
from emulators.support.base.source_locations import (
    is_framework_file,
    is_library_file,
    is_per_run_file,
)
from emulators.support.bootstrap.file_locations import IMPORT_PATHS_GLOBAL

_PURE_MODULES = ("__future__", "abc", "collections", "dataclasses", "emulators", "enum", "typing")
"""Modules that are the same in every run."""
_IMMUTABLE_TYPES = (bool, int, float, str, bytes, type(None), range, Enum, PurePath)
_FILLING_METHODS = ("add", "append", "extend", "insert", "setdefault", "update")
_UNKNOWN = object()
_shared_objects: dict[int, object] = {}
"""The script's objects that extracted sources refer to, by their ids."""


class DefinitionNotFound(Exception):
    """Raised for a class whose definition is not in the source."""


class ExtractedSource(NamedTuple):
    """The source of a file that defines some classes of a script again."""

    source: str
    copied_classes: list[type]
    """The script's classes of which the source defines a copy."""
    shares_objects: bool
    """Whether the source refers to objects of the script, so that only this process can run it."""


def extract_definitions(
    classes: Sequence[type], may_share: bool = False, in_full: bool = False
) -> ExtractedSource:
    """Return a source that defines some classes of one module, each on its original lines.

    Constants get the values that they have now. An object that no statement can recreate is shared:
    the source refers to the script's own object. Raises `DefinitionNotFound`.

    With `may_share`, stateless classes such as enums and messages are shared too, instead of
    copied. With `in_full`, the source also has earlier definitions of a name, and statements that
    fill a table or change a class.
    """
    extractor = _Extractor(classes, may_share, in_full)
    if extractor.shares_objects and not may_share:
        # The source depends on the script's objects anyway, so share the stateless classes too.
        extractor = _Extractor(classes, may_share=True, in_full=in_full)
    return extractor.result()


def shared(key: int) -> object:
    """Return the script's object whose `id` is `key`.

    An extracted source calls this for each value that it takes from the script instead of
    recreating it.
    """
    return _shared_objects[key]


class _Extractor:
    """Slices a script for some classes, and uses the current values of names where it can.

    The parameters are those of `extract_definitions`.
    """

    def __init__(self, classes: Sequence[type], may_share: bool, in_full: bool) -> None:
        self._may_share = may_share
        self._in_full = in_full
        self.shares_objects = False

        module_globals = vars(sys.modules[classes[0].__module__])
        source = _source_of_script(module_globals)
        enclosing_scopes = {name for cls in classes for name in cls.__qualname__.split(".")[:-1]}
        self._lines = source.splitlines()
        self._statements = list(
            _walk_statements(syntax_tree_or_empty(source).body, enclosing_scopes)
        )
        self._values = _visible_values(classes, enclosing_scopes, module_globals)
        self._writers = build_writer_lookup(
            {node: _find_defined_names(node) for node in self._statements}
        )

        self._slice = Slice(self._provide_name, _list_read_names)
        """The statements of the script that the extracted source repeats."""
        self._copied_classes: list[type] = []
        self._prologue: list[str] = []
        """Statements for the first line: special imports, constants and shared objects."""
        self._epilogue: list[str] = []
        """Statements for the end, which give the constants of classes their current values."""
        self._imported_modules: set[str] = set()
        self._star_modules: set[str] = set()
        self._collect(classes)

    def _collect(self, classes: Sequence[type]) -> None:
        """Find everything that the classes need. Raises `DefinitionNotFound`."""
        for node in self._statements:
            if not isinstance(node, ast.ImportFrom):
                continue
            if node.module == "__future__" or node.names[0].name == "*":
                self._prologue.append(ast.unparse(node))
                self._star_modules.add(node.module or "")
        for cls in classes:
            if not isinstance(self._defining_statement(cls.__name__), ast.ClassDef):
                raise DefinitionNotFound(cls.__name__)
            self._slice.add_names([cls.__name__])
        if not self._in_full:
            return
        while mutations := [node for node in self._statements if self._may_mutate_slice(node)]:
            for node in mutations:
                if not self._is_in_slice(node):  # It may be inside a loop that was just added.
                    self._slice.add_statements([node])

    def _may_mutate_slice(self, node: ast.stmt) -> bool:
        """Return whether a statement outside the slice may change an object that the slice uses.

        A definition may do so by registering itself through a decorator or a base class.
        """
        if self._is_in_slice(node):
            return False
        if not isinstance(node, DefinitionNode):
            return not self._slice.names.isdisjoint(_names_mutated_by(node))
        if node.decorator_list:
            return True
        bases = node.bases if isinstance(node, ast.ClassDef) else []
        base_classes = (self._values.get(ast.unparse(base)) for base in bases)
        return any("__init_subclass__" in getattr(cls, "__dict__", ()) for cls in base_classes)

    def _is_in_slice(self, node: ast.stmt) -> bool:
        return any(inner is node for outer in self._slice.statements for inner in ast.walk(outer))

    def _provide_name(self, name: str) -> list[ast.stmt]:
        """Decide how the extracted source gets a name, and return the script's statements to copy.

        No statement is needed if the name is bound to a literal or to the script's own object.
        That binding is added to the prologue instead.
        """
        if name.startswith("__"):
            return []
        value = self._values.get(name, _UNKNOWN)
        statement = self._defining_statement(name)

        # A full extraction keeps the statements that fill a table, so it needs no literal for it.
        is_table = isinstance(value, (list, dict, set))
        rebuilds_table = self._in_full and is_table and statement is not None
        if _is_literal(value) and not rebuilds_table:
            self._prologue.append(f"{name} = {value!r}")
        elif statement is None:
            if not self._is_imported_by_star(name, value):
                self._share(name, value)
        elif isinstance(statement, ImportNode):
            return self._prepare_copies([statement])
        elif self._may_share and self._is_stateless(name, set()):
            self._share(name, value)
        else:
            return self._prepare_definition_copy(statement, name, value)
        return []

    def _share(self, name: str, value: object) -> None:
        """Make the source bind a name to the script's own object, if the name has a value."""
        if value is _UNKNOWN:
            return
        _shared_objects[id(value)] = value
        self.shares_objects = True
        self._prologue.append(f"from {__name__} import shared")
        self._prologue.append(f"{name} = shared({id(value)})")

    def _defining_statement(self, name: str) -> ast.stmt | None:
        """Return the statement that gave a name its current value, or None if there is none.

        If several bind the name, prefer the one that contains the value's code, or else the last.
        """
        candidates = list(self._writers(name))
        if not candidates:
            return None
        is_notebook = IPYTHON_HISTORY in self._values
        if not is_notebook:  # there, line numbers do not help: each cell counts from 1
            functions = _functions_of(self._values.get(name))
            first_lines = [function.__code__.co_firstlineno for function in functions]
            for node in reversed(candidates):
                if any(line in _line_range(node) for line in first_lines):
                    return node
        return candidates[-1]

    def _is_imported_by_star(self, name: str, value: object) -> bool:
        modules = (sys.modules.get(module) for module in self._star_modules)
        return any(getattr(module, name, _UNKNOWN) is value for module in modules)

    def _is_stateless(self, name: str, in_progress: set[str]) -> bool:
        """Return whether the value of a name is the same in every run, so that it can be shared.

        `in_progress` holds the names whose check has led here, which ends cycles.
        """
        value = self._values.get(name, _UNKNOWN)
        if name in in_progress or value is _UNKNOWN or isinstance(value, _IMMUTABLE_TYPES):
            return True
        statement = self._defining_statement(name)
        if isinstance(statement, ImportNode):
            packages = [module.partition(".")[0] for module in modules_imported_by(statement)]
            return all(package in _PURE_MODULES for package in packages)
        if isinstance(statement, ast.ClassDef) and isinstance(value, type) and _is_record(value):
            used_names = find_read_names(statement)
            return all(self._is_stateless(used, in_progress | {name}) for used in used_names)
        return False

    def _prepare_definition_copy(
        self, statement: ast.stmt, name: str, value: object
    ) -> list[ast.stmt]:
        """Return the statements to copy for `name`, which `statement` has bound to `value`.

        A full extraction also copies the earlier definitions of the name. A class is recorded as
        copied, and the epilogue gets assignments that restore the current values of its constants.
        """
        if isinstance(statement, ast.ClassDef) and isinstance(value, type):
            self._copied_classes.append(value)
            for attribute, current in vars(value).items():
                if _is_public_constant(attribute, current):
                    self._epilogue.append(f"{name}.{attribute} = {current!r}")
        earlier_definitions = []
        if self._in_full:
            writers = self._writers(name)
            earlier_definitions = [node for node in writers if node.lineno < statement.lineno]
        return self._prepare_copies([*earlier_definitions, statement])

    def _prepare_copies(self, statements: list[ast.stmt]) -> list[ast.stmt]:
        """Record the modules that the statements import, and return the statements to copy.

        Statements that are already in the slice are left out.
        """
        for node in statements:
            if isinstance(node, ImportNode):
                self._imported_modules.update(modules_imported_by(node))
        return [node for node in statements if not self._is_in_slice(node)]

    def result(self) -> ExtractedSource:
        """Assemble the extracted source, in which each statement keeps its line number.

        The first line holds the special imports and the constants, joined by semicolons. The lines
        of statements that were left out stay empty.
        """
        modules = self._imported_modules | self._star_modules
        future_imports = [line for line in self._prologue if "__future__" in line]
        import_paths = f"{IMPORT_PATHS_GLOBAL} = {_import_folders(modules)!r}"
        # Python requires future imports to come first. The dictionary drops repetitions.
        first_statements = dict.fromkeys([*future_imports, import_paths, *self._prologue])
        lines = ["; ".join(first_statements)]
        for node in sorted(self._slice.statements, key=lambda node: (node.lineno, node.col_offset)):
            line_number = first_line(node)
            while len(lines) < line_number - 1:
                lines.append("")
            if len(lines) < line_number or isinstance(node, DefinitionNode):
                lines += self._lines_of(node)
            else:  # its line is already taken
                lines[-1] += f"; {ast.unparse(node)}"
        source = "\n".join([*lines, *self._epilogue, ""])
        return ExtractedSource(source, self._copied_classes, self.shares_objects)

    def _lines_of(self, node: ast.stmt) -> list[str]:
        """Return the unindented lines of a statement, without any other statement on them."""
        line_numbers = _line_range(node)
        # The text before the statement is its indentation, or an earlier statement on that line.
        prefix = self._lines[node.lineno - 1][: node.col_offset]
        original = self._lines[line_numbers[0] - 1 : line_numbers[-1]]
        lines = [line.removeprefix(prefix) for line in original]
        shares_a_line = prefix.strip() != "" or ";" in lines[-1]
        if shares_a_line and not isinstance(node, DefinitionNode):
            return ast.unparse(node).splitlines()
        return lines


def _source_of_script(module_globals: dict[str, Any]) -> str:
    """Return the text of a script's file or, for a notebook, all executed cells that parse."""
    history = module_globals.get(IPYTHON_HISTORY, ())
    cells = [cell for cell in history if syntax_tree_or_empty(cell).body]
    if cells:
        return "\n".join(cells)
    return current_source_text(module_globals.get("__file__") or "")


def _visible_values(
    classes: Sequence[type], enclosing_scopes: set[str], module_globals: dict[str, Any]
) -> dict[str, Any]:
    """Return the current values of the names that the code of some classes can use.

    These are the module's globals, the locals of the running functions that are named in
    `enclosing_scopes`, the classes themselves, and the closures of their methods.
    """
    values = dict(module_globals)
    innermost_first = list(walk_stack(sys._getframe()))
    for frame in reversed(innermost_first):
        if frame.f_globals is module_globals and frame.f_code.co_name in enclosing_scopes:
            values.update(frame.f_locals)
    for cls in classes:
        values[cls.__name__] = cls
    for cls in classes:
        for method in _functions_of(cls):
            values.update(closure_variables(method))
    return values


def _import_folders(modules: Iterable[str]) -> list[str]:
    """Return the folders on the import path that hold the user's modules among `modules`."""
    folders = set()
    for name in modules:
        file = getattr(sys.modules.get(name), "__file__", None)
        if not file or is_library_file(file) or is_framework_file(file) or is_per_run_file(file):
            continue
        depth = name.count(".")  # how many package folders lie above the file
        if file.endswith("__init__.py"):
            depth += 1
        folders.add(str(Path(file).resolve().parents[depth]))
    return sorted(folders)


def _is_record(cls: type) -> bool:
    """Return whether a class is an enum, message, tuple or dataclass without class variables."""
    base_names = {base.__name__ for base in cls.__mro__}
    fields = getattr(cls, "__dataclass_fields__", ())
    holds_data = bool(fields) or not base_names.isdisjoint(("Enum", "MessageStub", "tuple"))
    if not holds_data or "Device" in base_names:
        return False
    # The default of a field looks like a class variable, but is not one.
    variables = [name for name, value in vars(cls).items() if _is_public_constant(name, value)]
    return all(name in fields for name in variables)


def _names_mutated_by(node: ast.stmt) -> set[str]:
    """Return the variables whose objects a statement changes in place.

    It may do so as in ``x[key] = …``, ``x.name = …``, ``setattr(x, …)`` or ``x.append(…)``. A loop
    counts only if each of its statements makes such a change.
    """
    if isinstance(node, ast.For):
        names_by_statement = [_names_mutated_by(statement) for statement in node.body]
        if not all(names_by_statement):  # some statement does something else
            return set()
        return set().union(*names_by_statement)
    target: ast.expr | None = None
    if isinstance(node, ast.Assign) and not isinstance(node.targets[0], ast.Name):
        target = node.targets[0]
    elif isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
        call = node.value
        if ast.unparse(call.func) == "setattr":
            target = call.args[0]
        elif isinstance(call.func, ast.Attribute) and call.func.attr in _FILLING_METHODS:
            target = call.func
    variable = None if target is None else find_root_variable(target)
    return {variable} if variable else set()


def _walk_statements(body: list[ast.stmt], scopes: set[str]) -> Iterator[ast.stmt]:
    """Yield the statements of a body and its blocks, entering only the definitions in `scopes`."""
    for node in body:
        yield node
        if not isinstance(node, DefinitionNode) or node.name in scopes:
            children = [
                child for child in ast.iter_child_nodes(node) if isinstance(child, ast.stmt)
            ]
            yield from _walk_statements(children, scopes)


def _find_defined_names(node: ast.stmt) -> set[str]:
    if isinstance(node, (DefinitionNode, ImportNode, ast.Assign, ast.AnnAssign)):
        return find_bound_names(node)
    return set()


def _list_read_names(node: ast.stmt) -> list[str]:
    """Return the names that a statement reads, sorted so that the extracted source is stable."""
    return sorted(find_read_names(node))


def _line_range(node: ast.stmt) -> range:
    last_line = node.end_lineno or node.lineno
    return range(first_line(node), last_line + 1)


def _functions_of(value: object) -> list[FunctionType]:
    members = vars(value).values() if isinstance(value, type) else [value]
    return [member for member in members if isinstance(member, FunctionType)]


def _is_literal(value: Any) -> bool:
    """Return whether evaluating the ``repr`` of a value recreates it, without any imports."""
    if type(value) in (tuple, list, set):
        return all(map(_is_literal, value))
    if type(value) is dict:
        return all(map(_is_literal, value.items()))
    if type(value) is float:
        return math.isfinite(value)
    return type(value) in (bool, int, str, bytes, type(None))


def _is_public_constant(name: str, value: object) -> bool:
    return not name.startswith("_") and _is_literal(value) and value is not None
