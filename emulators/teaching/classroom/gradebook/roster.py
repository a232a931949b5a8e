"""Everybody who can have a grade: those who have handed in, and the other students of the sheet.

The download has a `Student` for each submission, and the sheet adds one for each row. The latter
gets a row of their own in the gradebook only once a decision names them. The name of a student who
has a submission to themselves usually means that submission.
"""

from __future__ import annotations

import re
import unicodedata
from collections import defaultdict
from collections.abc import Collection, Sequence
from dataclasses import replace

from emulators.support.base.phrases import replace_unprintable
from emulators.support.base.usage_error import closest_match
from emulators.teaching.classroom.downloads.file_names import claim_name
from emulators.teaching.classroom.sheets.joining import RowFinder, RowMatch, match_students
from emulators.teaching.classroom.sheets.layout import SheetLayout, StudentRow
from emulators.teaching.grading.grades import Student, System


class Roster:
    """The students of a class, with their rows in the sheet and the names that they go by."""

    def __init__(self, submitters: Sequence[Student], layout: SheetLayout | None = None) -> None:
        self.students: dict[str, Student] = {}
        """Everybody, by the name of their submission."""
        self._submitters = {student.submission for student in submitters}
        self._layout = layout
        self._finder = RowFinder(submitters, layout) if layout else None
        self._matches: dict[str, RowMatch] = {}
        self._by_row: dict[int, str] = {}
        """The student whom each row of the sheet stands for."""
        self._submission_by_student: dict[str, str] = {}
        """The submission whose grade goes to each student of the sheet, if there is one."""
        self._authors: dict[str, str] = {}
        """The student of the sheet behind each submission that is not a group's."""

        matches = match_students(submitters, layout) if layout else [RowMatch()] * len(submitters)
        for student, match in zip(submitters, matches, strict=True):
            self.students[student.submission] = _add_details(student, match)
            self._matches[student.submission] = match
        self._has_groups = any(match.is_group for match in matches)
        self._by_alias: dict[str, list[str]] = defaultdict(list)
        for student in submitters:
            for alias in _list_aliases(student):
                self._by_alias[alias].append(student.submission)
        if layout:
            self._add_other_students(layout)
        self._by_normal_name: dict[str, list[str]] = defaultdict(list)
        for name in self.students:
            self._by_normal_name[_normalize(name)].append(name)

    def _add_other_students(self, layout: SheetLayout) -> None:
        submission_by_row = {
            row.index: submission
            for submission, match in self._matches.items()
            for row in match.rows
            if not match.doubt
        }
        # A row must not take a name that has so far meant a submission without a row.
        matched = set(submission_by_row.values())
        aliases = [
            alias for alias, names in self._by_alias.items() if not matched.issuperset(names)
        ]
        used_names = {name.casefold() for name in [*self.students, *aliases]}
        for row in layout.rows:
            student = _build_student(row, layout.system, used_names)
            name = student.submission
            self.students[name] = student
            self._matches[name] = RowMatch([row])
            self._by_row[row.index] = name
            if submission := submission_by_row.get(row.index):
                self._submission_by_student[name] = submission
                match = self._matches[submission]
                if len(match.rows) == 1 and not match.is_group and not match.is_perhaps_group:
                    self._authors[submission] = name

    # -- names

    def find(self, name: str) -> list[str]:
        """Return the submissions of the students whom the instructor may mean by a name.

        The name of a submission takes precedence, first exactly and then after Unicode
        normalization. Failing that, the result has everybody with this name, number, login, address
        or group, ignoring case.
        """
        matches = [name] if name in self.students else self._by_normal_name.get(_normalize(name))
        if not matches:
            matches = list(self._by_alias.get(_normalize(name).casefold(), ()))
            if self._finder:
                matches += [self._by_row[row.index] for row in self._finder.find(name)]
        return list(dict.fromkeys(self._get_own_submission(match) or match for match in matches))

    def find_work(self, name: str) -> list[str]:
        """Like `find`, but a member of a group stands for the group's submission."""
        return list(
            dict.fromkeys(
                self._submission_by_student.get(match, match) for match in self.find(name)
            )
        )

    def _get_own_submission(self, name: str) -> str | None:
        submission = self._submission_by_student.get(name)
        return submission if submission in self._authors else None

    def describe_mismatch(self, name: str) -> str:
        """Return a message that a name fits no student, or several."""
        if matches := self.find(name):
            return f"{name} may be {' or '.join(matches)}"
        message = f"there is no submission from {name}"
        if self._layout:
            message += ", nor a row in the sheet"
        if suggestion := closest_match(name, self.students):
            message += f" ({suggestion}?)"
        if not self._layout:
            message += "; for a student who is only in the grade sheet, add --fill"
        return message

    # -- facts about one student, who is given by the name of their submission

    def has_handed_in(self, name: str) -> bool:
        """Return whether a student has a submission of their own in the download."""
        return name in self._submitters

    def get_submission(self, name: str) -> str | None:
        """Return the submission whose grade a student of the sheet gets without any decision."""
        return self._submission_by_student.get(name)

    def get_author(self, submission: str) -> str | None:
        """Return the student of the sheet who has a submission to themselves, if there is one."""
        return self._authors.get(submission)

    def list_members(self, submission: str) -> list[str]:
        """Return the students of the sheet behind a submission: its author, or its group."""
        match = self._matches[submission]
        if match.doubt or not self.has_handed_in(submission):
            return []
        return [self._by_row[row.index] for row in match.rows]

    def may_lack_members(self, submission: str) -> bool:
        """Return whether a submission seems to be a group's, of which only one member is known."""
        return self._matches[submission].is_perhaps_group

    def receives_feedback_on(self, name: str, submission: str) -> bool:
        """Return whether the course system passes the feedback on a submission to this student."""
        if self.has_handed_in(name):
            return False
        return self.get_submission(name) == submission or self.may_lack_members(submission)

    def address_feedback(self, student: Student, system: System) -> Student:
        """Return a student with the number, if any, by which `system` knows them for feedback."""
        name = self._get_own_submission(student.submission) or student.submission
        if self.has_handed_in(name) and self.students[name].system is system:
            return self.students[name]
        match = self._matches[name]
        sheet_system = self._layout.system if self._layout else None
        is_worksheet = system is System.MOODLE and sheet_system is System.MOODLE
        # In an assignment for groups, Moodle would take a participant's number for a group's.
        if is_worksheet and not self._has_groups and len(match.rows) == 1 and not match.doubt:
            return replace(student, number=match.rows[0].system_id)
        return replace(student, number="")

    # -- the class, given the students who have a row in the gradebook

    def assign_rows(self, names: Sequence[str]) -> list[RowMatch]:
        """Return the rows of the sheet for each student. A member's own grade beats the group's."""
        named_students = set(names)
        matches = []
        for name in names:
            match = self._matches[name]
            if self.has_handed_in(name) and match.rows:
                rows = [row for row in match.rows if self._by_row[row.index] not in named_students]
                match = replace(
                    match, rows=match.rows if match.doubt else rows, is_superseded=not rows
                )
            matches.append(match)
        return matches

    def list_absent_students(self, names: Collection[str]) -> list[Student]:
        """Return the students of the sheet whom no grade reaches."""
        return [
            student
            for name, student in self.students.items()
            if name not in names and name not in self._submission_by_student
        ]


