"""Recognizes the reference solutions of a course, whose code a class must not see by accident."""

from __future__ import annotations

from pathlib import Path

from emulators.execution.course.catalog import current_course
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap import course_folders

_SOLUTIONS_FOLDER = ("tests", "solutions")


def runs_reference_solution(config: RunConfig) -> bool:
    """Return whether the exercise file of a run is a reference solution.

    It is one if it lies in the folder in which a course keeps its solutions, or if it is an
    unchanged copy of the current course's solution of the lecture.
    """
    try:
        file = exercise_file(config)
        return _is_in_solutions_folder(file) or _is_copy_of_solution(file, config.lecture)
    except UsageError:  # loading the run reports that there is no such file or lecture
        return False


def _is_in_solutions_folder(file: Path) -> bool:
    """Return whether a file lies below the folder `tests/solutions` of some course."""
    # The file may be a link into that folder, or a link in that folder to somewhere else.
    for path in (file.resolve(), file.parent.resolve() / file.name):
        for folder in path.parents:
            has_solutions_path = folder.parts[-2:] == _SOLUTIONS_FOLDER
            if has_solutions_path and _is_course(folder.parents[1]):  # the parent of `tests`
                return True
    return False


def _is_course(folder: Path) -> bool:
    roots = [Path(root).resolve() for root in current_course().roots]
    return folder in roots or course_folders.defines_lectures(str(folder))


def _is_copy_of_solution(file: Path, lecture: int) -> bool:
    course = current_course()
    if lecture not in course:
        return False
    content = _read_normalized(file)
    is_template = content == _read_normalized(course.template_path(lecture))
    if not content or is_template:  # a template is public, even if it equals the solution
        return False
    return content == _read_normalized(course.solution_path(lecture))


def _read_normalized(file: Path) -> bytes:
    try:
        return file.read_bytes().replace(b"\r\n", b"\n")
    except OSError:
        return b""
