"""Writes and reads the gradebook, a table with a row for each student, as CSV or as a workbook.

Add new columns at the end, because scripts may refer to the existing ones by position.
"""

from __future__ import annotations

import codecs
import csv
import io
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from emulators.support.base.errors import UsageError
from emulators.support.base.phrases import listed, replace_unprintable
from emulators.support.base.spreadsheet_cells import escape_formula
from emulators.support.base.usage_error import write_text
from emulators.teaching.classroom.batch.record import join_remarks
from emulators.teaching.classroom.downloads.named_rows import read_named_rows
from emulators.teaching.classroom.sheets import write_workbook
from emulators.teaching.classroom.sheets.delimited import UndecodableTable
from emulators.teaching.classroom.sheets.joining import normalize_key
from emulators.teaching.classroom.sheets.reading import read_rows
from emulators.teaching.classroom.sheets.suffixes import check_suffix
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.grades import Concern, Grade
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.reasons import describe_unsettled_marks

CellValue = str | float | None

_COUNTED_OUTCOMES = [
    outcome for outcome in Outcome if outcome not in (Outcome.SUITE_ERROR, Outcome.NOT_ASKED)
]
"""The outcomes that have a column. The note mentions the others."""
LEADING_COLUMNS = ("submission", "points", "of", "bonus", *map(str, _COUNTED_OUTCOMES), "note")
"""The headers before those of the cases."""
_STUDENT_FIELDS = ("name", "number", "login", "email", "group", "attempt", "late", "time")
_TRAILING_COLUMNS = (
    "total",
    "status",
    "decision",
    *_STUDENT_FIELDS,
    "lecture",
    "to check",
    "in the sheet",
    "how late",
    "members",
    "other files",
)
"""The headers between those of the cases and those of the tasks that are marked by hand."""
_SUFFIXES = (".csv", ".tsv", ".txt", ".xlsx")


class MatchedRows(NamedTuple):
    """The rows of a gradebook, compared with the submissions of a download."""

    by_submission: dict[str, dict[str, str]]
    """It lacks the submissions whose names a spreadsheet has made equal."""
    missing_count: int
    """How many rows are for nobody in the download."""


def write_gradebook(
    path: Path, grades: Sequence[Grade], cases: Sequence[Case], lecture: int
) -> None:
    """Write the gradebook in the format that the suffix of `path` stands for."""
    check_gradebook(path)
    write_rows(path, _build_rows(grades, cases, lecture))


def write_rows(path: Path, rows: Iterable[Sequence[CellValue]]) -> None:
    """Write a table in the format that the suffix of `path` stands for."""
    if is_workbook(path):
        write_workbook(path, rows)
        return

    buffer = io.StringIO()
    separator = "\t" if path.suffix.lower() == ".tsv" else ","
    writer = csv.writer(buffer, delimiter=separator, lineterminator="\n")
    for row in rows:
        writer.writerow(map(_format_cell, row))
    write_table(path, buffer.getvalue())


def check_gradebook(path: Path) -> None:
    """Raise `UsageError` if the suffix of a path stands for a format that cannot be written."""
    check_suffix(path, _SUFFIXES, "--gradebook", "a gradebook must be a .csv, .tsv or .xlsx file")


def is_workbook(path: Path) -> bool:
    """Return whether a gradebook with this path is an Excel workbook."""
    return path.suffix.lower() == ".xlsx"


def write_table(path: Path, text: str) -> None:
    """Write CSV text with a byte order mark, so that spreadsheets read it as UTF-8."""
    write_text(path, text, "utf-8-sig")


