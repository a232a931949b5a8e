"""A program among a student's files, and how well it fits the lecture that is graded."""

from __future__ import annotations

import contextlib
import re
from dataclasses import dataclass
from enum import IntEnum
from functools import cached_property, lru_cache
from pathlib import Path, PurePosixPath

from emulators.course.catalog import current_course
from emulators.grading.downloads import sources
from emulators.inspection.device_classes import find_algorithms, find_bases
from emulators.inspection.fingerprints import loose_fingerprint
from emulators.inspection.source import decode_source_leniently

_CLASS = re.compile(r"^[ \t]*class[ \t]+(\w+)[ \t]*(?:\(([^()]{0,300})\))?", re.MULTILINE)
_IMPORT = re.compile(r"^[ \t]*(?:from[ \t]+([\w.]+)[ \t]+)?import[ \t]+([\w., ]*)", re.MULTILINE)
_DEFINED = re.compile(r"^(?:(?:class|def) +(\w+)|([A-Z_]+) *[:=])", re.MULTILINE)
NUMBERED = re.compile(r"(?i)exercise[\s_-]*0*(\d{1,4})(?!\d)")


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
    """It belongs to another lecture, or to the project."""


@dataclass(frozen=True)
class Program:
    """A file of a submission as Python source. `is_old`: it was uploaded again later.

    `left_out` has the first line of each statement of a notebook that is not in the source.
    """

    path: PurePosixPath
    source: bytes
    is_old: bool = False
    left_out: tuple[str, ...] = ()

    @cached_property
    def text(self) -> str:
        """Its source as a text, to look for lines in: it may not parse."""
        return decode_source_leniently(self.source)

    @cached_property
    def classes(self) -> frozenset[str]:
        """The names of all its classes."""
        return frozenset(name for name, _ in _CLASS.findall(self.text))

    @cached_property
    def imports(self) -> frozenset[str]:
        """The names of the modules that it imports, as files beside it would be called."""
        names: set[str] = set()
        for package, modules in _IMPORT.findall(self.text):
            for module in modules.split(",") if package in ("", ".", "exercises") else [package]:
                names.update(re.findall(r"^\w+", module.strip(" .").removeprefix("exercises.")))
        return frozenset(names)

    @property
    def shape(self) -> str | bytes:
        """A value that is equal for files which differ in nothing but comments and layout."""
        return _shape(self.source)


@lru_cache(maxsize=64)  # a whole class hands in the same given files
def _shape(source: bytes) -> str | bytes:
    tree = sources.parsed(source)
    try:
        return source if tree is None else loose_fingerprint(tree)
    except RecursionError:
        return source


@dataclass(frozen=True)
class Template(Program):
    """An exercise file of the course. Its device classes are `algorithms`, which extend `bases`."""

    algorithms: frozenset[str] = frozenset()
    bases: frozenset[str] = frozenset()

    @cached_property
    def names(self) -> frozenset[str]:
        """The names of its classes, functions and constants."""
        return frozenset(map("".join, _DEFINED.findall(self.text)))

    def devices_in(self, text: str) -> set[str]:
        """Return the names of the classes in a text that are algorithms, or extend a device."""
        found: set[str] = set()
        for name, bases in _CLASS.findall(text):
            words = {*re.findall(r"\w+", bases)}
            is_known = words & found or words & self.bases or {name, *words} & self.algorithms
            if is_known or any(word.endswith("Device") for word in words):
                found.add(name)
        return found

    def is_namesake(self, name: str) -> bool:
        """Return whether a file name is like this template's, as in ``Exercise_01 (2).py``."""
        if numbered := NUMBERED.search(name):
            return f"exercise{numbered[1]}" == self.path.stem or name == self.path.name
        return self.path.stem in name.lower()

    def fit(self, program: Program) -> Fit:
        """Return how well a program fits the lecture of this template."""
        name = program.path.name
        if name == self.path.name:
            return Fit.NAME
        numbered, devices = NUMBERED.search(name), self.devices_in(program.text)
        is_like = self.is_namesake(name)
        other = None if is_like else _given(f"exercise{numbered[1]}.py" if numbered else name)
        if (program.classes - other.classes if other else program.classes) & self.algorithms:
            return Fit.CLASSES
        if is_like and devices:
            return Fit.LIKE
        if other or (numbered and not is_like) or name.startswith("exercise_runner"):
            return Fit.NONE
        return Fit.PERHAPS if devices or is_like else Fit.PYTHON


def template_named(file: str) -> Template:
    """Return the course's exercise file of this name; an empty one if it has none."""
    return _given(file) or Template(PurePosixPath(file), b"")


def _given(name: str) -> Template | None:
    for home in current_course().roots:
        with contextlib.suppress(OSError, ValueError, SyntaxError):
            path = Path(home, "exercises", name)
            if path.is_file():  # on Windows, aux.py is a device, and reading it never ends
                return _template(path, path.read_bytes())
    return None


@lru_cache(maxsize=64)
def _template(path: Path, source: bytes) -> Template:
    algorithms, bases = find_algorithms(path), find_bases(path)
    extended = (base.rpartition(".")[2] for name in algorithms for base in bases.get(name, ()))
    name = PurePosixPath(path.name)
    return Template(name, source, algorithms=frozenset(algorithms), bases=frozenset(extended))
