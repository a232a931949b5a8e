"""Matches the students of a download to the rows of a sheet.

A grade in the wrong row is worse than no grade. So if a row fits two students equally well, or two
rows fit one student, nothing is filled in, and the match says why.

Moodle, Canvas and Blackboard each put the same identifiers into their downloads and their sheets.
Any other pair is matched by email address, login or student number, and failing that by name,
unless an identifier shows that the row is a namesake's.
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from emulators.teaching.classroom.sheets.layout import SheetLayout, StudentRow
from emulators.teaching.classroom.sheets.names import (
    are_names_compatible,
    fold_as_file_name,
    fold_text,
    spell_group_name,
    spell_name,
    split_name,
)
from emulators.teaching.grading.grades import Student, System

_SEVERAL_ROWS = "several rows match"
_DIFFERENT_NAME = "the row with their number has a different name"

_WHOLE_NUMBER = re.compile(r"0*(?P<digits>[1-9]\d*)(?:[.,]0+)?")
_SYSTEMS_WITH_STUDENT_NUMBERS = (System.GRADESCOPE, System.BRIGHTSPACE, System.FOLDERS)
"""Systems whose number for a student may also be known to other systems."""

_RowIndex = defaultdict[str, list[StudentRow]]


@dataclass(frozen=True)
class RowMatch:
    """The rows that belong to one submission. There are several for a group."""

    rows: Sequence[StudentRow] = ()
    doubt: str = ""
    """If not empty, the reason why the rows must not be filled."""
    is_by_name: bool = False
    """Whether only the name matches, which is weaker evidence than an identifier."""
    is_perhaps_group: bool = False
    """Whether the submission may be from a group, of which only this member is known."""
    is_group: bool = False
    """Whether the sheet names the submission as these students' group, even if it has only one."""
    is_superseded: bool = False
    """Whether the submission has no rows only because their students have grades of their own."""


def match_students(students: Sequence[Student], layout: SheetLayout) -> list[RowMatch]:
    """Find the rows of the sheet that belong to each student. Return the matches in order.

    A match is ambiguous if another student claims one of its rows too. Pass the students without a
    grade as well, because they may be namesakes of the others.
    """
    finder = RowFinder(students, layout)
    matches = [finder.match(student) for student in students]
    all_claims = _count_claims(matches)
    identifier_claims = _count_claims(match for match in matches if not match.is_by_name)

    checked_matches = []
    for match in matches:
        # A match by name cannot contest a match by an identifier, which is more reliable.
        claims = all_claims if match.is_by_name else identifier_claims
        if not match.doubt and any(claims[row.index] > 1 for row in match.rows):
            checked_matches.append(replace(match, doubt="several submissions match one row"))
        else:
            checked_matches.append(match)

    # Whether a group's work counts for a member, or a folder in their own name, must be decided.
    contested_rows = {row.index for match in checked_matches if match.doubt for row in match.rows}
    return [
        replace(match, rows=[row for row in match.rows if row.index not in contested_rows])
        if match.is_group and not match.doubt
        else match
        for match in checked_matches
    ]


def _count_claims(matches: Iterable[RowMatch]) -> Counter[int]:
    """Return how many of the undoubted matches include each row, by the index of the row."""
    claims: Counter[int] = Counter()
    for match in matches:
        if not match.doubt:
            claims.update(row.index for row in match.rows)
    return claims


