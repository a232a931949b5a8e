"""The results that a checklist reports.

The site receives them as JSON, so the field names must match web/site/src/python/messages.ts.
"""

from __future__ import annotations

from typing import Literal

from msgspec import Struct


class Place(Struct):
    """A line in a student's program."""

    file: str
    line: int


class Verdict(Struct):
    """The outcome of a command or a check: one sentence, a hint, and the line that it is about."""

    text: str
    tone: str
    """How good the outcome is, as one of the constants in `base.outcomes`."""
    hint: str = ""
    place: Place | None = None


class Run(Struct):
    """A run for the student to look at."""

    data: str
    """The JSON that the site's player reads."""
    step: int | None = None
    """The step at which the player opens."""
    handle: str = ""
    """All that is needed to continue or query the run later, even in another process."""


class CaseResult(Struct, rename="camel"):
    """The result of one test case, as a row of the checklist shows it."""

    state: Literal["passed", "failed", "to do", "blocked", "could not run"]
    points: float = 0
    happened: str = ""
    """A sentence that says what happened."""
    hint: str = ""
    runs: str = ""
    """How many runs have failed, as in ``2 of 5 runs fail``."""
    looked_at: str = ""
    """What the case has examined, or which run has failed."""
    blocker: str = ""
    """The name of the case that has to pass first."""
    place: Place | None = None
    run: Run | None = None
    chain: str = ""
    """The steps that led to the failure, as text, for a result that has no `run`."""
    can_locate: bool = True
    """Whether a search for the faulty line can help, if the case has failed."""


class Located(Struct, tag_field="kind", tag="located"):
    """The result of a search for the line that makes a `case` fail.

    If a line was found, `place` is its location and `listing` shows its code.
    """

    case: str
    text: str
    place: Place | None = None
    listing: str = ""


class CaseUpdate(Struct, tag_field="kind", tag="case"):
    """Reports that the case `name` has a result. Without a `result`, the case has just started."""

    name: str
    result: CaseResult | None = None


class ProgressUpdate(Struct, tag_field="kind", tag="progress"):
    """Reports a job's progress. `share` is the fraction that is done, or None if unknown."""

    text: str
    share: float | None
