"""The download of a class: which system it comes from, and everybody who has handed in."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from emulators.errors import UsageError
from emulators.grading.batch.submitted_files import Unreadable
from emulators.grading.downloads.archives import File, Folder, Item, is_archive, on_disk, unpacked
from emulators.grading.downloads.hand_in import HandIn, Upload, hand_ins, items_of
from emulators.grading.downloads.systems import (
    blackboard,
    brightspace,
    canvas,
    folders,
    gradescope,
    ilias,
    moodle,
)
from emulators.grading.grades import System

_SYSTEMS = (gradescope, moodle, blackboard, brightspace, canvas, ilias)
"""The most distinctive names first: a name of Moodle could be taken for one of Canvas."""
_LEVELS = 3
"""Folders around the students that are looked through."""
_OF_SYSTEMS = frozenset({gradescope.METADATA, "index.html", "scores.csv"})
_NO_FILE_NAME = re.compile(r'[\x00-\x1f/\\:*?"<>|]' if os.name == "nt" else r"[\x00-\x1f/]|^\.")
_LONGEST_NAME = 200
"""Bytes; most file systems allow 255."""


@dataclass(frozen=True)
class Download:
    """The submissions of a class, in the order of their names. `left_out` are nobody's files."""

    system: System
    hand_ins: Sequence[HandIn]
    left_out: Sequence[str] = ()


def read_download(path: Path, opened: contextlib.ExitStack, own: Collection[Path] = ()) -> Download:
    """Read a folder or an archive; its files can be read until `opened` is closed.

    `own` are files and folders of the grader, which may lie in it. Raises `UsageError`.
    """
    names = {file.name for file in own if file.resolve().parent == path.resolve()}
    items = [item for item in _top(path, opened) if item.name not in names]
    items, uploads = _of_a_system(items, opened) or (items if path.is_dir() else _inner(items), [])
    system = uploads[0].student.system if uploads else System.FOLDERS
    taken = {upload.source for upload in uploads}
    others = list(folders.uploads([item for item in items if item.name not in taken]))
    found = [*hand_ins(uploads), *hand_ins(others)]
    if not found:
        raise UsageError(f"{path} has no submissions: a folder or a zip archive for each student")
    taken |= {upload.source for upload in others} | _OF_SYSTEMS
    found.sort(key=lambda hand_in: hand_in.student.submission)
    return Download(
        system, [*_unique(found)], [item.name for item in items if item.name not in taken]
    )


def _top(path: Path, opened: contextlib.ExitStack) -> list[Item]:
    if not path.exists():
        raise UsageError(f"there is no {'file' if is_archive(path.name) else 'folder'} {path}")
    if not path.is_dir() and not (path.is_file() and is_archive(path.name)):
        raise UsageError(f"{path} is neither a folder nor a zip archive")
    top = on_disk(path, follows_links=True)
    try:
        return top.items() if isinstance(top, Folder) else unpacked(top, opened)
    except Unreadable as error:
        advice = ": download it again" if str(error) == "is damaged" else ""
        raise UsageError(f"{path} {error}{advice}") from None


def _of_a_system(
    items: list[Item], opened: contextlib.ExitStack, level: int = 0
) -> tuple[list[Item], list[Upload]] | None:
    """Return the level of a download that has the students of a system, and their uploads."""
    people = {upload.source for upload in folders.uploads(items)}
    if len(people) == 1 and level < _LEVELS:
        (only,) = (item for item in items if item.name in people)
        below = _of_a_system(_inside(only, opened), opened, level + 1)
        if below and (len(below[1]) > 1 or not _uploads(items, people)):
            return below
    uploads = _uploads(items, people)
    return (items, uploads) if uploads else None


def _uploads(items: list[Item], people: set[str]) -> list[Upload]:
    """Return the uploads of the first system whose names at least half of the items have."""
    for system in _SYSTEMS:
        uploads = list(system.uploads(items))
        taken = {upload.source for upload in uploads}
        if taken and len(taken) >= len(people - taken):
            return uploads
    return []


def _inside(item: Item, opened: contextlib.ExitStack) -> list[Item]:
    if isinstance(item, File) and is_archive(item.name):
        with contextlib.suppress(Unreadable):  # its row says why
            return unpacked(item, opened)
    return items_of(item)


def _inner(items: list[Item]) -> list[Item]:
    """Return what is in the folder that was packed, unless that folder is one student's."""
    inner = items_of(items[0]) if len(items) == 1 else []
    names = [item.name for item in inner]
    programs = sum(name.endswith((".py", ".ipynb")) for name in names)
    is_students = "exercises" in names or programs == len(names) == 1
    return items if is_students or not inner else inner


def _unique(found: Iterable[HandIn]) -> Iterator[HandIn]:
    """Give each submission a name that a file can have, and that no other has in any case."""
    taken: set[str] = set()
    for hand_in in found:
        name = _NO_FILE_NAME.sub("_", hand_in.student.submission)
        name = first = name.encode()[:_LONGEST_NAME].decode(errors="ignore")
        number = 1
        while name.casefold() in taken:
            number += 1
            name = f"{first} ({number})"
        taken.add(name.casefold())
        yield replace(hand_in, student=replace(hand_in.student, submission=name))
