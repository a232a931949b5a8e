"""The caller of a command: a program in the same process that wants data, and not only words.

Commands hand over what they have found in any case. Without a caller that has no effect.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    import argparse
    from pathlib import Path

    from emulators.base.errors import SourceLocation
    from emulators.base.usage_error import UsageError
    from emulators.picture.story import Story


class Ending(NamedTuple):
    """How a command has ended: one sentence, its tone, what to try, and the line it is about."""

    text: str
    tone: str
    hint: str = ""
    place: SourceLocation | None = None


class TableRow(NamedTuple):
    """A row of a table, with the words of the command that shows a run of it."""

    cells: Sequence[str]
    tone: str
    command: Sequence[str] = ()


class RecordedRun(NamedTuple):
    """The recording of a run, where its program is, and the properties to judge it by."""

    recording: Path
    exercises: Path | None = None
    checks: Sequence[str] = ()


class Caller:
    """What a command has handed over. A subclass may refuse commands, and change their options."""

    budget: float | None = None
    """Real seconds of a search for which none are given, in place of its own default."""

    def __init__(self) -> None:
        self.verdict: Ending | None = None
        self.score: Ending | None = None
        self.refusal: UsageError | None = None
        self.run: RecordedRun | Story | None = None
        self.table: tuple[Sequence[str], list[TableRow]] | None = None

    def objection(self, words: str) -> UsageError | None:
        """Return why a command, or an option with its value, cannot be used; None if it can."""
        return None

    def admit(self, words: str) -> None:
        """Raise the `objection` to a command or an option, if there is one."""
        if (objection := self.objection(words)) is not None:
            raise objection

    def adjust(self, command: str, options: argparse.Namespace) -> None:
        """Change the options of a command, which were just read, or raise `UsageError`."""

    @contextlib.contextmanager
    def listening(self) -> Iterator[None]:
        """Context manager: be the caller of all commands."""
        _callers.append(self)
        try:
            yield
        finally:
            _callers.remove(self)


_callers: list[Caller] = []


def has_caller() -> bool:
    """Return whether somebody takes what is handed over."""
    return bool(_callers)


def caller() -> Caller:
    """Return the caller, or else one that nobody asks."""
    return _callers[-1] if _callers else Caller()


def hand_over_verdict(
    text: str, tone: str, hint: str = "", place: SourceLocation | None = None
) -> None:
    """Say how the command has ended; the last call counts."""
    caller().verdict = Ending(text, tone, hint, place)


def hand_over_score(text: str, tone: str) -> None:
    """Say what a run has achieved. That stands before its verdict, and the worse tone counts."""
    caller().score = Ending(text, tone)


def hand_over_table(columns: Sequence[str], rows: Iterable[TableRow]) -> None:
    """Give the figures that the command has found."""
    caller().table = columns, list(rows)


def hand_over_run(
    recording: Path | None, exercises: Path | None = None, checks: Sequence[str] = ()
) -> None:
    """Name the run that is to be shown, if it was recorded. The file outlives the command."""
    if recording is not None:
        caller().run = RecordedRun(recording, exercises, tuple(checks))
