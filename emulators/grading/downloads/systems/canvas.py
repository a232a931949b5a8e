"""Downloads of Canvas: ``holmida_LATE_4021_99310_name.py``, with ids of the user and the file."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from emulators.grading.downloads.archives import File, Item
from emulators.grading.downloads.file_names import earlier_names
from emulators.grading.downloads.hand_in import Upload
from emulators.grading.grades import Student, System

_OWN = r"(?:(?P<id>\d+)_(?P<own>.+)|(?P<typed>text|link)\.html)"
_AFTER_NAME = re.compile(rf"_(?P<late>LATE_|late_)?(?P<number>[1-9]\d*)_{_OWN}")
_ANONYMOUS = re.compile(rf"(?P<late>LATE_)?(?P<name>anon_[^_]+)(?P<number>)_{_OWN}")
_NO_USER = re.compile(r"\d\d?|20\d\d")
"""What is rather the number of an exercise or a year, if all files have it."""
_MOST_OF_ONE = 8


def uploads(items: Sequence[Item]) -> Iterator[Upload]:
    """Return the uploads that are named as Canvas does it; of a repeated one, all are kept."""
    known = [
        (item, told) for item in items if isinstance(item, File) and (told := _told(item.name))
    ]
    numbers = {told["number"] or told["name"] for _, told in known}
    is_of_one = len(numbers) == 1 and len(known) > 1
    if is_of_one and (len(known) > _MOST_OF_ONE or _NO_USER.fullmatch(numbers.pop())):
        return  # as in sheet_1_20261234_anna.py
    seen = set()
    for file, told in sorted(known, key=lambda pair: -int(pair[1]["id"] or 0)):
        key = "_".join(filter(None, (told["name"], told["number"])))
        own = told["own"] or f"{told['typed']}.html"
        first_name = key, earlier_names(own)[-1]
        late = "yes" if told["late"] else "no"
        student = Student(key, System.CANVAS, told["name"], told["number"], late=late)
        yield Upload(file.name, student, [replace(file, name=own, is_old=first_name in seen)])
        seen.add(first_name)


def _told(name: str) -> dict[str, str]:
    """Return the parts of a file's name; among several numbers, the ids are the long ones."""
    if found := _ANONYMOUS.fullmatch(name):
        return found.groupdict("")
    splits = (_AFTER_NAME.fullmatch(name, at) for at in range(len(name)))
    readings = [{"name": name[: found.start()], **found.groupdict("")} for found in splits if found]
    readings = [told for told in readings if not re.search(r"[\s.]|^20\d\d(_|$)", told["name"])]
    return max(readings, key=lambda told: len(min(told["number"], told["id"], key=len)), default={})
