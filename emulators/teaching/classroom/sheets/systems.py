"""Recognizes the sheets of Canvas, Blackboard and Brightspace, and makes sense of any other table.

A system is recognized by two of its traits, or by one that nobody would type by hand. Otherwise an
instructor's own table could be given that system's maximum, or its format for comments.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import takewhile

from emulators.teaching.classroom.sheets.layout import (
    Assignment,
    Excerpt,
    SheetColumn,
    SheetLayout,
    StudentRow,
    find_column,
    find_columns,
)
from emulators.teaching.classroom.sheets.names import fold_text, split_name
from emulators.teaching.classroom.sheets.table import parse_number
from emulators.teaching.grading.grades import System

_MIN_TRAITS = 2


# -- Canvas

_CANVAS_ASSIGNMENT = re.compile(r"(?P<title>.*)\(\d+\)", re.DOTALL)
"""A header such as ``Routing (4021)``."""
_CANVAS_USER_HEADERS = ("student", "id", "section")


def detect_canvas_layout(columns: Sequence[SheetColumn]) -> SheetLayout | None:
    """Return the layout of Canvas's gradebook, or None if the table is something else.

    Between its header and the students, that gradebook has rows with the maximum of each assignment
    and with remarks such as ``(read only)``. They are called the preamble here.
    """
    id_columns = find_columns(columns, "id")
    if not id_columns:  # The user ids follow the one or two columns of the name.
        id_columns = [column for column in columns[1:3] if column.is_mostly(str.isdigit)]
    if not id_columns:
        return None
    id_column = id_columns[0]

    ids = id_column.cells
    # The rows above the first id. A column without ids has no preamble.
    preamble_rows = list(takewhile(lambda row: not ids[row], ids)) if id_column.values else []
    preamble = [column.select_rows(preamble_rows) for column in columns]
    maxima = _read_canvas_maxima(preamble)
    titles = {}
    for column in columns:
        if match := _CANVAS_ASSIGNMENT.fullmatch(column.header):
            titles[column.index] = match["title"]
    if not _has_canvas_traits(preamble, has_titles=bool(titles), has_maxima=bool(maxima)):
        return None

    assignments = []
    for index in sorted(titles or maxima):
        title = titles.get(index, columns[index].header)
        assignments.append(Assignment(columns[index], title, maxima.get(index)))

    user_fields = columns[id_column.index + 1 : assignments[0].column.index]
    key_columns = _find_key_columns(user_fields)
    if not key_columns:  # the SIS user id and the SIS login follow the id
        key_columns = [column for column in user_fields[:2] if column.is_distinctive()]
    name_columns = _find_name_columns(columns) or columns[: id_column.index]
    read_only_columns = [columns[column.index] for column in preamble if _has_remark(column)]
    rows = _build_rows(name_columns, key_columns, id_column)
    # Canvas needs every column up to the section. Those after it hold the teachers' notes.
    section = find_column(user_fields, "section")
    needed_count = section.index + 1 if section else assignments[0].column.index
    return SheetLayout(
        System.CANVAS,
        rows=[row for row in rows if row.system_id],
        reserved_columns=[id_column, *name_columns, *key_columns, *read_only_columns],
        assignments=assignments,
        excerpt=Excerpt([*columns[:needed_count], id_column, *name_columns], preamble_rows),
    )


def _read_canvas_maxima(preamble: Sequence[SheetColumn]) -> dict[int, float]:
    """Return the number that each column has in the preamble, by the index of the column."""
    maxima = {}
    for column in preamble:
        for cell in column.values:
            maximum = parse_number(cell)
            if maximum is not None:
                maxima[column.index] = maximum
    return maxima


def _has_remark(column: SheetColumn) -> bool:
    """Return whether a column has a cell in parentheses, such as ``(read only)``."""
    return any(cell.startswith("(") for cell in column.values)


def _has_canvas_traits(preamble: Sequence[SheetColumn], has_titles: bool, has_maxima: bool) -> bool:
    """Return whether a table has enough of the traits of Canvas's gradebook to count as one.

    `preamble` has each column's header and its cells above the first student. `has_titles` says
    whether any header names an assignment as Canvas does, and `has_maxima` whether the preamble
    contains maximum points.
    """
    preamble_cells = [fold_text(cell) for column in preamble for cell in column.values]
    has_preamble = any(cell == "points possible" or cell.startswith("(") for cell in preamble_cells)
    has_sis_headers = bool(find_columns(preamble, "sis user id", "sis login id"))
    user_columns = find_columns(preamble, *_CANVAS_USER_HEADERS)
    has_user_headers = len(user_columns) == len(_CANVAS_USER_HEADERS)

    has_assignments = has_titles or has_maxima
    has_distinctive_trait = has_preamble or has_sis_headers
    traits = [has_titles, has_preamble and has_maxima, has_sis_headers, has_user_headers]
    return has_assignments and has_distinctive_trait and traits.count(True) >= _MIN_TRAITS


# -- Blackboard

_BLACKBOARD_GRADE = re.compile(r"(?P<title>.*?)(?:\[(?P<details>[^][]*)\] ?)?\| ?\d+", re.DOTALL)
"""A header such as ``Routing [Total Pts: 10 Score] |4021``."""
_BLACKBOARD_POINTS = re.compile(r"[:：]\s*(?P<qualifier>\D*)(?P<points>\d+(?:[.,]\d+)*)")
"""The maximum in such a header. That of a computed total has a qualifier, as in ``up to 30``."""
_THOUSANDS_SEPARATOR = re.compile(r"[.,](?=\d{3}(?!\d))")
_BLACKBOARD_FEEDBACK_HEADERS = ("feedback to learner", "feedback to user")
_BLACKBOARD_HEADERS = ("last access", "availability", *_BLACKBOARD_FEEDBACK_HEADERS)
_BLACKBOARD_COMMENT_COLUMN_COUNT = 4
"""The columns after a single assignment: notes, their format, feedback, and its format."""


def detect_blackboard_layout(columns: Sequence[SheetColumn]) -> SheetLayout | None:
    """Return the layout of Blackboard's Grade Center, or None if the table is something else."""
    grade_headers = {}
    for column in columns:
        if match := _BLACKBOARD_GRADE.fullmatch(column.header):
            grade_headers[column] = match
    if not _has_blackboard_traits(columns, grade_headers):
        return None

    assignments = []
    total_columns = []
    for column, header in grade_headers.items():
        if assignment := _parse_blackboard_assignment(column, header):
            assignments.append(assignment)
        else:
            total_columns.append(column)

    first_grade_index = min(column.index for column in grade_headers)
    rows, user_columns = _read_blackboard_users(columns, user_fields=columns[:first_grade_index])
    # Only the download of a single assignment has columns for comments.
    later_columns = columns[first_grade_index + 1 :] if len(grade_headers) == 1 else []
    comment_columns = find_columns(later_columns, *_BLACKBOARD_FEEDBACK_HEADERS)
    # If no header is known, but there are enough columns for comments, the user has to choose.
    is_sure_of_comments = True
    if not comment_columns and len(later_columns) >= _BLACKBOARD_COMMENT_COLUMN_COUNT:
        comment_columns = [column for column in later_columns if column.header]
        is_sure_of_comments = not comment_columns
    return SheetLayout(
        System.BLACKBOARD,
        rows,
        reserved_columns=user_columns + total_columns,
        assignments=assignments,
        comment_columns=comment_columns,
        is_sure_of_comments=is_sure_of_comments,
        excerpt=Excerpt([column for column in columns if column not in grade_headers]),
    )


