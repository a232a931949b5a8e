"""Reads the instructor's decisions about the grades of a class from a TOML file.

The table ``[weights]`` changes the points of cases. A table ``[students."NAME"]`` changes one
student's total, chooses which of their files is graded, or gives them another submission's grade.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, NamedTuple

from emulators.support.base.input_limits import read_toml
from emulators.support.base.usage_error import UsageError, closest_match
from emulators.teaching.classroom.gradebook.roster import Roster
from emulators.teaching.classroom.gradebook.table import normalize_cell
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.grades import POINT_DECIMALS
from emulators.teaching.grading.reports.text_report import format_quantity


class Decision(NamedTuple):
    """The instructor's decision about one student. The fields are the keys of its TOML table."""

    reason: str = ""
    total: float | None = None
    """The points that replace those of the cases and the marks."""
    add: float = 0
    """The points to add. A negative number is a deduction."""
    file: str = ""
    """The file to grade, among those that the student has handed in."""
    same_as: str = ""
    """The submission whose grade the student gets. For a member of a group, it is the group's."""

    @property
    def changes_points(self) -> bool:
        """Whether the decision sets a total or adds to one."""
        return self.total is not None or self.add != 0

    def apply_to(self, total: float | None) -> float | None:
        """Return the points that count, given the `total` so far. None means no grade."""
        base_points = total if self.total is None else self.total
        if base_points is None:
            return None
        return max(0, round(base_points + self.add, POINT_DECIMALS))

    def __str__(self) -> str:
        """Return a text such as ``2 points less: a day late``."""
        changes = []
        if self.file:
            changes.append("file chosen")
        if self.same_as and self.total is None:
            changes.append(f"same as {self.same_as}")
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

    def get_source(self, name: str) -> str:
        """Return the submission that earns a student's points, which is usually their own."""
        return self.students.get(name, Decision()).same_as or name


# -- the file


def read_decisions(
    file: Path,
    lecture: int,
    cases: Sequence[Case],
    roster: Roster,
    decided: Mapping[str, str],
    has_marks: bool,
) -> Decisions:
    """Read a file of decisions. Raises one `UsageError` that names all mistakes in it.

    `decided` has the text of each submission's decision at the last grading. `has_marks` is whether
    the lecture has tasks that are marked by hand, which earn points without any submission.
    """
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

    decisions, student_mistakes = _read_students(student_tables, roster, decided)
    mistakes.extend(student_mistakes)
    for name, decision in decisions.items():
        has_points = has_marks or roster.has_handed_in(name) or decision.total is not None
        if decision.add and not has_points and not decision.same_as:
            mistakes.append(f"{name} has no submission to add to: write same_as or total")
    if mistakes:
        raise UsageError(f"{file}: {'; '.join(mistakes)}")
    return Decisions(weights, decisions)


def _read_students(
    tables: Mapping[str, Any], roster: Roster, decided: Mapping[str, str]
) -> tuple[dict[str, Decision], list[str]]:
    """Return the decisions by the exact names of their students, and the mistakes in the tables."""
    decisions: dict[str, Decision] = {}
    mistakes = []
    for name, table in tables.items():
        table_mistakes = [f"{name}: {text}" for text in _find_decision_mistakes(table, roster)]
        matches = roster.find(name)
        if len(matches) > 1 and not table_mistakes:
            # A decision that was applied before stays with its student, whoever the sheet adds.
            text = normalize_cell(str(Decision(**table)))
            matches = [match for match in matches if decided.get(match) == text] or matches
        if len(matches) != 1:
            table_mistakes.insert(0, roster.describe_mismatch(name))
        mistakes.extend(table_mistakes)
        if table_mistakes:
            continue
        student, decision = _resolve_sharing(matches[0], Decision(**table), roster)
        if student in decisions:
            mistakes.append(f"{student} appears twice")
        decisions[student] = decision
    if mistakes:
        return decisions, mistakes

    mistakes.extend(_find_sharing_mistakes(decisions, roster))
    for name, table in tables.items():
        if "same_as" not in table:
            continue
        member, *_ = roster.find(table["same_as"])
        if roster.get_submission(member) and member in decisions:
            mistakes.append(
                f"{name}: {member} has a decision of their own, so name a submission in same_as, "
                f"such as {decisions[member].same_as}"
            )
    return decisions, mistakes


def _resolve_sharing(name: str, decision: Decision, roster: Roster) -> tuple[str, Decision]:
    """Return whom a decision is about, and the decision with the exact name of what they share."""
    if not decision.same_as:
        return name, decision._replace(same_as=roster.get_submission(name) or "")
    [source] = roster.find_work(decision.same_as)
    if source == name:  # The decision is for the author alone, and not for those who share.
        name = roster.get_author(name) or name
    return name, decision._replace(same_as=source)


def _find_sharing_mistakes(decisions: Mapping[str, Decision], roster: Roster) -> Iterator[str]:
    for name, decision in decisions.items():
        source = decision.same_as
        if decision.file and not roster.has_handed_in(name):
            yield f"{name}: file needs the name of a submission"
        if not source:
            continue
        if source == name:
            yield f"{name}: same_as names this very submission"
        elif source in decisions and decisions[source].same_as:
            yield f"{name}: {source} shares the submission {decisions[source].same_as}; name that"
        elif source not in decisions and not roster.has_handed_in(source):
            yield f"{name}: the download has nothing from {source}, who has no decision either"


def _find_unknown_keys(
    table: Mapping[str, Any], known_keys: Sequence[str], noun: str
) -> Iterator[str]:
    for key in table:
        if key not in known_keys:
            suggestion = closest_match(key, known_keys)
            advice = f"{suggestion}?" if suggestion else ", ".join(known_keys)
            yield f"there is no {noun} {key} ({advice})"


def _find_decision_mistakes(table: Any, roster: Roster) -> Iterator[str]:
    if not isinstance(table, dict):
        yield "write a table with total, add, file or same_as, and the reason"
        return
    yield from _find_unknown_keys(table, Decision._fields, "key")
    reason = table.get("reason")
    if table.keys() != {"same_as"} and (not isinstance(reason, str) or not reason.strip()):
        yield 'the reason is missing, as in reason = "a day late"'
    if "same_as" in table:
        source = table["same_as"]
        if not isinstance(source, str):
            yield "same_as must be a name in quotes"
        elif len(roster.find_work(source)) != 1:
            yield roster.describe_mismatch(source)
        if "total" in table or "file" in table:
            yield "same_as can be combined with add, but not with total or file"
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


def find_decision_files(file: Path, lecture: int, roster: Roster) -> Iterator[Path]:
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
            if any(map(roster.find, names)):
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
