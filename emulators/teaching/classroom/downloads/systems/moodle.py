"""Reads downloads from Moodle.

A student's folder is named like ``Ida Holm_731_assignsubmission_file``. In a download without
folders, that is the prefix of each file's name.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from emulators.teaching.classroom.downloads.archives import DownloadItem
from emulators.teaching.classroom.downloads.hand_in import Upload, restore_name
from emulators.teaching.grading.grades import Student, System

_ITEM_NAME = re.compile(r"(.+?)(?:_(\d*))?_assignsubmission(?:_[a-z0-9]*_?(.*))?", re.DOTALL)


def find_uploads(items: Sequence[DownloadItem]) -> Iterator[Upload]:
    """Yield an upload for each item that follows Moodle's naming scheme."""
    for item in items:
        if match := _ITEM_NAME.fullmatch(item.name):
            name, number, original_name = match.groups(default="")
            submission = f"{name}_{number}" if number else name
            student = Student(submission, System.MOODLE, name, number)
            yield Upload(item.name, student, [restore_name(item, original_name)])