def _has_blackboard_traits(
    columns: Sequence[SheetColumn], grade_headers: Mapping[SheetColumn, re.Match[str]]
) -> bool:
    if not grade_headers:
        return False
    if any(_BLACKBOARD_POINTS.search(header["details"] or "") for header in grade_headers.values()):
        return True
    return bool(find_columns(columns, "username") and find_columns(columns, *_BLACKBOARD_HEADERS))


def _parse_blackboard_assignment(column: SheetColumn, header: re.Match[str]) -> Assignment | None:
    """Return the assignment that a grade column stands for, or None if it is a computed total."""
    title = header["title"]
    if fold_text(title) in ("total", "weighted total"):
        return None
    match = _BLACKBOARD_POINTS.search(header["details"] or "")
    if match is None:
        return Assignment(column, title)
    if match["qualifier"]:
        return None
    maximum = parse_number(_THOUSANDS_SEPARATOR.sub("", match["points"]))
    return Assignment(column, title, maximum)


def _read_blackboard_users(
    columns: Sequence[SheetColumn], user_fields: Sequence[SheetColumn]
) -> tuple[list[StudentRow], list[SheetColumn]]:
    """Return the students of a Blackboard sheet, and the columns that identify them.

    `user_fields` are the columns before the grades. If their headers are unknown, they are taken in
    Blackboard's order: last name, first name, user name, student id.
    """
    login_columns = find_columns(columns, "username", "benutzername")
    if not login_columns and len(user_fields) > 2:
        login_columns = [user_fields[2]]
    name_columns = _find_name_columns(columns)
    if not name_columns and len(user_fields) > 2:
        name_columns = list(user_fields[:2])
    other_key_columns = _find_key_columns(columns)
    if not other_key_columns and user_fields:
        student_id_column = user_fields[3] if len(user_fields) > 3 else user_fields[0]
        other_key_columns = [student_id_column]

    key_columns = login_columns + other_key_columns
    id_column = login_columns[0] if login_columns else None
    return _build_rows(name_columns, key_columns, id_column), name_columns + key_columns


