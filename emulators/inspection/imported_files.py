"""Files that a Python file imports, found without running it."""

from __future__ import annotations

import ast
import os
from collections.abc import Iterator, Sequence
from functools import lru_cache
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from emulators.base.former_names import FORMER
from emulators.base.source_locations import display_path
from emulators.base.usage_error import UsageError
from emulators.bootstrap.file_locations import PACKAGE_DIR
from emulators.inspection.source import parse_source

_ABOVE_PACKAGE = Path(PACKAGE_DIR).parent
_GIVEN = ("emulators/", "lectures/")


class ImportedFile(NamedTuple):
    """A file that is imported. `name` is its path within a handout, `imported_name` what is taken from it.

    With `is_parent_package` it is the ``__init__.py`` of a package from which only a module is wanted.
    """

    name: str
    file: Path
    imported_name: str
    is_parent_package: bool


def imports_of(
    name: str, source: bytes, file: Path, homes: Sequence[Path]
) -> Iterator[ImportedFile]:
    """Return what a file imports from the folders of a course, or from the framework.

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
        for module, wanted in _modules(node, folder, homes):
            for length in range(1, len(module) + 1):
                if found := _find(module[:length], homes):
                    yield ImportedFile(*found, wanted, length < len(module))


def transitive_imports_of(name: str, file: Path, homes: Sequence[Path]) -> Iterator[ImportedFile]:
    """Return what a file imports from the folders of a course, directly or through other files.

    The framework and declarations are not looked into. Raises `UsageError` and `OSError`.
    """
    files = {name: file}
    for importer in (names := [name]):
        for imported in imports_of(importer, files[importer].read_bytes(), files[importer], homes):
            yield imported
            if imported.name not in files and not imported.name.startswith(_GIVEN):
                files[imported.name] = imported.file
                names.append(imported.name)


@lru_cache(maxsize=512)
def import_statements(source: bytes) -> list[ast.Import | ast.ImportFrom]:
    """Return the imports in a source, also those inside functions. Raises SyntaxError."""
    nodes: list[ast.AST] = [parse_source(source)]
    for node in nodes:  # like `ast.walk`, but faster, since an expression contains no import
        nodes += [child for child in ast.iter_child_nodes(node) if not isinstance(child, ast.expr)]
    return [node for node in nodes if isinstance(node, (ast.Import, ast.ImportFrom))]


def _modules(
    node: ast.Import | ast.ImportFrom, folder: tuple[str, ...], homes: Sequence[Path]
) -> Iterator[tuple[tuple[str, ...], str]]:
    """Return the parts of the name of each module that a statement can mean, and what it wants."""
    for alias in node.names:
        if isinstance(node, ast.Import):
            base, wanted = tuple(alias.name.split(".")), ()
        else:
            above = folder[: len(folder) + 1 - node.level] if node.level else ()
            base = (*above, *filter(None, (node.module or "").split(".")))
            wanted = (alias.name,)  # type: ignore[assignment]
        for start in ((), folder) if base[:1] != ("emulators",) else ((),):  # also a file beside it
            whole = (*start, *base, *wanted)
            is_module = _find(whole, homes) or ".".join(whole[1:]) in FORMER
            for module in _of_today(whole if is_module else (*start, *base)):
                yield module, alias.name


def _of_today(module: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    """Return a module, or those that have taken the place of a former one."""
    successors = FORMER.get(".".join(module[1:]), "") if module[:1] == ("emulators",) else ""
    if not successors:
        yield module
    for successor in successors.split():
        parts = tuple(successor.split("."))
        yield from _of_today(parts if parts[0] == "lectures" else ("emulators", *parts))


def _find(module: tuple[str, ...], homes: Sequence[Path]) -> tuple[str, Path] | None:
    path = "/".join(module)
    for home in [_ABOVE_PACKAGE] if module[:1] == ("emulators",) else homes:
        for name in (f"{path}/__init__.py", f"{path}.py"):
            if module and os.path.isfile(f"{home}/{name}"):
                return name, home / name
    return None
