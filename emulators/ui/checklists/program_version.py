"""A snapshot of a student's program: its main file and the helper files that it imports.

The start window compares snapshots to notice edits, and keeps one with each result, so that it can
still show the code that the result is about.
"""

from __future__ import annotations

import ast
import contextlib
import hashlib
import os
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from emulators.engine.inspection.imported_files import import_statements
from emulators.engine.inspection.source import decode_source_leniently
from emulators.execution.course.catalog import current_course
from emulators.support.base.input_limits import read_bytes
from emulators.support.base.traversal import find_reachable
from emulators.support.base.usage_error import UsageError


@dataclass(frozen=True)
class ProgramVersion:
    """The contents of a program's main file and of its helper files at one time."""

    file: Path
    """The main file."""
    contents: dict[Path, bytes] = field(repr=False)
    """The content of each file that could be read."""

    @classmethod
    def read(cls, file: Path) -> ProgramVersion:
        """Read a program and the helpers that it imports, directly or not, without running them."""
        contents = {}

        def read_imports(importer: Path) -> list[Path]:
            # A file that cannot be read or parsed is normal while the student is editing.
            with contextlib.suppress(UsageError, OSError, SyntaxError, ValueError):
                contents[importer] = read_bytes(importer, "exercise file")
                return _find_imported_files(contents[importer], importer, file.parent)
            return []

        find_reachable([file], read_imports)
        return cls(file, contents)

    @property
    def source(self) -> bytes:
        """The content of the main file. It is empty if the file could not be read."""
        return self.contents.get(self.file, b"")

    @property
    def digest(self) -> str:
        """A hash of the names and contents of all files."""
        entries = sorted((file.name, content) for file, content in self.contents.items())
        return hashlib.sha256(repr(entries).encode()).hexdigest()[:16]

    def get_line(self, file: Path, number: int) -> str:
        """Return a line of one of the files, counting from 1, or "" if there is no such line."""
        try:
            lines = decode_source_leniently(self.contents[file]).split("\n")
            return lines[number - 1].rstrip()
        except SyntaxError, ValueError, LookupError:
            return ""

    def copy_to(self, folder: Path) -> Path:
        """Write this version into a folder, and return the path of the main file there.

        Helpers are only written if they are in the main file's folder or below it.
        """
        for file, content in self.contents.items():
            if file.is_relative_to(self.file.parent):
                target = folder / file.relative_to(self.file.parent)
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_bytes(content)
        return folder / self.file.name


def _find_imported_files(source: bytes, importer: Path, program_folder: Path) -> list[Path]:
    """Return the student's files to which the import statements in `source` can refer.

    `importer` is the file with that source, and `program_folder` contains the program's main file.
    """
    files: list[Path] = []
    for statement in import_statements(source):
        level = 0  # the number of leading dots
        module_parts = []
        if isinstance(statement, ast.ImportFrom):
            level = statement.level
            if statement.module:
                module_parts = statement.module.split(".")
        for alias in statement.names:
            name_parts = module_parts + alias.name.split(".")
            files.extend(_resolve_import(name_parts, level, importer, program_folder))
    return files


def _resolve_import(
    name_parts: list[str], level: int, importer: Path, program_folder: Path
) -> Iterator[Path]:
    """Yield the files that an import loads: for ``a.b.c``, those of `a`, `a.b` and `a.b.c`.

    `name_parts` is the dotted name as a list, and `level` is the number of leading dots of a
    relative import. The framework's and the lectures' own packages are left out.
    """
    course = current_course()
    if level > len(importer.parents):  # the import reaches above the root of the file system
        return
    if level > 0:
        folders = [importer.parents[level - 1]]
    elif name_parts[0] in ("emulators", "lectures"):
        return
    elif name_parts[0] == "exercises":
        name_parts = name_parts[1:]  # these folders take the place of that package
        folders = [program_folder, course.exercises_folder]
    else:
        folders = [importer.parent, program_folder, Path(course.folder)]
    for length in range(1, len(name_parts) + 1):
        module_path = "/".join(name_parts[:length])
        if file := _find_module_file(module_path, folders, importer):
            yield file


def _find_module_file(module_path: str, folders: list[Path], importer: Path) -> Path | None:
    """Return the first file in `folders`, other than `importer`, for a module such as ``a/b``."""
    for folder in folders:
        for suffix in (".py", "/__init__.py"):
            file = folder / f"{module_path}{suffix}"
            # Unlike `Path.is_file`, this does not raise for a name that the file system rejects.
            if file != importer and os.path.isfile(file):
                return file
    return None
