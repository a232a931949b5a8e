"""The catalog of a course: its lectures by number, and the files that belong to each.

Each process has one current course, which its child processes inherit through the environment
variable ``TEACHING_FRAMEWORK_COURSE``. Every command imports this module, so it reads declarations
only on demand, and works with `os.path` to avoid importing `pathlib`.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import cache, cached_property
from typing import TYPE_CHECKING, Any

from emulators.engine.inspection.device_classes import docstring_title, find_algorithms
from emulators.execution.course.declaration import DEFAULT_LIMITS, Lecture
from emulators.execution.course.importing import (
    declaration_module_name,
    forget_modules_in,
    import_declaration,
)
from emulators.support.base.clutter import find_paths
from emulators.support.base.time_units import Limits
from emulators.support.base.usage_error import UsageError, warn
from emulators.support.bootstrap import course_folders as folders
from emulators.support.bootstrap.file_locations import PROVIDED_COURSE_DIR

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.execution.course.settings import CourseSettings, LecturePoints

_cached_realpath = cache(os.path.realpath)


class Course(Mapping[int, Lecture]):
    """A mapping from numbers to lectures, which also locates each lecture's files.

    `homes` are the course's root folders: its own, followed by the framework's, which supplies
    whatever the course lacks. The path of a file that exists in neither points into the first.
    Looking up a lecture reads its declaration, and raises `UsageError` if that has a mistake.
    """

    def __init__(self, *homes: str) -> None:
        """`homes` are the root folders: the course's own, then the framework's if it is another."""
        self.roots = homes
        self.folder = homes[0]
        self._lectures: dict[int, Lecture] = {}

    def __getitem__(self, number: int) -> Lecture:
        if number not in self._lectures:
            if number not in self:
                raise KeyError(number)
            self._lectures[number] = self._read_lecture(number)
        return self._lectures[number]

    def __contains__(self, number: object) -> bool:
        return number in self._numbers

    def __iter__(self) -> Iterator[int]:
        return iter(self._numbers)

    def __len__(self) -> int:
        return len(self._numbers)

    def lecture(self, number: int, exercises: Path | None = None) -> Lecture:
        """Return the lecture with this number. Raises `UsageError` if there is none.

        If the course does not know the number, but the folder `exercises` has a file
        ``exerciseN.py`` for it, return a lecture with default settings for that file.
        """
        if number in self:
            return self[number]
        hint = f"choose from {', '.join(map(str, self))}" if self else "this course has none"
        if number in self._available_numbers:
            hint = f"{folders.COURSE_SETTINGS_FILE} leaves it out; {hint}"
        elif exercises is not None:
            file = exercises / f"exercise{number}.py"
            if file.is_file():
                return Lecture(docstring_title(file) or file.name, file=file.stem, number=number)
        raise UsageError(f"there is no lecture {number}; {hint}")

    @property
    def omitted_numbers(self) -> list[int]:
        """The lectures that exist, but that the course's settings leave out."""
        return sorted(self._available_numbers.difference(self))

    def valid_lectures(self) -> Iterator[Lecture]:
        """Yield the lectures, skipping any whose declaration has a mistake."""
        for number in self:
            with suppress(UsageError):
                yield self[number]

    @property
    def title(self) -> str:
        """The title from the course's settings, or an empty string."""
        return self._settings.title if self._settings else ""

    @property
    def allows_locate(self) -> bool:
        """Whether students may search for a faulty line with ``grade --locate``."""
        return self._settings is None or self._settings.locate

    @property
    def declared_template(self) -> str | None:
        """The template that the course's settings name, if any: ``ours`` or ``original``."""
        return self._settings.template if self._settings else None

    def get_points(self, number: int) -> LecturePoints:
        """Return what the course's settings say about the points of a lecture's tasks and cases."""
        from emulators.execution.course.settings import LecturePoints

        tables = self._settings.points if self._settings else {}
        return tables.get(number, LecturePoints())

    # -- files

    @property
    def exercises_folder(self) -> Path:
        """The folder in which commands look for exercise files by default."""
        return _path(_cached_realpath(self.folder), "exercises")

    def exercise_file(self, lecture: Lecture, exercises: Path) -> Path:
        """Return the path of a lecture's file in a folder of exercise files.

        A course that defines lectures need not copy the framework's templates, so a file that is
        missing from its own folder falls back to the template.
        """
        file = exercises / f"{lecture.file}.py"
        is_missing = (
            exercises == self.exercises_folder and lecture.number in self and not file.is_file()
        )
        if is_missing and folders.defines_lectures(self.folder):
            return self.template_path(lecture.number)
        return file

    def template_path(self, number: int) -> Path:
        """Return the path of a lecture's exercise file."""
        return _path(self.locate(number, "exercises", f"{self[number].file}.py"))

    def exercise_files(self) -> list[Path]:
        """Return the templates and the modules beside them, from all root folders."""
        return [
            path for root in self.roots for path in sorted(_path(root, "exercises").glob("*.py"))
        ]

    def text_path(self, number: int) -> Path:
        """Return the path of a lecture's text."""
        return _path(self.locate(number, "docs", "lectures", f"{number:02}.md"))

    def suite_path(self, number: int) -> Path:
        """Return the path of a lecture's suite."""
        return _path(self.locate(number, folders.SUITES_FOLDER, f"test_lecture{number}.py"))

    def has_provided_suite(self, number: int) -> bool:
        """Return whether a lecture's suite came with the framework or the handout."""
        provided_suites = _path(_cached_realpath(PROVIDED_COURSE_DIR), folders.SUITES_FOLDER)
        return self.suite_path(number).is_relative_to(provided_suites)

    def solution_path(self, number: int) -> Path:
        """Return the path of a lecture's reference solution."""
        return _path(self.locate(number, "tests", "solutions", f"{self[number].file}.py"))

    def mutants_folder(self, number: int) -> Path:
        """Return the path of the folder with a lecture's mutants."""
        return _path(self.locate(number, "tests", "mutants", f"lecture{number}"))

    # -- the declaration and the files beside it

    def declaration_path(self, number: int) -> Path | None:
        """Return the path of a lecture's declaration, a file or a folder; None if it has none."""
        file = self._declaration_file(number)
        return _path(file.removesuffix(f"{os.sep}__init__.py")) if file else None

    def captioned_run_paths(self, number: int) -> tuple[Path, Path] | None:
        """Return the paths of a lecture's watch.toml and watch.json; None without a declaration.

        They are inside a declaration that is a folder. Next to one that is a single file, they are
        prefixed with its name, as in ``lecture42.watch.toml``.
        """
        file = self._declaration_file(number)
        if not file:
            return None
        if file.endswith("__init__.py"):
            prefix = file.removesuffix("__init__.py")  # "lecture42/"
        else:
            prefix = file.removesuffix("py")  # "lecture42."
        return _path(f"{prefix}watch.toml"), _path(f"{prefix}watch.json")

    def has_captioned_run(self, number: int) -> bool:
        """Return whether a lecture has an example run with captions, defined in a watch.toml."""
        paths = self.captioned_run_paths(number)
        if paths is None:
            return False
        watch_toml, _ = paths
        return watch_toml.is_file()

    def package_name(self, number: int) -> str:
        """Return the name of the package that holds the modules next to a lecture's declaration."""
        file = self._declaration_file(number)
        if file.endswith("__init__.py"):
            return declaration_module_name(file)
        return folders.LECTURES_FOLDER

    def spoiler_paths(self, number: int) -> list[Path]:
        """Return the paths next to a lecture's declaration that would give a solution away."""
        folder = os.path.dirname(self._declaration_file(number))
        return [_path(folder, name) for name in self[number].solutions]

    def data_files(self, number: int) -> dict[str, Path]:
        """Return the files that a lecture's programs need, by their paths within the course."""
        files = {}
        for root in reversed(self.roots_of(number)):  # The course's own files win.
            for pattern in self[number].data:
                for file in find_paths(_path(root), pattern):
                    if file.is_file() and "__pycache__" not in file.parts:
                        files[file.relative_to(root).as_posix()] = file
        return files

    def prepare(self, number: int, settings: Mapping[str, Any]) -> None:
        """Call a lecture's `prepare` function, if it has one, to create the files for a run."""
        lecture = self.get(number, Lecture())
        if lecture.prepare is not None:
            lecture.prepare(self._data_root(number), settings)

    def _data_root(self, number: int) -> Path:
        """Return the first root folder that has some of a lecture's data, or else the course's."""
        for root in map(_path, self.roots_of(number)):
            for pattern in self[number].data:
                if find_paths(root, pattern):
                    return root
        return _path(self.folder)

    # -- the course's folder or the framework's

    def roots_of(self, number: int) -> tuple[str, ...]:
        """Return the folders in which to look for a lecture's files, the course's own first.

        A lecture that the course defines itself never uses the framework's folder.
        """
        return self.roots[:1] if self.is_user_defined(number) else self.roots

    def is_user_defined(self, number: int) -> bool:
        """Return whether the course adds this lecture, or replaces the framework's with its own.

        A course replaces a lecture by declaring it, or by having both a suite for it and a template
        that shares no algorithm with the framework's.
        """
        if len(self.roots) == 1:  # This is the framework's own course.
            return False
        course_declarations, framework_declarations = self._declarations
        if number in course_declarations:
            return True
        course_template, framework_template = (
            os.path.join(root, "exercises", f"exercise{number}.py") for root in self.roots
        )
        if number not in framework_declarations and not os.path.isfile(framework_template):
            return True
        suite = os.path.join(self.folder, folders.SUITES_FOLDER, f"test_lecture{number}.py")
        if not os.path.isfile(suite):
            return False
        try:
            course_algorithms = set(find_algorithms(course_template))
            framework_algorithms = find_algorithms(framework_template)
        except OSError, SyntaxError:
            return False
        return bool(course_algorithms) and course_algorithms.isdisjoint(framework_algorithms)

    def locate(self, number: int, *parts: str) -> str:
        """Find a lecture's file by its path within a course, in the first root that has it.

        If no root has it, the result is where it would be in the course's own folder.
        """
        paths = [os.path.join(_cached_realpath(root), *parts) for root in self.roots_of(number)]
        for path in paths:
            if os.path.exists(path):
                return path
        return paths[0]

    # -- finding and reading the declarations

    @cached_property
    def _settings(self) -> CourseSettings | None:
        file = os.path.join(self.folder, folders.COURSE_SETTINGS_FILE)
        if not os.path.isfile(file):
            return None
        from emulators.execution.course.settings import read_course_settings

        return read_course_settings(_path(file), self._available_numbers)

    @cached_property
    def _declarations(self) -> list[dict[int, list[str]]]:
        """For each root folder, the files that declare each lecture number."""
        tables = []
        for root in self.roots:
            files_by_number: dict[int, list[str]] = {}
            for number, file in folders.declarations_in(root):
                files_by_number.setdefault(number, []).append(file)
            tables.append(files_by_number)
        return tables

    @cached_property
    def _available_numbers(self) -> set[int]:
        """The lectures that have a template or a declaration, even if course.toml omits them."""
        markers = (folders.LECTURES_FOLDER, folders.COURSE_SETTINGS_FILE)
        if not _contains_any(PROVIDED_COURSE_DIR, markers):
            warn(f"{PROVIDED_COURSE_DIR} has no lectures folder: copy it from the project again")
        numbers = set()
        for root, declarations in zip(self.roots, self._declarations, strict=True):
            for name in folders.list_folder(os.path.join(root, "exercises")):
                number = folders.template_lecture_number(name)
                if number is not None:
                    numbers.add(number)
            numbers.update(declarations)
        return numbers

    @cached_property
    def _numbers(self) -> tuple[int, ...]:
        if self._settings is not None and self._settings.lectures is not None:
            return tuple(sorted(set(self._settings.lectures)))
        return tuple(sorted(self._available_numbers))

    def _declaration_file(self, number: int) -> str:
        # There is one table for each root folder, from the course's own to the framework's.
        tables = self._declarations
        files_by_number = tables[0] if self.is_user_defined(number) else tables[-1]
        files = files_by_number.get(number, [])
        if len(files) > 1:
            raise UsageError(f"lecture {number} is declared twice: {' and '.join(files)}")
        return files[0] if files else ""

    def _read_lecture(self, number: int) -> Lecture:
        """Load a lecture's declaration, if any, and fill in its number, file, title and limits."""
        declaration = self._declaration_file(number)
        lecture = _load_declaration(declaration) if declaration else Lecture()
        template = self._find_template(number)
        file = lecture.file
        # None asks for the default name. An empty name declares that there is no template, but a
        # template that exists is used anyway.
        if file is None or (not file and template):
            file = f"exercise{number}"
        limits = Limits(
            rounds=lecture.limits.rounds or DEFAULT_LIMITS.rounds,
            time=lecture.limits.time or DEFAULT_LIMITS.time,
            messages=lecture.limits.messages or DEFAULT_LIMITS.messages,
        )
        title = lecture.title or docstring_title(template) or f"{file}.py"
        return lecture._replace(number=number, file=file, title=title, limits=limits)

    def _find_template(self, number: int) -> str:
        for root in self.roots_of(number):
            path = os.path.join(root, "exercises", f"exercise{number}.py")
            if os.path.isfile(path):
                return path
        return ""


