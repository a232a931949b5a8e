"""The submissions in a folder as paths, for programs that grade them one by one."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from emulators.base.errors import UsageError
from emulators.grading.batch.submitted_files import Entry
from emulators.grading.downloads.archives import on_disk, stem_of
from emulators.grading.downloads.hand_in import HandIn, named
from emulators.grading.downloads.systems.folders import is_handed_in
from emulators.grading.downloads.work_detection import work_of
from emulators.grading.grades import Student


def entries(folder: Path) -> Iterator[Path]:
    """Return the folders and files of the students, sorted by name. Raises `UsageError`."""
    if not folder.is_dir():
        raise UsageError(f"there is no folder {folder}")
    there = (path for path in folder.iterdir() if path.exists() and not path.name.startswith("."))
    found = sorted((path for path in there if is_handed_in(on_disk(path))), key=name_of)
    if not found:
        raise UsageError(
            f"{folder} has no submissions: expected a folder or a zip archive for each student"
        )
    return iter(found)


def name_of(path: Path) -> str:
    """Return the name of a submission, from the name of its folder or file."""
    name = path.name.encode(errors="surrogateescape").decode(errors="replace")
    return name if path.is_dir() else stem_of(name)


def read(path: Path, file: str) -> Entry:
    """Return what is to be graded of one folder, archive or file."""
    if not path.exists():
        return Entry(name_of(path), problem=f"there is no {path.name}")
    hand_in = HandIn(Student(name_of(path)), [named(on_disk(path), "")])
    return replace(work_of(hand_in, file), name=name_of(path))
