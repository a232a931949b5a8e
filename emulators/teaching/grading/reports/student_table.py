"""The table of students with which the instructor's page begins.

A click on a header sorts it, and a click on a count in the table of cases shows only those
students. The script for both is ``class_page.js``.
"""

from __future__ import annotations

import unicodedata
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from emulators.teaching.grading.grades import Grade, Student
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.html_parts import escape_text

NO_SUBMISSION = "no submission"
"""The status of a student of the sheet who has no grade, and so no row in the gradebook."""
OUTCOME_CODES = {outcome: str(index) for index, outcome in enumerate(Outcome)}
"""One character for each outcome. A row has one for each case, which keeps a large page small."""


class TableRow(NamedTuple):
    """A student, with the HTML of their name and the `OUTCOME_CODES` of their own submission."""

    student: Student
    link: str
    grade: Grade | None = None
    outcomes: str = ""


def render_student_table(rows: Sequence[TableRow]) -> Iterator[str]:
    """Yield the table, sorted by name. It has only those columns that tell something."""
    grades = [row.grade for row in rows if row.grade]
    has_marks = any(grade.marks for grade in grades)
    has_other_points_in_sheet = any(grade.sheet_points != grade.total for grade in grades)
    headers = ["student", "points"]
    if has_marks:
        headers.append("of these by hand")
    headers += ["bonus", "total"]
    if has_other_points_in_sheet:
        headers.append("in the sheet")
    headers.append("status")

    yield '<h2 id="students">Students</h2>'
    yield '<p id="filter" hidden><span></span> <button>Show all</button></p>'
    yield '<div class="card scroll" tabindex="0"><table id="student-table"><thead><tr>'
    yield "".join(f"<th><button>{header}</button></th>" for header in headers)
    yield "</tr></thead><tbody>"
    for row in sorted(rows, key=_fold_name):
        cells = _render_cells(row)
        html = "".join(cells.get(header, "<td></td>") for header in headers)
        yield f'<tr data-outcomes="{row.outcomes}">{html}</tr>'
    yield "</tbody></table></div>"
    if has_other_points_in_sheet:
        yield (
            "<p><small>The sheet and the reports have the total capped at the sheet's maximum "
            "before any deduction, and converted if you asked for that.</small></p>"
        )


def _fold_name(row: TableRow) -> str:
    """Return a key that sorts a letter with an accent beside the plain one."""
    return unicodedata.normalize("NFKD", row.student.name or row.student.submission).casefold()


def _render_cells(row: TableRow) -> dict[str, str]:
    """Return the cells that a row has, by their headers."""
    grade = row.grade
    remarks = ["; ".join(row.student.members), grade.decision if grade else ""]
    small_print = "".join(f"<small>{escape_text(text)}</small>" for text in remarks if text)
    cells = {"student": f"<td>{row.link}{small_print}</td>"}
    if grade is None:
        return cells | {"status": f'<td class="absent">{NO_SUBMISSION}</td>'}

    numbers = {
        "points": grade.points,
        "of these by hand": None if grade.points is None else grade.marked_points,
        "bonus": grade.bonus,
        "total": grade.total,
        "in the sheet": grade.sheet_points,
    }
    for header, number in numbers.items():
        if number is not None:
            text = f"<b>{number:g}</b>" if header in ("total", "in the sheet") else f"{number:g}"
            cells[header] = f"<td>{text}</td>"
    start_tag = '<td class="unsettled">' if grade.total is None else "<td>"
    return cells | {"status": f"{start_tag}{grade.status}</td>"}
