"""The layout of Moodle's grading worksheet, in any language.

Sites translate and rename the headers, but the order of the columns is fixed::

    identifier, [name, other fields of a user], status, [dates, group, marker],
    grade, maximum or scale, [state], can be changed,
    last modified (submission), [online text], last modified (grade), [comments]
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Sequence
from itertools import pairwise

from emulators.grading.grades import System
from emulators.grading.sheets.layout import Assignment, Column, Layout, Row, headed
from emulators.grading.sheets.names import folded
from emulators.grading.sheets.table import number_in

_IDENTIFIER = re.compile(r"(\D{2,})(\d+)")
_YEAR, _TIME = re.compile(r"\d{4}|\d+[./-]\d+[./-]\d+"), re.compile(r"\d[:.h]\d\d")
_GRADED_AT = ("last modified (grade)", "zuletzt geändert (bewertung)")
_CAN_BE_CHANGED = ("grade can be changed", "bewertung kann geändert werden")
_LIMITS = ("maximum grade", "scale", "bestwertung", "skala")
_PARTICIPANT = ("participant", "teilnehmer/in")
_OF_LOGIN = re.compile(r"[a-z._-]+|[A-Z._-]+|[A-Za-z._-]{2,4}")
_AFTER_LIMIT = re.compile(r"[at]?ad[atn]?d[at]{0,2}")
"""The kinds of the columns after the maximum."""
_YES = {"yes", "ja", "oui", "sí", "sì", "si", "sim", "kyllä", "tak", "ano", "да", "evet", "是"}
_NO = {"no", "nein", "nej", "nei", "nee", "non", "não", "ei", "nie", "ne", "nem", "nu", "нет"}
_NO |= {"ні", "όχι", "hayır", "否", "いいえ", "아니오", "아니요", "لا", "לא"}


def moodle_layout(
    columns: Sequence[Column], fits: Callable[[set[str]], bool] = lambda numbers: True
) -> Layout | None:
    """Return the layout of a worksheet, or None if the table is none.

    `fits` tells whether some numbers may be those of the participants in the download.
    """
    identifier = (headed(columns, "identifier", "id") or columns)[0]
    if not identifier.mostly(_IDENTIFIER.fullmatch):
        return None
    people = [place for place, cell in identifier.cells.items() if _IDENTIFIER.fullmatch(cell)]
    columns = [column.only(people) for column in columns]
    limits = headed(columns, *_LIMITS) or _limits(columns)
    if not _is_worksheet(columns[identifier.place], columns, limits, fits):
        return None
    limit = limits[-1] if limits else None
    maximum = number_in(limit.usual) if limit else None
    steps = limit.usual.splitlines() if limit and maximum is None else []
    grades = headed(columns, "grade", "bewertung") or ([columns[limit.place - 1]] if limit else [])
    after = columns[(limit or identifier).place + 1 :]
    dates = [column for column in after if _has_dates(column)]
    before = columns[identifier.place + 1 : (grades or dates or columns)[0].place]
    locked, remarks = _locked(columns, [c for c in after if dates and c.place < dates[0].place])
    comments, is_sure = _comments(columns, dates)
    unnamed = next(filter(None, map(_IDENTIFIER.fullmatch, identifier.values)))[1]
    return Layout(
        System.MOODLE,
        _rows(identifier, columns, before, locked),
        [identifier, *limits[-1:], *dates, *(before[:1] if grades else [])],
        [Assignment(column, column.header, maximum, steps) for column in grades],
        comments,
        is_sure,
        unnamed,
        maximum,
        steps,
        remarks,
    )


def _is_worksheet(
    identifier: Column,
    columns: Sequence[Column],
    limits: Sequence[Column],
    fits: Callable[[set[str]], bool],
) -> bool:
    """Return whether there is firm evidence of Moodle: its words, or its columns and numbers.

    An instructor's table may well have logins with numbers, and columns of dashes or times.
    """
    if headed(columns, *_GRADED_AT, *_CAN_BE_CHANGED):
        return True
    found = [*filter(None, map(_IDENTIFIER.fullmatch, identifier.values))]
    ((word, count),) = Counter(parts[1] for parts in found).most_common(1)
    if 2 * count <= len(identifier.values):
        return False
    if folded(word) in _PARTICIPANT and headed(columns, *_LIMITS):
        return True
    if not limits or _OF_LOGIN.fullmatch(word) or limits[-1].place < identifier.place + 3:
        return False
    after = "".join(_kind(column) for column in columns[limits[-1].place + 1 :] if column.header)
    has_columns = all(limits[-1].cells.values()) and bool(_AFTER_LIMIT.fullmatch(after))
    return has_columns and fits({parts[2] for parts in found})


def _kind(column: Column) -> str:
    """Return a letter for a column: dates, an answer such as yes or no, numbers, or other text."""
    if _has_dates(column):
        return "d"
    if column.mostly(lambda cell: number_in(cell) is not None):
        return "n"
    is_answer = len(set(column.values)) <= 2 and all(column.cells.values())
    return "a" if is_answer else "t"


def _has_dates(column: Column) -> bool:
    """Return whether a column has times, and a dash where there is none."""
    return column.mostly(
        lambda cell: cell == "-" or (len(cell) < 70 and _YEAR.search(cell) and _TIME.search(cell))
    )


def _limits(columns: Sequence[Column]) -> list[Column]:
    """Return the columns that look like the maximum or scale, between grades and times."""
    end = max((column.place for column in columns if _has_dates(column)), default=0)
    found = []
    for grade, limit in pairwise(columns[1:end]):
        steps = limit.usual.splitlines()
        is_even = set(limit.cells.values()) <= {limit.usual, ""}
        if len(steps) > 1:
            fits = set(grade.values) <= {step.strip() for step in steps}
        else:
            is_numeric = grade.mostly(lambda cell: number_in(cell) is not None) or not grade.values
            fits = is_numeric and number_in(limit.usual) is not None
        if is_even and fits:
            found.append(limit)
    return found


def _comments(columns: Sequence[Column], dates: Sequence[Column]) -> tuple[list[Column], bool]:
    """Return the columns that may hold comments, and whether that is sure."""
    if known := headed(columns, "feedback comments", "feedback als kommentar"):
        return known, len(known) == 1
    graded = headed(columns, *_GRADED_AT)
    times = graded or dates
    last = [column for column in columns[times[-1].place + 1 :] if column.header] if times else []
    last = [column for column in last if not headed([column], "outcomes", "lernziele")]
    # Where the other headers are known, a column with an unknown one may have been added.
    return last, not last or (len(last) == 1 and not graded and len(dates) > 1)


def _locked(columns: Sequence[Column], states: Sequence[Column]) -> tuple[set[int], list[str]]:
    """Return the rows whose grade cannot be changed, and a remark if that cannot be told."""
    known = headed(columns, *_CAN_BE_CHANGED)
    for column in known or states[-1:]:
        answers = {folded(value) for value in column.values}
        noes = answers - _YES if answers & _YES else answers & _NO
        if len(answers) > 1 and not noes:
            return set(), [f'Moodle skips the rows that "{column.header}" marks as locked.']
        return {place for place, cell in column.cells.items() if folded(cell) in noes}, []
    return set(), []


def _rows(
    identifier: Column, columns: Sequence[Column], before: Sequence[Column], locked: set[int]
) -> list[Row]:
    """Return the people of a worksheet. `before` are the columns between identifier and grade."""
    names = headed(columns, "full name", "vollständiger name")
    if not names and len(before) > 1 and not headed(before[:1], "status"):
        names = list(before[:1])  # or the status of a blind worksheet, which is nobody's name
    fields = [column for column in before if column not in names]
    groups = headed(columns, "group", "gruppe") or fields
    keys = [identifier, *(column for column in fields if column.tells_rows_apart())]
    labels = [column for column in names if column.tells_rows_apart()]
    return [
        Row(
            place,
            (labels[0].cells[place] if labels else "") or cell,
            [column.cells[place] for column in names],
            found[2],
            [column.cells[place] for column in keys],
            [column.cells[place] for column in groups],
            place in locked,
        )
        for place, cell in identifier.cells.items()
        if (found := _IDENTIFIER.fullmatch(cell))
    ]
