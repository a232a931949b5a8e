"""The outcomes of a test case, the exceptions that end a case, and the evidence of a failure."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from enum import IntEnum, StrEnum
from pathlib import Path
from typing import Any

from emulators.support.base.outcomes import BAD, GOOD, NOTHING_TO_JUDGE, OPEN, outcome_name
from emulators.support.base.phrases import remove_addresses, replace_unprintable
from emulators.support.base.source_locations import SourceLocation
from emulators.teaching.grading.dropped_results import require_use
from emulators.views.explanation.answer import Why

_MAX_TEXT_LENGTH = 1_500
_CUT_NOTICE = re.compile(r" … and (?P<count>[1-9][0-9,]{0,20}) characters more\Z")


def sanitize_text(text: str) -> str:
    """Make a text that may quote a student's values fit for any report.

    It loses memory addresses and control characters, and is cut off if it is very long. A text
    that was cut before keeps its count of omitted characters, because each copy of a verdict is
    sanitized again.
    """
    text = remove_addresses(text)
    omitted_count = 0
    if earlier_cut := _CUT_NOTICE.search(text):
        text = text[: earlier_cut.start()]
        omitted_count = int(earlier_cut["count"].replace(",", ""))
    omitted_count += max(0, len(text) - _MAX_TEXT_LENGTH)
    if omitted_count:
        text = f"{text[:_MAX_TEXT_LENGTH]} … and {omitted_count:,} characters more"
    return replace_unprintable(text)


class Outcome(StrEnum):
    """How a test case has ended. The two errors are never the submission's fault.

    An outcome is equal to its string in JSON, so a script can compare it with `"failed"`.
    """

    PASSED = "passed"
    NOT_ASKED = "not asked"
    FAILED = "failed"
    NOT_YET_IMPLEMENTED = "not yet implemented"
    COULD_NOT_RUN = "could not run"
    FRAMEWORK_ERROR = "framework error"
    SUITE_ERROR = "suite error"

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
    """An exception, or a message to a wrong address."""
    VIOLATION = 2
    """Something has happened that a check forbids."""
    NO_END = 3
    """The run merely does not end, something is missing for that reason, or a wait times out."""
    STALL = 4
    """A device has stopped using its medium, or a run has used up its time or memory."""


@dataclass(frozen=True)
class Evidence:
    """The run that a report shows for a failed case, and the ways to look at it."""

    run: str
    """The algorithm, network type, size and seed of the run, and which other runs fail or pass."""
    lines: tuple[str, ...] = ()
    """The text of `why`."""
    recording: Path | None = None
    replay: str = ""
    """The command that repeats the run."""
    window: str = ""
    """The command that opens the run in the window."""
    played: dict[str, Any] | None = field(default=None, repr=False)
    """The data with which an HTML page plays the last events of the run."""
    exempt: str = ""
    """The devices that were not checked, with the reasons."""
    options: tuple[str, ...] = ()
    """In a stored result, those options of `replay` that do not name a file."""
    checks: tuple[str, ...] = field(default=(), compare=False)
    """The properties that a replay of the recording has to check."""
    share: tuple[int, int] | None = field(default=None, compare=False)
    """The number of runs that have failed and the number of all runs, if they were counted."""
    why: Why | None = None
    """The explanation that leads from the violation back to the lines of the program."""
    trace: Callable[[], Why] | None = field(default=None, repr=False, compare=False)
    """A function that computes `why`. It is called only once the verdict is fixed."""
    warning: str = field(default="", compare=False)
    """The first warning of the run, with the line that it is about."""

    def __post_init__(self) -> None:
        object.__setattr__(self, "lines", tuple(sanitize_text(line) for line in self.lines))

    def with_why(self, why: Why) -> Evidence:
        """Return a copy of the evidence that has this explanation, and needs no more tracing."""
        return replace(self, why=why, lines=tuple(why.text()), trace=None)

    @property
    def algorithm(self) -> str:
        """The class that ran, under the name that the student has given it."""
        class_name, _, _ = self.run.partition(",")
        return class_name


class NotPassed(Exception):
    """The base class of the exceptions that end a case without passing it.

    - `happened`: what went wrong, as a clause such as `"device 2 never decides"`.
    - `expected`: a sentence that says what should have happened. The default is the sentence of
      the case.
    - `hint`: what the student should look at.
    - `details`: further lines for the report.
    - `place`: the line of the program that is concerned.

    The framework fills in the rest: `evidence` is the run that shows the failure, `gist` is a short
    form of `happened`, and `check` is the name of the check that has failed.
    """

    outcome = Outcome.FAILED
    failure_kind = FailureKind.VIOLATION
    """How directly the failure points at its bug. The framework sets it."""
    shown_instead: NotPassed | None = None
    """Another failure that says more, and is reported if this one ends the case. The framework
    sets it."""
    error_name: str | None = None
    """The name of the class of the exception, if a device has failed with one. The framework sets
    it."""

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
        if type(self).__init__ is NotPassed.__init__:  # Otherwise a subclass is calling.
            require_use(
                "this outcome is built, but not raised: write raise before it, or use assert"
            )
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
    """Raise this to end a case as *failed*: the submission does something wrong.

    If a run shows the mistake, raise `Runs.blame` instead, so that the student gets to see it.
    Without a run, the report shows the last one of the case, if a story has directed that.
    """


class NotYetImplemented(NotPassed):
    """Raise this to end a case as *not implemented yet*: a part that it tests is still missing.

    The case earns no points, and counts as a failure for the exit status.
    """

    outcome = Outcome.NOT_YET_IMPLEMENTED


class TodoReached(NotYetImplemented):
    """Ends a case whose runs have called `todo` with each of the texts in `todos`."""

    def __init__(
        self,
        happened: str,
        todos: Iterable[str] = (),
        gist: str = "",
        place: SourceLocation | None = None,
    ) -> None:
        super().__init__(happened, gist=gist, place=place)
        self.todos = tuple(str.__str__(str(text)) for text in todos)  # never a student's subclass


class CouldNotRun(NotPassed):
    """Raise this to end a case as *not tested*, for example because the file does not load.

    The case earns no points.
    """

    outcome = Outcome.COULD_NOT_RUN


class NothingToCheck(CouldNotRun):
    """Ends a case in whose runs a check had nothing to examine."""

    def __init__(self, reason: str) -> None:
        super().__init__(f"{NOTHING_TO_JUDGE}: {reason}")
        self.reason = reason


class NotAsked(NotPassed):
    """Raise this to end a case as *not asked*: the student's course does not have this task.

    Use it for a file that is based on the template of the original course. The case earns its
    points, unless they are a bonus.
    """

    outcome = Outcome.NOT_ASKED
