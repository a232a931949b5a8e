"""Reads downloads from Canvas.

A file is named like ``holmida_LATE_4021_99310_name.py``: the student, an optional mark for a late
upload, the ids of the user and of the file, and the original name.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from emulators.classroom.downloads.archives import DownloadFile, DownloadItem
from emulators.classroom.downloads.file_names import list_earlier_names
from emulators.classroom.downloads.hand_in import Upload
from emulators.grading.grades import Student, System

_FILE_PART = r"(?:(?P<file_id>\d+)_(?P<file_name>.+)|(?P<form_file>(?:text|link)\.html))"
_AFTER_STUDENT_NAME = re.compile(rf"_(?P<late>LATE_|late_)?(?P<user_id>[1-9]\d*)_{_FILE_PART}")
_ANONYMOUS_NAME = re.compile(rf"(?P<late>LATE_)?(?P<student>anon_[^_]+)_{_FILE_PART}")
_IMPLAUSIBLE_STUDENT_NAME = re.compile(r"[\s.]|^20\d\d(_|$)")
"""Canvas removes spaces and dots from names, and no student is named after a year."""
_EXERCISE_OR_YEAR = re.compile(r"\d\d?|20\d\d")
_MAX_FILES_OF_ONLY_STUDENT = 8


class _CanvasName(NamedTuple):
    """The parts of a file's name. An anonymous student has no user id, and a form no file id."""

    student: str
    user_id: str
    is_late: bool
    file_id: str
    file_name: str


def find_uploads(items: Sequence[DownloadItem]) -> Iterator[Upload]:
    """Yield an upload for each file that follows Canvas's naming scheme, the newest first.

    If a student has uploaded a file several times, all but the newest are marked as old.
    """
    named_files = list(_find_named_files(items))
    if _is_false_match([parts for _, parts in named_files]):
        return

    seen_uploads = set()
    for file, parts in sorted(named_files, key=_get_file_id, reverse=True):
        submission = "_".join(part for part in (parts.student, parts.user_id) if part)
        late = "yes" if parts.is_late else "no"
        student = Student(submission, System.CANVAS, parts.student, parts.user_id, late=late)
        original_name = list_earlier_names(parts.file_name)[-1]
        is_old = (submission, original_name) in seen_uploads
        seen_uploads.add((submission, original_name))
        yield Upload(file.name, student, [replace(file, name=parts.file_name, is_old=is_old)])


def _find_named_files(items: Sequence[DownloadItem]) -> Iterator[tuple[DownloadFile, _CanvasName]]:
    """Yield each file whose name looks like one from Canvas, with the parts of that name."""
    for item in items:
        if not isinstance(item, DownloadFile):
            continue
        if parts := _parse_name(item.name):
            yield item, parts


def _get_file_id(named_file: tuple[DownloadFile, _CanvasName]) -> int:
    """Return the id of a file, which is greater for a later upload, or 0 if it has none."""
    _, parts = named_file
    return int(parts.file_id or 0)


def _is_false_match(names: list[_CanvasName]) -> bool:
    """Return whether some files only happen to look like those of Canvas.

    In names like ``sheet_1_20261234_anna.py``, what we take for the user id is the same everywhere.
    """
    users = {name.user_id or name.student for name in names}
    if len(users) != 1 or len(names) == 1:
        return False
    [user] = users
    return len(names) > _MAX_FILES_OF_ONLY_STUDENT or bool(_EXERCISE_OR_YEAR.fullmatch(user))


def _parse_name(name: str) -> _CanvasName | None:
    """Split a file's name into its parts, or return None if Canvas has not written it."""
    if match := _ANONYMOUS_NAME.fullmatch(name):
        return _build_name(match["student"], match)

    # The names of the student and of the file may contain numbers too, so we try every split.
    readings = []
    for position in range(len(name)):
        match = _AFTER_STUDENT_NAME.fullmatch(name, position)
        if match and not _IMPLAUSIBLE_STUDENT_NAME.search(name[:position]):
            readings.append(_build_name(name[:position], match))
    # Real ids have more digits than a number within a name, so the longest ones win.
    return max(readings, key=_measure_shorter_id, default=None)


def _build_name(student: str, match: re.Match[str]) -> _CanvasName:
    groups = match.groupdict(default="")
    return _CanvasName(
        student=student,
        user_id=groups.get("user_id", ""),
        is_late=bool(groups["late"]),
        file_id=groups["file_id"],
        file_name=groups["file_name"] or groups["form_file"],
    )


def _measure_shorter_id(name: _CanvasName) -> int:
    """Return the number of digits in the user id or the file id, whichever has fewer."""
    return min(len(name.user_id), len(name.file_id))
