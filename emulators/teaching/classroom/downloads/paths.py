"""Reads submissions by their paths, for callers that grade them one at a time."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.downloads.archives import strip_suffix, wrap_path
from emulators.teaching.classroom.downloads.hand_in import HandIn, restore_name
from emulators.teaching.classroom.downloads.work_detection import find_work
from emulators.teaching.grading.grades import Student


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
