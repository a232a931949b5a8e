"""The table on a student's page that shows how their total comes about."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from emulators.teaching.grading.grades import POINT_DECIMALS, Grade
from emulators.teaching.grading.reports.html_parts import escape_text
from emulators.teaching.grading.reports.text_report import format_quantity
from emulators.teaching.grading.verdicts.report import Report


class _Line(NamedTuple):
    label: str
    amount: str
    is_sum: bool = False


def format_points(points: float, maximum: float) -> str:
    """Return a text such as ``7 of 11 points``. A lecture with only a bonus has no maximum."""
    if not maximum:
        return format_quantity(points, "point")
    return f"{points:g} of {format_quantity(maximum, 'point')}"


def render_calculation(grade: Grade, report: Report) -> Iterator[str]:
    """Yield the table, and what the markers have said."""
    yield '<table class="card calculation">'
    for line in _list_lines(grade, report):
        start_tag = '<tr class="sum">' if line.is_sum else "<tr>"
        yield f"{start_tag}<td>{escape_text(line.label)}</td><td>{line.amount}</td></tr>"
    yield "</table>"
    if grade.marker_comment:
        yield "<h2>On the tasks that are marked by hand</h2>"
        yield f'<p class="card comment">{escape_text(grade.marker_comment)}</p>'


def _list_lines(grade: Grade, report: Report) -> Iterator[_Line]:
    yield from _list_earned_points(grade, report)

    subtotal = (grade.points or 0) + (grade.bonus or 0)
    for adjustment in grade.adjustments:
        amounts = []
        if adjustment.total is not None:
            subtotal = adjustment.total
            amounts.append(f"instead {subtotal:g}")
        if adjustment.add:
            subtotal += adjustment.add
            amounts.append(_format_change(adjustment.add))
        yield _Line(f"Decided by your instructor: {adjustment.description}", " ".join(amounts))
        if subtotal < 0 and grade.total is not None:
            yield _Line("A total cannot fall below 0", _format_change(-subtotal))
            subtotal = 0
    if grade.total is None or grade.sheet_points is None:
        return

    scale = grade.scale
    if scale is None:
        yield _Line("Total", format_points(grade.total, grade.most), is_sum=True)
        return
    maximum = scale.lecture_maximum
    capped_total = scale.cap(grade.total, grade.deducted)
    if capped_total < grade.total:
        yield _Line("Total before the cap", f"{grade.total:g}", is_sum=True)
        label = f"Points above the assignment's maximum of {maximum:g} do not count"
        if grade.deducted:
            label += ", and do not make up for a deduction"
        yield _Line(label, _format_change(capped_total - grade.total))
    if scale.factor != 1:
        yield _Line(
            "Total in the lecture's points", format_points(capped_total, maximum), is_sum=True
        )
    label = "Total" if scale.factor == 1 else "Total, converted to the assignment's maximum"
    yield _Line(label, format_points(grade.sheet_points, scale.maximum), is_sum=True)


def _list_earned_points(grade: Grade, report: Report) -> Iterator[_Line]:
    if grade.bonus is not None:  # Otherwise the cases have not been graded.
        if report.max_points or not report.max_bonus:
            points = round(report.points - grade.bonus, POINT_DECIMALS)
            yield _Line("Required cases", f"{points:g} of {report.max_points:g}")
        if report.max_bonus:
            yield _Line("Bonus cases", f"{grade.bonus:g} of {report.max_bonus:g}")
    for mark in grade.marks:
        label = f"Task {mark.task.removeprefix('task ')}, marked by hand"
        if mark.points is not None:
            yield _Line(label, f"{mark.points:g} of {mark.max_points:g}")
        elif grade.total is None:
            yield _Line(label, f"? of {mark.max_points:g}")


def _format_change(points: float) -> str:
    return f"{round(points, POINT_DECIMALS):+g}".replace("-", "\N{MINUS SIGN}")
