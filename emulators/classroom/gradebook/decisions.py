"""Reads the instructor's decisions about the grades of a class from a TOML file.

The table ``[weights]`` changes the points of cases. A table ``[students."NAME"]`` changes one
student's total, or chooses which of their files is graded.
"""

from __future__ import annotations

import math
import re
import unicodedata
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, NamedTuple

from emulators.base.input_limits import read_toml
from emulators.base.usage_error import UsageError, closest_match
from emulators.grading.cases.case import Case
from emulators.grading.grades import Student
from emulators.grading.reports.text_report import format_quantity

POINT_DECIMALS = 6
"""Sums of points are rounded to this many decimals, to hide the errors of floating point."""


class Decision(NamedTuple):
    """The instructor's decision about one student. The fields are the keys of its TOML table."""

    reason: str
    total: float | None = None
    """The points that replace those of the cases."""
    add: float = 0
    """The points to add. A negative number is a deduction."""
    file: str = ""
    """The file to grade, among those that the student has handed in."""

    def apply_to(self, total: float | None) -> float | None:
        """Return the points that count, given the `total` of the cases. None means no grade."""
        base_points = total if self.total is None else self.total
        if base_points is None:
            return None
        return max(0, round(base_points + self.add, POINT_DECIMALS))

    def __str__(self) -> str:
        """Return a text such as ``2 points less: a day late``."""
        changes = []
        if self.file:
            changes.append("file chosen")
        if self.total is not None:
            changes.append(f"total set to {self.total:g}")
        if self.add:
            direction = "more" if self.add > 0 else "less"
            changes.append(f"{format_quantity(abs(self.add), 'point')} {direction}")
        parts = (", ".join(changes), self.reason)
        return ": ".join(part for part in parts if part)


@dataclass(frozen=True)
class Decisions:
    """All decisions about a class."""

    weights: Mapping[str, float] = field(default_factory=dict)
    """The points of a case, by its name, if they differ from those in the suite."""
    students: Mapping[str, Decision] = field(default_factory=dict)
    """The decisions about single students, by the name of the submission."""

    def apply_weights(self, cases: Sequence[Case]) -> list[Case]:
        """Return the cases of a suite with the points that the instructor has chosen."""
        return [replace(case, points=self.weights.get(case.name, case.points)) for case in cases]


# -- the file


def read_decisions(
    file: Path, lecture: int, cases: Sequence[Case], students: Sequence[Student]
) -> Decisions:
    """Read a file of decisions. Raises one `UsageError` that names all mistakes in it."""
    document = read_toml(file, "decisions")
    if "lecture" not in document:
        raise UsageError(f"{file} must start with the line lecture = {lecture}")
    if str(document["lecture"]) != str(lecture):
        raise UsageError(f"{file} is for lecture {document['lecture']!r}, not for {lecture}")
    weights = document.get("weights", {})
    student_tables = document.get("students", {})
    if not isinstance(weights, dict) or not isinstance(student_tables, dict):
        raise UsageError(f'{file}: [weights] and [students."NAME"] must be tables')

    mistakes = list(_find_unknown_keys(document, ("lecture", "weights", "students"), "key"))
    mistakes.extend(_find_unknown_keys(weights, [case.name for case in cases], "case"))
    for case_name, weight in weights.items():
        if not _is_finite_number(weight) or weight < 0:
            mistakes.append(f"the weight of {case_name} must be 0 or more")
    mistakes.extend(_find_name_mistakes(student_tables, students))
    for name, table in student_tables.items():
        mistakes.extend(f"{name}: {mistake}" for mistake in _find_decision_mistakes(table))
    if mistakes:
        raise UsageError(f"{file}: {'; '.join(mistakes)}")

    decisions = {}
    for name, table in student_tables.items():
        [student] = find_students(name, students)
        decisions[student.submission] = Decision(**table)
    return Decisions(weights, decisions)