def _load_declaration(file: str) -> Lecture:
    """Import a declaration and return its lecture. Raises `UsageError` for its first mistake."""
    from emulators.execution.course.declaration_check import find_invalid_fields

    try:
        lecture = getattr(import_declaration(file), "LECTURE", None)
    except (Exception, SystemExit) as error:
        from emulators.execution.course.course_errors import describe_course_error

        message = describe_course_error(error) or f"{file} cannot be read: {error}"
        raise UsageError(message) from None
    if not isinstance(lecture, Lecture):
        raise _invalid_field_error(file, "LECTURE", "a Lecture, as in LECTURE = Lecture(title=…)")
    first_invalid = next(find_invalid_fields(lecture), None)
    if first_invalid is not None:
        field, expected = first_invalid
        raise _invalid_field_error(file, field, expected)
    return lecture


def _invalid_field_error(file: str, field: str, expected: str) -> UsageError:
    """Return an error that says what a field must be, at the first line that assigns to it."""
    import re

    from emulators.execution.course.course_errors import format_course_error

    assignment = re.compile(rf"\b{field}\s*=")
    with open(file, encoding="utf-8", errors="replace") as source:
        line_numbers = [number for number, line in enumerate(source, 1) if assignment.search(line)]
    if len(line_numbers) > 1:
        message = f"{field}, here or further down, must be {expected}"
    else:
        message = f"{field} must be {expected}"
    first_line = line_numbers[0] if line_numbers else 1
    return UsageError(format_course_error("declaration", file, first_line, message))


