"""A version of a program: the contents of its file and of the files that it imports."""

from __future__ import annotations

import ast
import contextlib
import hashlib
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from emulators.base.input_limits import read_bytes
from emulators.base.usage_error import UsageError
from emulators.course.catalog import current_course
from emulators.inspection.imported_files import import_statements
from emulators.inspection.source import decode_source_leniently

_GIVEN = ("emulators", "lectures")
_PACKAGE = "exercises"


@dataclass(frozen=True)
class ProgramVersion:
    """The `contents` of a program's `file` and of its helper files, as far as they can be read."""

    file: Path
    contents: dict[Path, bytes] = field(repr=False)

    @classmethod
    def read(cls, file: Path) -> ProgramVersion:
        """Return the version that is on the disk now. None of its code runs."""
        contents = {}
        for importer in (files := [file]):
            with contextlib.suppress(UsageError, OSError, SyntaxError, ValueError):
                contents[importer] = source = read_bytes(importer, "exercise file")
                imported = dict.fromkeys(_imported(source, importer, file.parent))
                files += [helper for helper in imported if helper not in files]
        return cls(file, contents)

    @property
    def source(self) -> bytes:
        """The content of the file; empty if there is none."""
        return self.contents.get(self.file, b"")

    @property
    def digest(self) -> str:
        """A hash of all contents."""
        named = sorted((file.name, content) for file, content in self.contents.items())
        return hashlib.sha256(repr(named).encode()).hexdigest()[:16]

    def get_line(self, file: Path, number: int) -> str:
        """Return a line of one of the files, or an empty text."""
        with contextlib.suppress(SyntaxError, ValueError, LookupError):
            return decode_source_leniently(self.contents[file]).split("\n")[number - 1].rstrip()
        return ""

    def copy_to(self, folder: Path) -> Path:
        """Copy the file into a folder, with the helpers beside and below it; return its path."""
        for file, content in self.contents.items():
            if file.is_relative_to(self.file.parent):
                copy = folder / file.relative_to(self.file.parent)
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_bytes(content)
        return folder / self.file.name


def _imported(source: bytes, importer: Path, exercises: Path) -> Iterator[Path]:
    """Return the files that the import statements of a source can mean."""
    course = current_course()
    for node in import_statements(source):
        level, module = (node.level, node.module) if isinstance(node, ast.ImportFrom) else (0, "")
        for alias in node.names:
            parts = [part for part in f"{module or ''}.{alias.name}".split(".") if part]
            if level:
                folders = [*importer.parents][level - 1 : level]
            elif parts[0] == _PACKAGE:
                parts, folders = parts[1:], [exercises, course.exercises_folder]
            else:
                folders = [importer.parent, exercises, Path(course.folder)] * (
                    parts[0] not in _GIVEN
                )
            for length in range(1, len(parts) + 1):
                name = "/".join(parts[:length])
                files = (
                    folder / f"{name}{end}" for folder in folders for end in (".py", "/__init__.py")
                )
                yield from [file for file in files if file != importer and _is_file(file)][:1]


def _is_file(path: Path) -> bool:
    with contextlib.suppress(OSError):  # a name that no file can have
        return path.is_file()
    return False
