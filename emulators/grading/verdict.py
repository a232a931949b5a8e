"""Verdict on a case: its outcome and points, what was expected and what happened."""

from __future__ import annotations

from dataclasses import dataclass, field

from emulators.base.device_names import with_names
from emulators.base.phrases import replace_unprintable
from emulators.base.source_locations import SourceLocation
from emulators.explanation.answer import Why
from emulators.explanation.reporting import add_fallback_line, get_device_names
from emulators.grading.outcome import Evidence, FailureKind, Outcome, shown_text
from emulators.grading.suites import Case

SHARE_OF_GUARANTEES = 0.75
"""The share of its points that a case keeps if only a rule is broken."""


@dataclass(frozen=True)
class Verdict:
    """Verdict on one case: its outcome, and what was expected and what happened. `expected` and
    `happened` are sentences; `hint` says what to try.

    `happened` is also the reason of whatever is not passed and not failed. `seconds` are real ones.
    `looked_at` says which runs were made, and who or what was not judged in them.
    `gist` and `place` are those of `NotPassed`. `blocker` names the earlier case that is the cause
    of this outcome, and has no blocker itself. `only_rule` says that the case failed by a rule of
    the lecture's text, while the guarantees that it checks held. `notes` are remarks about the
    program that cost no points. Several cases may make the same remark.
    """

    case: Case
    outcome: Outcome
    happened: str = ""
    expected: str = ""
    hint: str = ""
    evidence: Evidence | None = None
    details: tuple[str, ...] = field(default=(), repr=False)
    seconds: float = field(default=0.0, compare=False)
    looked_at: str = ""
    gist: str = field(default="", compare=False)
    place: SourceLocation | None = field(default=None, compare=False)
    blocker: str = field(default="", compare=False)
    only_rule: bool = False
    shortcut: str = ""
    """Why the case passed at first and failed when tested again, such as a shared variable."""
    harness_misfits: bool = False
    """Whether the submission's changed harness was used, because the template's does not fit it."""
    notes: tuple[str, ...] = ()
    failure_kind: FailureKind = field(default=FailureKind.VIOLATION, compare=False)

    def __post_init__(self) -> None:
        for name in ("happened", "expected", "hint", "looked_at", "gist"):
            object.__setattr__(self, name, shown_text(getattr(self, name)))
        object.__setattr__(self, "details", tuple(map(replace_unprintable, self.details)))
        object.__setattr__(self, "notes", tuple(map(replace_unprintable, self.notes)))

    @property
    def why(self) -> Why | None:
        """The chain of a failed case, with the lines of the program that its report shows."""
        if self.outcome is not Outcome.FAILED:
            return None
        return add_fallback_line(self.evidence.why if self.evidence else None, self.place)

    def name_devices_in(self, text: str) -> str:
        """Return `happened` or `hint` as a report shows it, with the names of the run's devices.

        The fields themselves say "device 0", because failures are compared and grouped by them.
        """
        return with_names(text, get_device_names(self.evidence.why if self.evidence else None))

    @property
    def named_happened(self) -> str:
        """What has `happened`, with the names of the run's devices."""
        return self.name_devices_in(self.happened)

    @property
    def earns(self) -> bool:
        """Whether it gives all points. What was not asked costs none, and earns no bonus."""
        is_free = self.outcome is Outcome.NOT_ASKED and not self.case.bonus
        return is_free or self.outcome is Outcome.PASSED

    def fails(self, require_all: bool = False) -> bool:
        """Return whether it makes grading fail; with `require_all`, undone required work does."""
        if self.outcome is Outcome.NOT_YET_IMPLEMENTED:
            return require_all and not self.case.bonus
        return self.outcome not in (Outcome.PASSED, Outcome.NOT_ASKED)

    @property
    def points(self) -> float:
        """The points for this case."""
        if self.only_rule:
            return round(SHARE_OF_GUARANTEES * self.case.points, 6)
        return self.case.points if self.earns else 0

    @property
    def lost_points(self) -> float:
        """The points of this case that were not earned."""
        return self.case.points - self.points

    def blocks(self, later: Case) -> bool:
        """Return whether this verdict keeps a case that builds on it from being tested."""
        if self.earns or self.only_rule:
            return False
        is_undone = self.outcome in (Outcome.NOT_YET_IMPLEMENTED, Outcome.NOT_ASKED)
        return is_undone or later.requires(self.case.name)
