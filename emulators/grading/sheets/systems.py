"""The layouts of the sheets of Canvas, Blackboard and Brightspace, and of any other table.

A system is recognized by two of its marks, or by one that nobody would type: otherwise an
instructor's own table would get that system's maximum, or its comments.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from emulators.grading.grades import System
from emulators.grading.sheets.layout import Assignment, Column, Layout, Row, headed
from emulators.grading.sheets.names import folded
from emulators.grading.sheets.table import number_in

_CANVAS = re.compile(r"(.*)\(\d+\)", re.DOTALL)
_BLACKBOARD = re.compile(r"(.*?)(?:\[([^][]*)\] ?)?\| ?\d+", re.DOTALL)
_TOTAL_POINTS = re.compile(r"[:：]\s*(\D*)(\d+(?:[.,]\d+)*)")
_THOUSANDS = re.compile(r"[.,](?=\d{3}(?!\d))")
_BRIGHTSPACE = re.compile(r"(.*) Points Grade(?: ?<.*>)?|(.*)<.*MaxPoints:.*>", re.IGNORECASE)
_MAX_POINTS = re.compile(r"MaxPoints: ?([\d.,]+)", re.IGNORECASE)

_OF_BLACKBOARD = ("last access", "availability", "feedback to learner", "feedback to user")

_FULL_NAME = ("full name", "vollständiger name", "student name", "name", "student")
_FIRST_NAME = ("first name", "firstname", "first_name", "given name", "vorname")
_LAST_NAME = ("last name", "lastname", "last_name", "surname", "family name", "nachname")
_KEY = re.compile(
    r"(student|sis user|sis login|user|login|org ?defined)?[ _]?id([ _]?number)?|sid|login"
    r"|user([ _]?name)?|benutzername|student[ _]?(number|no\.?)|matrikel.*|e-?mail.*"
)


def canvas_layout(columns: Sequence[Column]) -> Layout | None:
    """Return the layout of Canvas's gradebook, or None if the table is none."""
    ids = headed(columns, "id") or [column for column in columns[1:3] if column.mostly(str.isdigit)]
    if not ids:
        return None
    user = ids[0]
    people = [place for place, cell in user.cells.items() if cell]
    above = [place for place in user.cells if people and place < people[0]]
    maxima = {
        column.place: maximum
        for place in above
        for column in columns
        if (maximum := number_in(column.cells[place])) is not None
    }
    titled = {c.place: found[1] for c in columns if (found := _CANVAS.fullmatch(c.header))}
    marks = (folded(column.cells[place]) for column in columns for place in above)
    is_marked = any(mark == "points possible" or mark.startswith("(") for mark in marks)
    has_sis = bool(headed(columns, "sis user id", "sis login id"))
    has_headers = len(headed(columns, "student", "id", "section")) == 3
    signs = (bool(titled), is_marked and bool(maxima), has_sis, has_headers)
    if not (titled or maxima) or not (is_marked or has_sis) or sum(signs) < 2:
        return None
    assignments = [
        Assignment(column, titled.get(column.place, column.header), maxima.get(column.place))
        for column in columns
        if column.place in (titled or maxima)
    ]
    fields = columns[user.place + 1 : assignments[0].column.place]
    keys = _keys(fields) or [column for column in fields[:2] if column.tells_rows_apart()]
    names = _names(columns) or columns[: user.place]
    totals = [c for c in columns if any(c.cells[place].startswith("(") for place in above)]
    rows = [row for row in _rows(names, keys, user) if row.own_id]
    return Layout(System.CANVAS, rows, [user, *names, *keys, *totals], assignments)


