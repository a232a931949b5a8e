"""The programs among a student's files, and how well each fits the lecture that is graded."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from enum import IntEnum
from functools import cached_property, lru_cache
from pathlib import Path, PurePosixPath

from emulators.course.catalog import current_course
from emulators.course.fingerprints import fingerprint
from emulators.grading.batch.submitted_files import Unreadable
from emulators.grading.downloads import sources
from emulators.grading.downloads.contents import Contents
from emulators.input_limits import TEXT_BYTES

PYTHON = (".py", ".pyw", ".py.txt", ".ipynb")
PAGES = (".html", ".htm")
_MAYBE_PYTHON = ("", ".txt", *PAGES)
_MOST_PROGRAMS = 300
_MOST_NOTEBOOK = 50_000_000
"""Bytes; most of them are pictures."""
_CLASS = re.compile(r"^[ \t]*class[ \t]+(\w+)[ \t]*(?:\(([^()]{0,300})\))?", re.MULTILINE)
_IMPORT = re.compile(r"^[ \t]*(?:from[ \t]+([\w.]+)[ \t]+)?import[ \t]+([\w., ]*)", re.MULTILINE)
_NUMBER = re.compile(r"(?i)exercise[\s_-]*0*(\d{1,4})(?!\d)")


class Fit(IntEnum):
    """Why a file may be the work; the lower the number, the better the reason."""

    NAME = 0
    """It is called as the template."""
    CLASSES = 1
    """It has classes of the lecture."""
    LIKE = 2
    """It has device classes, and a name like the template's."""
    PERHAPS = 3
    """It has only one of these two."""
    PYTHON = 4
    NONE = 5
    """It belongs to another lecture."""


@dataclass(frozen=True)
class Program:
    """A file of a submission as Python source. `is_old`: it was uploaded again later."""

    path: PurePosixPath
    source: bytes
    is_old: bool = False

    @cached_property
    def _text(self) -> str:
        return self.source.decode("utf-8-sig", "replace").replace("\r", "\n")

    @cached_property
    def devices(self) -> frozenset[str]:
        """The names of its device classes, as far as the lines tell: it may not parse."""
        found: set[str] = set()
        for name, bases in _CLASS.findall(self._text):
            if any(base.endswith("Device") or base in found for base in re.findall(r"\w+", bases)):
                found.add(name)
        return frozenset(found)

    @cached_property
    def classes(self) -> frozenset[str]:
        """The names of all its classes."""
        return frozenset(name for name, _ in _CLASS.findall(self._text))

    @cached_property
    def imports(self) -> frozenset[str]:
        """The names of the modules that it imports, as files beside it would be called."""
        names: set[str] = set()
        for package, modules in _IMPORT.findall(self._text):
            for module in modules.split(",") if package in ("", ".", "exercises") else [package]:
                names.update(re.findall(r"^\w+", module.strip(" .").removeprefix("exercises.")))
        return frozenset(names)

    @cached_property
    def shape(self) -> str | bytes:
        """A value that is equal for files which differ in nothing but comments and layout."""
        tree = sources.parsed(self.source)
        try:
            return self.source if tree is None else fingerprint(tree)
        except RecursionError:
            return self.source

    def fit(self, template: Program) -> Fit:
        """Return how well it fits the lecture that has this template."""
        name, stem = self.path.name, template.path.stem
        if name == template.path.name:
            return Fit.NAME
        numbered = _NUMBER.search(name)
        is_like = f"exercise{numbered[1]}" == stem if numbered else stem in name.lower()
        other = None if is_like else f"exercise{numbered[1]}.py" if numbered else name
        given = _given(other) if other else None
        own = self.classes - given.classes if given else self.classes
        if own & template.devices:
            return Fit.CLASSES
        if is_like and self.devices:
            return Fit.LIKE
        if given or (numbered and not is_like):
            return Fit.NONE
        return Fit.PERHAPS if self.devices or is_like else Fit.PYTHON


def template_named(file: str) -> Program:
    """Return the course's exercise file of this name; an empty one if it has none."""
    return _given(file) or Program(PurePosixPath(file), b"")


def _given(name: str) -> Program | None:
    for home in current_course().homes:
        try:
            return _template(name, Path(home, "exercises", name).read_bytes())
        except (OSError, ValueError):
            continue
    return None


@lru_cache(maxsize=64)
def _template(name: str, source: bytes) -> Program:
    return Program(PurePosixPath(name), source)


def programs_in(contents: Contents) -> Iterator[Program]:
    """Return the files that are Python, or have a device class; note what cannot be read."""
    paths = [path for path in contents.files if is_python(path)]
    if len(paths) > _MOST_PROGRAMS:
        paths.sort(key=lambda path: not _NUMBER.search(path.name))
        contents.obstacles.append(f"only {_MOST_PROGRAMS} of its Python files were looked at")
    texts = [
        path
        for path, file in contents.files.items()
        if path.suffix.lower() in _MAYBE_PYTHON and not is_python(path) and file.size < 200_000
    ]
    for path in (*paths[:_MOST_PROGRAMS], *texts[:_MOST_PROGRAMS]):
        try:
            program = Program(path, _source(contents, path), contents.files[path].is_old)
        except Unreadable as error:
            contents.obstacles.append(f"{path} {error}")
            continue
        if program.source.strip(b"\xef\xbb\xbf \t\r\n") and _is_program(program, contents):
            yield program


def is_python(path: PurePosixPath) -> bool:
    """Return whether a file has the name of a Python file or a notebook."""
    return path.name.lower().endswith(PYTHON)


def _source(contents: Contents, path: PurePosixPath) -> bytes:
    ending = path.suffix.lower()
    most = _MOST_NOTEBOOK if ending == ".ipynb" else TEXT_BYTES
    if contents.files[path].size > most:
        raise Unreadable(f"has more than {most // 1_000_000} MB")
    content = contents.read(path)
    try:
        source = sources.in_utf8(content)
    except Unreadable:
        return b""
    if ending == ".ipynb" and source.strip():
        return sources.of_notebook(source)
    return sources.of_page(source) if ending in PAGES else source


def _is_program(program: Program, contents: Contents) -> bool:
    """Return whether a file is meant as a program. A text that only quotes one is an obstacle."""
    if is_python(program.path):
        return True
    if program.devices and not sources.parsed(program.source):
        contents.obstacles.append(f"{program.path} has Python in it, but is no program as a whole")
        return False
    return bool(program.devices)
