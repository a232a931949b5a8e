"""What one student has handed in, as the reader of a course system finds it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from emulators.base.input_limits import MAX_TEXT_BYTES
from emulators.base.usage_error import decode_text
from emulators.grading.batch.submitted_files import Unreadable
from emulators.grading.downloads.archives import File, Folder, Item
from emulators.grading.grades import Student

TYPED_TEXT = "onlinetext.html"
"""The name of the file with what a student has typed into a form."""


class Upload(NamedTuple):
    """A file or folder of a download, with the student whom its name tells.

    `source` is its name in the download. The `items` have the names that the student gave them.
    `order` is equal within an attempt, and grows from one to the next.
    """

    source: str
    student: Student
    items: Sequence[Item]
    order: str = ""


@dataclass(frozen=True, slots=True)
class HandIn:
    """A student with the files of all their attempts, the newest last."""

    student: Student
    attempts: Sequence[Sequence[Item]]


def hand_ins(uploads: Iterable[Upload]) -> Iterator[HandIn]:
    """Gather uploads by student and attempt. What is told of the newest attempt counts."""
    students: dict[str, Student] = {}
    attempts: dict[str, dict[str, list[Item]]] = {}
    for upload in sorted(uploads, key=lambda upload: upload.order):
        key = upload.student.submission
        students[key] = upload.student
        attempts.setdefault(key, {}).setdefault(upload.order, []).extend(upload.items)
    for key, student in students.items():
        count = "" if "" in attempts[key] else str(len(attempts[key]))
        yield HandIn(replace(student, attempt=student.attempt or count), [*attempts[key].values()])


def named(item: Item, name: str | None) -> list[Item]:
    """Return a file under the name that its student gave it; a folder may do without one."""
    return [replace(item, name=name or ("" if isinstance(item, Folder) else item.name))]


def items_of(item: Item) -> list[Item]:
    """Return what a folder has; nothing for a file, or a folder that cannot be read."""
    try:
        return item.items() if isinstance(item, Folder) else []
    except Unreadable:
        return []


def text_of(item: Item) -> str:
    """Return the text of a small file that a system has added, or else an empty text."""
    try:
        is_small = isinstance(item, File) and item.size <= MAX_TEXT_BYTES
        content = item.read() if isinstance(item, File) and is_small else b""
        return decode_text(content)
    except UnicodeError:
        return content.decode("cp1252", "replace")
    except Unreadable:
        return ""
