"""`Report`: all verdicts on one submission, with their totals. The package `reports` formats it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from emulators.support.base.outcomes import BAD, GOOD, OPEN
from emulators.teaching.grading.cases.case import has_only_bonus
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.verdict import Verdict

if TYPE_CHECKING:
    from emulators.teaching.grading.verdicts.findings import Findings


@dataclass(frozen=True)
class Report:
    """The result of grading one submission."""

    submission: Submission
    verdicts: tuple[Verdict, ...]
    """The verdict on each case, in the order of the suite."""
    template: str = ""
    """The template that the file is based on, if the lecture has more than one."""
    require_all: bool = True
    """Whether a case that is not implemented yet counts as a failure."""
    note: str = ""
    """Which provided code the submission has changed, if any."""
    findings: Findings | None = None
    """The result of ``--locate``, if that was asked for."""
    can_locate: bool = False
    """Whether ``--locate`` is still worth offering. It is not for a grade from a sandbox."""
    hand_marked: Mapping[str, float] = field(default_factory=dict)
    """The points of each task that a person has yet to mark, by names such as ``task 1``."""

    @property
    def points(self) -> float:
        """The points that the submission has earned, including bonus points."""
        return sum(verdict.points for verdict in self.verdicts)

    @property
    def max_points(self) -> float:
        """The points of a full grade, without bonus points."""
        return self.max_case_points + sum(self.hand_marked.values())

    @property
    def max_case_points(self) -> float:
        """The points that the required cases can earn."""
        return sum(verdict.case.points for verdict in self.verdicts if not verdict.case.bonus)

    @property
    def max_bonus(self) -> float:
        """The bonus points that can be earned."""
        return sum(verdict.case.points for verdict in self.verdicts if verdict.case.bonus)

    @property
    def counts(self) -> Counter[Outcome]:
        """The number of cases with each outcome."""
        return Counter(verdict.outcome for verdict in self.verdicts)

    @property
    def notes(self) -> list[str]:
        """The notes of all verdicts, without duplicates."""
        notes: list[str] = []
        for verdict in self.verdicts:
            notes.extend(verdict.notes)
        return list(dict.fromkeys(notes))

    def is_failure(self, verdict: Verdict) -> bool:
        """Return whether one of the verdicts gives `grade` the exit status 1."""
        bonus_decides = has_only_bonus(other.case for other in self.verdicts)
        return verdict.is_failure(self.require_all, bonus_decides)

    @property
    def exit_status(self) -> int:
        """The exit status of `grade`: 1 if a verdict `is_failure`, and otherwise 0."""
        return 1 if any(map(self.is_failure, self.verdicts)) else 0

    @property
    def tone(self) -> str:
        """`BAD` for the exit status 1, `GOOD` for full points, and `OPEN` for anything between."""
        if self.exit_status:
            return BAD
        is_complete = not replace(self, require_all=True).exit_status
        return GOOD if is_complete and self.points else OPEN
