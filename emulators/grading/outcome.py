"""Outcomes of a case, the exceptions that end it with one, and the evidence of a failure.

Much of the text is a student's own. It is made so that every report can show it.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from enum import Enum, IntEnum
from pathlib import Path
from typing import Any

from emulators.base.outcomes import BAD, GOOD, NOTHING_TO_JUDGE, OPEN, outcome_name
from emulators.base.phrases import remove_addresses, replace_unprintable
from emulators.base.source_locations import SourceLocation
from emulators.explanation.answer import Why

_MOST = 1_500
"""Characters of a text that are shown."""


def shown_text(text: str) -> str:
    """Return a text as a report can show it: legible, and not too long."""
    text = remove_addresses(text)
    more = len(text) - _MOST
    return replace_unprintable(
        text if more <= 0 else f"{text[:_MOST]} … and {more:,} characters more"
    )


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

    @property
    def label(self) -> str:
        """The name that people read. JSON and stored results have the `value`."""
        return outcome_name(self.value)

    @property
    def tone(self) -> str:
        """`GOOD`, `BAD` or `OPEN`, which decides the color in which the outcome is shown."""
        if self is Outcome.PASSED:
            return GOOD
        if self in (Outcome.NOT_ASKED, Outcome.NOT_YET_IMPLEMENTED):
            return OPEN
        return BAD


class FailureKind(IntEnum):
    """How directly a failure points at its bug. A report leads with the lowest."""

    ERROR = 1
    """An exception, an endless loop, or a message to a wrong address."""
    VIOLATION = 2
    NO_END = 3
    """The run merely does not end, or something is missing because it does not."""


@dataclass(frozen=True)
class Evidence:
    """Evidence for a failed case: the shortest run that shows it.

    `run` names it: type, devices, seed, and in which runs the program fails. `why` leads from
    it to the program, and `lines` is that as text. `recording` was written for `replay`, the
    command that runs it again; `window` is the command that opens it in the window. `played` has
    what the page of a run needs to play its last events. `exempt` names the devices that were not
    judged, with the reasons. A stored result has `options`: those of `replay` that name no file.
    `checks` judge a replay of the recording. `share` is how many runs have failed, and of how
    many, where that was counted. `trace` returns the `why`; it is called once the verdict is fixed.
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
    why: Why | None = None
    trace: Callable[[], Why] | None = field(default=None, repr=False, compare=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "lines", tuple(map(shown_text, self.lines)))

    def with_why(self, why: Why) -> Evidence:
        """Return the evidence with what tracing its run has found."""
        return replace(self, why=why, lines=tuple(why.text()), trace=None)

    @property
    def algorithm(self) -> str:
        """The class that ran, by the name that the submission gives it."""
        return self.run.partition(",")[0]


class NotPassed(Exception):
    """The base class of the exceptions that end a case without passing it.

    `happened` says what went wrong, `expected` what should have happened, and `hint` what to look
    at. `details` are additional lines for the report, and `place` is the relevant line of the
    program. The framework fills in `evidence`, `gist` and `check`, which is the name of the check
    that failed.
    """

    outcome = Outcome.FAILED
    failure_kind = FailureKind.VIOLATION
    """How directly the failure points at its bug. The framework sets it."""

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
        check: str = "",
    ) -> None:
        super().__init__(happened)
        self.happened = happened
        self.expected = expected
        self.hint = hint
        self.evidence = evidence
        self.details = details
        self.gist = gist
        self.place = place
        self.check = check


class Failed(NotPassed):
    """Raise this to end a case as *failed*: the submission does something wrong."""


class NotYetImplemented(NotPassed):
    """Raise this to end a case as *not implemented yet*: a part that the case tests is still
    missing.
    """

    outcome = Outcome.NOT_YET_IMPLEMENTED


class CouldNotRun(NotPassed):
    """Raise this to end a case as *not tested*, for example because the file does not load."""

    outcome = Outcome.COULD_NOT_RUN


class NothingToCheck(CouldNotRun):
    """Ends a case in whose runs a check had nothing to examine, for the given `reason`."""

    def __init__(self, reason: str) -> None:
        # Suites recognize this exception by the beginning of `happened`, so that must not change.
        super().__init__(f"{NOTHING_TO_JUDGE}: {reason}")
        self.reason = reason


class NotAsked(NotPassed):
    """Raise this to end a case as *not asked*: the file is based on the template of a course that
    does not require this case.
    """

    outcome = Outcome.NOT_ASKED
