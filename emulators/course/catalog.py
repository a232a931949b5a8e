"""Catalog of a course: its lectures by number, and the files that belong to each.

A declaration is read when its lecture is first needed. Each process has one current course, which
its child processes inherit through the variable ``TEACHING_FRAMEWORK_COURSE``.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import cache, cached_property
from typing import TYPE_CHECKING, Any

from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap import course_folders as folders
from emulators.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.course.declaration import DEFAULT_LIMITS, Lecture
from emulators.course.importing import (
    declaration_module_name,
    forget_modules_in,
    import_declaration,
)
from emulators.inspection.device_classes import docstring_title, find_algorithms
from emulators.kernel.time_units import Limits

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.course.settings import CourseSettings


class Course(Mapping[int, Lecture]):
    """The lectures of a course by their numbers. A declaration is read when it is first needed.

    `homes` are the course's own folder and that of the framework, which has what the course lacks.
    The paths of a lecture's files may not exist; then they lie in the course's own folder.
    Asking for a lecture raises `UsageError` if its declaration has a mistake.
    """

    def __init__(self, *homes: str) -> None:
        self.roots = homes
        self.folder = homes[0]
        self._lectures: dict[int, Lecture] = {}

    def __getitem__(self, number: int) -> Lecture:
        if number not in self._lectures:
            if number not in self:
                raise KeyError(number)
            self._lectures[number] = self._read(number)
        return self._lectures[number]

    def __contains__(self, number: object) -> bool:
        return number in self._numbers

    def __iter__(self) -> Iterator[int]:
        return iter(self._numbers)

    def __len__(self) -> int:
        return len(self._numbers)

    def lecture(self, number: int, exercises: Path | None = None) -> Lecture:
        """Return a lecture, or else one that has only a file in another folder of `exercises`.

        Raises `UsageError` if there is neither.
        """
        if number in self:
            return self[number]
        known = f"choose from {', '.join(map(str, self))}" if self else "this course has none"
        if number in self._found:
            known = f"{folders.COURSE_SETTINGS_FILE} leaves it out; {known}"
        elif exercises is not None and (file := exercises / f"exercise{number}.py").is_file():
            return Lecture(docstring_title(file) or file.name, file=file.stem, number=number)
        raise UsageError(f"there is no lecture {number}; {known}")

    def valid_lectures(self) -> Iterator[Lecture]:
        """Return all lectures whose declarations have no mistake."""
        for number in self:
            with suppress(UsageError):
                yield self[number]

    @property
    def title(self) -> str:
        """The title in the course's settings, or an empty text."""
        return self._settings.title if self._settings else ""

    # -- files

    @property
    def exercises_folder(self) -> Path:
        """The folder of the exercise files that commands use unless they are told another."""
        return _path(_real(self.folder), "exercises")

    def exercise_file(self, lecture: Lecture, exercises: Path) -> Path:
        """Return the path of a lecture's file in a folder of exercise files.

        A course with lectures of its own need not copy our templates into its folder.
        """
        file = exercises / f"{lecture.file}.py"
        is_lacking = (
            exercises == self.exercises_folder and lecture.number in self and not file.is_file()
        )
        if is_lacking and folders.defines_lectures(self.folder):
            return self.template_path(lecture.number)
        return file

    def template_path(self, number: int) -> Path:
        """Return the path of a lecture's exercise file."""
        return self._file(number, "exercises", f"{self[number].file}.py")

    def text_path(self, number: int) -> Path:
        """Return the path of a lecture's text."""
        return self._file(number, "docs", "lectures", f"{number:02}.md")

    def suite_path(self, number: int) -> Path:
        """Return the path of a lecture's suite."""
        return self._file(number, folders.SUITES_FOLDER, f"test_lecture{number}.py")

    def has_provided_suite(self, number: int) -> bool:
        """Return whether a lecture's suite came with the framework, or with the handout."""
        return self.suite_path(number).is_relative_to(
            _path(_real(PROVIDED_COURSE_DIR), folders.SUITES_FOLDER)
        )

    def solution_path(self, number: int) -> Path:
        """Return the path of a lecture's reference solution."""
        return self._file(number, "tests", "solutions", f"{self[number].file}.py")

    def mutants_folder(self, number: int) -> Path:
        """Return the path of the folder with a lecture's mutants."""
        return self._file(number, "tests", "mutants", f"lecture{number}")

    def declaration_path(self, number: int) -> Path | None:
        """Return the path of a lecture's declaration, a file or a folder; None if it has none."""
        file = self._declaration(number)
        return _path(file.removesuffix(f"{os.sep}__init__.py")) if file else None

    def captioned_run_paths(self, number: int) -> tuple[Path, Path] | None:
        """Return the paths of a lecture's watch.toml and of the run that is stored for it.

        Beside a declaration that is one file they begin with its name. Without any there are none.
        """
        file = self._declaration(number)
        begin = file.removesuffix("py").removesuffix("__init__.")
        return (_path(f"{begin}watch.toml"), _path(f"{begin}watch.json")) if file else None

    def has_captioned_run(self, number: int) -> bool:
        """Return whether a lecture has a watch.toml."""
        files = self.captioned_run_paths(number)
        return files is not None and files[0].is_file()

    def package_name(self, number: int) -> str:
        """Return the name of the package with the modules beside a lecture's declaration."""
        file = self._declaration(number)
        return (
            declaration_module_name(file)
            if file.endswith("__init__.py")
            else folders.LECTURES_FOLDER
        )

    def spoiler_paths(self, number: int) -> list[Path]:
        """Return the paths beside a lecture's declaration that give a solution away."""
        folder = os.path.dirname(self._declaration(number))
        return [_path(folder, name) for name in self[number].solutions]

    def data_files(self, number: int) -> dict[str, Path]:
        """Return the files that a lecture's programs need, by their paths within the course."""
        return {
            file.relative_to(home).as_posix(): file
            for home in reversed(self.roots_of(number))
            for pattern in self[number].data
            for file in sorted(_path(home).glob(pattern))
            if file.is_file() and "__pycache__" not in file.parts
        }

    def prepare(self, number: int, settings: Mapping[str, Any]) -> None:
        """Let a lecture make what its runs need, in the folder that has its data."""
        lecture = self.get(number, Lecture())
        if lecture.prepare is not None:
            homes = [_path(home) for home in self.roots_of(number)]
            holding = (home for home in homes for files in lecture.data if any(home.glob(files)))
            lecture.prepare(next(holding, homes[0]), settings)

    def roots_of(self, number: int) -> tuple[str, ...]:
        """Return the folders with files of a lecture: not ours, if the course has replaced it."""
        return self.roots[:1] if self.is_user_defined(number) else self.roots

    def is_user_defined(self, number: int) -> bool:
        """Return whether a lecture is not one of the framework, or takes the place of one.

        It does so if it has a declaration, or a suite and a template without any of our classes.
        """
        if len(self.roots) == 1:
            return False
        templates = [os.path.join(home, _template(number)) for home in self.roots]
        own, given = (number in table for table in self._declarations)
        if own or not (given or os.path.isfile(templates[1])):
            return True
        suite = os.path.join(self.folder, folders.SUITES_FOLDER, f"test_lecture{number}.py")
        if not os.path.isfile(suite):
            return False
        try:
            theirs, ours = map(find_algorithms, templates)
        except (OSError, SyntaxError):
            return False
        return bool(theirs) and set(theirs).isdisjoint(ours)

    def locate(self, number: int, *parts: str) -> str:
        """Return the path of any file of a lecture, given its path within a course."""
        paths = [os.path.join(_real(home), *parts) for home in self.roots_of(number)]
        return next(filter(os.path.exists, paths), paths[0])

    def _file(self, number: int, *parts: str) -> Path:
        return _path(self.locate(number, *parts))

    # -- finding and reading

    @cached_property
    def _settings(self) -> CourseSettings | None:
        file = os.path.join(self.folder, folders.COURSE_SETTINGS_FILE)
        if not os.path.isfile(file):
            return None
        from emulators.course.settings import read_course_settings

        return read_course_settings(_path(file), self._found)

    @cached_property
    def _declarations(self) -> list[dict[int, list[str]]]:
        """For each home: the files that declare a lecture, by its number."""
        tables: list[dict[int, list[str]]] = [{} for _ in self.roots]
        for home, table in zip(self.roots, tables, strict=True):
            for number, file in folders.declarations_in(home):
                table.setdefault(number, []).append(file)
        return tables

    @cached_property
    def _found(self) -> set[int]:
        parts = (
            os.path.join(PROVIDED_COURSE_DIR, part)
            for part in (folders.LECTURES_FOLDER, folders.COURSE_SETTINGS_FILE)
        )
        if not any(map(os.path.exists, parts)):
            warn(f"{PROVIDED_COURSE_DIR} has no lectures folder: copy it from the project again")
        names = (folders.list_folder(os.path.join(home, "exercises")) for home in self.roots)
        numbers = {folders.template_lecture_number(name) for home in names for name in home}
        return {number for number in numbers if number is not None}.union(*self._declarations)

    @cached_property
    def _numbers(self) -> tuple[int, ...]:
        listed = self._settings.lectures if self._settings else None
        return tuple(sorted(self._found if listed is None else set(listed)))

    def _declaration(self, number: int) -> str:
        files = self._declarations[0 if self.is_user_defined(number) else -1].get(number, [""])
        if len(files) > 1:
            raise UsageError(f"lecture {number} is declared twice: {' and '.join(files)}")
        return files[0]

    def _read(self, number: int) -> Lecture:
        declaration = self._declaration(number)
        lecture = _declared(declaration) if declaration else Lecture()
        paths = [os.path.join(home, _template(number)) for home in self.roots_of(number)]
        template = next(filter(os.path.isfile, paths), "")
        file = lecture.file or (f"exercise{number}" if template or lecture.file is None else "")
        limits = zip(lecture.limits, DEFAULT_LIMITS, strict=True)
        return lecture._replace(
            number=number,
            file=file,
            title=lecture.title or docstring_title(template) or f"{file}.py",
            limits=Limits(*(own or usual for own, usual in limits)),  # type: ignore[arg-type]
        )