def blackboard_layout(columns: Sequence[Column]) -> Layout | None:
    """Return the layout of Blackboard's Grade Center, or None if the table is none."""
    graded = [(c, found) for c in columns if (found := _BLACKBOARD.fullmatch(c.header))]
    has_points = any(_TOTAL_POINTS.search(found[2] or "") for _, found in graded)
    has_headers = headed(columns, "username") and headed(columns, *_OF_BLACKBOARD)
    if not graded or not (has_points or has_headers):
        return None
    assignments, totals = [], []
    for column, found in graded:
        points = _TOTAL_POINTS.search(found[2] or "")
        if (points and points[1]) or folded(found[1]) in ("total", "weighted total"):
            totals.append(column)  # its maximum is "up to" a number
        else:
            maximum = number_in(_THOUSANDS.sub("", points[2])) if points else None
            assignments.append(Assignment(column, found[1], maximum))
    fields = columns[: graded[0][0].place]
    logins = headed(columns, "username", "benutzername") or fields[2:3]
    names = _names(columns) or (fields[:2] if len(fields) > 2 else [])
    keys = [*logins, *(_keys(columns) or fields[3:4] or fields[:1])]
    # After the only column of grades: notes, their format, feedback, its format.
    extras = columns[graded[0][0].place + 1 :] if len(graded) == 1 else []
    known = headed(extras, "feedback to learner", "feedback to user")
    comments = known or [column for column in extras if column.header and len(extras) >= 4]
    rows = _rows(names, keys, logins[0] if logins else None)
    reserved = [*names, *keys, *totals]
    is_sure = bool(known) or not comments
    return Layout(System.BLACKBOARD, rows, reserved, assignments, comments, is_sure)


def brightspace_layout(columns: Sequence[Column]) -> Layout | None:
    """Return the layout of Brightspace's export of grades, or None if the table is none."""
    assignments = []
    for column in columns:
        if found := _BRIGHTSPACE.fullmatch(column.header):
            points = _MAX_POINTS.search(column.header)
            maximum = number_in(points[1]) if points else None
            assignments.append(Assignment(column, found[1] or found[2] or "", maximum))
    ends = [column for column in columns if set(column.values) == {"#"}]
    has_own = headed(columns, "orgdefinedid", "end-of-line indicator")
    has_maximum = any(assignment.maximum is not None for assignment in assignments)
    if sum(map(bool, (assignments, ends, has_own, has_maximum))) < 2:
        return None
    marked = [c for c in columns if c.mostly(lambda cell: cell.startswith("#") and cell != "#")]
    fields = columns[: assignments[0].column.place] if assignments else columns
    keys = [*marked, *_keys(fields)]
    names = _names(columns) or _texts([column for column in fields if column not in keys + ends])
    return Layout(System.BRIGHTSPACE, _rows(names, keys), [*names, *keys, *ends], assignments)


def any_layout(columns: Sequence[Column], written: Sequence[Column]) -> Layout:
    """Return the layout of a table of no known system, of which some columns are to be written."""
    keys, names = _keys(columns), _names(columns)
    reserved = [*keys, *names]
    others = [column for column in columns if column not in [*written, *reserved]]
    if names:
        return Layout(None, _rows(names, keys), reserved)
    numbers = [c for c in others if c.mostly(lambda cell: cell.isdigit() and len(cell) > 4)]
    texts = _texts(others)
    # Without known headers, the first text may be a login, a whole name, or a half of one.
    rows = _rows(texts, keys or [*texts[:1], *numbers[:1]])
    alone = [column for column in texts if column.mostly(lambda cell: " " in cell)][:1]
    rows = [replace(r, names=[*r.names, *(c.cells[r.place] for c in alone)]) for r in rows]
    return Layout(None, rows, reserved)


def _names(columns: Sequence[Column]) -> list[Column]:
    """Return the columns whose headers say that together they are the name."""
    first, last = headed(columns, *_FIRST_NAME)[:1], headed(columns, *_LAST_NAME)[:1]
    whole = [column for name in _FULL_NAME for column in headed(columns, name)][:1]
    return [*first, *(last or whole)] if first else whole


def _keys(columns: Sequence[Column]) -> list[Column]:
    """Return the columns of addresses, logins and student numbers."""
    known = [column for column in columns if _KEY.fullmatch(folded(column.header))]
    addresses = [column for column in columns if column.mostly(lambda cell: "@" in cell)]
    return known + [column for column in addresses[:1] if column not in known]


def _texts(columns: Sequence[Column]) -> list[Column]:
    """Return the first two columns of words."""
    return [column for column in columns if column.mostly(lambda cell: cell[0].isalpha())][:2]


def _rows(names: Sequence[Column], keys: Sequence[Column], own: Column | None = None) -> list[Row]:
    rows = []
    for place in next((column.cells for column in [*names, *keys]), dict[int, str]()):
        name = " ".join(column.cells[place] for column in names).strip()
        cells = [column.cells[place].removeprefix("#") for column in keys]
        own_id = own.cells[place] if own else ""
        if label := name or next(filter(None, [*cells, own_id]), ""):
            rows.append(Row(place, label, [name], own_id, cells))
    return rows