# -- Brightspace

_BRIGHTSPACE_ASSIGNMENT = re.compile(
    r"(?P<title>.*) Points Grade(?: ?<.*>)?|(?P<translated_title>.*)<.*MaxPoints:.*>", re.IGNORECASE
)
"""A header such as ``Routing Points Grade <Numeric MaxPoints:10>``."""
_BRIGHTSPACE_GRADE_ITEM = re.compile(r".* (Grade|Symbol)|.*<.*>", re.IGNORECASE)
"""The header of any kind of grade, such as ``Essay Text Grade`` or ``Quiz Scheme Symbol``."""
_BRIGHTSPACE_POINTS = re.compile(r"MaxPoints: ?(?P<points>[\d.,]+)", re.IGNORECASE)


def detect_brightspace_layout(columns: Sequence[SheetColumn]) -> SheetLayout | None:
    """Return the layout of Brightspace's export of grades, or None if the table is something else.

    Brightspace writes ``#`` before each identifier, and ends each row with a cell that has only it.
    """
    assignments = _parse_brightspace_assignments(columns)
    end_columns = [column for column in columns if set(column.values) == {"#"}]
    traits = [
        bool(assignments),
        bool(end_columns),
        bool(find_columns(columns, "orgdefinedid", "end-of-line indicator")),
        any(assignment.maximum is not None for assignment in assignments),
    ]
    if traits.count(True) < _MIN_TRAITS:
        return None

    user_fields = columns[: assignments[0].column.index] if assignments else columns
    user_fields = [
        column for column in user_fields if not _BRIGHTSPACE_GRADE_ITEM.fullmatch(column.header)
    ]
    key_columns = [column for column in columns if column.is_mostly(_is_brightspace_identifier)]
    key_columns += _find_key_columns(user_fields)
    name_columns = _find_name_columns(columns)
    if not name_columns:
        other_fields = [column for column in user_fields if column not in key_columns + end_columns]
        name_columns = _guess_name_columns(other_fields)
    reserved_columns = name_columns + key_columns + end_columns
    return SheetLayout(
        System.BRIGHTSPACE,
        _build_rows(name_columns, key_columns),
        reserved_columns=reserved_columns,
        assignments=assignments,
        excerpt=Excerpt(reserved_columns),
    )


def _parse_brightspace_assignments(columns: Sequence[SheetColumn]) -> list[Assignment]:
    assignments = []
    for column in columns:
        if header := _BRIGHTSPACE_ASSIGNMENT.fullmatch(column.header):
            title = header["title"] or header["translated_title"] or ""
            points_match = _BRIGHTSPACE_POINTS.search(column.header)
            maximum = parse_number(points_match["points"]) if points_match else None
            assignments.append(Assignment(column, title, maximum))
    return assignments


def _is_brightspace_identifier(cell: str) -> bool:
    return cell.startswith("#") and cell != "#"


# -- any table

_STUDENT_NUMBER = re.compile(r"\d{5,}([.,]0+)?")
"""A spreadsheet may have given it decimals."""
_GROUP_WORDS = {"repository", "repo", "group", "gruppe", "team", "pair"}
"""A header with one of these words is above the names of shared repositories or folders."""


