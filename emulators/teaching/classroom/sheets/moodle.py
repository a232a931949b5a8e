"""Recognizes Moodle's grading worksheet, in any language, and returns its layout.

Sites translate and rename the headers, but the order of the columns is fixed::

    identifier, [name, other fields of a user], status, [dates, group, marker],
    grade, maximum or scale, [state], can be changed,
    last modified (submission), [online text], last modified (grade), [comments]

English and German headers are recognized as such. In other languages, a column is identified by its
position and its content. The column with the maximum or the scale is called the *limit* here.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Sequence
from itertools import pairwise

from emulators.teaching.classroom.sheets.layout import (
    Assignment,
    Excerpt,
    SheetColumn,
    SheetLayout,
    StudentRow,
    find_column,
    find_columns,
)
from emulators.teaching.classroom.sheets.names import fold_text
from emulators.teaching.classroom.sheets.table import is_number, parse_number
from emulators.teaching.grading.grades import System

_IDENTIFIER = re.compile(r"(?P<word>\D{2,})(?P<number>\d+)")
"""A participant's identifier, such as ``Participant 4021``."""
_LOGIN_PREFIX = re.compile(r"[a-z._-]+|[A-Z._-]+|[A-Za-z._-]{2,4}")
"""Letters before a number that look more like a login, as in ``ab123``, than like Moodle's word."""
_DATE = re.compile(r"\d{4}|\d+[./-]\d+[./-]\d+")
_TIME_OF_DAY = re.compile(r"\d[:.h]\d\d")
_TIMESTAMP_LENGTH_LIMIT = 70
_COLUMNS_AFTER_LIMIT = re.compile(r"[at]?ad[atn]?d[at]{0,2}")
"""The sequence of columns after the limit, each written as its letter from `_classify_column`."""

_GRADED_AT_HEADERS = ("last modified (grade)", "zuletzt geändert (bewertung)")
_CHANGEABLE_HEADERS = ("grade can be changed", "bewertung kann geändert werden")
_LIMIT_HEADERS = ("maximum grade", "scale", "bestwertung", "skala")
_STATUS_HEADERS = ("status", "statut", "estado", "estat", "stato", "tila", "stav", "статус")
_PARTICIPANT_WORDS = ("participant", "teilnehmer/in")
_YES = {"yes", "ja", "oui", "sí", "sì", "si", "sim", "kyllä", "tak", "ano", "да", "evet", "是"}
_NO = {"no", "nein", "nej", "nei", "nee", "non", "não", "ei", "nie", "ne", "nem", "nu", "нет"}
_NO |= {"ні", "όχι", "hayır", "否", "いいえ", "아니오", "아니요", "لا", "לא"}


def detect_moodle_layout(
    columns: Sequence[SheetColumn], fits_download: Callable[[set[str]], bool] = lambda numbers: True
) -> SheetLayout | None:
    """Return the layout of a Moodle worksheet, or None if the table is something else.

    `fits_download` tells whether the table's participant numbers can be those of the download. It
    decides when the headers are in an unknown language.
    """
    identifier = find_column(columns, "identifier", "id") or columns[0]
    if not identifier.is_mostly(_IDENTIFIER.fullmatch):
        return None
    worksheet = _Worksheet(columns, identifier)
    if not worksheet.is_from_moodle(fits_download):
        return None
    return worksheet.build_layout()


