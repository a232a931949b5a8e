"""Fills the folders in which a graded program works: with its lecture's data, and its own files."""

from __future__ import annotations

import shutil
from collections import deque
from contextlib import suppress
from pathlib import Path

from emulators.base.errors import describe
from emulators.base.usage_error import UsageError
from emulators.bootstrap.file_locations import SCRIPT_BY_TEMP_FILE
from emulators.course.catalog import Course
from emulators.course.course_errors import describe_course_error

FOLDER_VARIABLES = ("HOME", "USERPROFILE", "TMPDIR")
"""The environment variables in which a graded program finds its working folder."""
_MAX_COPIED_PATHS = 2_000
_MAX_COPIED_BYTES = 50_000_000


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


def copy_program(folder: Path, copy: Path) -> None:
    """Copy the folder of a program, so that reports still name the original files.

    The folder may be somebody's whole home. So the copy is limited, and what is nearest to the
    program goes first.
    """
    pending = deque([folder])
    remaining_bytes = _MAX_COPIED_BYTES
    for _ in range(_MAX_COPIED_PATHS):
        if not pending:
            return
        path = pending.popleft()
        target = copy / path.relative_to(folder)
        SCRIPT_BY_TEMP_FILE[str(target)] = SCRIPT_BY_TEMP_FILE.get(str(path), str(path))
        with suppress(OSError):  # The program could not read it either.
            if path.is_dir() and path != copy.parent:
                target.mkdir(exist_ok=True)
                children = [child for child in path.iterdir() if not child.name.startswith(".")]
                pending += sorted(children, key=lambda child: child.suffix != ".py")
            elif path.is_file() and path.stat().st_size <= remaining_bytes:
                remaining_bytes -= path.stat().st_size
                shutil.copyfile(path, target)
