"""What the page asks, and what it is told. The other side is site/src/python/messages.ts."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Literal

from msgspec import Struct

from emulators.why.answer import Why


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


class Action(Struct):
    """What somebody does to a run: a command of the stepping terminal, in three parts."""

    kind: str
    subjects: tuple[int, ...] = ()
    text: str = ""

    def __str__(self) -> str:
        return " ".join([self.kind, *map(str, self.subjects), self.text])


class Options(Struct, tag_field="kind", tag="options"):
    """Request to do a command with some options, by the names that its request has for them."""

    command: Literal["run", "explore", "stress"]
    options: dict[str, Any]


class Row(Struct):
    """A row of a table, with the request that shows a run of it."""

    cells: tuple[str, ...]
    tone: str
    request: Options | None = None


class Table(Struct):
    """Figures that a command has found."""

    columns: tuple[str, ...]
    rows: tuple[Row, ...]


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


class Command(Struct, tag_field="kind", tag="command"):
    """Request to do what would be typed behind the name of the program."""

    words: list[str]


class Check(Struct, tag_field="kind", tag="check"):
    """Request to test some cases of a suite, and those that they need."""

    lecture: int
    cases: list[str]


class Act(Struct, tag_field="kind", tag="act"):
    """Request for the same run, in which something is done after so many steps."""

    handle: str
    step: int
    action: Action


class Ask(Struct, tag_field="kind", tag="ask"):
    """Request for why something is as it is at a step of a run. The `question` is JSON."""

    handle: str
    step: int
    question: str


class Answer(Struct):
    """The answer to why, with the question in words."""

    question: str
    why: Why


class CaseNews(Struct, tag_field="kind", tag="case"):
    """News that a case is begun, or that it has a result."""

    name: str
    result: CaseResult | None = None


class CommandNews(Struct, tag_field="kind", tag="command"):
    """News of what somebody would type for the command that is begun."""

    words: list[str]


class ProgressNews(Struct, tag_field="kind", tag="progress"):
    """News of how far a job is; `share` is from 0 to 1, if that is known."""

    text: str
    share: float | None


class IfStopped(Struct, tag_field="kind", tag="if stopped"):
    """News of the verdict that Stop would deserve from now on."""

    verdict: Verdict | None


class Seen(Struct, tag_field="kind", tag="seen"):
    """News that the program has reached a line."""

    place: Place


class Tainted(Struct, tag_field="kind", tag="tainted"):
    """News that the program may have changed this Python, so that no other is to run in it."""


class Ended(Struct, tag_field="kind", tag="ended"):
    """News that this Python cannot go on, and has to be replaced."""

    verdict: Verdict


class Outcome(Struct):
    """The answer to a request."""

    verdict: Verdict | None = None
    run: Run | None = None
    table: Table | None = None
    answer: Answer | None = None


Request = Command | Options | Check | Act | Ask
Tell = Callable[[CaseNews | CommandNews | IfStopped], object]
