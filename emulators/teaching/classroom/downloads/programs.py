"""A program among a student's files, and how well it fits the lecture that is being graded.

A program may have a syntax error and still be the student's work. So we find its classes and
imports with regular expressions, and not with the parser.
"""

from __future__ import annotations

import contextlib
import re
from dataclasses import dataclass
from enum import IntEnum
from functools import cached_property, lru_cache
from pathlib import Path, PurePosixPath

from emulators.engine.inspection.device_classes import find_algorithms, find_bases
from emulators.engine.inspection.fingerprints import loose_fingerprint
from emulators.engine.inspection.source import decode_source_leniently
from emulators.execution.course.catalog import current_course
from emulators.teaching.classroom.downloads import sources

EXERCISE_NUMBER = re.compile(r"(?i)exercise[\s_-]*0*(?P<number>\d{1,4})(?!\d)")
"""Matches the number in a file name such as ``exercise42.py`` or ``Exercise_042 (2).py``."""
_CLASS_AND_BASES = re.compile(r"^[ \t]*class[ \t]+(\w+)[ \t]*(?:\(([^()]{0,300})\))?", re.MULTILINE)
_IMPORT = re.compile(r"^[ \t]*(?:from[ \t]+([\w.]+)[ \t]+)?import[ \t]+([\w., ]*)", re.MULTILINE)
_DEFINITION_OR_CONSTANT = re.compile(r"^(?:(?:class|def) +(\w+)|([A-Z_]+) *[:=])", re.MULTILINE)


class LectureFit(IntEnum):
    """Why a file may be the work for a lecture. A lower number is a better reason."""

    SAME_NAME = 0
    """It has the name of the template."""
    LECTURE_CLASSES = 1
    """It defines one of the lecture's algorithms."""
    SIMILAR_NAME_AND_DEVICES = 2
    """It has a name like the template's, and defines a device class."""
    SIMILAR_NAME_OR_DEVICES = 3
    """Only one of these two is true."""
    ANY_PYTHON = 4
    UNRELATED = 5
    """It belongs to another lecture, or to the framework."""


@dataclass(frozen=True)
class SubmittedProgram:
    """A file of a submission, converted to Python source."""

    path: PurePosixPath
    source: bytes
    is_old: bool = False
    """Whether the student has uploaded a newer version of the file."""
    omitted_lines: tuple[str, ...] = ()
    """For a notebook, the first line of each statement that is not in the source."""

    @cached_property
    def text(self) -> str:
        """The decoded source, which need not be valid Python."""
        return decode_source_leniently(self.source)

    @cached_property
    def classes(self) -> frozenset[str]:
        """The names of all classes that the program defines."""
        return frozenset(name for name, _ in _CLASS_AND_BASES.findall(self.text))

    @cached_property
    def imports(self) -> frozenset[str]:
        """The top-level names of the imported modules, such as ``a`` for ``import a.b``.

        A leading ``exercises.`` is dropped, since that package is the program's own folder.
        """
        dotted_names: list[str] = []
        for package, imported_names in _IMPORT.findall(self.text):
            if package in ("", ".", "exercises"):  # The names after `import` are modules.
                dotted_names += imported_names.split(",")
            else:
                dotted_names.append(package)

        modules = set()
        for dotted_name in dotted_names:
            relative_name = dotted_name.strip(" .").removeprefix("exercises.")
            if first_word := re.match(r"\w+", relative_name):
                modules.add(first_word.group())
        return frozenset(modules)

    @property
    def fingerprint(self) -> str | bytes:
        """A value that is equal for programs that differ only in comments, layout and printing."""
        return _compute_fingerprint(self.source)


@lru_cache(maxsize=64)  # Every student of a class hands in the same provided files.
def _compute_fingerprint(source: bytes) -> str | bytes:
    tree = sources.try_parse(source)
    if tree is None:
        return source
    try:
        return loose_fingerprint(tree)
    except RecursionError:
        return source


@dataclass(frozen=True)
class ExerciseTemplate(SubmittedProgram):
    """An exercise file of the course, as students get it."""

    algorithms: frozenset[str] = frozenset()
    """The names of its device classes."""
    bases: frozenset[str] = frozenset()
    """The names of the classes that these extend."""

    @cached_property
    def names(self) -> frozenset[str]:
        """The names of the template's top-level classes, functions and constants."""
        matches = _DEFINITION_OR_CONSTANT.findall(self.text)
        return frozenset(definition or constant for definition, constant in matches)

    def find_device_classes(self, text: str) -> set[str]:
        """Return the classes in a text that are this lecture's algorithms, or extend a device."""
        device_classes = set()
        known_devices = set(self.algorithms | self.bases)
        for name, base_list in _CLASS_AND_BASES.findall(text):
            bases = re.findall(r"\w+", base_list)
            extends_device = any(base in known_devices or base.endswith("Device") for base in bases)
            if name in self.algorithms or extends_device:
                device_classes.add(name)
                known_devices.add(name)
        return device_classes

    def is_namesake(self, name: str) -> bool:
        """Return whether a file name is like this template's, as ``Exercise_01 (2).py`` may be."""
        if match := EXERCISE_NUMBER.search(name):
            return f"exercise{match['number']}" == self.path.stem or name == self.path.name
        return self.path.stem in name.lower()

    def rate_fit(self, program: SubmittedProgram) -> LectureFit:
        """Return how well a program fits the lecture of this template."""
        name = program.path.name
        if name == self.path.name:
            return LectureFit.SAME_NAME
        has_similar_name = self.is_namesake(name)
        other_template = None if has_similar_name else _find_template_named_like(name)

        # Two lectures may use the same class name, which then says nothing about the file.
        other_classes = other_template.classes if other_template else frozenset()
        if (program.classes - other_classes) & self.algorithms:
            return LectureFit.LECTURE_CLASSES
        has_devices = bool(self.find_device_classes(program.text))
        if has_similar_name and has_devices:
            return LectureFit.SIMILAR_NAME_AND_DEVICES
        has_other_number = not has_similar_name and EXERCISE_NUMBER.search(name) is not None
        if other_template or has_other_number or name.startswith("exercise_runner"):
            return LectureFit.UNRELATED
        if has_similar_name or has_devices:
            return LectureFit.SIMILAR_NAME_OR_DEVICES
        return LectureFit.ANY_PYTHON


def load_template(file: str) -> ExerciseTemplate:
    """Return the course's exercise file with the name `file`, or an empty one if there is none."""
    return _find_template(file) or ExerciseTemplate(PurePosixPath(file), b"")


def _find_template_named_like(name: str) -> ExerciseTemplate | None:
    if match := EXERCISE_NUMBER.search(name):
        return _find_template(f"exercise{match['number']}.py")
    return _find_template(name)


def _find_template(name: str) -> ExerciseTemplate | None:
    for root in current_course().roots:
        with contextlib.suppress(OSError, ValueError, SyntaxError):
            path = Path(root, "exercises", name)
            if path.is_file():  # On Windows, aux.py is a device, and reading it would never end.
                return _analyze_template(path, path.read_bytes())
    return None


@lru_cache(maxsize=64)
def _analyze_template(path: Path, source: bytes) -> ExerciseTemplate:
    algorithms = frozenset(find_algorithms(path))
    bases_by_class = find_bases(path)
    bases = set()
    for algorithm in algorithms:
        for dotted_name in bases_by_class.get(algorithm, ()):
            bases.add(dotted_name.rpartition(".")[2])
    return ExerciseTemplate(
        PurePosixPath(path.name), source, algorithms=algorithms, bases=frozenset(bases)
    )