class RowFinder:
    """Finds the rows of one student at a time, regardless of who else claims them."""

    def __init__(self, students: Sequence[Student], layout: SheetLayout) -> None:
        rows = layout.rows
        self._system = layout.system
        self._by_system_id = _index_rows(rows, lambda row: [normalize_key(row.system_id)])
        self._by_key = _index_rows(rows, lambda row: [normalize_key(key) for key in row.keys])
        self._by_login_tail = _index_rows(rows, _list_login_tails)
        self._by_name = _index_rows(rows, _spell_row_names)
        self._by_group = _index_rows(
            rows, lambda row: [*map(fold_as_file_name, row.groups), *map(_name_clone, row.groups)]
        )
        download_names = [_get_download_name(student) for student in students]
        self._group_indices = _index_group_columns(rows, download_names)
        self._anonymous_names = {"", "participant", fold_as_file_name(layout.anonymous_name)}
        """The folded names that a download may use for a person whose name is hidden."""
        # If everybody has the same name, it is "Participant" in another language than the sheet's.
        if len(download_names) > 2 and len(set(download_names)) == 1:
            self._anonymous_names.add(download_names[0])
        self._shared_kinds = {
            kind
            for student in students
            for kind, key in _get_keys(student).items()
            if self._find_keyed_rows(student, key)
        }
        """The kinds of identifiers that the download and the sheet have in common."""
        self._is_also_outsider = {
            student.submission: self._fits_outsider(student)
            for student in students
            if student.system is System.FOLDERS
            and self._by_group[fold_as_file_name(student.submission)]
        }
        """For each folder with a group's name, whether a student outside it has that name too."""

    def find(self, text: str) -> list[StudentRow]:
        """Return the rows that have a name, address, login or number that a person has typed."""
        key = normalize_key(text)
        rows = (
            self._by_system_id[key] + self._by_key[key] + self._by_name[" ".join(split_name(text))]
        )
        return list({row.index: row for row in rows}.values())

    def match(self, student: Student) -> RowMatch:
        """Return the rows of a student."""
        if student.system is System.CANVAS and not student.number:
            return RowMatch(
                doubt="an anonymous download does not identify the student (download again with "
                "names shown)"
            )
        if student.system is self._system:
            if student.system is System.MOODLE:
                return self._match_in_moodle(student)
            if student.system is System.CANVAS:
                return self._match_in_canvas(student)
            if student.system is System.BLACKBOARD and student.login:
                return self._match_in_blackboard(student)
        if student.system is System.FOLDERS and (match := self._match_group_folder(student)):
            return match
        return self._match_in_any_table(student)

    def _match_in_moodle(self, student: Student) -> RowMatch:
        """Match a Moodle submission to the rows of a group, or else to the row of one participant.

        A download does not say whether its number is a group's or a participant's. So the
        submission counts as a group's if a group has its name. That match is ambiguous if several
        groups have the name, or if the number and the name also fit a participant outside the
        group.
        """
        name = _get_download_name(student)
        numbered_rows = self._by_system_id[normalize_key(student.number)]
        participant_rows = [row for row in numbered_rows if self._is_participant(name, row)]
        columns = [column for column, index in self._group_indices.items() if index[name]]
        if not columns:  # no group has this name
            if numbered_rows and not participant_rows:
                return RowMatch(doubt=_DIFFERENT_NAME)
            return _match_single_row(participant_rows)

        group_column = columns[0]
        member_rows = self._group_indices[group_column][name]
        group_names = {row.groups[group_column] for row in member_rows}
        is_one_group = len(columns) == 1 and len(group_names) == 1
        fits_outsider = any(row not in member_rows for row in participant_rows)
        if is_one_group and not fits_outsider:
            return RowMatch(member_rows, is_group=True)
        return RowMatch(member_rows, doubt=_SEVERAL_ROWS)

    def _is_participant(self, download_name: str, row: StudentRow) -> bool:
        """Return whether a name from a Moodle download can refer to the person in a row.

        An anonymous name fits every row, and a row without names and groups fits every name.
        """
        # Moodle may put the name of the group before that of the participant.
        prefixes = [""] + [f"{fold_as_file_name(group)}-" for group in row.groups]
        if any(download_name.removeprefix(prefix) in self._anonymous_names for prefix in prefixes):
            return True
        if not row.names and not row.groups:
            return True
        return any(_is_same_person(download_name, full_name) for full_name in row.names)

    def _match_in_blackboard(self, student: Student) -> RowMatch:
        login = normalize_key(student.login)
        rows = self._by_system_id[login] or self._by_key[login]
        if rows and not student.name:
            # Without Blackboard's receipt, the login comes from a file name. Its beginning may have
            # been taken for a part of the title, so any login that ends like this one fits too.
            rows = rows + self._by_login_tail[login]
        return _match_single_row(rows)

    def _match_in_canvas(self, student: Student) -> RowMatch:
        """Match by the user id. A group's submission has its own name, but one member's id."""
        rows = []
        named_rows = []
        # The name of a file may have several readings, of which only one must fit the sheet.
        for name, number in student.readings or [(student.name, student.number)]:
            for row in self._by_system_id[normalize_key(number)]:
                if row not in rows:
                    rows.append(row)
                if not name or row in self._by_name["".join(split_name(name))]:
                    named_rows.append(row)
        if len(named_rows) == 1:
            return RowMatch(named_rows)
        if len(rows) == 1:
            return RowMatch(rows, is_perhaps_group=True)
        if len({row.system_id for row in rows}) > 1:
            return RowMatch(doubt="the name of the file has the ids of several users")
        return _match_single_row(rows)

    def _match_in_any_table(self, student: Student) -> RowMatch:
        """Match by email address, login or student number, and failing that by name."""
        folder_name = student.submission if student.system is System.FOLDERS else ""
        keys = _get_keys(student)
        all_keys = [*keys.values(), normalize_key(folder_name)]
        keyed_rows = {
            row.index: row for key in all_keys for row in self._find_keyed_rows(student, key)
        }
        if keyed_rows:
            return _match_single_row(list(keyed_rows.values()))

        name = " ".join(split_name(student.name or folder_name))
        named_rows = self._by_name[name]
        if not named_rows and any(self._by_key[key] for key in all_keys):
            return RowMatch(doubt=_DIFFERENT_NAME)
        if len(named_rows) == 1 and self._may_be_namesake(keys, named_rows[0]):
            return RowMatch(doubt="the row with their name has a different address or number")
        return _match_single_row(named_rows, is_by_name=True)

    def _match_group_folder(self, student: Student) -> RowMatch | None:
        """Match a folder to the rows that name it as their group's, or as a shared login."""
        folder_name = fold_as_file_name(student.submission)
        rows = self._by_group[folder_name]
        if not rows:
            rows = self._find_rows_sharing_login(student.submission)
            return RowMatch(rows, is_group=True) if rows else None
        is_also_outsider = self._is_also_outsider
        if folder_name.isdigit() and any(is_also_outsider.values()):
            return RowMatch(doubt=_SEVERAL_ROWS)  # The folders may have students' numbers.
        if len(is_also_outsider) > 1 and all(is_also_outsider.values()):
            return None  # The column names each student's partner.
        if is_also_outsider[student.submission]:
            return RowMatch(doubt=_SEVERAL_ROWS)
        addresses = {
            fold_text(cell).rstrip("/").removesuffix(".git")
            for row in rows
            for cell in row.groups
            if "/" in cell and _name_clone(cell) == folder_name
        }
        if len(addresses) > 1:
            return RowMatch(rows, doubt=_SEVERAL_ROWS)
        return RowMatch(rows, is_group=True)

    def _fits_outsider(self, student: Student) -> bool:
        """Return whether a folder with a group's name also has that of a student outside it."""
        member_rows = self._by_group[fold_as_file_name(student.submission)]
        own_rows = self._match_in_any_table(student).rows
        return any(row not in member_rows for row in own_rows)

    def _find_rows_sharing_login(self, folder_name: str) -> list[StudentRow]:
        key = normalize_key(folder_name)
        rows = self._by_key[key]
        # An address or a number that occurs twice is a mistake, and a name is that of namesakes.
        is_personal = "@" in key or key.isdigit()
        if is_personal or any(are_names_compatible(folder_name, row.label) for row in rows):
            return []
        is_each_another_person = len({fold_text(row.label) for row in rows}) == len(rows)
        return rows if len(rows) > 1 and is_each_another_person else []

    def _find_keyed_rows(self, student: Student, key: str) -> list[StudentRow]:
        rows = self._by_key[key]
        # Two systems may number people differently, so a number needs a name that fits. A folder
        # that is named by the number has no other name.
        if key.isdigit() and normalize_key(student.name) != key:
            return [row for row in rows if not _has_different_name(student, row)]
        return rows

    def _may_be_namesake(self, keys: Mapping[str, str], row: StudentRow) -> bool:
        """Return whether one of a student's `keys` should have led to the row with their name."""
        if "email" in keys and any("@" in key for key in row.keys):
            return True
        return any(row.keys) and not self._shared_kinds.isdisjoint(keys)


