"""Remembers what each grade was based on, so that grading again can say who has changed and why.

The stored results cannot tell this: each is replaced as soon as its successor is known, and grading
may be interrupted after that. The history advances only when a gradebook has been written. It keeps
students who are missing from a download, since they may be in the next one.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import sys
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Literal

import msgspec

from emulators.execution.course.templates.choice import declared_template
from emulators.support.base.phrases import listed, replace_unprintable
from emulators.support.base.usage_error import reporting_write_errors, warn, write_text
from emulators.teaching.classroom.batch.isolated_process import GradingJob
from emulators.teaching.classroom.downloads.contents import hash_contents
from emulators.teaching.classroom.downloads.hand_in import HandIn
from emulators.teaching.classroom.gradebook.class_results import ClassGrader
from emulators.teaching.classroom.gradebook.decisions import Decision
from emulators.teaching.classroom.gradebook.paths import GradebookPaths
from emulators.teaching.classroom.gradebook.roster import Roster
from emulators.teaching.classroom.gradebook.rows import withhold_grade
from emulators.teaching.classroom.gradebook.table import match_rows, normalize_cell, read_gradebook
from emulators.teaching.classroom.sheets.table import parse_number
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.grades import Concern, Grade, Status

_NO_GRADE = "no grade"
_NEW_MARKS = "new marks"
_HISTORY_FILE = ".history"
_DISPLAY_ERROR = 0.01
"""By how much a spreadsheet may change a total, if it saves the number as it shows it."""


class _Basis(msgspec.Struct):
    """A grade, with hashes or descriptions of all that it depends on. None means unknown."""

    total: str
    decision: str
    chosen_file: str | None = None
    files: str | None = None
    decided_files: str | None = None
    """The files that the student had handed in when the decision was made."""
    framework: str | None = None
    course: str | None = None
    points: str | None = None
    options: str | None = None
    template: str | None = None
    """The template that course.toml has declared. Here, None means that it has declared none."""
    maximum: str | None = None
    """The points of a full grade. Earlier releases did not store them."""
    decided_maximum: str | None = None
    """The points of a full grade when the decision was made."""
    first_files: str | None = None
    """The files of the first grading, which marks without a version are about."""
    marks: str = ""
    needs_marks: bool = False
    shared_from: str | None = None
    """The submission whose grade the student gets, if that is not their own."""
    shared_files: str | None = None
    decided_shared_files: str | None = None
    shared_decision: str = ""
    covers_docs: bool = False
    """Whether the hashes cover a project's folder ``docs``. Those of earlier releases do not."""


class _HistoryFile(msgspec.Struct):
    version: Literal[1]
    students: dict[str, _Basis]


def read_file_hashes(results: Path) -> dict[str, str | None]:
    """Return the hash of the files that each student had handed in at the last grading."""
    try:
        return {name: basis.files for name, basis in _read_history(results / _HISTORY_FILE).items()}
    except OSError, ValueError, msgspec.DecodeError:
        return {}


def _read_history(file: Path) -> dict[str, _Basis]:
    return msgspec.json.decode(file.read_bytes(), type=_HistoryFile).students


