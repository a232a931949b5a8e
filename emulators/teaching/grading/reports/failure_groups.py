"""Groups the submissions of a class by their symptoms, so that one comment serves a whole group.

`FailureGroups` takes each cause in a student's report, removes what is particular to that student's
file, and files it in the `FailureGroup` whose reason reads the same. `class_page` shows the groups
to the instructor.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from emulators.support.base.phrases import listed
from emulators.teaching.grading.outcome import Evidence, Outcome
from emulators.teaching.grading.reports.causes import (
    group_by_cause,
    is_exception,
    normalize_reason,
    strip_location,
)
from emulators.teaching.grading.reports.student_project import StudentProject
from emulators.teaching.grading.reports.text_report import end_sentence
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import ONLY_RULE_PREFIX, Verdict
from emulators.views.explanation.report_helpers import list_shown_lines

MAX_EXAMPLES = 40
"""Only this many of the largest groups keep an example run, which limits the size of the page."""

_MAX_REASON_LENGTH = 300
_MAX_LISTED_LINES = 6
"""If a report shows more lines than this, their functions are named instead."""
_MISSING_CLASS = re.compile(r"(?<=has no class )(\w+)[;.] .*")
"""The name of a missing class, and the rest of the text, which depends on the student's classes."""


class ClassMember(NamedTuple):
    """A student as the instructor's page lists them. Members sort by name."""

    name: str
    submission: str
    """An identifier that is unique in the class."""
    page: str
    """The relative path of the student's own page, or empty if there is none."""


class Symptom(NamedTuple):
    """How one student's program has failed."""

    reason: str
    location: str
    """The lines that the student's report points at, such as ``lines 4 and 7``."""


class FailureExample(NamedTuple):
    """The failure of one student, with its run, which illustrates a whole group."""

    member: ClassMember
    verdict: Verdict
    evidence: Evidence


# -- one group, and its comment


@dataclass
class FailureGroup:
    """Submissions whose failures read alike. The mistakes behind them may differ."""

    outcome: Outcome
    sentence: str
    """The sentence of the failed case. It is empty if the failure is not tied to one case."""
    hint: str
    """The hint that all members have, or empty if their hints differ."""
    members: dict[ClassMember, Symptom] = field(default_factory=dict)
    is_uniform: bool = True
    """Whether all members have exactly the same reason."""
    example: FailureExample | None = None

    @property
    def reason(self) -> str:
        """The reason of the first member's failure."""
        first_symptom = next(iter(self.members.values()))
        return first_symptom.reason

    def add(self, member: ClassMember, symptom: Symptom, hint: str) -> None:
        """Add a student. One who is a member already keeps their first symptom."""
        self.members.setdefault(member, symptom)
        if symptom.reason != self.reason:
            self.is_uniform = False
        if hint != self.hint:
            self.hint = ""

    def describe_member(self, member: ClassMember) -> str:
        """Return what the group's heading does not already say about a member's failure."""
        reason, location = self.members[member]
        if self.is_uniform:
            return location
        return f"{reason} ({location})" if location else reason

    @property
    def comment(self) -> str:
        """A comment that the instructor can send to every member of the group."""
        sentences = [self._compose_opening()]
        is_reason_complete = len(self.reason) < _MAX_REASON_LENGTH
        if self.is_uniform and is_reason_complete:
            sentences.append(end_sentence(f"The grader reports: {self.reason}"))
        else:
            sentences.append("Your report has the details.")
        if self.hint:
            sentences.append(end_sentence(f"Hint: {self.hint}"))
        return "\n".join(sentences)

    def _compose_opening(self) -> str:
        if self.sentence:
            return f"Your program fails the case “{self.sentence.rstrip('.')}”."
        if self.outcome is Outcome.NOT_YET_IMPLEMENTED:
            return "A part of the exercise is not implemented."
        if self.outcome is not Outcome.FAILED:
            return "Some cases could not be run on your program."
        exception_name, colon, _ = self.reason.partition(":")
        if colon and exception_name.isidentifier():
            return f"Your program raises {exception_name}."
        return "Your program fails while it runs."


