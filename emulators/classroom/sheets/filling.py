"""Fills grades and comments into a sheet, and words the summary of what was and was not filled.

A `GradeSheet` is a sheet as it was read. Filling it gives a `FilledSheet`, which holds the new
cells and the summary. No file is touched until that is written.
"""

from __future__ import annotations

import html
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from statistics import mode

from emulators.base.errors import UsageError
from emulators.base.phrases import listed, replace_unprintable
from emulators.base.usage_error import write_bytes
from emulators.classroom.sheets.joining import RowMatch, match_students
from emulators.classroom.sheets.layout import Assignment, SheetColumn, SheetLayout, StudentRow
from emulators.classroom.sheets.names import fold_text
from emulators.classroom.sheets.suffixes import check_suffix, has_allowed_suffix
from emulators.classroom.sheets.table import (
    FORMULA_SIGNS,
    GRADE_DECIMALS,
    NO_VALUES_MESSAGE,
    Table,
    format_number,
    is_number,
    parse_number,
    sanitize_message,
)
from emulators.classroom.sheets.workbook import WorkbookTable
from emulators.grading.grades import Grade, Student, System

_EXCUSED_TEXTS = ("ex", "n/a", "exempt", "excused")
_UNGRADED_TEXTS = ("", "-", "needs grading", "in progress")
_DECIMAL_NUMBER = re.compile(r"[\d.,]*\d(?P<sign>[.,])\d{1,5}")
_CONVERTED_DECIMALS = 2
"""Points that are converted to the sheet's maximum are rounded to this many decimals."""


@dataclass(frozen=True)
class GradeSheet:
    """A table of students, usually exported by a course system, and the columns to fill in it."""

    path: Path
    table: Table
    columns: Sequence[SheetColumn]
    layout: SheetLayout
    assignment: Assignment
    comment_column: SheetColumn | None
    notes: Sequence[str]
    """Sentences about the sheet that the user should read."""

    def check(self, target: Path, scale: bool = False) -> None:
        """Raise now any `UsageError` that filling and writing would raise only after grading."""
        _check_scaling(self, scale)
        _check_target(self, target)

    def fill(self, grades: Sequence[Grade], scale: bool = False) -> FilledSheet:
        """Return the sheet with grades in it. With `scale`, they are converted to its maximum."""
        _check_scaling(self, scale)
        return FilledSheet(self, grades, scale)

    @property
    def default_target(self) -> Path:
        """The path of the filled copy, unless the user names one."""
        if has_allowed_suffix(self.path, self.table.suffixes):
            suffix = self.path.suffix
        else:
            suffix = self.table.suffixes[0]
        return list_default_targets(self.path)[0].with_suffix(suffix)

    @property
    def decimal_sign(self) -> str:
        """The decimal sign of the sheet's numbers, or an empty string if none has decimals.

        The grades and the column after them decide. Failing that, all later columns do.
        """
        grade_index = self.assignment.column.index
        if sign := _find_decimal_sign(self.columns[grade_index : grade_index + 2]):
            return sign
        return _find_decimal_sign(self.columns[grade_index:])


def list_default_targets(sheet: Path) -> list[Path]:
    """Return the paths that the filled copy of a sheet may get, before its format is known."""
    suffixes = (sheet.suffix or ".csv", ".csv", ".xlsx", ".xlsm")
    return [sheet.parent / f"{sheet.stem}-filled{suffix}" for suffix in dict.fromkeys(suffixes)]


def _find_decimal_sign(columns: Iterable[SheetColumn]) -> str:
    signs = []
    for column in columns:
        for cell in column.values:
            match = _DECIMAL_NUMBER.fullmatch(cell)
            if match and is_number(cell):
                signs.append(match["sign"])
    return mode(signs or [""])


def _check_scaling(sheet: GradeSheet, scale: bool) -> None:
    if scale and sheet.assignment.highest_grade is None:
        raise UsageError(f"{sheet.path} has no maximum to scale to: leave out --scale")


def _check_target(sheet: GradeSheet, target: Path) -> None:
    reason = f"the filled sheet has the format of {sheet.path}"
    check_suffix(target, sheet.table.suffixes, "--to", reason)


