"""Groups of submissions with the same symptom, so that one comment serves all members."""

from __future__ import annotations

import re
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from emulators.base.phrases import listed
from emulators.explanation.reporting import list_shown_lines
from emulators.grading.outcome import Outcome
from emulators.grading.reports.causes import (
    group_by_cause,
    is_exception,
    normalize_reason,
    strip_location,
)
from emulators.grading.reports.student_project import StudentProject
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict

MOST_RUNS = 40
"""So many groups keep a run: the largest."""
_MOST_TEXT = 300
_OWN_CLASSES = re.compile(r"(?<=has no class )(\w+)[;.] .*")
"""What follows the name of a missing class differs with the classes that are there."""


class Member(NamedTuple):
    """A student in a list: the name, what is unique in the class, and the path of a page if any."""

    name: str
    submission: str
    page: str


class Symptom(NamedTuple):
    """What happened to one student, and the lines that the student's report points at."""

    reason: str
    lines: str


@dataclass
class Group:
    """Submissions whose failures read alike. The mistakes behind them may differ.

    `sentence` is that of the case, if the failure belongs to one. `hint` is empty unless all
    members have the same. `example` is a verdict on the member `shown`, with its run.
    """

    outcome: Outcome
    sentence: str
    hint: str
    members: dict[Member, Symptom] = field(default_factory=dict)
    is_uniform: bool = True
    """Whether all members have exactly the same reason."""
    example: Verdict | None = None
    shown: Member | None = None

    @property
    def reason(self) -> str:
        """What happened to the first member."""
        return next(iter(self.members.values())).reason

    def add(self, member: Member, symptom: Symptom, hint: str) -> None:
        """Add a student, who may be a member already because of another failure."""
        self.members.setdefault(member, symptom)
        if symptom.reason != self.reason:
            self.is_uniform = False
        if hint != self.hint:
            self.hint = ""

    def details_of(self, member: Member) -> str:
        """Return what the group's heading does not say about a member."""
        reason, lines = self.members[member]
        if self.is_uniform:
            return lines
        return f"{reason} ({lines})" if lines else reason

    @property
    def comment(self) -> str:
        """Whole sentences that are true of every member."""
        sentences = [self._opening()]
        if self.is_uniform and len(self.reason) < _MOST_TEXT:
            sentences.append(_with_full_stop(f"The grader reports: {self.reason}"))
        else:
            sentences.append("Your report has the details.")
        if self.hint:
            sentences.append(_with_full_stop(f"Hint: {self.hint}"))
        return "\n".join(sentences)

    def _opening(self) -> str:
        if self.sentence:
            return f"Your program fails the case “{self.sentence.rstrip('.')}”."
        if self.outcome is Outcome.NOT_YET_IMPLEMENTED:
            return "A part of the exercise is not implemented."
        if self.outcome is not Outcome.FAILED:
            return "Some cases could not be run on your program."
        exception, colon, _ = self.reason.partition(":")
        if colon and exception.isidentifier():
            return f"Your program raises {exception}."
        return "Your program fails while it runs."


def _with_full_stop(text: str) -> str:
    text = text.rstrip(" :;,")
    return text if text.endswith((".", "?", "!")) else f"{text}."


class FailureGroups:
    """Collects the groups of a class, one report after another."""

    def __init__(self, lecture: int) -> None:
        self._project = StudentProject(lecture, "")  # comments go to students
        self._groups: dict[tuple[Outcome, str, str], Group] = {}
        self._with_run: list[Group] = []

    def add(self, member: Member, report: Report) -> None:
        """Put a student into the group of each cause in the report."""
        verdicts = [cause.verdict for cause in group_by_cause(report.verdicts)]
        for verdict in verdicts:
            is_of_case = verdict.outcome is Outcome.FAILED and not is_exception(verdict)
            case = verdict.case.name if is_of_case else ""
            reason = self._project.text(_reason(verdict))[:_MOST_TEXT]
            hint = self._project.text(verdict.hint) if verdict.outcome is Outcome.FAILED else ""
            group = self._groups.setdefault(
                (verdict.outcome, case, normalize_reason(reason)),
                Group(verdict.outcome, verdict.case.sentence if case else "", hint),
            )
            group.add(member, Symptom(verdict.name_devices_in(reason), _lines(verdict)), hint)
            self._offer(group, member, verdict)

    def largest_first(self) -> list[Group]:
        """Return all groups."""
        return sorted(self._groups.values(), key=lambda group: -len(group.members))

    def _offer(self, group: Group, member: Member, verdict: Verdict) -> None:
        """Keep the run of a verdict if its group has none that plays, and is among the largest."""
        kept = group.example and group.example.evidence
        if verdict.evidence is None or (kept and (kept.played or not verdict.evidence.played)):
            return
        if not kept:
            self._with_run.append(group)
        group.example, group.shown = replace(verdict, details=()), member
        if len(self._with_run) > MOST_RUNS:
            self._with_run.sort(key=lambda known: -len(known.members))
            smallest = self._with_run.pop()
            smallest.example = smallest.shown = None


def _reason(verdict: Verdict) -> str:
    """Return what happened, with the published name for a class that the student has renamed."""
    reason = _OWN_CLASSES.sub(r"\1", strip_location(verdict.happened))
    own = verdict.evidence.algorithm if verdict.evidence else ""
    if not own.isidentifier():
        return reason
    return re.sub(rf"\b{own}\b", lambda _: verdict.case.algorithm, reason)


def _lines(verdict: Verdict) -> str:
    """Return in words the line of an exception, or else the lines that the report shows."""
    if verdict.place is not None:
        return f"line {verdict.place.line}"
    lines = verdict.why.lines if verdict.why else ()
    marked = [line.line for line in lines if line.is_marked]
    numbers = sorted(set(marked)) or [number for _, number in list_shown_lines(verdict.why)]
    if not numbers:
        return ""
    return f"line {numbers[0]}" if len(numbers) == 1 else f"lines {listed(numbers)}"
