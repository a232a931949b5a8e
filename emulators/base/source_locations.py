"""Finds the line of the student's code that a message should point to."""

from __future__ import annotations

import linecache
import os
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from itertools import islice
from types import CodeType, FrameType

from emulators.base.file_cache import cached_while_files_unchanged
from emulators.bootstrap.course_folders import declaration_folders
from emulators.bootstrap.file_locations import (
    BUNDLED_COURSE_DIR,
    PACKAGE_DIR,
    SCRIPT_BY_TEMP_FILE,
)

_OWN = PACKAGE_DIR + os.sep
_LIBRARY = os.path.dirname(os.path.abspath(linecache.__file__)) + os.sep
"""The folder of the standard library; in a browser it is an archive."""
_SITE = ("site-packages", "dist-packages")


@dataclass(frozen=True)
class SourceLocation:
    """Line of source code; the path is relative if the file is below the working directory."""

    file: str
    line: int
    function: str

    @property
    def source(self) -> str:
        """Text of the line; empty if the file cannot be read."""
        return linecache.getline(os.path.abspath(self.file), self.line).strip()

    def __str__(self) -> str:
        return f"{self.file}, line {self.line}, in {self.function}"


def display_path(file: str) -> str:
    """Return a path for messages, relative if it is below the working directory."""
    path = os.path.abspath(SCRIPT_BY_TEMP_FILE.get(file, file))
    try:
        relative = os.path.relpath(path)
    except ValueError:  # another drive on Windows
        relative = path
    shown = path if relative.startswith(os.pardir) else relative
    return shown.replace(os.sep, "/")


@cached_while_files_unchanged
def is_framework_file(file: str) -> bool:
    """Return whether a source file belongs to this framework, or to a lecture's declaration."""
    return os.path.abspath(file).startswith((_OWN, *declaration_folders()))


def is_engine_file(file: str) -> bool:
    """Return whether a source file belongs to this framework, and to no course."""
    return is_framework_file(file) and not os.path.abspath(file).startswith(
        (BUNDLED_COURSE_DIR + os.sep, *declaration_folders())
    )


def is_library_file(file: str) -> bool:
    """Return whether a source file belongs to Python or an installed package."""
    return file.startswith(("<", _LIBRARY)) or any(part in file for part in _SITE)


def is_program_file(file: str) -> bool:
    """Return whether a source file belongs to a program, not to this framework or to a library."""
    is_cell = file.startswith("<ipython-input-")
    return is_cell or not (is_framework_file(file) or is_library_file(file))


ProvidedCodeTest = Callable[[CodeType], bool]
"""Tells whether code is given: as the template of the exercise has it."""
CodeLine = tuple[CodeType, int]


def never_provided(code: CodeType) -> bool:
    """Return False: without a template all code is the student's own."""
    return False


def first_student_location(
    lines: Iterable[CodeLine], is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the first of some lines that the student has written.

    Without one it is the first in given code, else the first outside the framework.
    """
    given = library = None
    for code, number in lines:
        file = code.co_filename
        if is_framework_file(file):
            if given is not None and is_device_runner_file(file):
                break
            continue
        place = SourceLocation(display_path(file), number, code.co_name)
        if is_library_file(file):
            library = library or place
        elif is_given(code):
            given = given or place
        else:
            return place
    return given or library


def is_device_runner_file(file: str) -> bool:
    """Return whether a file is one from which devices are run: their call stacks end there."""
    return os.path.abspath(file).startswith((f"{_OWN}simulation{os.sep}", f"{_OWN}kernel{os.sep}"))


def location_of_function(function: object) -> SourceLocation | None:
    """Return the first line of a function, or of its code, in the student's files."""
    code = getattr(function, "__code__", function)
    return (
        first_student_location([(code, code.co_firstlineno)])
        if isinstance(code, CodeType)
        else None
    )


def location_of_frame(
    frame: FrameType | None, is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the line of the student's code that a running function has reached."""
    return first_student_location(_lines_of_frame(frame), is_given)


def location_of_frames(
    frames: Iterable[FrameType], is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the line of the student's code at which a function with these frames is suspended."""
    return first_student_location(((frame.f_code, frame.f_lineno) for frame in frames), is_given)


def location_of_method(
    frame: FrameType | None, is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the current line of the innermost method of student code on the call stack.

    A method is any function whose first parameter is `self`. Without one, any function counts.
    """
    lines = [line for line in _lines_of_frame(frame) if not is_library_file(line[0].co_filename)]
    methods = (line for line in lines if line[0].co_varnames[:1] == ("self",))
    return first_student_location(methods, is_given) or first_student_location(lines, is_given)


def caller_locations(frame: FrameType | None, most: int = 3) -> list[SourceLocation]:
    """Return from which lines of the student's code the line was reached that a frame is in."""
    lines = (first_student_location([line]) for line in _lines_of_frame(frame))
    return list(islice((line for line in lines if line is not None), 1, most + 1))


def _lines_of_frame(frame: FrameType | None) -> Iterator[CodeLine]:
    while frame is not None:  # one by one: there may be millions
        yield frame.f_code, frame.f_lineno
        frame = frame.f_back