class _Worksheet:
    """A table that may be a Moodle worksheet. Its columns have only the participants' rows."""

    def __init__(self, columns: Sequence[SheetColumn], identifier: SheetColumn) -> None:
        self._identifiers: dict[int, re.Match[str]] = {}
        """The participants' identifiers, by the index of their row."""
        for row_index, cell in identifier.cells.items():
            if match := _IDENTIFIER.fullmatch(cell):
                self._identifiers[row_index] = match
        self._columns = [column.select_rows(self._identifiers) for column in columns]
        self._identifier = self._columns[identifier.index]
        self._limit = _find_limit_column(self._columns)

    def is_from_moodle(self, fits_download: Callable[[set[str]], bool]) -> bool:
        """Return whether there is firm evidence that the table is a Moodle worksheet.

        Moodle's own headers suffice. Without them, most identifiers must begin with the same word,
        as in "Participant 17". That word and the header of the maximum grade must then be known.
        Failing that, the columns must be in Moodle's order, and `fits_download` must accept the
        participant numbers. The test is strict, because an instructor's own table may well have
        logins with numbers, and columns of dashes or times.
        """
        if find_columns(self._columns, *_GRADED_AT_HEADERS, *_CHANGEABLE_HEADERS):
            return True
        word_counts = Counter(match["word"] for match in self._identifiers.values())
        [(word, count)] = word_counts.most_common(1)
        if count <= len(self._identifiers) / 2:
            return False
        if fold_text(word) in _PARTICIPANT_WORDS and find_columns(self._columns, *_LIMIT_HEADERS):
            return True
        if _LOGIN_PREFIX.fullmatch(word) or not self._has_moodle_column_order():
            return False
        return fits_download({match["number"] for match in self._identifiers.values()})

    def _has_moodle_column_order(self) -> bool:
        """Return whether the columns are in Moodle's order, with a limit in every row."""
        limit = self._limit
        if limit is None or not all(limit.cells.values()):
            return False
        # At least the status and the grade lie between the identifier and the limit.
        if limit.index < self._identifier.index + 3:
            return False
        later_columns = self._columns[limit.index + 1 :]
        letters = "".join(_classify_column(column) for column in later_columns if column.header)
        return bool(_COLUMNS_AFTER_LIMIT.fullmatch(letters))

    def build_layout(self) -> SheetLayout:
        """Work out what each column is for.

        A worksheet has, from left to right: the identifier, the user fields such as the name, the
        grade, its limit (a maximum or a scale), whether the grade can be changed, dates, and
        comments. The reserved columns are those that must never be filled.
        """
        maximum, scale_steps = self._read_limit()
        grade_columns = self._find_grade_columns()
        last_known_column = self._limit or self._identifier
        later_columns = self._columns[last_known_column.index + 1 :]
        date_columns = [column for column in later_columns if _has_timestamps(column)]
        user_fields = self._find_user_fields(grade_columns or date_columns)

        lock_column = self._find_lock_column(later_columns, date_columns)
        locked_rows, notes = _read_locks(lock_column)

        reserved_columns = [self._identifier, *date_columns]
        if self._limit:
            reserved_columns.append(self._limit)
        if grade_columns and user_fields:
            reserved_columns.append(user_fields[0])

        comment_columns, is_sure_of_comments = self._find_comment_columns(date_columns)
        first_identifier = next(iter(self._identifiers.values()))
        return SheetLayout(
            system=System.MOODLE,
            rows=self._build_rows(user_fields, locked_rows),
            reserved_columns=reserved_columns,
            assignments=[
                Assignment(column, column.header, maximum, scale_steps) for column in grade_columns
            ],
            comment_columns=comment_columns,
            is_sure_of_comments=is_sure_of_comments,
            anonymous_name=first_identifier["word"],
            maximum=maximum,
            scale_steps=scale_steps,
            # An old comment would replace a newer one, so that column stays only if it is filled.
            excerpt=Excerpt([column for column in self._columns if column not in comment_columns]),
            notes=notes,
        )

    def _read_limit(self) -> tuple[float | None, list[str]]:
        """Return the maximum grade and the steps of the scale. A worksheet has only one of them."""
        if self._limit is None:
            return None, []
        text = self._limit.most_common_value
        if is_number(text):
            return parse_number(text), []
        return None, text.splitlines()

    def _find_grade_columns(self) -> list[SheetColumn]:
        grade_columns = find_columns(self._columns, "grade", "bewertung")
        if not grade_columns and self._limit:
            return [self._columns[self._limit.index - 1]]
        return grade_columns

    def _find_user_fields(self, later_columns: Sequence[SheetColumn]) -> Sequence[SheetColumn]:
        """Return the columns between the identifier and the first of `later_columns`."""
        if not later_columns:
            return []
        return self._columns[self._identifier.index + 1 : later_columns[0].index]

    def _find_lock_column(
        self, later_columns: Sequence[SheetColumn], date_columns: Sequence[SheetColumn]
    ) -> SheetColumn | None:
        """Return the column that says whether a grade can be changed.

        Without a known header, it is the one just before the dates, if that is in `later_columns`.
        """
        if known_column := find_column(self._columns, *_CHANGEABLE_HEADERS):
            return known_column
        if not date_columns:
            return None
        before_dates = [column for column in later_columns if column.index < date_columns[0].index]
        return before_dates[-1] if before_dates else None

    def _find_comment_columns(
        self, date_columns: Sequence[SheetColumn]
    ) -> tuple[list[SheetColumn], bool]:
        """Return the columns that may hold comments, and whether that result is certain.

        If it is not certain, the user has to choose. Without a known header, the candidates are the
        columns after the last column of dates.
        """
        known_columns = find_columns(self._columns, "feedback comments", "feedback als kommentar")
        if known_columns:
            return known_columns, len(known_columns) == 1

        graded_at_columns = find_columns(self._columns, *_GRADED_AT_HEADERS)
        time_columns = graded_at_columns or date_columns
        if not time_columns:
            return [], True
        candidates = [
            column
            for column in self._columns[time_columns[-1].index + 1 :]
            if column.header and fold_text(column.header) not in ("outcomes", "lernziele")
        ]
        if not candidates:
            return [], True
        # If the other headers are known, a column with an unknown one may have been added by hand.
        is_sure = len(candidates) == 1 and not graded_at_columns and len(date_columns) > 1
        return candidates, is_sure

    def _build_rows(
        self, user_fields: Sequence[SheetColumn], locked_rows: set[int]
    ) -> list[StudentRow]:
        """Return the participants. `user_fields` are the columns between identifier and grade."""
        name_columns = self._find_name_columns(user_fields)
        other_fields = [column for column in user_fields if column not in name_columns]
        group_columns = find_columns(self._columns, "group", "gruppe") or other_fields
        key_columns = [self._identifier]
        key_columns += [column for column in other_fields if column.is_distinctive()]
        label_columns = [column for column in name_columns if column.is_distinctive()]
        status_column = find_column(user_fields, *_STATUS_HEADERS)

        rows = []
        for index, identifier in self._identifiers.items():
            name = label_columns[0].cells[index] if label_columns else ""
            row = StudentRow(
                index,
                label=name or identifier.group(),
                names=[column.cells[index] for column in name_columns],
                system_id=identifier["number"],
                keys=[column.cells[index] for column in key_columns],
                groups=[column.cells[index] for column in group_columns],
                is_locked=index in locked_rows,
                delay=_read_delay(status_column.cells[index]) if status_column else None,
            )
            rows.append(row)
        return rows

    def _find_name_columns(self, user_fields: Sequence[SheetColumn]) -> list[SheetColumn]:
        """Return the columns whose header says "full name", or else the first of the user fields.

        In an anonymous worksheet, that may be the status instead, which matches nobody's name.
        """
        if known_columns := find_columns(self._columns, "full name", "vollständiger name"):
            return known_columns
        if len(user_fields) > 1 and fold_text(user_fields[0].header) != "status":
            return [user_fields[0]]
        return []