def _get_keys(student: Student) -> dict[str, str]:
    """Return a student's normalized identifiers that another system may know, by their kind."""
    keys = {"email": student.email, "login": student.login}
    if student.system in _SYSTEMS_WITH_STUDENT_NUMBERS:
        keys["number"] = student.number
    return {kind: normalize_key(key) for kind, key in keys.items() if key}


def _match_single_row(rows: Sequence[StudentRow], is_by_name: bool = False) -> RowMatch:
    """Return the match for a student who should have one row. It is doubtful with several."""
    doubt = _SEVERAL_ROWS if len(rows) > 1 else ""
    return RowMatch(rows, doubt, is_by_name)


# -- the names in a download


def _get_download_name(student: Student) -> str:
    return fold_as_file_name(student.name or student.group)


def _name_clone(address: str) -> str:
    """Return the folded name of the folder into which git clones a repository."""
    _, _, name = address.rstrip("/").rpartition("/")
    return fold_as_file_name(name.removesuffix(".git"))


def _is_same_person(download_name: str, full_name: str) -> bool:
    """Return whether a name from a download is a person's name, and not just one word of it."""
    full_word_count = len(split_name(full_name))
    if full_word_count == 0 or not are_names_compatible(download_name, full_name):
        return False
    # A single word may be the name of a group as well as a part of a person's name.
    return len(split_name(download_name)) >= min(2, full_word_count)


