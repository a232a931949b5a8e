"""Submissions from no course system: a folder, a repository or a file for each student."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from emulators.grading.downloads.archives import Folder, Item, stem_of
from emulators.grading.downloads.hand_in import Upload, named, text_of
from emulators.grading.downloads.named_rows import parse_named_rows
from emulators.grading.grades import Student

_OF_INSTRUCTOR = (".csv", ".tsv", ".xls", ".xlsx", ".xlsm", ".toml", ".json", ".yml", ".partial")
_TEXTS = (".txt", ".md", ".html", ".log")
"""Endings of files that are notes of the instructor or of a system, unless they have a program."""
_CLASS = re.compile(r"^\s*class \w+\(", re.MULTILINE)
_SCORES = "scores.csv"
"""Written by Classroom 50 beside the repositories: a line for each attempt, the newest first."""


def uploads(items: Sequence[Item]) -> Iterator[Upload]:
    """Return an upload for all that may be a student's; those of one name belong together."""
    scores = _scores(items)
    for item in filter(is_handed_in, items):
        name = item.name if isinstance(item, Folder) else stem_of(item.name)
        endings = (name[found.end() :].lower() for found in re.finditer(r"^|[-_]", name))
        student = next((scores[end] for end in endings if end in scores), Student(name, name=name))
        yield Upload(item.name, replace(student, submission=name), named(item, ""))


def is_handed_in(item: Item) -> bool:
    """Return whether a file or folder may be a student's, and not the instructor's."""
    name = item.name.lower()
    if name.startswith("."):
        return False
    if isinstance(item, Folder):
        return not name.startswith("__") and not name.endswith(".results")
    if name.endswith(_TEXTS) or "." not in name:
        return bool(_CLASS.search(text_of(item))) and not name.endswith((".md", ".html"))
    return not name.endswith(_OF_INSTRUCTOR)


def _scores(items: Sequence[Item]) -> dict[str, Student]:
    """Return what Classroom 50 tells of the students, by their user names in lower case."""
    text = "".join(text_of(item) for item in items if item.name == _SCORES)
    attempts: dict[str, list[dict[str, str]]] = {}
    for row in parse_named_rows(text, "username"):
        attempts.setdefault(row["username"].lower(), []).append(row)
    return {login: _student(rows) for login, rows in attempts.items()}


def _student(attempts: list[dict[str, str]]) -> Student:
    row = attempts[0]
    names = (row[title] for title in sorted(row) if "name" in title and title != "username")
    late = {"true": "yes", "yes": "yes", "1": "yes", "false": "no", "no": "no", "0": "no"}
    return Student(
        "",
        name=" ".join(filter(None, names)) or row["username"],
        login=row["username"],
        email=row.get("email", ""),
        attempt=str(len(attempts)) if row.get("datetime") else "",
        late=late.get(row.get("late", "").lower(), ""),
        time=row.get("datetime", ""),
    )