class GradeHistory:
    """Compares the grades of a class with its previous ones.

    Call `add_submission` for each student and then `save`, before any result is replaced. Then
    `compare` each new grade, and `commit` once the gradebook is written.
    """

    def __init__(
        self,
        paths: GradebookPaths,
        store: ClassGrader,
        cases: Sequence[Case],
        hand_marked: Mapping[str, float],
        roster: Roster,
    ) -> None:
        self._file = paths.results / _HISTORY_FILE
        self._log = paths.results / "changes.txt"
        self._store = store
        points = sorted((case.name, float(case.points)) for case in cases)
        points += sorted((task, float(maximum)) for task, maximum in hand_marked.items())
        self._points = hashlib.sha256(repr(points).encode()).hexdigest()
        self._rows = match_rows(read_gradebook(paths.gradebook), roster.students).by_submission
        self._files = dict.fromkeys(roster.students, hash_contents([]))
        self._changes: dict[str, str] = {}
        self._previous: dict[str, _Basis] = {}
        self._current: dict[str, _Basis] = {}
        try:
            self._previous = _read_history(self._file)
        except FileNotFoundError, NotADirectoryError:
            pass
        except OSError, ValueError, msgspec.DecodeError:
            warn(f"{self._file} cannot be read, so the reasons for changed grades are incomplete")
        self._first_files: dict[str, str | None] = {}
        self._follow_new_names(roster)

    def _follow_new_names(self, roster: Roster) -> None:
        """Give each new submission the history of the work that its students had before.

        That may have come by mail, or from another member of a group, or have had no files at all.
        """
        for name in roster.students.keys() - self._previous.keys():
            members = [member for member in roster.list_members(name) if member in self._previous]
            for member in members:
                basis = self._previous[member]
                if basis.shared_from is None:  # The member had work of their own.
                    self._first_files[name] = basis.files
                elif basis.shared_from not in roster.students and name not in self._previous:
                    self._rename(basis.shared_from, name)
            author = roster.get_author(name)
            if name not in self._previous and author in self._previous:
                self._previous[name] = self._previous.pop(author)

    def _rename(self, former_name: str, name: str) -> None:
        if former_name not in self._previous:
            return
        self._previous[name] = msgspec.structs.replace(self._previous[former_name])
        for basis in self._previous.values():
            if basis.shared_from == former_name:
                basis.shared_from = name
                basis.decision = basis.decision.replace(former_name, name, 1)

    def add_submission(self, hand_in: HandIn, job: GradingJob) -> None:
        """Take note of a student's files. Without a history, use their old row and result."""
        name = hand_in.student.submission
        self._files[name] = hash_contents(hand_in.attempts[-1])
        if name in self._previous and not self._previous[name].covers_docs:
            earlier_hash = hash_contents(hand_in.attempts[-1], with_docs=False)
            _replace_hash(self._previous[name], earlier_hash, self._files[name])
        row = self._rows.get(name)
        if name in self._previous or row is None:
            return
        basis = _Basis(_read_total(row), normalize_cell(row.get("decision", "")))
        with contextlib.suppress(OSError, ValueError, LookupError, TypeError):
            result = json.loads(self._store.get_result_path(job).read_bytes())
            if "timed_out" not in result:  # This key is as old as the history.
                basis.framework = "earlier"  # It stands for any release that kept no history.
            # Another digest proves nothing, since releases differ in the files that they select.
            if result["digest"] == job.entry.digest:
                basis.files = basis.decided_files = self._files[name]
        self._previous[name] = basis

    def get_files_hash(self, name: str) -> str:
        """Return the hash of what a student has handed in, which may be nothing."""
        return self._files[name]

    def has_resubmitted(self, name: str) -> bool:
        """Return whether a student's files are others than when they were first graded."""
        return self._get_first_files(name) != self._files[name]

    def _get_first_files(self, name: str) -> str:
        first_files = self._first_files.get(name)
        if old := self._previous.get(name):
            first_files = old.first_files or old.files
        return first_files or self._files[name]

    def find_typed_totals(self, decisions: Mapping[str, Decision]) -> dict[str, str]:
        """Return the totals in the gradebook that the last grading did not give, by submission.

        Those of students with a new decision are left out, since it takes their place.
        """
        typed_totals = {}
        for name, row in self._rows.items():
            old = self._previous.get(name)
            if old is None or not row.get("total") or _is_same_total(row["total"], old.total):
                continue
            if name not in decisions or normalize_cell(str(decisions[name])) == old.decision:
                typed_totals[name] = row["total"]
        return typed_totals

    def compare(self, grade: Grade, decision: Decision | None) -> Grade:
        """Return a grade with a concern if it has changed. An outdated decision withholds it."""
        name = grade.student.submission
        store = self._store
        new = self._current[name] = _Basis(
            total=_format_total(grade.total),
            decision=normalize_cell(grade.decision),
            chosen_file=decision.file if decision else "",
            files=self._files[name],
            decided_files=self._files[name],
            framework=store.framework_digest,
            course=store.course_digest,
            points=self._points,
            options=repr((store.seeds, store.limits, store.rests_on, sys.version_info[:2])),
            template=declared_template(store.lecture),
            maximum=_format_total(grade.most),
            decided_maximum=_format_total(grade.most),
            first_files=self._get_first_files(name),
            marks=", ".join(_format_total(mark.points) for mark in grade.marks),
            needs_marks=grade.status is Status.NEEDS_MARKS,
            covers_docs=True,
        )
        if grade.shared_from:
            new.shared_from = grade.shared_from.submission
            source = self._current[new.shared_from]
            new.shared_files = new.decided_shared_files = source.files
            new.shared_decision = source.decision
        old = self._previous.get(name)
        if old is None:
            return grade
        if old.maximum is None:
            old.maximum = new.maximum if old.points == new.points else self._read_maximum(name)
            old.decided_maximum = old.maximum

        if decision:
            new.decided_files = _find_decided_files(decision, old, new)
        if decision and decision.changes_points and new.shared_files:
            new.decided_shared_files = _find_decided_shared_files(decision, old, new)
        if decision and decision.total is not None:
            new.decided_maximum = _find_decided_maximum(old, new)
        if reasons := _explain_outdated_decision(grade, new):
            advice = "remove the decision, or edit its reason to confirm it"
            grade = withhold_grade(grade, *reasons, advice)
            new.total = _format_total(grade.total)

        if change := self._describe_change(grade, old, new):
            self._changes[name] = change
            # That the marks arrive is expected, and no reason to look at the whole class.
            if not old.needs_marks or _list_reasons(old, new) != [_NEW_MARKS]:
                grade = replace(grade, concerns={**grade.concerns, Concern.CHANGED: change})
        return grade

    def compare_member(self, grade: Grade) -> str | None:
        """Record the grade of a student without a row or a decision of their own.

        Return its change if they had a decision. Any other change is that of their submission.
        """
        name = grade.student.submission
        had_decision = name in self._previous and self._previous[name].decision
        self.compare(grade, decision=None)
        if not had_decision:
            self._changes.pop(name, None)
        return self._changes.get(name)

    def _read_maximum(self, name: str) -> str | None:
        """Return the maximum in the old gradebook, if that has a row for the submission."""
        if name not in self._rows:
            return None
        # The cell is empty if the program has never run, but all rows have the same maximum.
        numbers = (parse_number(row.get("of", "")) for row in self._rows.values())
        return next((_format_total(number) for number in numbers if number is not None), None)

    def _describe_change(self, grade: Grade, old: _Basis, new: _Basis) -> str | None:
        row = self._rows.get(grade.student.submission, {})
        before = _read_total(row) if row else old.total
        after = new.total
        reasons = _list_reasons(old, new)
        if before == after:
            before = old.total  # That somebody has typed the same total does not undo a change.
        elif before != old.total:
            reasons.append("replacing an edited or outdated entry")

        has_numbers = _NO_GRADE not in (before, after) and old.maximum is not None
        if has_numbers and old.maximum != new.maximum:
            before += f" of {old.maximum}"
            after += f" of {new.maximum}"
        if before == after:
            return None

        text = f"from {before} to {after}, after {listed(reasons) or 'grading the same file again'}"
        case_changes = []
        for case_name, points in grade.by_case.items():
            old_points = parse_number(row.get(case_name.lower(), ""))
            if old_points is not None and f"{old_points:g}" != f"{points:g}":
                case_changes.append(f"{case_name} {points - old_points:+g}")
        return f"{text} ({listed(case_changes)})" if case_changes else text

    def save(self) -> None:
        """Store what is known about the previous grades. Raises `UsageError` if that fails."""
        if self._previous:
            history = msgspec.to_builtins(_HistoryFile(version=1, students=self._previous))
            write_text(self._file, json.dumps(history, indent=1) + "\n")

    def commit(self) -> None:
        """Make the compared grades the previous ones, and add their changes to the log."""
        now = datetime.now().astimezone().isoformat(" ", "minutes")
        lines = [f"{now} {name}: {change}" for name, change in self._changes.items()]
        if lines:
            with reporting_write_errors(self._log), self._log.open("a", encoding="utf-8") as log:
                log.writelines(f"{replace_unprintable(line)}\n" for line in lines)
        self._previous.update(self._current)
        self.save()