def _has_different_name(student: Student, row: StudentRow) -> bool:
    """Return whether a row has names, and none of them can be the student's."""
    if not row.names:
        return False
    return not any(are_names_compatible(student.name, name) for name in row.names)


# -- looking up rows


def _index_rows(
    rows: Iterable[StudentRow], list_texts: Callable[[StudentRow], Iterable[str]]
) -> _RowIndex:
    """Index each row under the texts that `list_texts` gives for it, except for empty ones."""
    index: _RowIndex = defaultdict(list)
    for row in rows:
        for text in set(list_texts(row)):
            if text:
                index[text].append(row)
    return index


def normalize_key(text: str) -> str:
    """Normalize an email address, login or number. Spreadsheets add and drop zeros in numbers."""
    key = fold_text(text)
    match = _WHOLE_NUMBER.fullmatch(key)
    return match["digits"] if match else key


def _list_login_tails(row: StudentRow) -> list[str]:
    """Return what follows each underscore in a row's login: ``b_c`` and ``c`` for ``a_b_c``."""
    login = normalize_key(row.system_id)
    return [login[underscore.end() :] for underscore in re.finditer("_", login)]


def _spell_row_names(row: StudentRow) -> list[str]:
    return [spelling for name in row.names for spelling in spell_name(name)]


def _index_group_columns(
    rows: Sequence[StudentRow], download_names: Sequence[str]
) -> dict[int, _RowIndex]:
    """Index the rows by group name, for the columns in which most of the download's names occur.

    The keys of the result are positions in `StudentRow.groups`.
    """
    indices = [_index_by_group(rows, column) for column in range(len(rows[0].groups))]
    hit_counts = [sum(1 for name in download_names if index[name]) for index in indices]
    max_hits = max(hit_counts, default=0)
    return {column: index for column, index in enumerate(indices) if hit_counts[column] == max_hits}


def _index_by_group(rows: Sequence[StudentRow], group_column: int) -> _RowIndex:
    return _index_rows(rows, lambda row: spell_group_name(row.groups[group_column]))
