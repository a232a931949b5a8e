"""The messages between the page and Python, which travel as JSON.

The page sends a request. While Python works on it, it sends updates, and in the end an `Outcome`.
web/site/src/python/messages.ts is the other side, and defines the same messages.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Literal

from msgspec import Struct

from emulators.ui.checklists.results import CaseUpdate, Located, Place, Run, Verdict
from emulators.views.explanation.answer import Why

# -- requests


class Command(Struct, tag_field="kind", tag="command"):
    """A request to run a command, given by the words that would follow the name of the program."""

    words: list[str]


class Options(Struct, tag_field="kind", tag="options"):
    """A request to run a command with the options of a form, named as in the command's request."""

    command: Literal["run", "explore", "stress"]
    options: dict[str, Any]
    live: bool = False


class Check(Struct, tag_field="kind", tag="check"):
    """A request to test some cases of a lecture's suite, and those that they need."""

    lecture: int
    cases: list[str]


class Locate(Struct, tag_field="kind", tag="locate"):
    """A request to search for the line that makes a case fail."""

    lecture: int
    case: str


class Action(Struct):
    """What the student does to a run. `str` gives the line that they would type in a terminal."""

    kind: str
    subjects: tuple[int, ...] = ()
    """The devices or the message that it applies to."""
    text: str = ""
    """Any further arguments."""

    def __str__(self) -> str:
        subjects = [str(subject) for subject in self.subjects]
        return " ".join([self.kind, *subjects, self.text])


class Act(Struct, tag_field="kind", tag="act"):
    """A request to repeat the run of a handle, with an action at one of its steps."""

    handle: str
    step: int
    action: Action


class Ask(Struct, tag_field="kind", tag="ask"):
    """A request to answer a "why" question about a step of a run. The question is JSON."""

    handle: str
    step: int
    question: str


Request = Command | Options | Check | Locate | Act | Ask

# -- updates


class CommandUpdate(Struct, tag_field="kind", tag="command"):
    """Reports that a command has started, with the words that one would type for it."""

    words: list[str]


class Imports(Struct, tag_field="kind", tag="imports"):
    """Reports the files on which the results of a job depend: its programs, and what they import.

    The page knows the student's programs by these `names`. A check sends them before its first
    result, and a command at its end.
    """

    names: list[str]


class IfStopped(Struct, tag_field="kind", tag="if stopped"):
    """Reports the verdict to show if the student presses Stop. None withdraws an earlier one."""

    verdict: Verdict | None


class Judged(Struct, tag_field="kind", tag="judged"):
    """Reports that the verdict of the job is known, so that pressing Stop no longer loses it."""

    verdict: Verdict


class Seen(Struct, tag_field="kind", tag="seen"):
    """Reports that the program has reached a line."""

    place: Place


class Tainted(Struct, tag_field="kind", tag="tainted"):
    """Reports that the program may have changed this Python, so that no other should run in it."""


class Ended(Struct, tag_field="kind", tag="ended"):
    """Reports that this Python cannot go on, and has to be replaced."""

    verdict: Verdict


UpdateCallback = Callable[[CaseUpdate | CommandUpdate | Judged], object]
"""Sends an update from the handler of a request to the page."""


def ignore_update(update: object) -> None:
    """Do nothing. This is the `UpdateCallback` for a caller that only wants the outcome."""


# -- outcomes


class Row(Struct):
    """A row of a table, with the request that shows an example run for it."""

    cells: tuple[str, ...]
    tone: str
    request: Options | None = None


class Table(Struct):
    """The figures that a command has measured."""

    columns: tuple[str, ...]
    rows: tuple[Row, ...]


class Answer(Struct):
    """The answer to a "why" question, with that question in words."""

    question: str
    why: Why


class Outcome(Struct, rename="camel"):
    """The response to a request. Which of its fields are set depends on the request."""

    verdict: Verdict | None = None
    run: Run | None = None
    table: Table | None = None
    answer: Answer | None = None
    is_refusal: bool = False
    """Whether an action was not possible, so that the page keeps the run that it has."""
    located: Located | None = None
