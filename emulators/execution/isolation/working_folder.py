"""Fills the folder in which a graded program works with the data of its lecture."""

from __future__ import annotations

import shutil
from pathlib import Path

from emulators.execution.course.catalog import Course
from emulators.execution.course.course_errors import describe_course_error
from emulators.support.base.errors import describe
from emulators.support.base.usage_error import UsageError

FOLDER_VARIABLES = ("HOME", "USERPROFILE", "TMPDIR")
"""The environment variables in which a graded program finds its working folder."""


def create_working_folder(folder: Path, course: Course, lecture: int) -> None:
    """Create a folder with nothing but the data of a lecture. Raises `OSError` or `UsageError`."""
    folder.mkdir(parents=True, exist_ok=True)  # Windows cannot remove a log that is still open.
    if lecture not in course:
        return

    # The data files are copied, because a program may write beside them.
    for name, source in course.data_files(lecture).items():
        target = folder / name
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, target)

    prepare = course[lecture].prepare
    if prepare is None:
        return
    try:
        prepare(folder, {})
    except OSError, UsageError:
        raise
    except Exception as error:  # `prepare` is the instructor's code.
        raise UsageError(describe_course_error(error) or describe(error)) from None