def _build_rows(
    grades: Sequence[Grade], cases: Sequence[Case], lecture: int
) -> Iterator[list[CellValue]]:
    case_names = [case.name for case in cases]
    tasks = [mark.task for mark in grades[0].marks] if grades else []
    yield [*LEADING_COLUMNS, *case_names, *_TRAILING_COLUMNS, *tasks]
    for grade in grades:
        # If no case has run, these cells stay empty, so that nobody takes a number for a grade.
        has_run = grade.points is not None
        max_points = grade.most if has_run else None
        outcome_counts = [
            grade.counts.get(outcome, 0) if has_run else None for outcome in _COUNTED_OUTCOMES
        ]
        row: list[CellValue] = [grade.student.submission, grade.points, max_points, grade.bonus]
        row.extend(outcome_counts)
        row.append(join_remarks(grade.note, *describe_unsettled_marks(grade)))
        row.extend(grade.by_case.get(name) for name in case_names)
        row.extend([grade.total, str(grade.status), grade.decision])
        row.extend(getattr(grade.student, field) for field in _STUDENT_FIELDS)
        row.append(lecture)
        row.append(grade.concerns.get(Concern.REVIEW, ""))
        row.append(None if grade.sheet_points == grade.total else grade.sheet_points)
        row.extend([grade.student.delay, "; ".join(grade.student.members)])
        row.append(", ".join(grade.other_files))
        row.extend(mark.points for mark in grade.marks)
        yield row


def _format_cell(value: CellValue) -> str:
    if value is None:
        return ""
    if isinstance(value, str):
        return escape_formula(value)
    return f"{value:g}"


def read_gradebook(path: Path) -> list[dict[str, str]]:
    """Return the rows of a gradebook, even if a spreadsheet program has saved it since.

    There are no rows if the file is missing, cannot be read, or is not a gradebook. Raises
    `UndecodableTable`, because such a file may hold totals that the instructor has typed.
    """
    try:
        rows = read_rows(path) if path.is_file() else []
    except UndecodableTable:
        raise
    except OSError, UsageError:
        return []
    printable_rows = ([replace_unprintable(cell) for cell in row] for row in rows)
    return read_named_rows(printable_rows, "submission")


def check_names_intact(
    path: Path, rows: Sequence[dict[str, str]], submissions: Sequence[str]
) -> None:
    """Raise `UsageError` if a spreadsheet has saved a gradebook without the letters of a name.

    `submissions` are those for which it was written. A total that is typed into a row that no
    longer names its student would go unnoticed.
    """
    cells = [row["submission"] for row in rows]
    all_candidates = match_cells(cells, submissions)
    named = {name for candidates in all_candidates for name in candidates}
    lost_names = [name for name in submissions if name not in named and not name.isascii()]
    unknown_cells = [
        cell for cell, candidates in zip(cells, all_candidates, strict=True) if not candidates
    ]
    if not lost_names or not unknown_cells:
        return
    if is_workbook(path) or path.read_bytes().startswith(codecs.BOM_UTF8):
        return  # It can hold any letter, so the class has changed.
    message = (
        f"{path} was not saved as CSV UTF-8, and has {listed(unknown_cells)} instead of "
        f"{listed(lost_names)}: correct that and save it as CSV UTF-8, or delete the file"
    )
    raise UsageError(replace_unprintable(message))


def match_rows(rows: Sequence[dict[str, str]], submissions: Iterable[str]) -> MatchedRows:
    """Find the submission of each row of a gradebook."""
    all_candidates = match_cells([row["submission"] for row in rows], submissions)
    by_submission = {}
    for candidates, row in zip(all_candidates, rows, strict=True):
        if len(candidates) == 1:
            [submission] = candidates
            by_submission[submission] = row
    return MatchedRows(by_submission, missing_count=all_candidates.count(set()))


def match_cells(cells: Sequence[str], submissions: Iterable[str]) -> list[set[str]]:
    """Return the submissions that each cell may name, although a spreadsheet may have changed it.

    Spreadsheets drop the leading zeros of a student number.
    """
    names = [normalize_cell(replace_unprintable(cell)) for cell in cells]
    name_counts = Counter(names)
    unchanged = {}
    changed = defaultdict(set)
    for submission in submissions:
        cell = normalize_cell(replace_unprintable(submission))
        if name_counts[cell] == 1:
            unchanged[cell] = submission
        else:
            changed[normalize_key(cell)].add(submission)
    return [
        {unchanged[name]} if name in unchanged else changed[normalize_key(name)] for name in names
    ]


def normalize_cell(text: str) -> str:
    """Return a text in a form that is the same after it has been written and read back."""
    return text.lstrip("'").strip()  # A text that looks like a formula gets an apostrophe.
