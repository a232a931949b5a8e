"""Groups of submissions that fail in the same way, so that one comment serves all members."""

from __future__ import annotations

import re
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from emulators.grading.grader import Report
from emulators.grading.outcome import Outcome
from emulators.grading.reports.causes import causes, is_exception, kind_of, without_place
from emulators.grading.reports.own_project import OwnProject
from emulators.grading.verdict import Verdict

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


@dataclass
class Group:
    """Submissions that have one kind of cause.

    `sentence` is that of the case, if the cause belongs to one. `reason` and `hint` have only what
    is true of all members. `example` is a verdict on the member `shown`, with its run.
    """

    outcome: Outcome
    sentence: str
    reason: str
    hint: str
    members: list[Member] = field(default_factory=list)
    example: Verdict | None = None
    shown: Member | None = None

    @property
    def comment(self) -> str:
        """A text for all members."""
        parts = {"case": self.sentence, str(self.outcome): self.reason, "look at": self.hint}
        return "\n".join(f"{name.capitalize()}: {words}" for name, words in parts.items() if words)


class FailureGroups:
    """Collects the groups of a class, one report after another."""

    def __init__(self, lecture: int) -> None:
        self._project = OwnProject(lecture, "")  # comments go to students
        self._groups: dict[tuple[Outcome, str, str], Group] = {}
        self._with_run: list[Group] = []

    def add(self, member: Member, report: Report) -> None:
        """Put a student into the group of each cause in the report."""
        verdicts = [cause.verdict for cause in causes(report.verdicts)]
        for verdict in verdicts:
            is_of_case = verdict.outcome is Outcome.FAILED and not is_exception(verdict)
            case = verdict.case.name if is_of_case else ""
            reason = self._project.text(_reason(verdict))[:_MOST_TEXT]
            hint = self._project.text(verdict.hint) if verdict.outcome is Outcome.FAILED else ""
            group = self._groups.setdefault(
                (verdict.outcome, case, kind_of(reason)),
                Group(verdict.outcome, verdict.case.sentence if case else "", reason, hint),
            )
            if reason != group.reason:
                group.reason = kind_of(reason)
            if hint != group.hint:
                is_alike = kind_of(hint) == kind_of(group.hint)
                group.hint = kind_of(hint) if is_alike else ""
            if not group.members or group.members[-1] is not member:
                group.members.append(member)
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
    reason = _OWN_CLASSES.sub(r"\1", without_place(verdict.happened))
    own = verdict.evidence.algorithm if verdict.evidence else ""
    if not own.isidentifier():
        return reason
    return re.sub(rf"\b{own}\b", lambda _: verdict.case.algorithm, reason)
