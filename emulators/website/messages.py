"""What the page asks, and what it is told. The other side is site/src/python/messages.ts."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Literal

from msgspec import Struct

from emulators.checklists.results import CaseNews, Located, Place, Run, Verdict
from emulators.explanation.answer import Why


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
    live: bool = False


class Row(Struct):
    """A row of a table, with the request that shows a run of it."""

    cells: tuple[str, ...]
    tone: str
    request: Options | None = None


class Table(Struct):
    """Figures that a command has found."""

    columns: tuple[str, ...]
    rows: tuple[Row, ...]


class Command(Struct, tag_field="kind", tag="command"):
    """Request to do what would be typed behind the name of the program."""

    words: list[str]


class Check(Struct, tag_field="kind", tag="check"):
    """Request to test some cases of a suite, and those that they need."""

    lecture: int
    cases: list[str]


class Locate(Struct, tag_field="kind", tag="locate"):
    """Request to search for the line that makes a case fail."""

    lecture: int
    case: str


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


class CommandNews(Struct, tag_field="kind", tag="command"):
    """News of what somebody would type for the command that is begun."""

    words: list[str]


class IfStopped(Struct, tag_field="kind", tag="if stopped"):
    """News of the verdict that Stop would deserve from now on."""

    verdict: Verdict | None


class Judged(Struct, tag_field="kind", tag="judged"):
    """News of the verdict of a job, which Stop does not lose from now on."""

    verdict: Verdict


class Seen(Struct, tag_field="kind", tag="seen"):
    """News that the program has reached a line."""

    place: Place


class Tainted(Struct, tag_field="kind", tag="tainted"):
    """News that the program may have changed this Python, so that no other is to run in it."""


class Ended(Struct, tag_field="kind", tag="ended"):
    """News that this Python cannot go on, and has to be replaced."""

    verdict: Verdict


class Outcome(Struct, rename="camel"):
    """The answer to a request. After one that `is_refusal`, the run stays as it is."""

    verdict: Verdict | None = None
    run: Run | None = None
    table: Table | None = None
    answer: Answer | None = None
    is_refusal: bool = False
    located: Located | None = None


Request = Command | Options | Check | Locate | Act | Ask
Tell = Callable[[CaseNews | CommandNews | Judged], object]
