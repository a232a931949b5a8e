"""Reads a grade sheet: detects its format and its system, and chooses the columns to fill."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import lru_cache, partial
from itertools import islice
from pathlib import Path

from emulators.support.base.errors import UsageError
from emulators.support.base.input_limits import check_limit, read_bytes
from emulators.support.bootstrap.file_locations import format_command_line
from emulators.teaching.classroom.sheets.delimited import DelimitedTable
from emulators.teaching.classroom.sheets.filling import GradeSheet
from emulators.teaching.classroom.sheets.layout import (
    Assignment,
    SheetColumn,
    SheetLayout,
    find_columns,
)
from emulators.teaching.classroom.sheets.moodle import detect_moodle_layout
from emulators.teaching.classroom.sheets.names import fold_text, split_name
from emulators.teaching.classroom.sheets.systems import (
    detect_blackboard_layout,
    detect_brightspace_layout,
    detect_canvas_layout,
    guess_layout,
)
from emulators.teaching.classroom.sheets.table import (
    MAX_CELLS,
    MAX_SHEET_BYTES,
    NO_VALUES_MESSAGE,
    Table,
    is_number,
    sanitize_message,
)
from emulators.teaching.classroom.sheets.workbook import WorkbookTable
from emulators.teaching.grading.grades import Student, System

_NO_COLUMN = "none"
"""The value of ``--comment-column`` that turns comments off."""
_HEADER_SAMPLE_ROWS = 20


def read_sheet(
    path: Path,
    grade_column: str = "",
    comment_column: str = "",
    title: str = "",
    students: Sequence[Student] | None = None,
) -> GradeSheet:
    """Read a grade sheet. Raises one `UsageError` with everything that the user has to decide.

    `grade_column` and `comment_column` are the headers that the user has chosen, if any. Otherwise,
    of several assignments, the one with the lecture's `title` in its name is taken. The `students`
    of the download help to recognize a Moodle worksheet in an unknown language.
    """
    table = read_table(path)
    try:
        header_row, columns = split_into_columns(table)
    except UsageError:
        if table.lacks_values:
            raise UsageError(f"{table.label}: {NO_VALUES_MESSAGE}") from None
        raise
    fits_download = partial(_fits_moodle_download, students=students, grade_column=grade_column)
    columns_to_fill = find_columns(columns, fold_text(grade_column), fold_text(comment_column))
    layout = (
        detect_blackboard_layout(columns)
        or detect_canvas_layout(columns)
        or detect_moodle_layout(columns, fits_download)
        or detect_brightspace_layout(columns)
        or guess_layout(columns, columns_to_fill)
    )

    chooser = _ColumnChooser(columns, layout)
    assignment = chooser.choose_assignment(grade_column, title)
    comments = chooser.choose_comment_column(comment_column)
    problems = chooser.problems
    if assignment and assignment.column == comments:
        problems.append("grade and comment need a column each")
    if not layout.rows:
        no_students = "no column has names, logins or addresses: add one"
        problems.append(NO_VALUES_MESSAGE if table.lacks_values else no_students)
    if problems or assignment is None:
        raise UsageError(sanitize_message(f"{table.label}: {'. Also, '.join(problems)}"))
    return GradeSheet(path, table, header_row, columns, layout, assignment, comments, chooser.notes)


def read_table(path: Path) -> Table:
    """Read a workbook or a text file. Raises `UsageError`."""
    return _parse_table(path, read_bytes(path, "sheet", MAX_SHEET_BYTES))


def read_rows(path: Path) -> Sequence[Sequence[str]]:
    """Like `read_table`, for a table that is read often and never written back."""
    return _parse_rows(path, read_bytes(path, "sheet", MAX_SHEET_BYTES))


@lru_cache(maxsize=2)
def _parse_rows(path: Path, content: bytes) -> Sequence[Sequence[str]]:
    return _parse_table(path, content).rows


def _parse_table(path: Path, content: bytes) -> Table:
    """The content decides the format, because a suffix may mislead."""
    if content.startswith(b"PK\3\4"):  # A workbook is a zip archive.
        return WorkbookTable(path, content)
    return DelimitedTable(path, content)


def _fits_moodle_download(
    sheet_numbers: set[str], students: Sequence[Student] | None, grade_column: str
) -> bool:
    """Return whether a table with these participant numbers may be the download's worksheet."""
    if students is None:
        return True
    download_numbers = {student.number for student in students if student.system is System.MOODLE}
    if not download_numbers:
        return False
    if not grade_column:
        # Only a worksheet works without a named column. Its numbers need not match, because
        # groups have other numbers than their members.
        return True
    return len(download_numbers & sheet_numbers) >= len(download_numbers) / 2


