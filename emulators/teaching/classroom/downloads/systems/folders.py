"""Reads submissions that come from no course system: a folder, repository or file for each student.

If they are repositories from Classroom 50, its table of scores says who the students are.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from emulators.engine.inspection.source import decode_source_leniently
from emulators.support.base.errors import UsageError
from emulators.teaching.classroom.batch.submitted_files import Unreadable
from emulators.teaching.classroom.downloads.archives import (
    DownloadFolder,
    DownloadItem,
    strip_suffix,
)
from emulators.teaching.classroom.downloads.hand_in import Upload, read_small_file, restore_name
from emulators.teaching.classroom.downloads.named_rows import read_named_rows
from emulators.teaching.classroom.downloads.sources import convert_to_utf8
from emulators.teaching.classroom.sheets.delimited import DelimitedTable, UndecodableTable
from emulators.teaching.grading.grades import Student

_TABLE_SUFFIXES = (".csv", ".tsv", ".xls", ".xlsx", ".xlsm")
_INSTRUCTOR_SUFFIXES = (*_TABLE_SUFFIXES, ".toml", ".json", ".yml", ".partial", ".md", ".html")
"""The suffixes of files that the instructor or a tool may have put beside the submissions."""
_NOTE_SUFFIXES = (".txt", ".log")
"""Such files are not a student's either, unless they contain a program."""
_CLASS_DEFINITION = re.compile(r"^\s*class \w+\(", re.MULTILINE)
_SCORES_FILE = "scores.csv"
"""Classroom 50 writes this beside the repositories, with a row per attempt and the newest first."""
_LATENESS_BY_CELL = {"true": "yes", "yes": "yes", "1": "yes", "false": "no", "no": "no", "0": "no"}


def find_uploads(items: Sequence[DownloadItem]) -> Iterator[Upload]:
    """Yield an upload for each item that may be a student's. Equal stems mean one student."""
    students_by_login = _read_scores(items)
    for item in filter(is_handed_in, items):
        name = item.name if isinstance(item, DownloadFolder) else strip_suffix(item.name)
        student = _identify_student(name, students_by_login)
        yield Upload(item.name, student, [restore_name(item)])


def is_handed_in(item: DownloadItem) -> bool:
    """Return whether a file or folder may be a student's, and not the instructor's or a tool's."""
    name = item.name.lower()
    if name.startswith("."):
        return False
    if isinstance(item, DownloadFolder):
        return not name.startswith("__") and not name.endswith((".results", ".marks"))
    if name.endswith(_NOTE_SUFFIXES) or "." not in name:
        return _may_contain_program(item)
    return not name.endswith(_INSTRUCTOR_SUFFIXES)


def _may_contain_program(item: DownloadItem) -> bool:
    content = read_small_file(item)
    try:
        source = convert_to_utf8(content) or content  # A stray null byte makes a text binary.
    except Unreadable:  # The instructor has to look at it, or a student could be lost.
        return True
    return bool(_CLASS_DEFINITION.search(decode_source_leniently(source)))


def _identify_student(submission: str, students_by_login: Mapping[str, Student]) -> Student:
    """Return the student whose login ends a name such as ``gossip-iholm``, or else a new one."""
    for separator in re.finditer(r"^|[-_]", submission):
        login = submission[separator.end() :].lower()
        if login in students_by_login:
            return replace(students_by_login[login], submission=submission)
    return Student(submission, name=submission)


def _read_scores(items: Sequence[DownloadItem]) -> dict[str, Student]:
    """Return the students in Classroom 50's table of scores, by their logins in lower case."""
    content = b"".join(read_small_file(item) for item in items if item.name == _SCORES_FILE)
    if not content:
        return {}
    try:
        table = DelimitedTable(Path(_SCORES_FILE), content)
    except UndecodableTable:
        raise
    except UsageError:  # The submissions can be graded without these details.
        return {}
    rows_by_login: dict[str, list[dict[str, str]]] = {}
    for row in read_named_rows(table.rows, "username"):
        rows_by_login.setdefault(row["username"].lower(), []).append(row)
    return {login: _build_student(rows) for login, rows in rows_by_login.items()}


def _build_student(attempts: list[dict[str, str]]) -> Student:
    """Return a student from the rows of their attempts, of which the first is the newest."""
    row = attempts[0]
    # In alphabetical order, the column of first names comes before that of last names.
    name_columns = sorted(column for column in row if "name" in column and column != "username")
    full_name = " ".join(row[column] for column in name_columns if row[column])
    time = row.get("datetime", "")
    return Student(
        submission="",
        name=full_name or row["username"],
        login=row["username"],
        email=row.get("email", ""),
        attempt=str(len(attempts)) if time else "",
        late=_LATENESS_BY_CELL.get(row.get("late", "").lower(), ""),
        time=time,
    )
