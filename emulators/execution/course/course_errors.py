"""Explains an exception in a course's own code, by pointing to a line of a declaration or suite."""

from __future__ import annotations

import os
from traceback import walk_tb

from emulators.support.base.errors import describe
from emulators.support.base.source_locations import absolute_path, display_path
from emulators.support.bootstrap.course_folders import LECTURES_FOLDER, SUITES_FOLDER, course_roots

_KIND_BY_FOLDER = {SUITES_FOLDER: "suite", LECTURES_FOLDER: "declaration"}
SOLUTION_FOLDERS = ("tests/solutions/", "tests/mutants/")
SOLUTION_IMPORT_MESSAGE = (
    "a suite runs in the same process as the submission, so not even a hidden case can import "
    "from the solutions; put what it needs into a module in tests/lectures"
)


def describe_course_error(error: BaseException, suite: str = "") -> str:
    """Describe an exception at the innermost line of course code in its traceback.

    The result looks like ``your suite, line 13 of ...``, and is empty if no course code is
    involved. `suite` is the path of a suite that may be outside the course's folders.
    """
    locations = [(frame.f_code.co_filename, line) for frame, line in walk_tb(error.__traceback__)]
    message = describe(error)
    if isinstance(error, SyntaxError):  # The file never ran, so it is not in the traceback.
        locations.append((error.filename or "", error.lineno or 0))
        message = error.msg
    if _is_solution_import(error):
        message = SOLUTION_IMPORT_MESSAGE
    for file, line in reversed(locations):
        kind = "suite" if suite and file == suite else course_file_kind(file)
        if kind:
            return format_course_error(kind, file, line, message)
    return ""


def _is_solution_import(error: BaseException) -> bool:
    if not isinstance(error, ImportError) or error.name is None:
        return False
    folder = error.name.replace(".", "/") + "/"
    return folder.startswith(SOLUTION_FOLDERS)


def format_course_error(part: str, file: str, line: int, what: str) -> str:
    """Format the mistake `what` at a line of a file. `part` is "declaration" or "suite"."""
    return f"your {part}, line {line} of {display_path(file)}: {what}"


def course_file_kind(file: str) -> str:
    """Return "suite" or "declaration" for a file in that folder of a course, or an empty string."""
    path = os.path.realpath(absolute_path(file))
    for root in course_roots():
        for folder, kind in _KIND_BY_FOLDER.items():
            prefix = os.path.join(os.path.realpath(root), folder, "")  # ends with a separator
            if path.startswith(prefix):
                return kind
    return ""