def _contains_any(folder: Path | str, names: tuple[str, ...]) -> bool:
    return any(os.path.exists(os.path.join(folder, name)) for name in names)


def _path(*parts: str) -> Path:
    """Build a `Path`. The import is lazy because ``--list`` starts faster without `pathlib`."""
    from pathlib import Path

    return Path(*parts)


# -- the current course

BUILTIN_COURSE = Course(PROVIDED_COURSE_DIR)
"""The lectures that come with the framework."""
_current = Course(*folders.course_roots())


def current_course() -> Course:
    """Return the course that this process works with."""
    return _current


def forget_lectures() -> None:
    """Unload the code of all lectures and suites, so that it is read again when it is needed."""
    for course in (_current, BUILTIN_COURSE):
        course._lectures.clear()
        for root in course.roots:
            forget_modules_in(root)


def default_exercises_folder() -> Path:
    """Return the folder of the exercise files of the current course."""
    return current_course().exercises_folder


@contextmanager
def using_course(folder: Path | str, may_be_new: bool = False) -> Iterator[Course]:
    """Make the course in a folder the current one for the duration of a `with` block.

    Raises `UsageError` if the folder does not contain a course, unless it `may_be_new`.
    """
    global _current
    markers = ("exercises", folders.LECTURES_FOLDER, folders.COURSE_SETTINGS_FILE)
    if not may_be_new and not _contains_any(folder, markers):
        if os.path.isdir(folder):
            raise UsageError(f"{folder} is not a course: it has no exercises folder")
        raise UsageError(f"{folder} is not a course: there is no such folder")
    previous_course = _current
    previous_folder = folders.choose_course(os.fspath(folder))
    _current = Course(*folders.course_roots())
    try:
        yield _current
    finally:
        # The last root is the framework's, whose modules stay valid for the next course.
        for root in folders.course_roots()[:-1]:
            forget_modules_in(root)
        folders.choose_course(previous_folder)
        _current = previous_course
