"""Reading a sheet: its format, its system, and which columns take the grade and the comment."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import partial
from pathlib import Path

from emulators.base.errors import UsageError
from emulators.base.input_limits import check_limit, read_bytes
from emulators.bootstrap.file_locations import format_command_line
from emulators.grading.grades import Student, System
from emulators.grading.sheets.delimited import Delimited
from emulators.grading.sheets.filling import GradeSheet
from emulators.grading.sheets.layout import Assignment, Column, Layout, headed
from emulators.grading.sheets.moodle import moodle_layout
from emulators.grading.sheets.names import folded, words
from emulators.grading.sheets.systems import (
    any_layout,
    blackboard_layout,
    brightspace_layout,
    canvas_layout,
)
from emulators.grading.sheets.table import (
    MOST_CELLS,
    NO_VALUES,
    SHEET_BYTES,
    Table,
    number_in,
    one_line,
)
from emulators.grading.sheets.workbook import Workbook

_FOR_SHELLS = re.compile(r'["$`!\\]')
"""Characters that have a meaning between double quotes."""
_NO_COLUMN = "none"
_NOBODY = "no column has names, logins or addresses: add one"
_ROWS_TO_TELL_HEADER = 20


def read_sheet(
    path: Path,
    grade_column: str = "",
    comment_column: str = "",
    title: str = "",
    students: Sequence[Student] | None = None,
) -> GradeSheet:
    """Return the sheet in a file. Raises one `UsageError` with all that the user has to decide.

    Of several assignments, that is taken whose name has the `title` in it. The `students` of the
    download help to tell a worksheet of Moodle in an unknown language from any other table.
    """
    content = read_bytes(path, "sheet", SHEET_BYTES)
    table: Table = (Workbook if content.startswith(b"PK\3\4") else Delimited)(path, content)
    try:
        columns = _columns(table.where, table.rows)
    except UsageError as error:
        raise UsageError(f"{table.where}: {NO_VALUES}") if table.lacks_values else error from None
    of_moodle = partial(moodle_layout, fits=partial(_fit, students, bool(grade_column)))
    layouts = (blackboard_layout, canvas_layout, of_moodle, brightspace_layout)
    layout = next(filter(None, (recognised(columns) for recognised in layouts)), None)
    if layout is None:
        layout = any_layout(columns, headed(columns, folded(grade_column), folded(comment_column)))
    choice = _Choice(columns, layout)
    assignment = choice.assignment(grade_column, title)
    comments = choice.comments(comment_column)
    if assignment and assignment.column == comments:
        choice.questions.append("grade and comment need a column each")
    if not layout.rows:
        choice.questions.append(NO_VALUES if table.lacks_values else _NOBODY)
    if choice.questions or assignment is None:
        raise UsageError(one_line(f"{table.where}: {'. Also, '.join(choice.questions)}"))
    return GradeSheet(path, table, columns, layout, assignment, comments, choice.remarks)


def _fit(students: Sequence[Student] | None, names_column: bool, numbers: set[str]) -> bool:
    """Return whether a table with some numbers may be the worksheet of a download from Moodle.

    Groups have other numbers than their members; but a worksheet needs no named column.
    """
    if students is None:
        return True
    own = {student.number for student in students if student.system is System.MOODLE}
    return bool(own) and (not names_column or 2 * len(own & numbers) >= len(own))


def _columns(where: str, rows: Sequence[Sequence[str]]) -> list[Column]:
    """Return the columns of a table, without empty rows and the titles above its header."""
    filled = {place: row for place, row in enumerate(rows) if row and "".join(row).strip()}
    width = max(map(_width, filled.values()), default=0)
    used = {place: [cell.strip() for cell in row[:width]] for place, row in filled.items()}
    counts = {place: sum(map(bool, used[place])) for place in list(used)[:_ROWS_TO_TELL_HEADER]}
    top = next((place for place in counts if 2 * counts[place] > max(counts.values())), 0)
    below = {place: row for place, row in used.items() if place > top}
    if not below or len(used[top]) < 2:
        raise UsageError(f"{where} is not a table with a header and a row for each student")
    header = used[top]
    check_limit(len(header) * len(below), MOST_CELLS, f"cells in {where}")
    for place, row in below.items():
        if any(row[len(header) :]):
            raise UsageError(
                f"{where}, row {place + 1} has more cells than the header: give each column a "
                "header, or download the sheet again"
            )
        row.extend([""] * (len(header) - len(row)))
    return [
        Column(index, header[index], {place: row[index] for place, row in below.items()})
        for index in range(len(header))
    ]


def _width(row: Sequence[str]) -> int:
    """Return the number of cells in a row, without the empty ones at its end."""
    return len(row) - next(empty for empty, cell in enumerate(reversed(row)) if cell.strip())


class _Choice:
    """The choice of columns, with the `questions` that it leaves open and `remarks` on it."""

    def __init__(self, columns: Sequence[Column], layout: Layout) -> None:
        self._layout = layout
        self._columns = columns
        self._free = [c for c in columns if c.header and c not in layout.reserved]
        self.questions: list[str] = []
        self.remarks = list(layout.remarks)

    def assignment(self, name: str, title: str) -> Assignment | None:
        """Return the column for the grades."""
        assignment = self._named_assignment(name) if name else self._own_assignment(title)
        if assignment is None:
            return None
        header = _quoted([assignment.column])
        if any(number_in(step) is None for step in assignment.steps):
            self.questions.append(
                f"{header} takes the values of a scale ({', '.join(assignment.steps)}), not "
                "points: set the assignment's grade type to points, and download the sheet again"
            )
        elif assignment.maximum is not None and assignment.maximum <= 0:
            self.questions.append(
                f"{header} does not take points: give the assignment a maximum, and download the "
                "sheet again"
            )
        return assignment

    def _named_assignment(self, name: str) -> Assignment | None:
        layout = self._layout
        titled = [a.column for a in layout.assignments if folded(a.title) == folded(name)]
        offered = [assignment.column for assignment in layout.assignments]
        column = self._named("--grade-column", name, offered or self._free, titled)
        if column is None:
            return None
        if column in offered:
            return layout.assignments[offered.index(column)]
        return Assignment(column, column.header, layout.maximum, layout.steps)

    def _own_assignment(self, title: str) -> Assignment | None:
        assignments = self._layout.assignments
        wanted = f" {' '.join(words(title))} "
        titled = [a for a in assignments if wanted in f" {' '.join(words(a.title))} "]
        if len(assignments) == 1 or len(titled) == 1:
            assignment = (titled or assignments)[0]
            if self._layout.system is not System.MOODLE:
                why = "the only assignment" + f' with "{title}" in its name' * (
                    len(assignments) > 1
                )
                self.remarks.append(f"The grades are in {_quoted([assignment.column])}, {why}.")
            return assignment
        offered = _quoted([assignment.column for assignment in assignments] or self._free)
        self.questions.append(
            f"which column is for the grade? Use --grade-column with one of {offered}"
            if offered
            else "no column can take the grade: add one, and name it with --grade-column"
        )
        return None

    def comments(self, name: str) -> Column | None:
        """Return the column for the comments, if there is one."""
        offered = self._layout.comments
        if folded(name) == _NO_COLUMN:
            return None
        if name:
            return self._named("--comment-column", name, offered or self._free)
        if self._layout.is_sure_of_comments:
            return offered[0] if offered else None
        self.questions.append(
            "which column is for the comment? Use --comment-column with one of "
            f"{_quoted(offered)}, or {_NO_COLUMN}"
        )
        return None

    def _named(
        self, option: str, name: str, offered: Sequence[Column], titled: Sequence[Column] = ()
    ) -> Column | None:
        exact = [column for column in self._columns if column.header == name]
        found = exact or headed(self._columns, folded(name)) or titled
        if len(found) == 1 and found[0] in self._free:
            return found[0]
        if len(found) > 1:
            problem = f'{len(found)} columns are called "{name}"'
        else:
            problem = f'"{name}" must stay as it is' if found else f'there is no column "{name}"'
        advice = (
            f"use {option} with one of {_quoted(offered)}" if offered else f"add one ({option})"
        )
        self.questions.append(f"{problem}: {advice}")
        return None


def _quoted(columns: Iterable[Column]) -> str:
    """Return headers as a shell takes them."""
    headers = (" ".join(column.header.split()) for column in columns)
    return ", ".join(
        format_command_line([h]) if _FOR_SHELLS.search(h) else f'"{h}"' for h in headers
    )