# -- from rows to columns


def split_into_columns(
    table: Table, is_header: Callable[[Sequence[str]], bool] = lambda row: False
) -> tuple[int, list[SheetColumn]]:
    """Return the index of a table's header, and its columns without empty rows and titles.

    The header is the first row that `is_header`. Without one, the shape of the table decides.
    """
    rows = _trim_rows(table.rows)
    known_headers = (index for index, row in rows.items() if is_header(row))
    header_index = next(known_headers, _find_header_index(rows))
    body = {index: row for index, row in rows.items() if index > header_index}
    if not body or len(rows[header_index]) < 2:
        raise UsageError(f"{table.label} is not a table with a header and a row for each student")
    headers = rows[header_index]
    check_limit(len(headers) * len(body), MAX_CELLS, f"cells in {table.label}")

    for index, row in body.items():
        if any(row[len(headers) :]):
            raise UsageError(
                f"{table.label}, row {index + 1} has more cells than the header: give each column "
                "a header, or download the sheet again"
            )
        row.extend([""] * (len(headers) - len(row)))

    columns = []
    for column_index, header in enumerate(headers):
        cells = {row_index: row[column_index] for row_index, row in body.items()}
        columns.append(SheetColumn(column_index, header, cells))
    return header_index, columns


def _trim_rows(rows: Sequence[Sequence[str]]) -> dict[int, list[str]]:
    """Return the rows that are not empty by their index, stripped and cut to the used columns."""
    used_rows = {index: row for index, row in enumerate(rows) if "".join(row).strip()}
    width = max((_measure_used_width(row) for row in used_rows.values()), default=0)
    return {index: [cell.strip() for cell in row[:width]] for index, row in used_rows.items()}


def _measure_used_width(row: Sequence[str]) -> int:
    width = len(row)
    while width > 0 and not row[width - 1].strip():
        width -= 1
    return width


def _find_header_index(rows: Mapping[int, list[str]]) -> int:
    """Return the index of the header: the first row that is over half as full as the fullest."""
    sample_rows = islice(rows.items(), _HEADER_SAMPLE_ROWS)
    value_counts = {index: len(row) - row.count("") for index, row in sample_rows}
    max_count = max(value_counts.values(), default=0)
    for index, count in value_counts.items():
        if count > max_count / 2:
            return index
    return 0


# -- the columns to fill


