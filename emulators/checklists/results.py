"""Results as data. The site's page reads them by site/src/python/messages.ts."""

from __future__ import annotations

from typing import Literal

from msgspec import Struct


class Place(Struct):
    """A line of a program; `file` is a path in the course."""

    file: str
    line: int


class Verdict(Struct):
    """How something has ended: one sentence, what to try, and the line that it is about."""

    text: str
    tone: str
    hint: str = ""
    place: Place | None = None


class Run(Struct):
    """A run to show: the `page` of its player, which opens at `step`.

    `handle` is all that is needed to act in it or ask about it later, also in another process.
    """

    page: str
    step: int | None = None
    handle: str = ""


class CaseResult(Struct, rename="camel"):
    """The verdict on a case of a suite. Without a `run`, it may have why it fails as a `chain`."""

    state: Literal["passed", "failed", "to do", "blocked", "could not run"]
    points: float = 0
    happened: str = ""
    hint: str = ""
    runs: str = ""
    looked_at: str = ""
    blocker: str = ""
    place: Place | None = None
    run: Run | None = None
    chain: str = ""


class Located(Struct, tag_field="kind", tag="located"):
    """The result of a search for the line that makes a `case` fail.

    Only if a line was found, there is a `place`, and a `listing` that shows the line.
    """

    case: str
    text: str
    place: Place | None = None
    listing: str = ""


class CaseNews(Struct, tag_field="kind", tag="case"):
    """News that a case is begun, or that it has a result."""

    name: str
    result: CaseResult | None = None


class ProgressNews(Struct, tag_field="kind", tag="progress"):
    """News of how far a job is; `share` is from 0 to 1, if that is known."""

    text: str
    share: float | None
