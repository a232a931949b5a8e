"""Reads downloads from Canvas.

A file is named like ``holmida_LATE_4021_99310_name.py``: the student, an optional mark for a late
upload, the ids of the user and of the file, and the original name.
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from emulators.teaching.classroom.downloads.archives import DownloadFile, DownloadItem
from emulators.teaching.classroom.downloads.file_names import list_earlier_names
from emulators.teaching.classroom.downloads.hand_in import Upload
from emulators.teaching.grading.grades import Student, System

_FILE_PART = r"(?:(?P<file_id>\d+)_(?P<file_name>.+)|(?P<form_file>(?:text|link)\.html))"
_AFTER_STUDENT_NAME = re.compile(rf"_(?P<late>LATE_|late_)?(?P<user_id>[1-9]\d*)_{_FILE_PART}")
_ANONYMOUS_NAME = re.compile(rf"(?P<late>LATE_)?(?P<student>anon_[^_]+)_{_FILE_PART}")
_IMPLAUSIBLE_STUDENT_NAME = re.compile(r"[\s.]|^20\d\d(_|$)")
"""Canvas removes spaces and dots from names, and no student is named after a year."""
_EXERCISE_OR_YEAR = re.compile(r"\d\d?|20\d\d")
_MAX_FILES_OF_ONLY_STUDENT = 8
_MAX_SHARE_OF_NAMESAKES = 0.7
_PLAUSIBLE_ID_DIGITS = 3


class _CanvasFile(NamedTuple):
    """A file and the parts of its name. Anonymous students have no user id, forms no file id."""

    item: DownloadFile
    student: str
    user_id: str
    is_late: bool
    file_id: str
    """It is greater for a later upload."""
    file_name: str


def find_uploads(items: Sequence[DownloadItem]) -> Iterator[Upload]:
    """Yield an upload for each file that follows Canvas's naming scheme, the newest first.

    If a student has uploaded a file several times, all but the newest are marked as old.
    """
    all_readings = [_list_readings(item) for item in items if isinstance(item, DownloadFile)]
    all_readings = [readings for readings in all_readings if readings]
    files = _choose_readings(all_readings)
    if _is_false_match(files):
        return

    # The choice is only the likeliest one, so a sheet has to be checked against the others too.
    users_by_choice: dict[tuple[str, str], set[tuple[str, str]]] = defaultdict(set)
    for file, readings in zip(files, all_readings, strict=True):
        users = [(reading.student, reading.user_id) for reading in readings]
        users_by_choice[file.student, file.user_id].update(users)

    files.sort(key=lambda file: int(file.file_id or 0), reverse=True)
    uploads_by_user: dict[tuple[str, str], list[str]] = defaultdict(list)
    for file in files:
        if file.file_id:
            uploads_by_user[file.student, file.user_id].append(file.item.name)

    seen_uploads = set()
    for file in files:
        submission = "_".join(part for part in (file.student, file.user_id) if part)
        late = "yes" if file.is_late else "no"
        possible_users = tuple(sorted(users_by_choice[file.student, file.user_id]))
        student = Student(
            submission,
            System.CANVAS,
            file.student,
            file.user_id,
            late=late,
            readings=possible_users,
            uploads=tuple(uploads_by_user[file.student, file.user_id]),
        )
        original_name = list_earlier_names(file.file_name)[-1]
        is_old = (submission, original_name) in seen_uploads
        seen_uploads.add((submission, original_name))
        renamed_item = replace(file.item, name=file.file_name, is_old=is_old)
        yield Upload(file.item.name, student, [renamed_item])


def _list_readings(item: DownloadFile) -> list[_CanvasFile]:
    """Return each way in which Canvas may have put a file's name together, from left to right."""
    name = item.name
    if match := _ANONYMOUS_NAME.fullmatch(name):
        return [_build_file(item, match["student"], match)]

    readings = []
    for position in range(len(name)):
        match = _AFTER_STUDENT_NAME.fullmatch(name, position)
        if match and not _IMPLAUSIBLE_STUDENT_NAME.search(name[:position]):
            readings.append(_build_file(item, name[:position], match))
    return readings


def _choose_readings(all_readings: list[list[_CanvasFile]]) -> list[_CanvasFile]:
    """Choose one reading for each file, by what the rest of the download shows.

    A group's name may end in a number, and a file's name may begin with one. So the ids in
    ``team_101_4021_99310_a.py`` and ``ida_4021_99310_20260001_a.py`` cannot be found in isolation.
    """
    certain_files = [readings[0] for readings in all_readings if len(readings) == 1]
    id_lengths = {len(file.file_id) for file in certain_files if file.file_id}
    users = {(readings[0].student, readings[0].user_id) for readings in all_readings}
    name_counts = Counter(name for name, _ in users)

    def rate(file: _CanvasFile) -> tuple[bool, bool, int]:
        # Canvas numbers all files in sequence, so the ids of one assignment are equally long.
        fits_other_ids = not (id_lengths and file.file_id) or len(file.file_id) in id_lengths
        # A name that most of the class shares, such as ``team``, has lost its number.
        is_whole_name = name_counts[file.student] <= max(1, _MAX_SHARE_OF_NAMESAKES * len(users))
        digits = [len(number) for number in (file.user_id, file.file_id) if number]
        return fits_other_ids, is_whole_name, min([*digits, _PLAUSIBLE_ID_DIGITS])

    return [max(readings, key=rate) for readings in all_readings]  # The first of equals wins.


def _build_file(item: DownloadFile, student: str, match: re.Match[str]) -> _CanvasFile:
    groups = match.groupdict(default="")
    return _CanvasFile(
        item=item,
        student=student,
        user_id=groups.get("user_id", ""),
        is_late=bool(groups["late"]),
        file_id=groups["file_id"],
        file_name=groups["file_name"] or groups["form_file"],
    )


def _is_false_match(files: list[_CanvasFile]) -> bool:
    """Return whether some files only happen to look like those of Canvas.

    In names like ``sheet_1_20261234_anna.py``, what we take for the user id is the same everywhere.
    """
    users = {file.user_id or file.student for file in files}
    if len(users) != 1 or len(files) == 1:
        return False
    [user] = users
    return len(files) > _MAX_FILES_OF_ONLY_STUDENT or bool(_EXERCISE_OR_YEAR.fullmatch(user))
