"""Downloads of Moodle: ``Ida Holm_731_assignsubmission_file``, as a folder or as a prefix."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from emulators.grading.downloads.archives import Item
from emulators.grading.downloads.hand_in import Upload, named
from emulators.grading.grades import Student, System

_NAME = re.compile(r"(.+?)(?:_(\d*))?_assignsubmission(?:_[a-z0-9]*_?(.*))?", re.DOTALL)


def uploads(items: Sequence[Item]) -> Iterator[Upload]:
    """Return the uploads that are named as Moodle does it."""
    for item in items:
        if found := _NAME.fullmatch(item.name):
            name, number, own = found.groups("")
            key = f"{name}_{number}" if number else name
            yield Upload(item.name, Student(key, System.MOODLE, name, number), named(item, own))
