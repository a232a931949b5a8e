"""Lineage of a class in an exercise file: its name, and those of all classes that it extends."""

from __future__ import annotations

import ast
import os
from contextlib import suppress
from functools import lru_cache
from typing import TYPE_CHECKING

from emulators.inspection.device_classes import candidate_files_of_module
from emulators.inspection.source import cached_syntax_tree, read_source

if TYPE_CHECKING:
    from pathlib import Path

_WITH_DEVICES = tuple(f"emulators.{name}" for name in ("Device", "api.students"))
_OF_FRAMEWORK = {"WorkerDevice": ["WorkerDevice", "Device"]}


def lineage_names(file: Path | str, name: str) -> list[str]:
    """Return the name of a class and those of its bases, nearer ones first. No file is executed."""
    try:
        return list(dict.fromkeys([name, *_Search().names(os.fspath(file), name)]))
    except (OSError, SyntaxError, RecursionError):  # said when the file is loaded
        return [name]


def classes_in_lineage(file: Path | str, name: str) -> list[ast.ClassDef]:
    """Return the definitions of a class and its bases, except those of the framework."""
    search = _Search()
    with suppress(OSError, SyntaxError, RecursionError):  # said when the file is loaded
        search.names(os.fspath(file), name)
    return search.classes


@lru_cache(maxsize=64)
def _statements(source: bytes) -> list[ast.stmt]:
    """Return the statements that a module executes, also those inside `if` and `try`."""

    def inside(node: ast.AST) -> list[ast.stmt]:
        if isinstance(node, (ast.Module, ast.If, ast.Try, ast.ExceptHandler, ast.With)):
            return [found for part in ast.iter_child_nodes(node) for found in inside(part)]
        return [node] if isinstance(node, ast.stmt) else []

    return inside(cached_syntax_tree(source))


class _Search:
    """Follows a name through classes, assignments and imports."""

    def __init__(self) -> None:
        self._known: dict[tuple[str, str, int | None], list[str]] = {}
        self.classes: list[ast.ClassDef] = []

    def names(self, file: str, name: str, before: int | None = None) -> list[str]:
        """Return the lineage of what a name means before a statement; nothing if it is unknown."""
        key = (file, name, before)
        if key not in self._known:
            self._known[key] = []  # for files that import each other
            statements = _statements(read_source(file))[:before]
            found = (
                self._bound(file, name, statement, place)
                for place, statement in reversed(list(enumerate(statements)))
            )
            self._known[key] = next(filter(None, found), [])
        return self._known[key]

    def _bound(self, file: str, name: str, statement: ast.stmt, place: int) -> list[str]:
        """Return the lineage that one statement gives to a name, which may have dots."""
        match statement:
            case ast.ClassDef() if statement.name == name:
                self.classes.append(statement)
                bases = [self.names(file, ast.unparse(base), place) for base in statement.bases]
                names = [ancestor for base in bases for ancestor in base]
                return [name, *reversed(dict.fromkeys(reversed(names)))]  # a shared base is last
            case ast.Assign(targets=[ast.Name(id=target)]) if target == name:
                return self.names(file, ast.unparse(statement.value), place)
            case ast.Import() | ast.ImportFrom():
                found = (self._of_import(file, name, statement, alias) for alias in statement.names)
                return next(filter(None, found), [])
        return []

    def _of_import(self, file: str, name: str, statement: ast.stmt, alias: ast.alias) -> list[str]:
        source = getattr(statement, "module", None) or ""
        own = alias.asname or alias.name
        if own == "*":
            module, inner = source, name
        elif name == own or name.startswith(f"{own}."):
            module, _, inner = f"{source}.{alias.name}{name[len(own) :]}".strip(".").rpartition(".")
        else:
            return []
        for path in candidate_files_of_module(module, file):
            if os.path.abspath(path) != os.path.abspath(file):
                return self.names(path, inner)
        is_certain = own != "*" or (module in _WITH_DEVICES and inner.endswith("Device"))
        return _OF_FRAMEWORK.get(inner, [inner]) if is_certain else []