class FilledSheet:
    """A sheet with grades and comments in it, which has not been written yet."""

    def __init__(self, sheet: GradeSheet, grades: Sequence[Grade], scale: bool) -> None:
        self._sheet = sheet
        self._grades = grades
        self._is_scaled = scale
        self._scale_steps = sheet.assignment.numeric_steps
        self._sheet_maximum = sheet.assignment.highest_grade
        self._maximum = self._sheet_maximum
        """The limit on the points that are written."""
        if self._maximum is None and sheet.layout.system is System.MOODLE:
            # Moodle drops a grade above its maximum, and the lecture's is our best guess at that.
            self._maximum = max((grade.most for grade in grades), default=None)
        self._label_counts = Counter(row.label for row in sheet.layout.rows)

        # What filling finds out
        self._new_cells: dict[tuple[int, int], str | float] = {}
        self._filled_count = 0
        self._matched_rows: set[int] = set()
        self._grades_without_row: list[Grade] = []
        self._changes: list[str] = []
        self._labels_with_replaced_comment: list[str] = []
        self._unfilled_by_reason: dict[str, list[str]] = defaultdict(list)
        self._labels_by_warning: dict[str, list[str]] = defaultdict(list)
        self._fill()
        if labels := self._labels_with_replaced_comment:
            self._changes.append(f"The comment is replaced for {listed(labels)}")

        self.changes = [sanitize_message(line) for line in self._changes]
        """Lines about the grades and comments that the sheet had, and that are replaced."""
        self.lines = [sanitize_message(line) for line in self._summarize()]
        """Lines that tell the user how filling went."""
        has_lost_grade = any(grade.total is not None for grade in self._grades_without_row)
        self.is_complete = not self._unfilled_by_reason and not has_lost_grade
        """Whether every grade has found its place in the sheet."""

    def write(self, path: Path) -> None:
        """Write the sheet, completely or not at all. Raises `UsageError`."""
        sheet = self._sheet
        _check_target(sheet, path)
        content = sheet.table.encode_with_changes(self._new_cells, sheet.decimal_sign)
        write_bytes(path, content)

    # -- filling

    def _fill(self) -> None:
        """Match the students to their rows, and enter each grade whose match is certain."""
        students = [grade.student for grade in self._grades]
        matches = match_students(students, self._sheet.layout)
        for grade, match in zip(self._grades, matches, strict=True):
            self._matched_rows.update(row.index for row in match.rows)
            if not match.rows and not match.doubt:
                self._grades_without_row.append(grade)
            if grade.total is None:
                continue
            if match.doubt:
                self._unfilled_by_reason[match.doubt].append(_describe_student(grade.student))
            else:
                self._fill_rows(grade, self._convert(grade, grade.total), match)

    def _fill_rows(self, grade: Grade, total: float, match: RowMatch) -> None:
        """Enter a grade in each row of its match. `total` is already in the sheet's points."""
        points = max(0.0, round(total, GRADE_DECIMALS))  # Course systems round like this.
        if self._maximum is not None:
            points = min(points, self._maximum)

        for row in match.rows:
            label = self._format_label(row)
            if obstacle := self._find_obstacle(row, points):
                self._unfilled_by_reason[obstacle].append(label)
                continue
            self._filled_count += 1
            if points != round(total, GRADE_DECIMALS):
                self._warn_of_clamping(label, total, points)
            self._enter_points(row, points)
            self._enter_comment(row, self._compose_comment(grade, points))
            if match.is_by_name:
                self._labels_by_warning["Matched by name only"].append(label)
            if match.is_perhaps_group:
                warning = (
                    "Possibly groups, for which the download names only one member; fill in the "
                    "others"
                )
                self._labels_by_warning[warning].append(f"{grade.student.name} ({label})")

    def _convert(self, grade: Grade, total: float) -> float:
        """Convert a student's total to the sheet's points, scaling it if that was asked for."""
        if self._maximum is None:
            return total
        factor = 1.0
        if self._is_scaled:
            if grade.most > 0:
                factor = self._maximum / grade.most
            total = round(total * factor, _CONVERTED_DECIMALS)
        if not grade.deducted:
            return total
        # Bonus points above the maximum are cut off, and must not make up for a deduction.
        reduced_maximum = max(0, self._maximum - grade.deducted * factor)
        return min(total, round(reduced_maximum, _CONVERTED_DECIMALS))

    def _warn_of_clamping(self, label: str, total: float, points: float) -> None:
        if points > total:
            warning = f"Raised to {format_number(points)}"
        else:
            source = "lecture" if self._sheet_maximum is None else "sheet"
            warning = f"Capped at the {source}'s maximum of {format_number(points)}"
        self._labels_by_warning[warning].append(f"{label} from {format_number(total)}")

    def _find_obstacle(self, row: StudentRow, points: float) -> str | None:
        """Return why a row cannot take these points, if it cannot."""
        column = self._sheet.assignment.column
        old_text = column.cells[row.index]
        # A cell that cannot be changed is no obstacle if it has the right points already.
        if parse_number(old_text) != points:
            if obstacle := self._sheet.table.find_obstacle(row.index, column.index):
                return obstacle
            if row.is_locked:
                return "the grade cannot be changed"
        if fold_text(old_text) in _EXCUSED_TEXTS:
            return f"the sheet says {old_text}"
        if self._scale_steps and points not in self._scale_steps:
            return f"the scale has no step {format_number(points)}"
        return None

    def _enter_points(self, row: StudentRow, points: float) -> None:
        column = self._sheet.assignment.column
        old_text = column.cells[row.index]
        old_points = parse_number(old_text)
        if old_points == points:
            return
        self._new_cells[row.index, column.index] = self._scale_steps.get(points, points)
        if fold_text(old_text) not in _UNGRADED_TEXTS:
            old_grade = old_text if old_points is None else format_number(old_points)
            change = f"{self._format_label(row)}: {old_grade} → {format_number(points)}"
            self._changes.append(change)

    def _compose_comment(self, grade: Grade, points: float) -> str:
        """Return a grade's comment. If the sheet gets other points than the total, it says so."""
        if not grade.comment or points == grade.total or self._maximum is None:
            return grade.comment
        return f"{grade.comment} Your grade for this assignment is {points:g} of {self._maximum:g}."

    def _enter_comment(self, row: StudentRow, comment: str) -> None:
        sheet = self._sheet
        column = sheet.comment_column
        if column is None or row.is_locked or not comment.strip():
            return
        if sheet.layout.system in (System.MOODLE, System.BLACKBOARD):
            new_text = _escape_html_comment(comment, sheet.table.encoding)
        else:
            new_text = _escape_plain_comment(comment, sheet.table.encoding)

        # A system exports a comment either as it was uploaded, or without its markup.
        old_text = column.cells[row.index]
        if _remove_spaces(old_text) in (_remove_spaces(new_text), _remove_spaces(comment)):
            return
        label = self._format_label(row)
        if obstacle := sheet.table.find_obstacle(row.index, column.index):
            self._labels_by_warning[f"No comment, because {obstacle}"].append(label)
            return
        self._new_cells[row.index, column.index] = new_text
        if old_text:
            self._labels_with_replaced_comment.append(label)

    def _format_label(self, row: StudentRow) -> str:
        """Return how messages refer to a row. A name that occurs twice gets the row's number."""
        if self._label_counts[row.label] == 1:
            return row.label
        return f"{row.label} (row {row.index + 1})"

    # -- the summary

    def _summarize(self) -> Iterator[str]:
        sheet = self._sheet
        system = sheet.layout.system
        yield self._describe_counts()
        yield from self._describe_missing_rows()
        for reason, labels in self._unfilled_by_reason.items():
            yield f"Not filled, because {reason}: {self._join_unfilled_names(labels)}."
        for warning, labels in self._labels_by_warning.items():
            yield f"{warning}: {listed(labels)}."
        yield from self._describe_maximum()
        yield from sheet.notes
        if system is System.MOODLE and self.changes:
            yield (
                'Moodle keeps a grade or comment that it considers newer, unless you tick "Allow '
                "updating records that have been modified more recently in Moodle than in the "
                'spreadsheet".'
            )
        if system is System.CANVAS:
            yield (
                "Canvas imports every column, so an old sheet undoes newer grades, also of other "
                f"assignments. If any were entered since you exported {sheet.path}, fill a fresh "
                "export."
            )
        if system is not None and isinstance(sheet.table, WorkbookTable):
            yield f"Save the workbook as CSV before you upload it to {system}."

    def _describe_counts(self) -> str:
        noun = "row" if self._filled_count == 1 else "rows"
        sentences = [f"{self._filled_count} {noun} of the worksheet filled."]
        download_only = [_describe_student(grade.student) for grade in self._grades_without_row]
        sheet_only = [
            self._format_label(row)
            for row in self._sheet.layout.rows
            if row.index not in self._matched_rows
        ]
        if download_only:
            names = self._join_unfilled_names(download_only)
            sentences.append(f"In the download, but not in the worksheet: {names}.")
        if sheet_only:
            sentences.append(f"In the worksheet, but not in the download: {listed(sheet_only)}.")
        return " ".join(sentences)

    def _join_unfilled_names(self, names: Sequence[str]) -> str:
        """Name everybody who needs a grade by hand, or only a few if the whole sheet is wrong."""
        return ", ".join(names) if self._matched_rows else listed(names)

    def _describe_missing_rows(self) -> Iterator[str]:
        """Yield possible reasons why students have no row, and the grades to enter by hand."""
        sheet = self._sheet
        has_missing_rows = bool(self._grades_without_row)
        # A sheet for another assignment usually leaves students without a row. Moodle renumbers the
        # participants for each assignment, so there a student's number may instead lead to somebody
        # else's row. Such a student is not matched, but does not count as missing either.
        may_be_wrong_sheet = has_missing_rows or sheet.layout.system is System.MOODLE
        if self._grades and not self._matched_rows and may_be_wrong_sheet:
            yield (
                f"No student from the download is in {sheet.path}: is it for a different "
                "assignment?"
            )
        if has_missing_rows and sheet.table.lacks_values:
            yield f"{sheet.path}: {NO_VALUES_MESSAGE}."

        manual_entries = [
            f"{grade.total:g} for {_describe_student(grade.student)}"
            for grade in self._grades_without_row
            if grade.total is not None
        ]
        if self._matched_rows and manual_entries:
            yield f"Enter by hand: {', '.join(manual_entries)}."

    def _describe_maximum(self) -> Iterator[str]:
        if self._sheet_maximum is None:
            if self._sheet.layout.system is not None:
                yield (
                    "The sheet does not state a maximum: make sure that no grade exceeds the real "
                    "one."
                )
            return
        lecture_maxima = {grade.most for grade in self._grades if grade.total is not None}
        lecture_maxima.discard(self._sheet_maximum)
        if not lecture_maxima:
            return
        lecture_maximum = listed(format_number(maximum) for maximum in sorted(lecture_maxima))
        sheet_maximum = format_number(self._sheet_maximum)
        if self._is_scaled:
            yield (
                f"The points are converted from a maximum of {lecture_maximum} to the sheet's "
                f"{sheet_maximum}."
            )
        else:
            yield (
                f"The sheet's maximum is {sheet_maximum}, the lecture's {lecture_maximum}. The "
                "points are written as they are; --scale converts them."
            )


