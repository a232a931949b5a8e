"""Finds the lineage of a class in an exercise file: its name, and those of all its ancestors.

No file is executed. Instead, a name is traced back through the class definitions, assignments and
imports that bind it, also into other exercise files and a lecture's per-run modules.
"""

from __future__ import annotations

import ast
import os
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import lru_cache
from typing import TYPE_CHECKING, NamedTuple

from emulators.engine.inspection.device_classes import (
    candidate_files_of_module,
    candidate_lecture_files,
    per_run_files,
)
from emulators.engine.inspection.source import cached_syntax_tree, read_source

if TYPE_CHECKING:
    from pathlib import Path

_MODULES_WITH_DEVICES = ("emulators.Device", "emulators.api.students")
_FRAMEWORK_LINEAGES = {"WorkerDevice": ["WorkerDevice", "Device"]}


def lineage_names(file: Path | str, name: str) -> list[str]:
    """Return the name of a class and those of its bases, nearer ones first. No file is executed."""
    try:
        lineage = _LineageSearch().lineage_of(os.fspath(file), name)
    except OSError, SyntaxError, RecursionError:  # reported when the file is loaded
        return [name]
    return list(dict.fromkeys([name, *lineage]))


def classes_in_lineage(file: Path | str, name: str) -> list[ast.ClassDef]:
    """Return the definitions of a class and its bases, except those of the framework."""
    search = _LineageSearch()
    with suppress(OSError, SyntaxError, RecursionError):  # reported when the file is loaded
        search.lineage_of(os.fspath(file), name)
    return [ancestor.definition for ancestor in search.classes]


class Ancestor(NamedTuple):
    """A class in a lineage."""

    file: str
    definition: ast.ClassDef


class Lineage(NamedTuple):
    """All that the source text says about where a class comes from."""

    names: list[str]
    """The names of the class and its bases, also of those whose definition was not found."""
    classes: list[Ancestor]
    """The class first, and each base after a class that extends it."""
    files: set[str]
    """The files through which the search has led."""


def trace_lineage(file: Path | str, name: str) -> Lineage:
    """Trace a class into any module of a lecture. Raises SyntaxError and OSError."""
    search = _LineageSearch(candidate_lecture_files)
    names = search.lineage_of(os.fspath(file), name)
    return Lineage(names, search.classes, search.files)


@lru_cache(maxsize=64)
def _top_level_statements(source: bytes) -> list[ast.stmt]:
    """Return the statements that a module executes, including those in `if`, `try` and `with`."""
    return list(_flatten_blocks(cached_syntax_tree(source)))


def _flatten_blocks(node: ast.AST) -> Iterator[ast.stmt]:
    """Yield the statements within a module, `if`, `try` or `with`, or else the statement itself."""
    if isinstance(node, (ast.Module, ast.If, ast.Try, ast.ExceptHandler, ast.With)):
        for child in ast.iter_child_nodes(node):
            yield from _flatten_blocks(child)
    elif isinstance(node, ast.stmt):
        yield node


class _LineageSearch:
    """Follows a name through classes, assignments and imports. An unknown name has no lineage."""

    def __init__(self, find_lecture_files: Callable[[str], Iterator[str]] = per_run_files) -> None:
        self._find_lecture_files = find_lecture_files
        self._cache: dict[tuple[str, str, int | None], list[str]] = {}
        self.files: set[str] = set()
        self.classes: list[Ancestor] = []
        """The class definitions that the search has passed."""

    def lineage_of(self, file: str, name: str, before: int | None = None) -> list[str]:
        """Return the lineage of the class that a possibly dotted name refers to in a file.

        With `before`, only the top-level statements before that index count.
        """
        key = (file, name, before)
        if key in self._cache:
            return self._cache[key]
        self._cache[key] = []  # ends the recursion if files import each other
        self.files.add(file)
        statements = _top_level_statements(read_source(file))[:before]
        for index in reversed(range(len(statements))):  # the last binding wins
            lineage = self._follow_statement(file, name, statements[index], index)
            if lineage:
                self._cache[key] = lineage
                break
        return self._cache[key]

    def _follow_statement(self, file: str, name: str, statement: ast.stmt, index: int) -> list[str]:
        """Return the class names in the lineage of `name`, if `statement` binds that name.

        Otherwise the list is empty. `index` is the position of the statement in `file`: the names
        that the statement uses are looked up only in the statements before it.
        """
        match statement:
            case ast.ClassDef() if statement.name == name:
                self.classes.append(Ancestor(file, statement))
                ancestors = []
                for base in statement.bases:
                    ancestors += self.lineage_of(file, ast.unparse(base), index)
                # Keep the last occurrence of each, so that a shared base follows its subclasses.
                farthest_first = dict.fromkeys(reversed(ancestors))
                return [name, *reversed(farthest_first)]
            case ast.Assign(targets=targets) if name in map(ast.unparse, targets):
                return self.lineage_of(file, ast.unparse(statement.value), index)
            case ast.AnnAssign(ast.Name(id=target), value=ast.expr() as value) if target == name:
                return self.lineage_of(file, ast.unparse(value), index)
            case ast.Import() | ast.ImportFrom():
                for alias in statement.names:
                    lineage = self._follow_import(file, name, statement, alias)
                    if lineage:
                        return lineage
        return []

    def _follow_import(
        self, file: str, name: str, statement: ast.stmt, alias: ast.alias
    ) -> list[str]:
        """Return the class names in the lineage of `name`, if an import's `alias` binds it.

        Otherwise the list is empty. `statement` is the import, and `file` is the importing file.
        """
        from_module = getattr(statement, "module", None) or ""
        bound_name = alias.asname or alias.name
        is_star = bound_name == "*"
        if is_star:
            module = from_module
            class_name = name
        elif name == bound_name or name.startswith(f"{bound_name}."):
            # After `import a.b as c`, the name `c.Node` means the class `Node` of the module `a.b`.
            attribute_path = name.removeprefix(bound_name)
            full_name = f"{from_module}.{alias.name}{attribute_path}".strip(".")
            module, _, class_name = full_name.rpartition(".")
        else:
            return []

        for path in (*candidate_files_of_module(module, file), *self._find_lecture_files(module)):
            if os.path.abspath(path) != os.path.abspath(file):
                return self.lineage_of(path, class_name)

        # We do not read other modules, so a star is only known to provide the framework's devices.
        is_framework_device = module in _MODULES_WITH_DEVICES and class_name.endswith("Device")
        if is_star and not is_framework_device:
            return []
        return _FRAMEWORK_LINEAGES.get(class_name, [class_name])
