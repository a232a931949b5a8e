"""The errors that a student sees when an exercise file cannot be loaded, or lacks the algorithm."""

from __future__ import annotations

import ast
import contextlib
from pathlib import Path

from emulators.engine.events.error_text import format_error
from emulators.engine.inspection.device_classes import find_algorithms, per_run_files
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import NO_LECTURE, Lecture
from emulators.execution.course.roles import algorithms_and_parts
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.support.base.errors import (
    UsageError,
    explain_missing_package,
    find_file_shadowing_stdlib,
    location_of_error,
)
from emulators.support.base.source_locations import SourceLocation
from emulators.support.base.usage_error import closest_match
from emulators.support.bootstrap.file_locations import PACKAGE_DIR, users_folder


class UnknownAlgorithm(UsageError):
    """Raised if the exercise file of `lecture` has no class with the name `algorithm`."""

    def __init__(self, text: str, lecture: int = NO_LECTURE, algorithm: str = "") -> None:
        super().__init__(text)  # Unpickling passes only the text, and then restores the rest.
        self.lecture = lecture
        self.algorithm = algorithm


class Misfit(UsageError):
    """Raised if an algorithm cannot run with this number of devices.

    `requirement` is the part of the message that says what the algorithm needs.
    """

    def __init__(self, need: str, devices: int) -> None:
        """`need` is a sentence that says how many devices the algorithm requires."""
        super().__init__(f"{need}; this run has {devices}")
        self.requirement = need


class UnloadableFile(UsageError):
    """Raised if an exercise file cannot be parsed or executed. `location` is the line at fault."""

    def __init__(self, text: str, place: SourceLocation | None = None) -> None:
        super().__init__(text)
        self.location = place


def empty_file_error(path: Path) -> UsageError:
    """Return the error for an exercise file with nothing in it."""
    return UsageError(f"{_shorten_path(path)} is empty: save it in your editor, then try again")


def unparsable_file_error(path: Path, error: SyntaxError) -> UnloadableFile:
    """Return the error for a file with a syntax error. It quotes the offending line."""
    file = _shorten_path(path)
    if error.lineno:
        where = f"{file}, line {error.lineno}"
        location = SourceLocation(file, error.lineno, "the file")
    else:
        where = file
        location = None

    excerpt = (error.text or "").strip()
    if _looks_truncated(path, error):
        excerpt += " (the file ends here: was it saved completely?)"
    message = f"{where}: syntax error: {error.msg}"
    if excerpt:
        message += f": {excerpt}"
    return UnloadableFile(message, location)


def _looks_truncated(path: Path, error: SyntaxError) -> bool:
    """Return whether a syntax error suggests that only a part of the file was saved."""
    try:
        source = path.read_bytes()
    except OSError:
        return False
    if "null bytes" in error.msg:
        return True
    last_line = source.rstrip().count(b"\n") + 1
    is_at_end = (error.lineno or 0) >= last_line
    ends_abruptly = "indented block" in error.msg or not source.endswith(b"\n")
    return is_at_end and ends_abruptly


def execution_error(path: Path, error: BaseException) -> UnloadableFile:
    """Return the error for a file whose top-level code raised an exception."""
    location = location_of_error(error)
    missing_package = explain_missing_package(error)
    if missing_package and location:
        return UnloadableFile(f"{location.file}, line {location.line}: {missing_package}", location)

    where = str(location) if location else _shorten_path(path)
    problem = format_error(error)
    if hint := _import_hint(error):
        problem += f"; {hint}"
    if location and "input(" in location.source:
        problem += "; input() does not work here: write the value into the file"
    return UnloadableFile(f"{where}: the file cannot be loaded: {problem}", location)


def _import_hint(error: BaseException) -> str:
    if shadowing_file := find_file_shadowing_stdlib(error):
        return f"rename {shadowing_file}: Python has a module with the same name"
    if not isinstance(error, ModuleNotFoundError) or not error.name:
        return ""
    # The modules that students import are those with a capital letter, such as `Device`.
    student_modules = [path.stem for path in Path(PACKAGE_DIR).glob("[A-Z]*.py")]
    missing_module = error.name.rpartition(".")[2]
    suggestion = closest_match(missing_module, student_modules)
    return f"did you mean emulators.{suggestion}?" if suggestion else ""


def unknown_algorithm_error(config: RunConfig, algorithms: list[str]) -> UnknownAlgorithm:
    """Return the error for an algorithm that is not among the `algorithms` of the exercise file.

    It names the import that the file has lost, the class that a task asks for, or the lecture that
    has the algorithm, or else suggests the most similar name.
    """
    name = config.algorithm
    searched_in = (
        config.exercises.name if config.exercises.is_file() else f"lecture {config.lecture}"
    )
    message = f"{searched_in} has no algorithm {name!r}"
    if module := _find_module_that_template_imports(name, config.lecture):
        message += f": restore the import `from {module} import {name}`"
        return UnknownAlgorithm(message, config.lecture, name)
    lecture = current_course().get(config.lecture, Lecture())
    if name in lecture.algorithms and algorithms:  # A task asks for it, so it is no typo.
        message += f" yet: add that class to {exercise_file(config).name}"
        return UnknownAlgorithm(message, config.lecture, name)
    other_lecture = _find_lecture_with_class(name, config) if name else None

    # A role, such as a server, cannot run alone. Offer roles only if there is nothing else.
    runnable, _ = algorithms_and_parts(lecture, exercise_file(config))
    choices = runnable or algorithms

    if other_lecture is not None:
        message += f": it belongs to lecture {other_lecture.number} ({other_lecture.file}.py)"
    elif suggestion := closest_match(name, choices):
        message += f" (did you mean {suggestion}?)"
    if choices:
        message += f"; {searched_in} has {', '.join(choices)}"
    else:
        message += ", nor any other device class: is the file saved?"
    return UnknownAlgorithm(message, config.lecture, name)


def _find_module_that_template_imports(name: str, lecture: int) -> str | None:
    """Return the module of provided code from which a lecture's template imports a name.

    Returns None if the template has no such import. Students lose these imports easily: nothing in
    the file uses them, so editors offer to remove them.
    """
    # Imported here, so that an ordinary run starts faster.
    from emulators.engine.inspection.imported_files import import_statements
    from emulators.execution.course.templates.unedited import template_text

    course = current_course()
    if lecture not in course:
        return None
    try:
        statements = import_statements(template_text(course, lecture))
    except OSError, SyntaxError:
        return None
    for statement in statements:
        if not isinstance(statement, ast.ImportFrom):
            continue
        imports_name = any(alias.name == name for alias in statement.names)
        if imports_name and any(per_run_files(statement.module or "")):
            return statement.module
    return None


def _find_lecture_with_class(name: str, config: RunConfig) -> Lecture | None:
    for lecture in current_course().valid_lectures():
        path = config.exercises / f"{lecture.file}.py"
        if lecture.file and lecture.number != config.lecture and path.is_file():
            with contextlib.suppress(SyntaxError):
                if name in find_algorithms(path):
                    return lecture
    return None


def _shorten_path(path: Path) -> str:
    try:
        return path.resolve().relative_to(users_folder()).as_posix()
    except ValueError:
        return f"{path}"