def _describe_student(student: Student) -> str:
    """Return a student's name with an identifier that tells them from a namesake."""
    identifier = student.login or student.number or student.email
    if student.name and identifier:
        return f"{student.name} ({identifier})"
    return student.submission


def _remove_spaces(text: str) -> str:
    return "".join(text.split())


def _escape_plain_comment(comment: str, encoding: str) -> str:
    """Return a comment as a cell in the given encoding that no spreadsheet takes for a formula."""
    text = _clean_comment(comment)
    if text.startswith(FORMULA_SIGNS):
        text = f"'{text}"
    return text.encode(encoding, "replace").decode(encoding)


def _escape_html_comment(comment: str, encoding: str) -> str:
    """Return a comment as HTML in the given encoding that is neither markup nor a formula."""
    text = html.escape(_clean_comment(comment), quote=False)
    # PHP reads a backslash before the closing quotation mark of a cell as an escape.
    text = text.replace("\\", "&#92;").replace("\n", "<br>")
    if text.startswith(FORMULA_SIGNS):
        text = f"&#{ord(text[0])};{text[1:]}"
    return text.encode(encoding, "xmlcharrefreplace").decode(encoding)


def _clean_comment(comment: str) -> str:
    lines = comment.strip().splitlines()
    return replace_unprintable("\n".join(lines))
