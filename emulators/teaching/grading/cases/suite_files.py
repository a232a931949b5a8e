"""Finds the files of a course's suites and of their helpers, without running them."""

from __future__ import annotations

import re
from pathlib import Path

from emulators.engine.inspection.imported_files import transitive_imports_of
from emulators.execution.course.catalog import current_course
from emulators.execution.course.course_errors import SOLUTION_FOLDERS, SOLUTION_IMPORT_MESSAGE
from emulators.execution.course.manifest import content_digest, normalize_text
from emulators.support.base.clutter import find_paths
from emulators.support.base.errors import UsageError
from emulators.support.base.source_locations import display_path
from emulators.support.base.usage_error import warn
from emulators.support.bootstrap.course_folders import SUITES_FOLDER, list_folder
from emulators.support.bootstrap.file_locations import PROVIDED_COURSE_DIR

SUITES = Path(PROVIDED_COURSE_DIR, "tests", "lectures")
"""The folder of the suites that come with the framework."""
_SUITE_NAME = re.compile(r"test_lecture(\d+)\.py")


def parse_lecture_number(path: Path) -> int | None:
    """Return N for a suite's file ``test_lectureN.py``, and None for any other file."""
    match = _SUITE_NAME.fullmatch(path.name)
    return int(match[1]) if match else None


def list_lectures_with_suites(folder: Path | None = None) -> list[int]:
    """Return the numbers of the lectures that have a suite in `folder`, or else in the course."""
    if folder is None:
        course = current_course()
        return [number for number in course if course.suite_path(number).is_file()]
    numbers = [parse_lecture_number(file) for file in folder.glob("test_lecture*.py")]
    return sorted(number for number in numbers if number is not None)


def describe_known_suites(folder: Path | None = None) -> str:
    """Return the lectures that have a suite, as in ``1, 2, 4``. Raises `UsageError` if none has."""
    numbers = list_lectures_with_suites(folder)
    if numbers:
        return ", ".join(str(number) for number in numbers)
    provided_folder = folder or SUITES
    if list_lectures_with_suites(provided_folder):  # a course of one's own, without suites so far
        advice = "a suite is a file tests/lectures/test_lectureN.py"
    else:
        advice = f"copy the folder {provided_folder} from the project again"
    raise UsageError(f"there are no tests: {advice}")


def list_helper_files() -> list[Path]:
    """Return all files in and below the course's folders of suites, except for the suites."""
    helpers = []
    for root in current_course().roots:
        folder = Path(root, SUITES_FOLDER)
        for file in find_paths(folder, "**/*"):
            parts = file.relative_to(folder).parts
            is_ignored = any(part.startswith((".", "__pycache__")) for part in parts)
            if not is_ignored and file.is_file() and parse_lecture_number(file) is None:
                helpers.append(file)
    return helpers


def is_copy(path: Path) -> bool:
    """Return whether a module or package has the name of another, extended so as not to import.

    A synchronized folder makes such copies when it has two versions, as in ``conftest 2.py``.
    """
    name = path.name.removesuffix(".py")
    if name.isidentifier():
        return False
    siblings = (sibling.removesuffix(".py") for sibling in list_folder(str(path.parent)))
    return any(sibling.isidentifier() and name.startswith(sibling) for sibling in siblings)


def find_copies(course: Path) -> set[Path]:
    """Return the copies of suites, of their helpers and of ``conftest.py`` in a course's folder."""
    files = find_paths(course, "conftest*.py") + find_paths(course, "tests*/lectures*/**/*.py")
    paths = {path for file in files for path in (file, *file.parents) if course in path.parents}
    return set(filter(is_copy, paths))


def check_suite_imports(lecture: int) -> None:
    """Raise `UsageError` if a suite imports a solution, which a submission could then use."""
    course = current_course()
    suite = course.suite_path(lecture)
    roots = [Path(root) for root in course.roots]
    spoilers: list[Path] = []
    for declaration in course.valid_lectures():
        spoilers.extend(course.spoiler_paths(declaration.number))

    for module in transitive_imports_of(f"tests/lectures/{suite.name}", suite, roots):
        is_spoiler = any(module.file.is_relative_to(spoiler) for spoiler in spoilers)
        is_solution = is_spoiler or module.name.startswith(SOLUTION_FOLDERS)
        if is_solution and not module.is_parent_package:
            raise UsageError(
                f"your suite, {display_path(str(suite))}, imports {module.name}: "
                f"{SOLUTION_IMPORT_MESSAGE}"
            )


def warn_of_outdated_copy(lecture: int) -> None:
    """Warn if the course's copy of a built-in suite, or of its helpers, may miss an upgrade.

    Nothing tells an edit of the copy from a later fix of the original, not even the dates of the
    files. So the instructor confirms a copy with a comment that holds a hash of the original.
    """
    course = current_course()
    if len(course.roots_of(lecture)) == 1:
        return
    helpers = find_paths(SUITES, f"lecture{lecture:02}/*.py")
    for original in (*find_paths(SUITES, f"test_lecture{lecture}.py"), *helpers):
        copy = Path(course.folder, SUITES_FOLDER, original.relative_to(SUITES))
        if not copy.is_file():
            continue
        original_text = normalize_text(original.read_bytes())
        copied_text = normalize_text(copy.read_bytes())
        comment = f"# Compared with the built-in file {content_digest(original_text)[:8]}."
        if original_text not in copied_text and comment.encode() not in copied_text:
            warn(
                f"{display_path(str(copy))} hides a file of the built-in suite that differs, and "
                f"may be newer: {original}. If you only want other points, delete your copy and "
                f"use [points.{lecture}] in course.toml. Otherwise compare the two, and add this "
                f"line to yours: {comment}"
            )
