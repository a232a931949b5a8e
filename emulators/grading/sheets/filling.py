"""Filling a sheet: the cells that grades and comments go into, and what the user should know."""

from __future__ import annotations

import html
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from emulators.base.errors import UsageError
from emulators.base.phrases import listed, replace_unprintable
from emulators.grading.grades import Grade, Student, System
from emulators.grading.sheets.joining import Join, joined
from emulators.grading.sheets.layout import Assignment, Column, Layout, Row
from emulators.grading.sheets.names import folded
from emulators.grading.sheets.suffixes import check_ending, has_ending
from emulators.grading.sheets.table import (
    FORMULA_SIGNS,
    NO_VALUES,
    Table,
    number_in,
    number_text,
    one_line,
    replaced,
)
from emulators.grading.sheets.workbook import Workbook

_EXCUSED = ("ex", "n/a", "exempt", "excused")
_NO_GRADE = ("", "-", "needs grading", "in progress")
_SHOW_HTML = (System.MOODLE, System.BLACKBOARD)
_FRACTION = re.compile(r"[\d.,]*\d([.,])\d{1,5}")
_OVERRIDE = (
    'Moodle keeps a grade or comment that it considers newer, unless you tick "Allow updating '
    'records that have been modified more recently in Moodle than in the spreadsheet".'
)


@dataclass(frozen=True)
class GradeSheet:
    """A table of people that a course system gave out, with a column to fill."""

    path: Path
    table: Table
    columns: Sequence[Column]
    layout: Layout
    assignment: Assignment
    comments: Column | None
    remarks: Sequence[str]

    def check(self, target: Path, scale: bool = False) -> None:
        """Raise the `UsageError` that `filled` or `write` would raise only after the grading."""
        _check_scale(self, scale)
        _check_format(self, target)

    def fill(self, grades: Sequence[Grade], scale: bool = False) -> FilledSheet:
        """Return the sheet with grades in it; with `scale`, they are converted to its maximum."""
        _check_scale(self, scale)
        return FilledSheet(self, grades, scale)

    @property
    def default_target(self) -> Path:
        """The path of the filled copy, unless the user names one."""
        path, endings = self.path, self.table.endings
        ending = path.suffix if has_ending(path, endings) else endings[0]
        return list_default_targets(path)[0].with_suffix(ending)

    @property
    def decimal_sign(self) -> str:
        """The sign that the numbers have, above all the grades; empty if none has one."""
        place = self.assignment.column.place
        for columns in (self.columns[place : place + 2], self.columns[place:]):
            numbers = (_FRACTION.fullmatch(cell) for column in columns for cell in column.values)
            if signs := Counter(n[1] for n in numbers if n and number_in(n[0]) is not None):
                return signs.most_common(1)[0][0]
        return ""


def _check_scale(sheet: GradeSheet, scale: bool) -> None:
    if scale and _maximum(sheet.assignment) is None:
        raise UsageError(f"{sheet.path} has no maximum to scale to: leave out --scale")


def _check_format(sheet: GradeSheet, target: Path) -> None:
    reason = f"the filled sheet has the format of {sheet.path}"
    check_ending(target, sheet.table.endings, "--to", reason)


def _maximum(assignment: Assignment) -> float | None:
    return max(_steps(assignment), default=assignment.maximum)


def _steps(assignment: Assignment) -> dict[float, str]:
    """Return the words of a scale by their numbers."""
    return {n: step.strip() for step in assignment.steps if (n := number_in(step)) is not None}


