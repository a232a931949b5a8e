"""Verdict on a case: passed, failed or not implemented yet, with the evidence.

Much of the text is a student's own. It is made so that every report can show it.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.base.errors import SourceLocation, legible

if TYPE_CHECKING:
    from emulators.grading.suites import Case


_MOST = 1_500
"""Characters of a text that are shown."""


def _shown(text: str) -> str:
    more = len(text) - _MOST
    return legible(text if more <= 0 else f"{text[:_MOST]} … and {more:,} characters more")


class Outcome(Enum):
    """Possible results of a case, such as passed or failed. The two errors are never the
    submission's fault.
    """

    PASSED = "passed"
    NOT_ASKED = "not asked"
    FAILED = "failed"
    NOT_YET_IMPLEMENTED = "not yet implemented"
    COULD_NOT_RUN = "could not run"
    FRAMEWORK_ERROR = "framework error"
    SUITE_ERROR = "suite error"

    def __str__(self) -> str:
        return self.value


@dataclass(frozen=True)
class Evidence:
    """Evidence for a failed case: the shortest run that shows it.

    `run` names it: type, devices, seed, and how many of how many runs failed. `lines` are the
    events that lead to it, the guilty ones marked. `recording` was written for `replay`, the
    command that runs it again; `window` is the command that opens it in the window. `played` has
    what the page of a run needs to play its last events. `exempt` names the devices that were not
    judged, with the reasons. A stored result has `options`: those of `replay` that name no file.
    `checks` judge the recording of a search. `share` is how many runs have failed, and of how
    many, where that was counted.
    """

    run: str
    lines: tuple[str, ...] = ()
    recording: Path | None = None
    replay: str = ""
    window: str = ""
    played: dict[str, Any] | None = field(default=None, repr=False)
    exempt: str = ""
    options: tuple[str, ...] = ()
    checks: tuple[str, ...] = field(default=(), compare=False)
    share: tuple[int, int] | None = field(default=None, compare=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "lines", tuple(map(_shown, self.lines)))

    @property
    def algorithm(self) -> str:
        """The class that ran, by the name that the submission gives it."""
        return self.run.partition(",")[0]


@dataclass(frozen=True)
class Verdict:
    """Verdict on one case: its outcome, and what was expected and what happened. `expected` and
    `happened` are sentences; `hint` says what to try.

    `happened` is also the reason of whatever is not passed and not failed. `seconds` are real ones.
    `looked_at` says which runs were made, and who or what was not judged in them.
    `gist` and `place` are those of `NotPassed`. `blocker` names the case that has to pass first:
    the cause, and not one that is blocked itself.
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

    def __post_init__(self) -> None:
        for name in ("happened", "expected", "hint", "looked_at", "gist"):
            object.__setattr__(self, name, _shown(getattr(self, name)))
        object.__setattr__(self, "details", tuple(map(legible, self.details)))

    @property
    def earns(self) -> bool:
        """Whether it gives the points. What was not asked costs none, and earns no bonus."""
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
        return self.case.points if self.earns else 0


class NotPassed(Exception):
    """Base class of exceptions that end a case without success.

    `place` is the line that it is about. `gist` is what `happened` without that line and without
    advice for a command line, if it has these.
    """

    outcome = Outcome.FAILED

    def __init__(
        self,
        happened: str,
        expected: str = "",
        hint: str = "",
        evidence: Evidence | None = None,
        details: tuple[str, ...] = (),
        *,
        gist: str = "",
        place: SourceLocation | None = None,
    ) -> None:
        super().__init__(happened)
        self.happened = happened
        self.expected = expected
        self.hint = hint
        self.evidence = evidence
        self.details = details
        self.gist = gist
        self.place = place


class Failed(NotPassed):
    """Raised when the submission does something wrong."""


class NotYetImplemented(NotPassed):
    """Raised when a part that the case tests is not implemented yet."""

    outcome = Outcome.NOT_YET_IMPLEMENTED


class CouldNotRun(NotPassed):
    """Raised when a case cannot be tested, for example because the file does not load."""

    outcome = Outcome.COULD_NOT_RUN


class NotAsked(NotPassed):
    """Raised when the course of a file's template does not ask for what the case tests."""

    outcome = Outcome.NOT_ASKED
