"""The gradebook as a table with a row for each student: CSV, or a workbook.

Add new columns at the end, because scripts may refer to the existing ones by position.
"""

from __future__ import annotations

import csv
import io
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from emulators.base.errors import UsageError
from emulators.base.spreadsheet_cells import escape_formula
from emulators.base.usage_error import write_text
from emulators.grading.batch.record import GradingRecord
from emulators.grading.cases.case import Case
from emulators.grading.downloads.named_rows import parse_named_rows, read_named_rows
from emulators.grading.gradebook.rows import compute_grade
from emulators.grading.grades import Grade, Student
from emulators.grading.outcome import Outcome
from emulators.grading.sheets import read_workbook, write_workbook
from emulators.grading.sheets.suffixes import check_ending
from emulators.grading.verdicts.report import Report

Cell = str | float | None

_COUNTED = [kind for kind in Outcome if kind not in (Outcome.SUITE_ERROR, Outcome.NOT_ASKED)]
"""Outcomes with a column; the note tells of the others."""
BEFORE_CASES = ("submission", "points", "of", "bonus", *map(str, _COUNTED), "note")
_OF_STUDENT = ("name", "number", "login", "email", "group", "attempt", "late", "time")
_AFTER_CASES = ("total", "status", "decision", *_OF_STUDENT, "lecture")


def write_gradebook(
    path: Path, grades: Iterable[Grade], cases: Sequence[Case], lecture: int
) -> None:
    """Write the gradebook in the format that the ending of its name asks for."""
    check_gradebook(path)
    rows = _rows(grades, cases, lecture)
    if is_workbook(path):
        write_workbook(path, rows)
    else:
        write_table(path, _as_csv(rows, "\t" if path.suffix.lower() == ".tsv" else ","))


def check_gradebook(path: Path) -> None:
    """Raise `UsageError` if the ending of a path asks for a format that cannot be written."""
    endings = (".csv", ".tsv", ".txt", ".xlsx")
    check_ending(path, endings, "--gradebook", "a gradebook must be a .csv, .tsv or .xlsx file")


def is_workbook(path: Path) -> bool:
    """Return whether a gradebook of this name is a workbook."""
    return path.suffix.lower() == ".xlsx"


def format_table(reports: Iterable[tuple[GradingRecord, Report]], cases: list[Case]) -> str:
    """Return the results of some submissions as CSV text."""
    pairs = list(reports)
    grades = (compute_grade(Student(record.name), record, report) for record, report in pairs)
    return _as_csv(_rows(grades, cases, pairs[0][0].lecture if pairs else 0))


def write_table(path: Path, text: str) -> None:
    """Write a CSV file that spreadsheets read as UTF-8."""
    write_text(path, text, "utf-8-sig")


def _rows(grades: Iterable[Grade], cases: Sequence[Case], lecture: int) -> Iterator[list[Cell]]:
    yield [*BEFORE_CASES, *(case.name for case in cases), *_AFTER_CASES]
    for grade in grades:
        has_run = grade.points is not None  # or else nothing that anybody could take for a grade
        yield [
            *(grade.student.submission, grade.points, grade.most if has_run else None, grade.bonus),
            *(grade.counts.get(outcome, 0) if has_run else None for outcome in _COUNTED),
            grade.note,
            *(grade.by_case.get(case.name) for case in cases),
            *(grade.total, str(grade.status), grade.decision),
            *(getattr(grade.student, name) for name in _OF_STUDENT),
            lecture,
        ]


def _as_csv(rows: Iterable[list[Cell]], separator: str = ",") -> str:
    text = io.StringIO()
    writer = csv.writer(text, delimiter=separator, lineterminator="\n")
    writer.writerows(map(_harmless, row) for row in rows)
    return text.getvalue()


def _harmless(cell: Cell) -> str:
    """Return the text of a cell, changed if a spreadsheet could take it for a formula."""
    if not isinstance(cell, str):
        return "" if cell is None else f"{cell:g}"
    return escape_formula(cell)


def read_gradebook(path: Path) -> list[dict[str, str]]:
    """Return the rows of a gradebook, also as a spreadsheet has saved it; none for another file."""
    try:
        if path.is_file() and is_workbook(path):
            return read_named_rows(read_workbook(path), "submission")
        content = path.read_bytes() if path.is_file() else b""
    except (OSError, UsageError):
        return []
    is_wide = content.startswith((b"\xff\xfe", b"\xfe\xff"))
    text = content.decode("utf-16" if is_wide else "utf-8-sig", "replace")
    return parse_named_rows(text, "submission")