class FilledSheet:
    """A sheet with grades in it, not yet written.

    `changes` are the grades and comments that it replaces, and `lines` tell how it went.
    `is_complete` says that everybody who has a grade has got it.
    """

    def __init__(self, sheet: GradeSheet, grades: Sequence[Grade], scale: bool) -> None:
        self._sheet, self._scale = sheet, scale
        self._maximum, self._steps = _maximum(sheet.assignment), _steps(sheet.assignment)
        if self._maximum is None and sheet.layout.system is System.MOODLE:  # it drops what is more
            self._maximum = max((grade.most for grade in grades), default=None)
        self._cells: dict[tuple[int, int], str | float] = {}
        self._count = 0
        self._unfilled: dict[str, list[str]] = defaultdict(list)
        self._warnings: dict[str, list[str]] = defaultdict(list)
        self._labels = Counter(row.label for row in sheet.layout.rows)
        self._new_comments: list[str] = []
        self.changes: list[str] = []
        joins = joined([grade.student for grade in grades], sheet.layout)
        pairs = list(zip(grades, joins, strict=True))
        for grade, join in pairs:
            if grade.total is not None:
                self._give(grade, grade.total, join)
        if self._new_comments:
            self.changes.append(f"The comment is replaced for {listed(self._new_comments)}")
        self.changes = [one_line(change) for change in self.changes]
        missing = [grade for grade, join in pairs if not join.rows and not join.doubt]
        self.is_complete = not self._unfilled and all(grade.total is None for grade in missing)
        self.lines = [one_line(line) for line in self._lines(grades, joins, missing)]

    def write(self, path: Path) -> None:
        """Write the sheet, whole or not at all. Raises `UsageError`."""
        _check_format(self._sheet, path)
        content = self._sheet.table.changed(self._cells, self._sheet.decimal_sign)
        with replaced(path) as file:
            file.write(content)

    def _give(self, grade: Grade, total: float, join: Join) -> None:
        if join.doubt:
            self._unfilled[join.doubt].append(_called(grade.student))
            return
        total = self._converted(grade, total)
        for row in join.rows:
            if obstacle := self._obstacle(row, self._capped(total)):
                self._unfilled[obstacle].append(self._label(row))
                continue
            self._count += 1
            self._put_grade(row, total)
            self._put_comment(row, self._comment(grade, self._capped(total)))
            if join.is_by_name:
                self._warnings["Matched by name only"].append(self._label(row))
            if join.is_perhaps_group:
                warning = (
                    "Possibly groups, for which the download names only one member; fill in the "
                    "others"
                )
                self._warnings[warning].append(f"{grade.student.name} ({self._label(row)})")

    def _converted(self, grade: Grade, total: float) -> float:
        """Return a total in the sheet's points. What was deducted is felt in spite of a bonus."""
        if self._maximum is None:
            return total
        factor = self._maximum / grade.most if self._scale and grade.most > 0 else 1
        total = round(total * factor, 2) if self._scale else total
        most = round(max(0, self._maximum - grade.deducted * factor), 2)
        return min(total, most) if grade.deducted else total

    def _comment(self, grade: Grade, points: float) -> str:
        """Return the comment, and what became of the total if the sheet has another number."""
        if not grade.comment or points == grade.total or self._maximum is None:
            return grade.comment
        return f"{grade.comment} Here that is {points:g} of {self._maximum:g}."

    def _capped(self, total: float) -> float:
        points = max(0.0, round(total, 5))
        return points if self._maximum is None else min(points, self._maximum)

    def _obstacle(self, row: Row, points: float) -> str:
        """Return why a row cannot take some points, or an empty text."""
        column = self._sheet.assignment.column
        old = column.cells[row.place]
        if number_in(old) != points and (
            obstacle := self._sheet.table.obstacle(row.place, column.place)
        ):
            return obstacle
        if row.is_locked and number_in(old) != points:
            return "the grade cannot be changed"
        if folded(old) in _EXCUSED:
            return f"the sheet says {old}"
        if self._steps and points not in self._steps:
            return f"the scale has no step {number_text(points)}"
        return ""

    def _put_grade(self, row: Row, total: float) -> None:
        column, points = self._sheet.assignment.column, self._capped(total)
        if points != round(total, 5):
            whose = "lecture" if _maximum(self._sheet.assignment) is None else "sheet"
            limit = "Raised to" if points > total else f"Capped at the {whose}'s maximum of"
            self._warnings[f"{limit} {number_text(points)}"].append(
                f"{self._label(row)} from {number_text(total)}"
            )
        old = column.cells[row.place]
        number = number_in(old)
        if number == points:
            return
        self._cells[row.place, column.place] = self._steps.get(points, points)
        if folded(old) not in _NO_GRADE:
            shown = old if number is None else number_text(number)
            self.changes.append(f"{self._label(row)}: {shown} → {number_text(points)}")

    def _put_comment(self, row: Row, comment: str) -> None:
        column = self._sheet.comments
        if column is None or row.is_locked or not comment.strip():
            return
        is_html = self._sheet.layout.system in _SHOW_HTML
        text = _as_text(comment, is_html, self._sheet.table.encoding)
        old = column.cells[row.place]
        # A system gives out a comment as it was written, or without its markup.
        if "".join(old.split()) in ("".join(form.split()) for form in (text, comment)):
            return
        if obstacle := self._sheet.table.obstacle(row.place, column.place):
            self._warnings[f"No comment, because {obstacle}"].append(self._label(row))
            return
        self._cells[row.place, column.place] = text
        if old:
            self._new_comments.append(self._label(row))

    def _label(self, row: Row) -> str:
        return row.label if self._labels[row.label] == 1 else f"{row.label} (row {row.place + 1})"

    def _lines(
        self, grades: Sequence[Grade], joins: Sequence[Join], missing: Sequence[Grade]
    ) -> Iterable[str]:
        sheet = self._sheet
        taken = {row.place for join in joins for row in join.rows}
        absent = [self._label(row) for row in sheet.layout.rows if row.place not in taken]
        # Whoever needs a grade by hand is named, unless the whole sheet is the wrong one.
        named = ", ".join if taken else listed
        line = f"{self._count} row{'s' * (self._count != 1)} of the worksheet filled"
        sides = {
            "download": named([_called(grade.student) for grade in missing]),
            "worksheet": listed(absent),
        }
        if alone := len(missing) + len(absent):
            line += f"; {alone} {'is' if alone == 1 else 'are'} in only one of the two: "
            line += "; ".join(f"{who} only in the {side}" for side, who in sides.items() if who)
        yield f"{line}."
        if not taken and (missing or sheet.layout.system is System.MOODLE) and grades:
            yield (
                f"No student from the download is in {sheet.path}: is it for a different "
                "assignment?"
            )
        if missing and sheet.table.lacks_values:
            yield f"{sheet.path}: {NO_VALUES}."
        if taken and (lost := [grade for grade in missing if grade.total is not None]):
            yield f"Enter by hand: {', '.join(map(_with_total, lost))}."
        for reason, people in self._unfilled.items():
            yield f"Not filled, because {reason}: {named(people)}."
        for warning, people in self._warnings.items():
            yield f"{warning}: {listed(people)}."
        yield from self._on_maxima({grade.most for grade in grades if grade.total is not None})
        yield from sheet.remarks
        if self.changes and sheet.layout.system is System.MOODLE:
            yield _OVERRIDE
        if isinstance(sheet.table, Workbook) and sheet.layout.system:
            yield f"Save the workbook as CSV before you upload it to {sheet.layout.system}."

    def _on_maxima(self, maxima: set[float]) -> Iterable[str]:
        if self._maximum is None or _maximum(self._sheet.assignment) is None:
            if self._sheet.layout.system:
                yield (
                    "The sheet does not state a maximum: make sure that no grade exceeds the real "
                    "one."
                )
        elif others := sorted(maxima - {self._maximum}):
            ours, theirs = listed(map(number_text, others)), number_text(self._maximum)
            if self._scale:
                yield f"The points are converted from a maximum of {ours} to the sheet's {theirs}."
            else:
                yield (
                    f"The sheet's maximum is {theirs}, the lecture's {ours}. The points are "
                    "written as they are; --scale converts them."
                )


