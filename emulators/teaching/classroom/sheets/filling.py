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

from emulators.support.base.errors import UsageError
from emulators.support.base.phrases import listed, replace_unprintable
from emulators.support.base.usage_error import write_bytes
from emulators.teaching.classroom.sheets.joining import RowMatch
from emulators.teaching.classroom.sheets.layout import (
    Assignment,
    SheetColumn,
    SheetLayout,
    StudentRow,
)
from emulators.teaching.classroom.sheets.names import fold_text
from emulators.teaching.classroom.sheets.suffixes import check_suffix, has_allowed_suffix
from emulators.teaching.classroom.sheets.table import (
    FORMULA_SIGNS,
    GRADE_DECIMALS,
    NO_VALUES_MESSAGE,
    Table,
    format_number,
    is_number,
    parse_number,
    sanitize_message,
)
from emulators.teaching.classroom.sheets.workbook import WorkbookTable
from emulators.teaching.grading.grades import Grade, SheetScale, Student, System

_EXCUSED_TEXTS = ("ex", "n/a", "exempt", "excused")
_UNGRADED_TEXTS = ("", "-", "needs grading", "in progress")
_DECIMAL_NUMBER = re.compile(r"[\d.,]*\d(?P<sign>[.,])\d{1,5}")


@dataclass(frozen=True)
class GradeSheet:
    """A table of students, usually exported by a course system, and the columns to fill in it."""

    path: Path
    table: Table
    header_row: int
    columns: Sequence[SheetColumn]
    layout: SheetLayout
    assignment: Assignment
    comment_column: SheetColumn | None
    notes: Sequence[str]
    """Sentences about the sheet that the user should read."""

    def choose_factor(self, max_points: float, max_bonus: float, scale: bool | None) -> float:
        """Return the factor that converts a lecture's points to the sheet's.

        `scale` is whether the user wants them converted. If it is None, the sheet's maximum must
        leave no doubt. Raises `UsageError` otherwise.
        """
        sheet_maximum = self.assignment.highest_grade
        lecture_maximum = max_points or max_bonus  # A lecture may have only bonus tasks.
        if scale:
            if sheet_maximum is None:
                raise UsageError(f"{self.path} has no maximum to scale to: use --no-scale")
            if not lecture_maximum:
                raise UsageError("the lecture has no points to scale: use --no-scale")
            return sheet_maximum / lecture_maximum
        if scale is not None:
            return 1

        if sheet_maximum is None:
            if self.layout.system is None:  # The instructor's own table takes any points.
                return 1
            raise UsageError(
                f"{self.path} does not state the assignment's maximum: add --no-scale to write the "
                f"points as they are, out of {format_number(lecture_maximum)}"
            )
        fitting_maxima = (format_number(max_points), format_number(max_points + max_bonus))
        if format_number(sheet_maximum) in fitting_maxima:
            return 1
        raise UsageError(
            f"the maximum in {self.path} is {format_number(sheet_maximum)}, and the lecture's is "
            f"{format_number(lecture_maximum)}: add --scale to convert the points, or --no-scale "
            "to write them as they are"
        )

    def get_scale(self, factor: float) -> SheetScale | None:
        """Return the scale for the result of `choose_factor`, or None if there is no maximum."""
        maximum = self.assignment.highest_grade
        return None if maximum is None else SheetScale(maximum, factor)

    def check_target(self, target: Path) -> None:
        """Raise `UsageError` if the filled sheet cannot have the suffix of `target`."""
        reason = f"the filled sheet has the format of {self.path}"
        check_suffix(target, self._target_suffixes, "--to", reason)

    def fill(self, grades: Sequence[Grade], matches: Sequence[RowMatch]) -> FilledSheet:
        """Return the sheet with grades in it. `matches` has the rows for each of them."""
        return FilledSheet(self, grades, matches)

    @property
    def default_target(self) -> Path:
        """The path of the filled copy, unless the user names one."""
        if has_allowed_suffix(self.path, self._target_suffixes):
            suffix = self.path.suffix
        else:
            suffix = self._target_suffixes[0]
        return list_default_targets(self.path)[0].with_suffix(suffix)

    @property
    def _target_suffixes(self) -> Sequence[str]:
        if self.layout.excerpt and isinstance(self.table, WorkbookTable):
            return [".xlsx"]  # An excerpt is a new workbook, without macros.
        return self.table.suffixes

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


