"""Finds the line of the student's code that an error message should point to.

A call stack mixes code of the framework, of libraries and of the program. The functions
`is_*_file` tell them apart by path. Within the program, *provided* code is what is unchanged from
the exercise's template, or is in one of the lecture's per-run modules. The functions
`location_of_*` prefer a line that the student has written.
"""

from __future__ import annotations

import linecache
import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import lru_cache
from itertools import islice
from types import CodeType, FrameType
from typing import Any

from emulators.support.base.file_cache import cached_while_files_unchanged
from emulators.support.base.module_roles import ModuleRole, file_has_role
from emulators.support.bootstrap.course_folders import declaration_folders
from emulators.support.bootstrap.file_locations import (
    BUNDLED_COURSE_DIR,
    PACKAGE_DIR,
    SCRIPT_BY_TEMP_FILE,
    users_folder,
)

_FRAMEWORK_PREFIX = PACKAGE_DIR + os.sep
_STDLIB_PREFIX = os.path.dirname(os.path.abspath(linecache.__file__)) + os.sep
"""The folder of the standard library. In a browser, it is an archive."""
_SITE_FOLDER_NAMES = ("site-packages", "dist-packages")
_PER_RUN_LINE = re.compile(rb"^__per_run__ *(:[^=\n]*)?= *True\b", re.MULTILINE)

ProvidedCodeTest = Callable[[CodeType], bool]
"""A function that returns whether some code is unchanged from the exercise's template."""
CodeLine = tuple[CodeType, int]
"""A code object and a line number in it."""


@dataclass(frozen=True)
class SourceLocation:
    """A line of source code. The path is relative if the file is below the user's folder."""

    file: str
    line: int
    function: str

    @property
    def source(self) -> str:
        """The text of the line, or an empty string if the file cannot be read."""
        return linecache.getline(absolute_path(self.file), self.line).strip()

    def __str__(self) -> str:
        return f"{self.file}, line {self.line}, in {self.function}"


def display_path(file: str) -> str:
    """Return a path as messages show it: relative if it is below the user's folder.

    A temporary copy of a script's classes is shown under the name of the script.
    """
    absolute = absolute_path(SCRIPT_BY_TEMP_FILE.get(file, file))
    try:
        relative = os.path.relpath(absolute, users_folder())
    except ValueError:  # it is on another drive, on Windows
        relative = absolute
    path = absolute if relative.startswith(os.pardir) else relative
    return path.replace(os.sep, "/")


def absolute_path(file: str) -> str:
    """Undo `display_path`, wherever the working folder is now."""
    if not os.path.isabs(file):
        file = os.path.join(users_folder(), file)
    return os.path.abspath(file)


def file_of_globals(namespace: Mapping[str, Any]) -> str:
    """Return the file that a module was executed from, or "", given the module's globals.

    That is its `__file__`, except in a sandbox, where a program finds the path of a copy there.
    """
    spec = namespace.get("__spec__")
    file = spec.origin if spec is not None and spec.has_location else namespace.get("__file__")
    return file or ""


# -- who owns a file


def is_per_run_file(file: str) -> bool:
    """Return whether a file is a lecture's module with the line ``__per_run__ = True``.

    Such a module is part of the program that imports it (see `stand_ins.per_run_modules`). So it
    counts neither as the framework's nor, in an installed package, as a library's.
    """
    path = absolute_path(file)
    return path.startswith(declaration_folders()) and _has_per_run_line(path)


@lru_cache(maxsize=1024)
def _has_per_run_line(path: str) -> bool:
    if not path.endswith(".py"):
        return False
    try:
        with open(path, "rb") as source:
            return _PER_RUN_LINE.search(source.read()) is not None
    except OSError:
        return False


@cached_while_files_unchanged
def is_framework_file(file: str) -> bool:
    """Return whether a source file belongs to this framework, or to a lecture's declaration."""
    path = absolute_path(file)
    if path.startswith(declaration_folders()):
        return not _has_per_run_line(path)
    return path.startswith(_FRAMEWORK_PREFIX)