def guess_layout(columns: Sequence[SheetColumn], written: Sequence[SheetColumn]) -> SheetLayout:
    """Return the layout of a table that comes from no known system.

    `written` are the columns that the user wants filled, so they do not identify anybody.
    """
    key_columns = _find_key_columns(columns)
    name_columns = _find_name_columns(columns)
    reserved_columns = key_columns + name_columns
    other_columns = [
        column for column in columns if column not in written and column not in reserved_columns
    ]
    group_columns = [
        column for column in other_columns if _GROUP_WORDS.intersection(split_name(column.header))
    ]
    # The header of the student numbers may be in any language.
    number_columns = [
        column for column in other_columns if column.is_mostly(_STUDENT_NUMBER.fullmatch)
    ]
    if name_columns:
        rows = _build_rows(name_columns, key_columns + number_columns)
    else:
        text_columns = _guess_name_columns(other_columns)
        # The first text column may hold logins instead of names.
        rows = _guess_rows(text_columns, (key_columns or text_columns[:1]) + number_columns)
    rows = [
        replace(row, groups=[column.cells[row.index] for column in group_columns]) for row in rows
    ]
    return SheetLayout(system=None, rows=rows, reserved_columns=reserved_columns)


def _guess_rows(
    name_columns: Sequence[SheetColumn], key_columns: Sequence[SheetColumn]
) -> list[StudentRow]:
    """Return the students of a table in which no header says which column has the names.

    Each of the `name_columns` may hold a whole name, or one half of a name. A column whose cells
    mostly contain spaces provides a further, whole name for each row.
    """
    rows = _build_rows(name_columns, key_columns)

    for column in name_columns:
        has_whole_names = column.is_mostly(lambda cell: " " in cell)
        if has_whole_names:
            return [replace(row, names=[*row.names, column.cells[row.index]]) for row in rows]
    return rows


# -- the columns that identify a student, in every kind of sheet

_FULL_NAME_HEADERS = ("full name", "vollständiger name", "student name", "name", "student")
_FIRST_NAME_HEADERS = ("first name", "firstname", "first_name", "given name", "vorname")
_LAST_NAME_HEADERS = ("last name", "lastname", "last_name", "surname", "family name", "nachname")
_KEY_HEADER = re.compile(
    r"(student|sis user|sis login|user|login|org ?defined)?[ _]?id([ _]?number)?|sid|login"
    r"|user([ _]?name)?|benutzername|student[ _]?(number|no\.?)|matrikel.*|e-?mail.*"
)


def _find_name_columns(columns: Sequence[SheetColumn]) -> list[SheetColumn]:
    """Return the columns that together make up a student's name, going by their headers."""
    first_name = find_column(columns, *_FIRST_NAME_HEADERS)
    last_name = find_column(columns, *_LAST_NAME_HEADERS)
    if first_name and last_name:
        return [first_name, last_name]

    name_columns = [first_name] if first_name else []
    # Beside a first name, a header such as "Name" stands for the last name.
    for header in _FULL_NAME_HEADERS:
        if column := find_column(columns, header):
            return [*name_columns, column]
    return name_columns


def _guess_name_columns(columns: Sequence[SheetColumn]) -> list[SheetColumn]:
    """Return the first two columns whose cells mostly begin with a letter."""
    return [column for column in columns if column.is_mostly(lambda cell: cell[0].isalpha())][:2]


def _find_key_columns(columns: Sequence[SheetColumn]) -> list[SheetColumn]:
    """Return the columns with email addresses, logins and student numbers."""
    key_columns = [column for column in columns if _KEY_HEADER.fullmatch(fold_text(column.header))]
    email_columns = [column for column in columns if column.is_mostly(lambda cell: "@" in cell)]
    if email_columns and email_columns[0] not in key_columns:
        key_columns.append(email_columns[0])
    return key_columns


def _build_rows(
    name_columns: Sequence[SheetColumn],
    key_columns: Sequence[SheetColumn],
    id_column: SheetColumn | None = None,
) -> list[StudentRow]:
    """Return a student for each row that has a name, a key, or the system's id for them."""
    identifying_columns = [*name_columns, *key_columns]
    if not identifying_columns:
        return []
    rows = []
    for index in identifying_columns[0].cells:
        name = " ".join(column.cells[index] for column in name_columns).strip()
        keys = [column.cells[index].removeprefix("#") for column in key_columns]  # for Brightspace
        system_id = id_column.cells[index] if id_column else ""
        labels = [text for text in (name, *keys, system_id) if text]
        if labels:
            rows.append(StudentRow(index, labels[0], names=[name], system_id=system_id, keys=keys))
    return rows
