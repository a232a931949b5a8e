"""Downloads of ILIAS: a folder ``Holm_Ida_iholm_6021`` each, perhaps within ``Team 12``."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from emulators.grading.downloads.archives import Folder, Item
from emulators.grading.downloads.hand_in import Upload, items_of
from emulators.grading.grades import Student, System

_NAME = re.compile(r"(?P<names>[^_]*_.*?_.+)_(?P<number>\d+)")
_TEAM = re.compile(r"(?i)(team|(e|é|_)quip[eoa]|squadra|hold|lag|tiimi|csapat)[ _]\d+")
_PERHAPS_TEAM = re.compile(r"\D+[ _]\d+")
"""In another language; but the exercise and sections of a class may be called so, too."""
_LARGEST_TEAM = 5
_LATE = re.compile(r"(?i)(late\b|versp(ä|ae|a|_)t|(en )?retard|(for )?sen\b|forsink|te laat).*? - ")
"""The translated words before the name of a file that came late."""


def uploads(items: Sequence[Item]) -> Iterator[Upload]:
    """Return the uploads that are named as ILIAS does it; each member has all files of a team."""
    for item in items:
        team = items_of(item) if _PERHAPS_TEAM.fullmatch(item.name) else []
        if not _TEAM.fullmatch(item.name) and (len(team) > _LARGEST_TEAM or len(items) < 3):
            team = []
        if members := [member for member in team if _is_of_student(member)]:
            files = [
                file for part in team for file in (items_of(part) if part in members else [part])
            ]
            yield from (_upload(item, member, files, item.name) for member in members)
        elif _is_of_student(item):
            yield _upload(item, item, items_of(item), "")


def _is_of_student(item: Item) -> bool:
    return isinstance(item, Folder) and bool(_NAME.fullmatch(item.name))


def _upload(source: Item, folder: Item, files: list[Item], team: str) -> Upload:
    names, _, number = folder.name.rpartition("_")
    last, first, *rest = names.split("_")
    name = f"{first} {last}" if len(rest) == 1 else " ".join([last, first, *rest[:-1]])
    late = _lateness([file.name for file in files])
    student = Student(
        folder.name, System.ILIAS, name.strip(), number, rest[-1], group=team, late=late
    )
    return Upload(source.name, student, [replace(file, name=_own(file.name)) for file in files])


def _lateness(names: list[str]) -> str:
    """Return whether files came late; words of an unknown language may be the student's own."""
    if any(map(_LATE.match, names)):
        return "yes"
    return "perhaps" if any(" - " in name for name in names) else "no"


def _own(name: str) -> str:
    found = _LATE.match(name)
    return name[found.end() :] if found else name