def _find_unknown_keys(
    table: Mapping[str, Any], known_keys: Sequence[str], noun: str
) -> Iterator[str]:
    for key in table:
        if key not in known_keys:
            suggestion = closest_match(key, known_keys)
            advice = f"{suggestion}?" if suggestion else ", ".join(known_keys)
            yield f"there is no {noun} {key} ({advice})"


def _find_name_mistakes(names: Iterable[str], students: Sequence[Student]) -> Iterator[str]:
    mention_counts: Counter[str] = Counter()
    for name in names:
        matches = find_students(name, students)
        if len(matches) == 1:
            mention_counts[matches[0].submission] += 1
        else:
            yield describe_mismatch(name, matches, students)
    for submission, count in mention_counts.items():
        if count > 1:
            yield f"{submission} appears twice"


def _find_decision_mistakes(table: Any) -> Iterator[str]:
    if not isinstance(table, dict):
        yield "write a table with total, add or file, and the reason"
        return
    yield from _find_unknown_keys(table, Decision._fields, "key")
    reason = table.get("reason")
    if not isinstance(reason, str) or not reason.strip():
        yield 'the reason is missing, as in reason = "a day late"'
    total = table.get("total", 0)
    if not _is_finite_number(total) or total < 0:
        yield "total must be 0 or more"
    if not _is_finite_number(table.get("add", 0)):
        yield "add must be a number"
    if not isinstance(table.get("file", ""), str):
        yield "file must be a name in quotes"


def _is_finite_number(value: Any) -> bool:
    # `isinstance` would also accept True and False.
    return type(value) in (int, float) and math.isfinite(value)


def find_decision_files(file: Path, lecture: int, students: Sequence[Student]) -> Iterator[Path]:
    """Yield the TOML files beside `file` that may be decisions about this lecture and class."""
    for candidate in sorted(file.parent.glob("*.toml")):
        try:
            document = read_toml(candidate, "decisions")
        except UsageError:
            continue
        if str(document.get("lecture")) != str(lecture):
            continue
        names = document.get("students")
        if names and isinstance(names, dict):
            if any(find_students(name, students) for name in names):
                yield candidate
        elif document.get("weights"):
            yield candidate


def format_table_header(submission: str, encoding: str = "utf-8") -> str:
    """Return the line of TOML that begins the decision about a submission.

    The instructor copies it from a terminal, so characters that `encoding` lacks are escaped.
    """
    key = ""
    for character in submission:
        if not character.isprintable() or not character.encode(encoding, "ignore"):
            key += f"\\U{ord(character):08X}"
        elif character in '"\\':
            key += f"\\{character}"
        else:
            key += character
    return f'[students."{key}"]'


# -- the names of students


def find_students(name: str, students: Sequence[Student]) -> list[Student]:
    """Return the students whom the instructor may mean by a name.

    The name of a submission takes precedence, first exactly and then after Unicode normalization.
    Failing that, the result has everybody with this name, number, login or group, ignoring case.
    """
    if matches := [student for student in students if student.submission == name]:
        return matches
    normal_name = _normalize(name)
    matches = [student for student in students if _normalize(student.submission) == normal_name]
    if matches or not name:
        return matches
    return [student for student in students if normal_name.casefold() in _list_aliases(student)]


def _list_aliases(student: Student) -> list[str]:
    """Return all names by which the instructor may refer to a student, casefolded."""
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
    return [_normalize(alias).casefold() for alias in aliases]


def _normalize(name: str) -> str:
    return unicodedata.normalize("NFC", name)


def describe_mismatch(name: str, found: Sequence[Student], students: Sequence[Student]) -> str:
    """Return a message that a name matches no student, or several. `found` are its matches."""
    if found:
        candidates = " or ".join(student.submission for student in found)
        return f"{name} may be {candidates}"
    message = f"there is no submission from {name}"
    if suggestion := closest_match(name, (student.submission for student in students)):
        message += f" ({suggestion}?)"
    return message
