"""Names and wraps a student's page for Canvas's *Re-Upload Submissions*.

Canvas takes a file only under the ids of a user and of a file that this user has uploaded. It
attaches the file to a comment, for all members of a group, and gives it the name of that upload. So
a page arrives as ``program.py`` or ``work.zip``, and has to make sense under that name. See
`generate_comments_from_files` in Canvas's ``app/models/abstract_assignment.rb``.
"""

from __future__ import annotations

import html
import io
import textwrap
import zipfile
from collections.abc import Iterable, Iterator
from pathlib import Path

from emulators.support.base.phrases import listed, replace_unprintable
from emulators.teaching.grading.grades import Student

_READABLE_SUFFIXES = (".zip", ".py", ".txt", ".md", ".html")
"""A page can be opened under a name that ends like this. The first is the most convenient."""
_INSTRUCTION = (
    "This is the report on your work. Canvas has given it the name of your file. To read all of "
    "it, rename it to feedback.html, and open it in a browser."
)


def name_entry(student: Student) -> str | None:
    """Return the name under which Canvas takes a student's page, or None if there is none."""
    if not student.uploads:
        return None
    name = min(student.uploads, key=_rank_by_suffix)
    # Canvas ignores a file whose last part begins like that of a submitted link.
    start, _, last_part = name.rpartition("_")
    return f"{start}_feedback-{last_part}" if last_part.startswith("link") else name


def _rank_by_suffix(name: str) -> list[bool]:
    return [not name.lower().endswith(suffix) for suffix in _READABLE_SUFFIXES]


def wrap_page(entry: str, page: Path, comment: str) -> bytes:
    """Return a page as an archive if its `entry` is named like one, and else with a preface."""
    if entry.lower().endswith(".zip"):
        buffer = io.BytesIO()
        with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED, strict_timestamps=False) as archive:
            archive.write(page, "feedback.html")
        return buffer.getvalue()

    summary = html.escape(replace_unprintable(comment), quote=False)
    preface = f"<!--\n{textwrap.fill(_INSTRUCTION)}\n\n{textwrap.fill(summary)}\n-->\n"
    # A browser looks for the encoding only at the very beginning, so a byte order mark declares it.
    return preface.encode("utf-8-sig") + page.read_bytes()


def warn_of_names(entries: Iterable[str]) -> Iterator[str]:
    """Yield a line about the pages whose names keep students from seeing the preface, if any."""
    if names := [entry for entry in entries if not entry.lower().endswith(_READABLE_SUFFIXES)]:
        yield (
            "Canvas gives a report the name of the student's file, so tell these to rename it to "
            f"feedback.html: {listed(names)}."
        )