def is_engine_file(file: str) -> bool:
    """Return whether a source file belongs to the framework itself, and not to any course."""
    if not is_framework_file(file):
        return False
    course_prefixes = (BUNDLED_COURSE_DIR + os.sep, *declaration_folders())
    return not absolute_path(file).startswith(course_prefixes)


def is_library_file(file: str) -> bool:
    """Return whether a source file belongs to Python or to an installed package."""
    if file.startswith(("<", _STDLIB_PREFIX)):  # "<" as in "<frozen os>" or "<string>"
        return True
    return any(folder in file for folder in _SITE_FOLDER_NAMES) and not is_per_run_file(file)


def is_program_file(file: str) -> bool:
    """Return whether a source file belongs to a program, not to this framework or to a library."""
    if file.startswith("<ipython-input-"):  # a notebook cell
        return True
    return not is_framework_file(file) and not is_library_file(file)


# -- which line to report


def never_provided(code: CodeType) -> bool:
    """Return False. This is the `ProvidedCodeTest` for a program that has no template."""
    return False


def first_student_location(
    lines: Iterable[CodeLine], is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the first line of a call stack, innermost first, that the student has written.

    If there is none, fall back to the first line of provided code, which `is_given` recognizes,
    and then to the first line of a library. Lines of the framework are never returned.
    """
    first_provided = None
    first_in_library = None
    for code, line_number in lines:
        file = code.co_filename
        if is_framework_file(file):
            if first_provided is not None and file_has_role(file, ModuleRole.RUNS_DEVICES):
                break  # the remaining frames are not the device's
            continue
        location = SourceLocation(display_path(file), line_number, code.co_name)
        if is_library_file(file):
            first_in_library = first_in_library or location
        elif is_given(code):
            first_provided = first_provided or location
        else:
            return location
    return first_provided or first_in_library


def location_of_function(function: object) -> SourceLocation | None:
    """Return the first line of a function or code object, or None if it is the framework's."""
    code = getattr(function, "__code__", function)
    if not isinstance(code, CodeType):
        return None
    return first_student_location([(code, code.co_firstlineno)])


def location_of_frame(
    frame: FrameType | None, is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the innermost line of the student's code in a frame or among its callers.

    `is_given` recognizes provided code, which is reported only if the student's is not involved.
    Return None if all frames are the framework's.
    """
    return first_student_location(_walk_stack(frame), is_given)


def location_of_frames(
    frames: Iterable[FrameType], is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the line of the student's code at which a task with these frames is suspended.

    `is_given` recognizes provided code, which is reported only if the student's is not involved.
    Return None if all frames are the framework's.
    """
    lines = ((frame.f_code, frame.f_lineno) for frame in frames)
    return first_student_location(lines, is_given)


def location_of_method(
    frame: FrameType | None, is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the current line of the innermost method of student code on the call stack.

    A method is any function whose first parameter is `self`. Without one, any function counts.
    `is_given` recognizes provided code, which the student has not written.
    """
    lines = [
        (code, line_number)
        for code, line_number in _walk_stack(frame)
        if not is_library_file(code.co_filename)
    ]
    method_lines = [(code, line_number) for code, line_number in lines if is_method_code(code)]
    return first_student_location(method_lines, is_given) or first_student_location(lines, is_given)


def is_method_code(code: CodeType) -> bool:
    """Return whether the first parameter of a function is called `self`."""
    return code.co_varnames[:1] == ("self",)


def caller_locations(frame: FrameType | None, most: int = 3) -> list[SourceLocation]:
    """Return the callers of the innermost line outside the framework, nearest first.

    Frames of the framework are skipped. `most` is the maximum number of callers to return.
    """
    candidates = (first_student_location([line]) for line in _walk_stack(frame))
    locations = (location for location in candidates if location is not None)
    return list(islice(locations, 1, most + 1))  # the first one is the line itself, not a caller


def _walk_stack(frame: FrameType | None) -> Iterator[CodeLine]:
    """Yield the current line of a frame and of each caller, lazily, as there may be millions."""
    while frame is not None:
        yield frame.f_code, frame.f_lineno
        frame = frame.f_back
