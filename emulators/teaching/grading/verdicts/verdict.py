"""`Verdict`: the result of one test case, with its points and the texts that a report shows."""

from __future__ import annotations

from dataclasses import dataclass, field

from emulators.support.base.device_names import with_names
from emulators.support.base.phrases import replace_unprintable
from emulators.support.base.source_locations import SourceLocation
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.outcome import Evidence, FailureKind, Outcome, sanitize_text
from emulators.views.explanation.answer import Why
from emulators.views.explanation.report_helpers import add_fallback_line, get_device_names

SHARE_OF_GUARANTEES = 0.75
"""The share of its points that a case keeps if only a rule is broken."""
ONLY_RULE_PREFIX = "only a rule of the text is broken: "
_POINT_DECIMALS = 6
"""Partial points are rounded to this many decimals, to hide the errors of floating point."""


@dataclass(frozen=True)
class Verdict:
    """The result of testing a submission with one case."""

    case: Case
    outcome: Outcome
    happened: str = ""
    """What went wrong, why the case was not tested, or what a counterexample has exposed."""
    expected: str = ""
    """A sentence that says what should have happened."""
    hint: str = ""
    """What the student should look at."""
    evidence: Evidence | None = None
    """The run that has failed. For a pass, it is the student's counterexample, if there is one."""
    details: tuple[str, ...] = field(default=(), repr=False)
    """Further lines for the report."""
    seconds: float = field(default=0.0, compare=False)
    """The real time that the case has taken."""
    looked_at: str = ""
    """Which runs were performed, and which devices or checks were left out in them."""
    gist: str = field(default="", compare=False)
    """A short form of `happened`, without the location."""
    place: SourceLocation | None = field(default=None, compare=False)
    """The line of the program that the outcome is about."""
    blocker: str = field(default="", compare=False)
    """The name of the earlier case that has caused this outcome, and has no blocker itself."""
    only_rule: bool = False
    """Whether the case has failed only by what its suite counts as a rule of the text. The last of
    the `details` then says which points it keeps."""
    shortcut: str = ""
    """Why the case passed at first and failed when tested again, such as a shared variable."""
    needs_own_harness: bool = False
    """Whether that reason is provided code that differs from the template's."""
    notes: tuple[str, ...] = ()
    """Remarks about the program that cost no points. Several cases may make the same remark."""
    failure_kind: FailureKind = field(default=FailureKind.VIOLATION, compare=False)
    todos: tuple[str, ...] = field(default=(), compare=False)
    """The texts of the calls of `todo` that have ended the case."""
    leftover_todos: tuple[str, ...] = field(default=(), compare=False)
    """The texts of the calls that were skipped, because the task passes without them."""
    trial_failure: FailureKind | None = field(default=None, compare=False)
    """How the task has failed without its `todos`, if that was tried."""

    def __post_init__(self) -> None:
        """Make the texts safe to display, because they quote the student's values and output."""
        for name in ("happened", "expected", "hint", "looked_at", "gist"):
            object.__setattr__(self, name, sanitize_text(getattr(self, name)))
        for name in ("details", "notes"):
            lines = tuple(replace_unprintable(line) for line in getattr(self, name))
            object.__setattr__(self, name, lines)

    @property
    def has_full_points(self) -> bool:
        """Whether the case earns all its points. One that was not asked does, except as a bonus."""
        if self.outcome is Outcome.NOT_ASKED:
            return not self.case.bonus
        return self.outcome is Outcome.PASSED

    @property
    def is_grader_error(self) -> bool:
        """Whether a bug in the framework or the suite has left open what the case earns."""
        return self.outcome in (Outcome.FRAMEWORK_ERROR, Outcome.SUITE_ERROR)

    @property
    def points(self) -> float:
        """The points that the submission earns for this case."""
        if self.only_rule:
            return round(SHARE_OF_GUARANTEES * self.case.points, _POINT_DECIMALS)
        return self.case.points if self.has_full_points else 0

    @property
    def lost_points(self) -> float:
        """The points of this case that were not earned."""
        return self.case.points - self.points

    def is_failure(self, require_all: bool, bonus_decides: bool) -> bool:
        """Return whether this verdict makes `grade` or pytest fail.

        Without `require_all`, a case that is not implemented yet does not. A bonus does so only if
        the `bonus_decides`, or if the grader has a bug.
        """
        if self.case.bonus and not bonus_decides:
            return self.is_grader_error
        if self.outcome is Outcome.NOT_YET_IMPLEMENTED:
            return require_all
        return self.outcome not in (Outcome.PASSED, Outcome.NOT_ASKED)

    def blocks(self, later: Case) -> bool:
        """Return whether `later`, a case that builds on this one, has to stay untested."""
        # The program works, even if it breaks a rule of the text.
        if self.has_full_points or self.only_rule:
            return False
        # There is no code to build on: it is not written yet, or is a bonus that was not asked.
        if self.outcome in (Outcome.NOT_YET_IMPLEMENTED, Outcome.NOT_ASKED):
            return True
        # The code is there, but has not passed. The suite says whether `later` is tested anyway.
        return later.requires(self.case.name)

    @property
    def why(self) -> Why | None:
        """The explanation of a failure or a counterexample, with the lines that a report shows."""
        if self.outcome is Outcome.PASSED:
            return self._traced_explanation
        if self.outcome is not Outcome.FAILED:
            return None
        return add_fallback_line(self._traced_explanation, self.place)

    @property
    def slip(self) -> str | None:
        """The sentence that names a plain slip of the pen, if the failed run has met one."""
        why = self._traced_explanation
        return sanitize_text(why.sentence) if why and why.sentence else None

    @property
    def happened_with_names(self) -> str:
        """The text of `happened`, in which the devices have the names that the run gives them."""
        return self.name_devices_in(self.happened)

    def name_devices_in(self, text: str) -> str:
        """Return `happened` or `hint` as a report shows it, with the names of the run's devices.

        The fields themselves say "device 0", because failures are compared and grouped by them.
        """
        return with_names(text, get_device_names(self._traced_explanation))

    @property
    def _traced_explanation(self) -> Why | None:
        return self.evidence.why if self.evidence else None