def _add_details(student: Student, match: RowMatch) -> Student:
    """Return a student with what only the sheet says: the members of a group, and lateness."""
    if match.doubt or not match.rows:
        return student
    if match.is_group or match.is_perhaps_group:
        student = replace(student, members=tuple(row.label for row in match.rows))
    delays = [row.delay for row in match.rows if row.delay is not None]
    if delays and student.system is System.MOODLE:
        late = "yes" if all(delays) else "no"
        if any(delays) and not all(delays):  # Only some members have an extension.
            late = "perhaps"
        student = replace(student, late=late, delay=max(delays))
    return student


def _build_student(row: StudentRow, system: System | None, used_names: set[str]) -> Student:
    label = replace_unprintable(row.label)
    identifiers = [text for text in (row.system_id, *row.keys) if text not in row.label]
    name = f"{label} ({replace_unprintable(identifiers[0])})" if identifiers else label
    email = next((key for key in row.keys if "@" in key), "")
    submission = claim_name(name, used_names)
    return Student(submission, system or System.FOLDERS, label, row.system_id, email=email)


def _list_aliases(student: Student) -> set[str]:
    """Return all names by which the instructor may refer to a submission, casefolded."""
    # On Windows, earlier releases replaced these characters in the name of a submission.
    windows_name = re.sub(r'[\\:*?"<>|]', "_", student.submission)
    aliases = (
        student.submission,
        student.name,
        student.number,
        student.login,
        student.group,
        windows_name,
    )
    return {_normalize(alias).casefold() for alias in aliases if alias}


def _normalize(name: str) -> str:
    return unicodedata.normalize("NFC", name)