# -- sorting failures into groups


class FailureGroups:
    """Sorts the failures of a class into groups, one report at a time."""

    def __init__(self, lecture: int) -> None:
        # The comments go to students, so they must not mention the grader's folders.
        self._project = StudentProject(lecture, file="")
        self._groups: dict[tuple[Outcome, str | None, str], FailureGroup] = {}
        """The groups by their outcome, the name of their case, and their normalized reason."""
        self._groups_with_example: list[FailureGroup] = []

    def add(self, member: ClassMember, report: Report) -> None:
        """Put a student into one group for each cause in their report."""
        for cause in group_by_cause(report.verdicts):
            self._add_failure(member, cause.verdict)

    def list_groups(self) -> list[FailureGroup]:
        """Return all groups, the largest first."""
        return sorted(self._groups.values(), key=_count_members, reverse=True)

    def _add_failure(self, member: ClassMember, verdict: Verdict) -> None:
        reason = self._project.rewrite_text(_generalize_reason(verdict))[:_MAX_REASON_LENGTH]
        hint = self._project.rewrite_text(verdict.hint) if verdict.outcome is Outcome.FAILED else ""
        symptom = Symptom(verdict.name_devices_in(reason), _describe_location(verdict))

        # An exception or a missing part is the same symptom in whichever case it first shows.
        is_tied_to_case = verdict.outcome is Outcome.FAILED and not is_exception(verdict)
        case_name = verdict.case.name if is_tied_to_case else None
        sentence = verdict.case.sentence if is_tied_to_case else ""
        key = (verdict.outcome, case_name, normalize_reason(reason))
        group = self._groups.setdefault(key, FailureGroup(verdict.outcome, sentence, hint))
        group.add(member, symptom, hint)
        if verdict.evidence is not None:
            short_verdict = replace(verdict, details=())  # the page does not show them
            self._offer_example(group, FailureExample(member, short_verdict, verdict.evidence))

    def _offer_example(self, group: FailureGroup, example: FailureExample) -> None:
        """Give a group the first example that is offered, or the first whose run can be played."""
        if group.example is None:
            group.example = example
            self._groups_with_example.append(group)
        elif example.evidence.played and not group.example.evidence.played:
            group.example = example

        # If too many groups have an example now, the smallest of them loses its own.
        if len(self._groups_with_example) > MAX_EXAMPLES:
            self._groups_with_example.sort(key=_count_members, reverse=True)
            smallest_group = self._groups_with_example.pop()
            smallest_group.example = None


def _count_members(group: FailureGroup) -> int:
    return len(group.members)


# -- the symptom that a verdict shows


def _generalize_reason(verdict: Verdict) -> str:
    """Return a failure's reason without what is particular to one student's file.

    That is the location, the list of the file's classes, the student's name for the algorithm, and
    whether the guarantees have held in spite of the failure.
    """
    happened = verdict.happened.removeprefix(ONLY_RULE_PREFIX)
    reason = _MISSING_CLASS.sub(r"\1", strip_location(happened))
    student_class = verdict.evidence.algorithm if verdict.evidence else ""
    if not student_class.isidentifier():
        return reason
    # Given a function, `sub` does not interpret backslashes in the replacement.
    return re.sub(rf"\b{student_class}\b", lambda _: verdict.case.algorithm, reason)


def _describe_location(verdict: Verdict) -> str:
    """Name the line of an exception, or else the lines that the student's report points at."""
    if verdict.place is not None:
        return f"line {verdict.place.line}"
    explanation = verdict.why
    source_lines = explanation.lines if explanation else ()
    numbers = sorted({line.line for line in source_lines if line.is_marked})
    if not numbers:
        numbers = [number for _, number in list_shown_lines(explanation)]
    if not numbers:
        return ""

    if len(numbers) > _MAX_LISTED_LINES:
        functions = dict.fromkeys(line.function for line in source_lines)
        return f"in {listed(list(functions))}"
    return f"line {numbers[0]}" if len(numbers) == 1 else f"lines {listed(numbers)}"
