"""Finds and reads submissions by their paths, for callers that grade them one at a time."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from emulators.base.clutter import find_paths
from emulators.base.errors import UsageError
from emulators.classroom.batch.submitted_files import Entry
from emulators.classroom.downloads.archives import strip_suffix, wrap_path
from emulators.classroom.downloads.hand_in import HandIn, restore_name
from emulators.classroom.downloads.systems.folders import is_handed_in
from emulators.classroom.downloads.work_detection import find_work
from emulators.grading.grades import Student


def list_submissions(folder: Path) -> Iterator[Path]:
    """Return the students' folders and files in a folder, sorted by name. Raises `UsageError`."""
    if not folder.is_dir():
        raise UsageError(f"there is no folder {folder}")
    paths = [path for path in find_paths(folder, "*") if path.exists()]  # A link may dangle.
    submissions = [path for path in paths if is_handed_in(wrap_path(path))]
    if not submissions:
        raise UsageError(
            f"{folder} has no submissions: expected a folder or a zip archive for each student"
        )
    return iter(sorted(submissions, key=get_submission_name))


def get_submission_name(path: Path) -> str:
    """Return the name of a submission: that of its folder, or of its file without the suffix."""
    name = path.name.encode(errors="surrogateescape").decode(errors="replace")
    return name if path.is_dir() else strip_suffix(name)


def read_submission(path: Path, file: str) -> Entry:
    """Return the work to grade in a folder, an archive or a single file.

    `file` is the name of the lecture's exercise file.
    """
    name = get_submission_name(path)
    if not path.exists():
        return Entry(name, problem=f"there is no {path.name}")
    only_attempt = [restore_name(wrap_path(path))]
    entry = find_work(HandIn(Student(name), [only_attempt]), file)
    return replace(entry, name=name)