def _called(student: Student) -> str:
    """Return a student's name, with what tells them from a namesake."""
    detail = student.login or student.number or student.email
    return f"{student.name} ({detail})" if student.name and detail else student.submission


def _with_total(grade: Grade) -> str:
    return f"{grade.total:g} for {_called(grade.student)}"


def _as_text(comment: str, is_html: bool, encoding: str) -> str:
    """Return a comment so that neither a spreadsheet nor a web page takes it for more than text."""
    text = replace_unprintable("\n".join(comment.strip().splitlines()))
    is_like_formula = text.startswith(FORMULA_SIGNS)
    if not is_html:
        return "'" * is_like_formula + text.encode(encoding, "replace").decode(encoding)
    # PHP reads a backslash before the closing quotation mark as an escape.
    text = html.escape(text, quote=False).replace("\\", "&#92;").replace("\n", "<br>")
    if is_like_formula:
        text = f"&#{ord(text[0])};{text[1:]}"
    return text.encode(encoding, "xmlcharrefreplace").decode(encoding)


def list_default_targets(sheet: Path) -> list[Path]:
    """Return the paths that the filled copy of a sheet may get, whatever its format is."""
    endings = (sheet.suffix or ".csv", ".csv", ".xlsx", ".xlsm")
    return [sheet.parent / f"{sheet.stem}-filled{ending}" for ending in dict.fromkeys(endings)]