class _ColumnChooser:
    """Chooses the columns for grades and comments, and collects all problems on the way."""

    def __init__(self, columns: Sequence[SheetColumn], layout: SheetLayout) -> None:
        self.problems: list[str] = []
        """What the user has to decide or fix before the sheet can be filled."""
        self.notes = list(layout.notes)
        """What the user should know about the sheet, and about choices made for them."""
        self._layout = layout
        self._columns = columns
        self._writable_columns = [
            column for column in columns if column.header and column not in layout.reserved_columns
        ]

    def choose_assignment(self, requested_name: str, lecture_title: str) -> Assignment | None:
        """Return the assignment that gets the grades, or None if there is no clear choice."""
        if requested_name:
            assignment = self._find_named_assignment(requested_name)
        else:
            assignment = self._find_default_assignment(lecture_title)
        if assignment is not None:
            self._check_takes_points(assignment)
        return assignment

    def _find_named_assignment(self, name: str) -> Assignment | None:
        """Return the assignment whose header or title the user gave with ``--grade-column``."""
        layout = self._layout
        assignments_by_column = {assignment.column: assignment for assignment in layout.assignments}
        matches = self._find_by_header(name)
        if not matches:
            matches = [
                assignment.column
                for assignment in layout.assignments
                if fold_text(assignment.title) == fold_text(name)
            ]
        column = self._accept_match("--grade-column", name, matches, list(assignments_by_column))
        if column is None:
            return None
        if column in assignments_by_column:
            return assignments_by_column[column]
        return Assignment(column, column.header, layout.maximum, layout.scale_steps)

    def _find_default_assignment(self, lecture_title: str) -> Assignment | None:
        assignments = self._layout.assignments
        if len(assignments) == 1:
            candidates = assignments
            reason = "the only assignment"
        else:
            candidates = [item for item in assignments if _has_words(item.title, lecture_title)]
            reason = f'the only assignment with "{lecture_title}" in its name'
        if len(candidates) != 1:
            assignment_columns = [assignment.column for assignment in assignments]
            if choices := _quote_headers(assignment_columns or self._writable_columns):
                problem = f"which column is for the grade? Use --grade-column with one of {choices}"
            else:
                problem = "no column can take the grade: add one, and name it with --grade-column"
            self.problems.append(problem)
            return None

        [assignment] = candidates
        if self._layout.system is not System.MOODLE:  # a worksheet is always for one assignment
            self.notes.append(f"The grades are in {_quote_header(assignment.column)}, {reason}.")
        return assignment

    def _check_takes_points(self, assignment: Assignment) -> None:
        header = _quote_header(assignment.column)
        if not all(is_number(step) for step in assignment.scale_steps):
            steps = ", ".join(assignment.scale_steps)
            self.problems.append(
                f"{header} takes the values of a scale ({steps}), not points: set the assignment's "
                "grade type to points, and download the sheet again"
            )
        elif assignment.maximum is not None and assignment.maximum <= 0:
            self.problems.append(
                f"{header} does not take points: give the assignment a maximum, and download the "
                "sheet again"
            )

    def choose_comment_column(self, requested_name: str) -> SheetColumn | None:
        """Return the column that gets the comments, or None if there is none or it is unclear."""
        candidates = self._layout.comment_columns
        if fold_text(requested_name) == _NO_COLUMN:
            return None
        if requested_name:
            matches = self._find_by_header(requested_name)
            return self._accept_match("--comment-column", requested_name, matches, candidates)
        if self._layout.is_sure_of_comments:
            return candidates[0] if candidates else None
        self.problems.append(
            "which column is for the comment? Use --comment-column with one of "
            f"{_quote_headers(candidates)}, or {_NO_COLUMN}"
        )
        return None

    def _find_by_header(self, name: str) -> list[SheetColumn]:
        exact_matches = [column for column in self._columns if column.header == name]
        return exact_matches or find_columns(self._columns, fold_text(name))

    def _accept_match(
        self,
        option: str,
        name: str,
        matches: Sequence[SheetColumn],
        suggestions: Sequence[SheetColumn],
    ) -> SheetColumn | None:
        """Return the column that matches the `name` given to an option, if it is one and writable.

        Otherwise, record a problem that lists the `suggestions`, or else all writable columns.
        """
        if not matches:
            problem = f'there is no column "{name}"'
        elif len(matches) > 1:
            problem = f'{len(matches)} columns are called "{name}"'
        elif matches[0] not in self._writable_columns:
            problem = f'"{name}" must stay as it is'
        else:
            return matches[0]

        choices = _quote_headers(suggestions or self._writable_columns)
        advice = f"use {option} with one of {choices}" if choices else f"add one ({option})"
        self.problems.append(f"{problem}: {advice}")
        return None


def _has_words(text: str, phrase: str) -> bool:
    """Return whether a text contains a phrase as whole words, ignoring case and punctuation."""
    text_words = " ".join(split_name(text))
    phrase_words = " ".join(split_name(phrase))
    return f" {phrase_words} " in f" {text_words} "


def _quote_header(column: SheetColumn) -> str:
    """Return a column's header in quotes, so that the user can paste it into a shell."""
    header = " ".join(column.header.split())
    if re.search(r'["$`!\\]', header):  # A shell interprets these even in double quotes.
        return format_command_line([header])
    return f'"{header}"'


def _quote_headers(columns: Iterable[SheetColumn]) -> str:
    return ", ".join(_quote_header(column) for column in columns)
