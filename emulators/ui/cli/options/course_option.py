"""The option ``--course``. It is read before all others, because a course can add commands."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager

from emulators.execution.course.catalog import using_course
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.file_locations import COURSE_VARIABLE


@contextmanager
def select_course(arguments: list[str]) -> Iterator[list[str]]:
    """Switch to the course that a command line names, and yield its remaining arguments.

    Both ``--course DIR`` and ``--course=DIR`` are accepted, but only for one folder. Without
    either, the course's environment variable is used if it is set.
    """
    folder: str | None = None
    other_arguments = []
    words = iter(arguments)
    for word in words:
        flag, equals_sign, attached_value = word.partition("=")
        if flag != "--course":
            other_arguments.append(word)
            continue
        earlier_folder = folder
        folder = attached_value if equals_sign else next(words, "")
        if not folder:
            raise UsageError("--course needs the folder of a course, as in --course my-course")
        if earlier_folder not in (None, folder):
            raise UsageError(f"--course takes one folder, but got {earlier_folder} and {folder}")

    folder = folder or os.environ.get(COURSE_VARIABLE)
    if not folder:
        yield other_arguments
        return
    is_new_command = bool(other_arguments) and other_arguments[0] == "new"
    with using_course(os.path.expanduser(folder), may_be_new=is_new_command):
        yield other_arguments
