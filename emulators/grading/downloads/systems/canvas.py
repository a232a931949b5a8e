"""Downloads of Canvas: ``holmida_LATE_4021_99310_name.py``, with ids of the user and the file."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from emulators.grading.downloads.archives import File, Item
from emulators.grading.downloads.hand_in import Upload
from emulators.grading.grades import Student, System

_OWN = r"(?:(?P<id>\d+)_(?P<own>.+)|(?P<typed>text|link)\.html)"
_NAMED = re.compile(rf"(?!\d+_)(?P<name>\w*?)_(?P<late>LATE_|late_)?(?P<number>[1-9]\d*)_{_OWN}")
_ANONYMOUS = re.compile(rf"(?P<late>LATE_)?(?P<name>anon_[^_]+)(?P<number>)_{_OWN}")
_REPEATED = re.compile(r"-\d+(?=\.\w+$)")
_MOST_OF_ONE = 3
"""Files of a download that has only one student, or else it is not taken for one of Canvas."""


def uploads(items: Sequence[Item]) -> Iterator[Upload]:
    """Return the uploads that are named as Canvas does it; of a repeated one, all are kept."""
    files = [item for item in items if isinstance(item, File)]
    names = (
        (file, _ANONYMOUS.fullmatch(file.name) or _NAMED.fullmatch(file.name)) for file in files
    )
    known = [(file, found.groupdict("")) for file, found in names if found]
    if (
        len(known) > _MOST_OF_ONE
        and len({(told["name"], told["number"]) for _, told in known}) == 1
    ):
        return  # sheet_1_20261234_anna.py: the second number is the student's
    seen = set()
    for file, told in sorted(known, key=lambda pair: -int(pair[1]["id"] or 0)):
        key = "_".join(filter(None, (told["name"], told["number"])))
        own = told["own"] or f"{told['typed']}.html"
        first_name = key, _REPEATED.sub("", own)
        late = "yes" if told["late"] else "no"
        student = Student(key, System.CANVAS, told["name"], told["number"], late=late)
        yield Upload(file.name, student, [replace(file, name=own, is_old=first_name in seen)])
        seen.add(first_name)