# -- recognizing a column by its content


def _find_limit_column(columns: Sequence[SheetColumn]) -> SheetColumn | None:
    """Return the column with the maximum or the scale. Of several candidates, it is the last."""
    candidates = find_columns(columns, *_LIMIT_HEADERS)
    if not candidates:
        # It lies after the identifier and the grade, and before the last column of dates.
        date_indices = [column.index for column in columns if _has_timestamps(column)]
        neighbors = pairwise(columns[1 : max(date_indices, default=0)])
        candidates = [right for left, right in neighbors if _is_limit_for(right, left)]
    return candidates[-1] if candidates else None


def _is_limit_for(limit: SheetColumn, grades: SheetColumn) -> bool:
    """Return whether a column repeats one maximum or scale, which fits a column of grades."""
    if len(set(limit.values)) > 1:
        return False
    text = limit.most_common_value
    scale_steps = text.splitlines()
    if len(scale_steps) > 1:
        return set(grades.values) <= {step.strip() for step in scale_steps}
    has_numeric_grades = not grades.values or grades.is_mostly(is_number)
    return has_numeric_grades and is_number(text)


def _classify_column(column: SheetColumn) -> str:
    """Return ``d`` for dates, ``n`` for numbers, ``a`` for answers like yes and no, else ``t``."""
    if _has_timestamps(column):
        return "d"
    if column.is_mostly(is_number):
        return "n"
    if len(set(column.values)) <= 2 and all(column.cells.values()):
        return "a"
    return "t"


def _has_timestamps(column: SheetColumn) -> bool:
    return column.is_mostly(_is_timestamp)


def _is_timestamp(cell: str) -> bool:
    """Return whether a cell has a date with a time, or the dash that Moodle writes for none."""
    if cell == "-":
        return True
    if len(cell) >= _TIMESTAMP_LENGTH_LIMIT:
        return False
    return bool(_DATE.search(cell) and _TIME_OF_DAY.search(cell))


def _read_delay(status: str) -> str:
    """Return the lateness in a status such as ``Submitted - 3 days late - Graded``, or else "".

    In every language, Moodle puts it second. The only other parts with a number are an extension's
    date and the time by which missing work is overdue, and both follow a colon.
    """
    _, _, details = status.partition(" - ")
    second_part, _, _ = details.partition(" - ")
    is_delay = re.search(r"\d", second_part) and not re.search("[:：]", second_part)
    return second_part.strip(" -") if is_delay and not _is_timestamp(second_part) else ""


def _read_locks(column: SheetColumn | None) -> tuple[set[int], list[str]]:
    """Return the rows in which the column "Grade can be changed" says no, and notes for the user.

    If its answers differ, but we do not know which of them means no, there is only a note.
    """
    if column is None:
        return set(), []
    answers = {fold_text(value) for value in column.values}
    has_known_yes = not answers.isdisjoint(_YES)
    # If we know the word for yes, any other answer means no.
    negative_answers = answers - _YES if has_known_yes else answers & _NO
    if len(answers) > 1 and not negative_answers:
        return set(), [f'Moodle skips the rows that "{column.header}" marks as locked.']
    locked_rows = {
        index for index, cell in column.cells.items() if fold_text(cell) in negative_answers
    }
    return locked_rows, []
