"""What the readers of course systems return, and the helpers that they share.

A reader returns an `Upload` for each file or folder that it recognizes. `group_uploads` turns these
into one `HandIn` for each student.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from emulators.support.base.input_limits import MAX_TEXT_BYTES
from emulators.teaching.classroom.batch.submitted_files import Unreadable
from emulators.teaching.classroom.downloads.archives import (
    DownloadFile,
    DownloadFolder,
    DownloadItem,
)
from emulators.teaching.grading.grades import Student

TYPED_TEXT_FILE = "onlinetext.html"
"""The name of the file that holds what a student has typed into a form."""


class Upload(NamedTuple):
    """A file or folder of a download, and the student to whom it belongs."""

    source: str
    """Its name in the download."""
    student: Student
    items: Sequence[DownloadItem]
    """What the student has uploaded, under the names that the student chose."""
    attempt_key: str = ""
    """A text that sorts a student's attempts by time. It is empty if the system has no attempts."""


@dataclass(frozen=True, slots=True)
class HandIn:
    """A student with the files of each of their attempts, the newest attempt last."""

    student: Student
    attempts: Sequence[Sequence[DownloadItem]]


def group_uploads(uploads: Iterable[Upload]) -> Iterator[HandIn]:
    """Group uploads by student and attempt. The newest attempt provides the student's details."""
    students: dict[str, Student] = {}
    attempts_by_student: dict[str, dict[str, list[DownloadItem]]] = {}
    for upload in sorted(uploads, key=lambda upload: upload.attempt_key):
        name = upload.student.submission
        students[name] = upload.student
        attempts = attempts_by_student.setdefault(name, {})
        attempts.setdefault(upload.attempt_key, []).extend(upload.items)

    for name, attempts in attempts_by_student.items():
        student = students[name]
        can_count_attempts = "" not in attempts
        if can_count_attempts and not student.attempt:
            student = replace(student, attempt=str(len(attempts)))
        yield HandIn(student, list(attempts.values()))


def restore_name(item: DownloadItem, original_name: str | None = None) -> DownloadItem:
    """Return an item under the name that the student gave it, instead of the system's name.

    If that is unknown, a file keeps its name. A folder gets an empty one, so that its contents
    appear at the top level of the submission.
    """
    if original_name:
        return replace(item, name=original_name)
    if isinstance(item, DownloadFolder):
        return replace(item, name="")
    return item


def list_folder_items(item: DownloadItem) -> list[DownloadItem]:
    """Return the items in a folder. A file, or a folder that cannot be read, has none."""
    if not isinstance(item, DownloadFolder):
        return []
    try:
        return item.list_items()
    except Unreadable:
        return []


def read_small_file(item: DownloadItem) -> bytes:
    """Return the content of a file, or ``b""`` if it is a folder, too large, or unreadable."""
    if not isinstance(item, DownloadFile) or item.size > MAX_TEXT_BYTES:
        return b""
    try:
        return item.read()
    except Unreadable:
        return b""
