"""Finds the files that a Python file imports, without running it."""

from __future__ import annotations

import ast
import os
from collections import deque
from collections.abc import Iterator, Sequence
from functools import lru_cache
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from emulators.engine.inspection.source import parse_source
from emulators.support.base.source_locations import display_path
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.file_locations import FRAMEWORK_ROOT

_PROVIDED_FOLDERS = ("emulators/", "lectures/")

_ModulePath = tuple[str, ...]
"""A dotted module name, split at its dots."""


class ImportedFile(NamedTuple):
    """A file that an import statement loads."""

    name: str
    """Its path within a handout, such as ``exercises/helpers.py``."""
    file: Path
    """Its location on disk."""
    imported_name: str
    """The name that follows ``import`` in the statement."""
    is_parent_package: bool
    """Whether it is only loaded as the ``__init__.py`` of a package around the wanted module."""


def imports_of(
    name: str, source: bytes, file: Path, homes: Sequence[Path]
) -> Iterator[ImportedFile]:
    """Yield the files that a source imports from the framework, or from the course folders `homes`.

    `name` is the path of the source within a handout, and `file` its location on disk.
    Raises `UsageError` for a syntax error.
    """
    try:
        statements = import_statements(source)
    except SyntaxError as error:
        raise UsageError(
            f"{display_path(str(file))}, line {error.lineno or 1}: {error.msg}"
        ) from None
    folder = PurePosixPath(name).parent.parts
    for node in statements:
        for module, imported_name in _candidate_modules(node, folder, homes):
            # Importing `a.b.c` also loads `a` and `a.b`.
            for length in range(1, len(module) + 1):
                location = _locate_module(module[:length], homes)
                if location is not None:
                    handout_path, path = location
                    is_parent_package = length < len(module)
                    yield ImportedFile(handout_path, path, imported_name, is_parent_package)


def transitive_imports_of(name: str, file: Path, homes: Sequence[Path]) -> Iterator[ImportedFile]:
    """Yield the files that a file imports, directly or through other files.

    `name` is the file's path within a handout, and `homes` are the course folders to search. Files
    of the framework and the lectures are not followed. Raises `UsageError` and `OSError`.
    """
    pending = deque([(name, file)])
    seen = {name}
    while pending:
        importer_name, importer = pending.popleft()
        for imported in imports_of(importer_name, importer.read_bytes(), importer, homes):
            yield imported
            if imported.name not in seen and not imported.name.startswith(_PROVIDED_FOLDERS):
                seen.add(imported.name)
                pending.append((imported.name, imported.file))


@lru_cache(maxsize=512)
def import_statements(source: bytes) -> list[ast.Import | ast.ImportFrom]:
    """Return the imports in a source, also those inside functions. Raises SyntaxError."""
    imports: list[ast.Import | ast.ImportFrom] = []
    pending: deque[ast.AST] = deque([parse_source(source)])
    while pending:  # like `ast.walk`, but faster, since an expression contains no import
        node = pending.popleft()
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            imports.append(node)
        for child in ast.iter_child_nodes(node):
            if not isinstance(child, ast.expr):
                pending.append(child)
    return imports


def _candidate_modules(
    node: ast.Import | ast.ImportFrom, folder: _ModulePath, course_roots: Sequence[Path]
) -> Iterator[tuple[_ModulePath, str]]:
    """Yield each module that an import statement may refer to, with the name that it imports.

    `folder` is the package of the importing file, and `course_roots` are the folders to search.
    """
    for alias in node.names:
        member: _ModulePath
        if isinstance(node, ast.Import):
            base = tuple(alias.name.split("."))
            member = ()
        else:
            base = _source_module(node, folder)
            member = (alias.name,)
        prefixes: list[_ModulePath] = [()]
        if not _is_in_framework(base):
            prefixes.append(folder)  # it may also be a file beside the importing one
        for prefix in prefixes:
            # In `from a import b`, the name `b` is either a submodule or a member of `a`.
            module = prefix + base + member
            if _locate_module(module, course_roots) is None:
                module = prefix + base
            yield module, alias.name


def _source_module(node: ast.ImportFrom, folder: _ModulePath) -> _ModulePath:
    """Return the module after ``from``, resolving leading dots against the package `folder`."""
    module = tuple(node.module.split(".")) if node.module else ()
    if node.level == 0:
        return module
    # One dot means `folder` itself, and each further dot goes up one level.
    package = folder[: len(folder) + 1 - node.level]
    return package + module


def _is_in_framework(module: _ModulePath) -> bool:
    return module[:1] == ("emulators",)


def _locate_module(module: _ModulePath, course_roots: Sequence[Path]) -> tuple[str, Path] | None:
    """Return the path of a module's file within a handout and on disk, or None if it has none."""
    if not module:
        return None
    stem = "/".join(module)
    roots = [Path(FRAMEWORK_ROOT)] if _is_in_framework(module) else course_roots
    for root in roots:
        for handout_path in (f"{stem}/__init__.py", f"{stem}.py"):
            if os.path.isfile(f"{root}/{handout_path}"):
                return handout_path, root / handout_path
    return None


def modules_imported_by(node: ast.Import | ast.ImportFrom) -> list[str]:
    """Return the modules that an import may load: for ``from a import b``, both a and a.b."""
    if isinstance(node, ast.Import):
        return [alias.name for alias in node.names]
    submodules = [f"{node.module}.{alias.name}" for alias in node.names]
    return [node.module or "", *submodules]


def imported_module_names(source: bytes) -> list[str]:
    """Return the dotted names of the modules that a source may import. Raises SyntaxError.

    For ``from a import b``, these are both a and a.b, even if b is not a module.
    """
    return [name for node in import_statements(source) for name in modules_imported_by(node)]


def imported_lecture_modules(source: bytes) -> list[str]:
    """Return the modules of lectures that a source may import. Raises SyntaxError."""
    if b"lectures." not in source:
        return []
    return [name for name in imported_module_names(source) if name.startswith("lectures.")]
