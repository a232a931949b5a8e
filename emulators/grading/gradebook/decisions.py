"""What a person has decided about the grades of a class: weights of cases, and single students."""

from __future__ import annotations

import contextlib
import math
import re
import unicodedata
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, NamedTuple

from emulators.base.input_limits import read_toml
from emulators.base.usage_error import UsageError, closest_match
from emulators.grading.cases.case import Case
from emulators.grading.grades import Student


class Decision(NamedTuple):
    """A decision about one student: a `total`, points to `add`, or the `file` that counts."""

    reason: str
    total: float | None = None
    add: float = 0
    file: str = ""

    def apply_to(self, total: float | None) -> float | None:
        """Return the total that counts, given the one of the cases."""
        base = total if self.total is None else self.total
        return None if base is None else max(0, round(base + self.add, 6))

    def __str__(self) -> str:
        points = f"{abs(self.add):g} point{'s' * (abs(self.add) != 1)}"
        parts = (
            "file chosen" if self.file else "",
            "" if self.total is None else f"total set to {self.total:g}",
            f"{points} {'more' if self.add > 0 else 'less'}" if self.add else "",
        )
        return ": ".join(filter(None, (", ".join(filter(None, parts)), self.reason)))


@dataclass(frozen=True)
class Decisions:
    """Points by the name of a case, and decisions by the name of a submission."""

    weights: Mapping[str, float] = field(default_factory=dict)
    students: Mapping[str, Decision] = field(default_factory=dict)

    def apply_weights(self, cases: Sequence[Case]) -> list[Case]:
        """Return the cases of a suite with the points that count."""
        return [replace(case, points=self.weights.get(case.name, case.points)) for case in cases]


def read_decisions(
    file: Path, lecture: int, cases: Sequence[Case], students: Sequence[Student]
) -> Decisions:
    """Read a file of decisions. Raises `UsageError`, which names all mistakes in it."""
    values = read_toml(file, "decisions")
    weights, decided = values.get("weights", {}), values.get("students", {})
    if "lecture" not in values:
        raise UsageError(f"{file} must start with the line lecture = {lecture}")
    if str(values["lecture"]) != str(lecture):
        raise UsageError(f"{file} is for lecture {values['lecture']!r}, not for {lecture}")
    if not isinstance(weights, dict) or not isinstance(decided, dict):
        raise UsageError(f'{file}: [weights] and [students."NAME"] must be tables')
    whose = {name: find_students(name, students) for name in decided}
    keys = [found[0].submission for found in whose.values() if len(found) == 1]
    mistakes = [
        *_unknown(values, ("lecture", "weights", "students"), "key"),
        *_unknown(weights, [case.name for case in cases], "case"),
        *(
            f"the weight of {name} must be 0 or more"
            for name in weights
            if not _are_points(weights[name])
        ),
        *(
            describe_mismatch(name, found, students)
            for name, found in whose.items()
            if len(found) != 1
        ),
        *(f"{key} appears twice" for key in dict.fromkeys(keys) if keys.count(key) > 1),
        *(f"{name}: {words}" for name in decided for words in _mistakes(decided[name])),
    ]
    if mistakes:
        raise UsageError(f"{file}: {'; '.join(mistakes)}")
    return Decisions(
        weights, {whose[name][0].submission: Decision(**decided[name]) for name in decided}
    )


def format_table_header(submission: str, encoding: str = "utf-8") -> str:
    """Return the line of TOML that begins a student's decision, for a terminal of an encoding."""

    def escaped(sign: str) -> str:
        if not (sign.isprintable() and sign.encode(encoding, "ignore")):
            return f"\\U{ord(sign):08X}"
        return f"\\{sign}" if sign in '"\\' else sign

    key = "".join(map(escaped, submission))
    return f'[students."{key}"]'


def find_decision_files(file: Path, lecture: int) -> list[Path]:
    """Return the other files in a file's folder that have decisions about this lecture."""
    found = []
    for other in sorted(file.parent.glob("*.toml")):
        with contextlib.suppress(UsageError):
            values = read_toml(other, "decisions")
            if values.get("lecture") == lecture and values.keys() & {"weights", "students"}:
                found.append(other)
    return found


def _unknown(table: Mapping[str, Any], known: Sequence[str], what: str) -> Iterator[str]:
    for key in table:
        if key not in known:
            close = closest_match(key, known)
            yield f"there is no {what} {key} ({f'{close}?' if close else ', '.join(known)})"


def _mistakes(table: Any) -> Iterator[str]:
    if not isinstance(table, dict):
        yield "write a table with total, add or file, and the reason"
        return
    yield from _unknown(table, Decision._fields, "key")
    if not isinstance(table.get("reason"), str) or not table["reason"].strip():
        yield 'the reason is missing, as in reason = "a day late"'
    if not _are_points(table.get("total", 0)):
        yield "total must be 0 or more"
    if not _are_points(table.get("add", 0), -math.inf):
        yield "add must be a number"
    if not isinstance(table.get("file", ""), str):
        yield "file must be a name in quotes"


def _are_points(value: Any, least: float = 0) -> bool:
    return type(value) in (int, float) and math.isfinite(value) and value >= least


def find_students(name: str, students: Sequence[Student]) -> list[Student]:
    """Return the student with this submission, or all with this name, number, login or group."""
    return (
        [student for student in students if student.submission == name]
        or [student for student in students if _normal(student.submission) == _normal(name)]
        or [student for student in students if name and _normal(name).casefold() in _names(student)]
    )


def _normal(name: str) -> str:
    return unicodedata.normalize("NFC", name)


def _names(student: Student) -> list[str]:
    names = (student.submission, student.name, student.number, student.login, student.group)
    former = re.sub(r'[\\:*?"<>|]', "_", student.submission)  # as releases had it on Windows
    return [_normal(name).casefold() for name in (*names, former)]


def describe_mismatch(name: str, found: Sequence[Student], students: Sequence[Student]) -> str:
    """Return in words that a name stands for nobody, or for several students."""
    if found:
        return f"{name} may be {' or '.join(student.submission for student in found)}"
    close = closest_match(name, (student.submission for student in students))
    return f"there is no submission from {name}" + (f" ({close}?)" if close else "")