def _template(number: int) -> str:
    return os.path.join("exercises", f"exercise{number}.py")


def _path(*parts: str) -> Path:
    from pathlib import Path  # `--list` is faster without it

    return Path(*parts)


_real = cache(os.path.realpath)


def _declared(file: str) -> Lecture:
    """Return the lecture that a file declares. Raises `UsageError` for a mistake in it."""
    from emulators.course.declaration_check import find_invalid_fields

    try:
        lecture = getattr(import_declaration(file), "LECTURE", None)
    except (Exception, SystemExit) as error:
        from emulators.course.course_errors import describe_course_error

        raise UsageError(
            describe_course_error(error) or f"{file} cannot be read: {error}"
        ) from None
    if not isinstance(lecture, Lecture):
        raise _flaw(file, "LECTURE", "a Lecture, as in LECTURE = Lecture(title=…)")
    for name, words in find_invalid_fields(lecture):
        raise _flaw(file, name, words)
    return lecture


def _flaw(file: str, name: str, words: str) -> UsageError:
    import re

    from emulators.course.course_errors import format_course_error

    with open(file, encoding="utf-8", errors="replace") as source:
        lines = [at for at, line in enumerate(source, 1) if re.search(rf"\b{name}\s*=", line)]
    where = "" if len(lines) < 2 else ", here or further down,"
    what = f"{name}{where} must be {words}"
    return UsageError(format_course_error("declaration", file, next(iter(lines), 1), what))


BUILTIN_COURSE = Course(PROVIDED_COURSE_DIR)
"""The lectures that come with the framework."""


_current = Course(*folders.course_roots())


def current_course() -> Course:
    """Return the course that this process works with."""
    return _current


def default_exercises_folder() -> Path:
    """Return the folder of the exercise files of the current course."""
    return current_course().exercises_folder


@contextmanager
def using_course(folder: Path | str, may_be_new: bool = False) -> Iterator[Course]:
    """Context manager: work with the course in a folder. Raises `UsageError` if there is none."""
    global _current
    parts = ("exercises", folders.LECTURES_FOLDER, folders.COURSE_SETTINGS_FILE)
    if not may_be_new and not any(os.path.exists(os.path.join(folder, part)) for part in parts):
        reason = (
            "it has no exercises folder" if os.path.isdir(folder) else "there is no such folder"
        )
        raise UsageError(f"{folder} is not a course: {reason}")
    course_before, folder_before = _current, folders.choose_course(os.fspath(folder))
    _current = Course(*folders.course_roots())
    try:
        yield _current
    finally:
        for own in folders.course_roots()[:-1]:
            forget_modules_in(own)
        folders.choose_course(folder_before)
        _current = course_before
