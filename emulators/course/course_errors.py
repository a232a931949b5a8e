"""Mistakes in the code of a course: where a declaration or a suite has raised an exception."""

from __future__ import annotations

import os
from traceback import walk_tb

from emulators.base.errors import describe
from emulators.base.source_locations import display_path
from emulators.bootstrap.course_folders import LECTURES_FOLDER, SUITES_FOLDER, course_roots

_PARTS = {SUITES_FOLDER: "suite", LECTURES_FOLDER: "declaration"}
SOLUTION_FOLDERS = ("tests/solutions/", "tests/mutants/")
SOLUTION_IMPORT_MESSAGE = (
    "a suite runs in the same process as the submission, so not even a hidden case can import "
    "from the solutions; put what it needs into a module in tests/lectures"
)


def describe_course_error(error: BaseException, suite: str = "") -> str:
    """Return ``your suite, line 13 …`` for the last line of a course's code that an exception has
    passed through, or an empty text. `suite` is the file of one that may lie elsewhere.
    """
    lines = [(frame.f_code.co_filename, line) for frame, line in walk_tb(error.__traceback__)]
    what = describe(error)
    if isinstance(error, SyntaxError):
        lines.append((error.filename or "", error.lineno or 0))
        what = error.msg
    if isinstance(error, ImportError) and f"{error.name}/".replace(".", "/").startswith(
        SOLUTION_FOLDERS
    ):
        what = SOLUTION_IMPORT_MESSAGE
    for file, line in reversed(lines):
        if part := "suite" if suite and file == suite else course_file_kind(file):
            return format_course_error(part, file, line, what)
    return ""


def format_course_error(part: str, file: str, line: int, what: str) -> str:
    """Return the words for a mistake in a line of a declaration or a suite."""
    return f"your {part}, line {line} of {display_path(file)}: {what}"


def course_file_kind(file: str) -> str:
    """Return ``suite`` or ``declaration`` for a file of such code, else an empty text."""
    path = os.path.realpath(file)
    for home in course_roots():
        for folder, part in _PARTS.items():
            if path.startswith(os.path.join(os.path.realpath(home), folder, "")):
                return part
    return ""