def _replace_hash(basis: _Basis, earlier_hash: str, new_hash: str) -> None:
    """Convert the hashes that an earlier release has stored for files that are still the same."""
    if basis.files == earlier_hash:
        basis.files = new_hash
    if basis.decided_files == earlier_hash:
        basis.decided_files = new_hash


def _explain_outdated_decision(grade: Grade, basis: _Basis) -> list[str]:
    """Return what has changed since the decision about a grade was made."""
    reasons = []
    if basis.decided_files != basis.files:
        verb = "has" if basis.decided_files else "may have"
        earned = sum(grade.by_case.values())
        result = "cannot be graded" if grade.points is None else f"now earns {earned:g}"
        if grade.shared_from:
            result = "does not get that submission's grade"
        reasons.append(f"{verb} resubmitted since your decision, and {result}")
    if grade.shared_from and basis.decided_shared_files != basis.shared_files:
        verb = "has" if basis.decided_shared_files else "may have"
        reasons.append(f"{grade.shared_from.submission} {verb} resubmitted since your decision")
    if basis.decided_maximum != basis.maximum:
        origin = "may have been set for another maximum"
        if basis.decided_maximum is not None:
            origin = f"was set for a maximum of {basis.decided_maximum}"
        reasons.append(f"your total {origin}, and the maximum is now {basis.maximum}")
    return reasons