class FilledSheet:
    """A sheet with grades and comments in it, which has not been written yet."""

    def __init__(
        self, sheet: GradeSheet, grades: Sequence[Grade], matches: Sequence[RowMatch]
    ) -> None:
        self._sheet = sheet
        self._grades = grades
        self._scale_steps = sheet.assignment.numeric_steps
        self._label_counts = Counter(row.label for row in sheet.layout.rows)

        # What filling finds out
        self._new_cells: dict[tuple[int, int], str | float] = {}
        self._filled_rows: list[int] = []
        self._matched_rows: set[int] = set()
        self._grades_without_row: list[Grade] = []
        self._changes: list[str] = []
        self._labels_with_replaced_comment: list[str] = []
        self._unfilled_by_reason: dict[str, list[str]] = defaultdict(list)
        self._labels_by_warning: dict[str, list[str]] = defaultdict(list)
        self._fill(matches)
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
        sheet.check_target(path)
        if excerpt := sheet.layout.excerpt:
            rows = [sheet.header_row, *excerpt.rows, *sorted(self._filled_rows)]
            columns = [*excerpt.columns, sheet.assignment.column, sheet.comment_column]
            indices = sorted({column.index for column in columns if column})
            content = sheet.table.encode_excerpt(rows, indices, self._new_cells, sheet.decimal_sign)
        else:
            content = sheet.table.encode_with_changes(self._new_cells, sheet.decimal_sign)
        write_bytes(path, content)

    # -- filling

    def _fill(self, matches: Sequence[RowMatch]) -> None:
        """Enter each grade whose match is certain."""
        shared_rows: dict[str, list[StudentRow]] = defaultdict(list)
        for grade, match in zip(self._grades, matches, strict=True):
            if grade.shared_from:
                shared_rows[grade.shared_from.submission].extend(match.rows)

        for grade, match in zip(self._grades, matches, strict=True):
            self._matched_rows.update(row.index for row in match.rows)
            student = grade.student
            rows_of_sharers = shared_rows[student.submission]
            is_row_chosen = not match.is_group and any(row in rows_of_sharers for row in match.rows)
            if match.is_superseded or (match.doubt and is_row_chosen):
                continue
            if not match.rows and not match.doubt:
                if rows_of_sharers and student.system is System.FOLDERS:
                    warning = "Without a row of its own, and entered only for those who share it"
                    self._labels_by_warning[warning].append(_describe_student(student))
                else:
                    self._grades_without_row.append(grade)
            if grade.sheet_points is None:
                continue
            if match.doubt:
                self._unfilled_by_reason[match.doubt].append(_describe_student(grade.student))
            else:
                self._fill_rows(grade, round(grade.sheet_points, GRADE_DECIMALS), match.rows)

    def _fill_rows(self, grade: Grade, points: float, rows: Sequence[StudentRow]) -> None:
        """Enter a grade in some rows. `points` are those of the sheet."""
        for row in rows:
            label = self._format_label(row)
            if obstacle := self._find_obstacle(row, points):
                self._unfilled_by_reason[obstacle].append(label)
                continue
            self._filled_rows.append(row.index)
            self._warn_of_cap(label, grade)
            self._enter_points(row, points)
            self._enter_comment(row, compose_comment(grade))

    def _warn_of_cap(self, label: str, grade: Grade) -> None:
        if grade.scale is None or grade.total is None:
            return
        uncapped_points = grade.scale.convert(grade.total + grade.deducted)
        if grade.sheet_points != grade.scale.convert(grade.total):
            warning = f"Capped at the sheet's maximum of {format_number(grade.scale.maximum)}"
            self._labels_by_warning[warning].append(
                f"{label} from {format_number(uncapped_points)}"
            )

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
        yield from sheet.notes
        if system is System.MOODLE and self.changes:
            yield (
                'Moodle keeps a grade or comment that it considers newer, unless you tick "Allow '
                "updating records that have been modified more recently in Moodle than in the "
                'spreadsheet".'
            )
        if system is not None and isinstance(sheet.table, WorkbookTable):
            yield f"Save the workbook as CSV before you upload it to {system}."

    def _describe_counts(self) -> str:
        count = len(self._filled_rows)
        noun = "row" if count == 1 else "rows"
        sentences = [f"{count} {noun} of the worksheet filled."]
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
            f"{grade.sheet_points:g} for {_describe_student(grade.student)}"
            for grade in self._grades_without_row
            if grade.total is not None
        ]
        if self._matched_rows and manual_entries:
            yield f"Enter by hand: {', '.join(manual_entries)}."


def compose_comment(grade: Grade) -> str:
    """Return a grade's comment, which ends with the sheet's points unless they are evident."""
    points = grade.sheet_points
    is_evident = points == grade.total and not grade.marks and not grade.adjustments
    if points is None or not grade.comment or is_evident:
        return grade.comment
    maximum = f" of {grade.sheet_maximum:g}" if grade.sheet_maximum else ""
    return f"{grade.comment} Your grade for this assignment is {points:g}{maximum}."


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