def _find_decided_files(decision: Decision, old: _Basis, new: _Basis) -> str | None:
    """Return the hash of the files that a decision was made about, or None if that is unknown."""
    if not _has_new_decision(old, new):
        return old.decided_files
    return None if old.files != new.files and _may_precede_files(decision) else new.files


def _find_decided_shared_files(decision: Decision, old: _Basis, new: _Basis) -> str | None:
    """Like `_find_decided_files`, but for the submission whose grade the student gets."""
    if not _has_new_decision(old, new):
        return old.decided_shared_files
    if _has_new_shared_files(old, new) and _may_precede_files(decision):
        return None
    return new.shared_files


def _may_precede_files(decision: Decision) -> bool:
    """Return whether a new decision may be about the old files, although there are new ones."""
    # A deduction is taken to be for the late file.
    return decision.total is not None or decision.add > 0


def _has_new_shared_files(old: _Basis, new: _Basis) -> bool:
    return old.shared_from == new.shared_from and old.shared_files != new.shared_files


def _find_decided_maximum(old: _Basis, new: _Basis) -> str | None:
    """Return the maximum for which a total was set, or None if that is unknown."""
    if not _has_new_decision(old, new):
        return old.decided_maximum
    # If the maximum is new too, either may have come first.
    return new.maximum if old.maximum in (None, new.maximum) else None


def _list_reasons(old: _Basis, new: _Basis) -> list[str]:
    """Name all that differs between two gradings. Any of it may have changed the grade."""
    reasons = []
    if old.framework not in (None, new.framework):
        reasons.append("a new version of Exercise Runner")
    if old.course not in (None, new.course):
        reasons.append("a change to the suites or lectures")
    if old.points not in (None, new.points):
        reasons.append("new points for the cases")
    elif old.maximum not in (None, new.maximum) and old.course == new.course:
        reasons.append("a change to the key required in course.toml")
    # For other files or tasks, the marks differ even if nobody has entered any.
    has_same_files = old.files == new.files and old.shared_files == new.shared_files
    if old.marks != new.marks and has_same_files and old.points == new.points:
        reasons.append(_NEW_MARKS)
    if old.shared_decision != new.shared_decision and old.shared_from == new.shared_from:
        reasons.append("a decision about the shared submission")
    if old.options not in (None, new.options):
        reasons.append("other options or another Python")
    if old.framework is not None and old.template != new.template:
        reasons.append("a change to the key template in course.toml")
    if _has_new_decision(old, new):
        reasons.append("a new decision" if new.decision else "the removal of your decision")
    if old.framework is None:
        reasons.append("changes that are not on record")
    elif old.files != new.files:
        reasons.append("a new file" if old.files else "perhaps a new file")
    elif _has_new_shared_files(old, new):
        reasons.append("a new file")
    elif old.shared_from != new.shared_from and not _has_new_decision(old, new):
        reasons.append("a change of the submission that counts")
    return reasons


def _has_new_decision(old: _Basis, new: _Basis) -> bool:
    return old.decision != new.decision or old.chosen_file not in (None, new.chosen_file)


def _read_total(row: dict[str, str]) -> str:
    """Return the total in a row of a gradebook, which a person may have replaced with any text."""
    if "total" in row:
        total = parse_number(row["total"])
        return row["total"] if row["total"] and total is None else _format_total(total)
    points = parse_number(row.get("points", ""))  # The first releases had no such column.
    bonus = parse_number(row.get("bonus", "")) or 0
    return _format_total(None if points is None else points + bonus)


def _is_same_total(text: str, other_text: str) -> bool:
    total = parse_number(text)
    other_total = parse_number(other_text)
    if total is None or other_total is None:
        return text == other_text
    return abs(total - other_total) < _DISPLAY_ERROR


def _format_total(total: float | None) -> str:
    return _NO_GRADE if total is None else f"{total:g}"
