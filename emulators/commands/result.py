"""Results of commands: what a terminal would print, as data."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.base.errors import SourceLocation
from emulators.check.judgement import BAD, GOOD
from emulators.commands.request import Request

if TYPE_CHECKING:
    from emulators.course.declaration import Score
    from emulators.why.answer import Why


class Row(NamedTuple):
    """A row of a table, with the `request` for a run that shows it."""

    cells: Sequence[str]
    tone: str
    request: Request | None = None


class Table(NamedTuple):
    """Figures that a command has found."""

    columns: Sequence[str]
    rows: Sequence[Row]


class RecordedRun(NamedTuple):
    """The recording of a run, where its program is, and the properties to judge it by."""

    recording: Path
    exercises: Path | None = None
    checks: Sequence[str] = ()


class CommandResult:
    """The result of a command. It is true if it has `passed`, and prints as the command does.

    `summary` is the verdict in one line, and `tone` is ``good``, ``bad``, or ``open`` if not all
    could be judged. `status` is the exit status. `hint` says what to try, and `place` which line
    of the program it is about. `report` has the lines that come before the verdict, `table` the
    figures, and `recorded` the run that shows it, if that was recorded.
    """

    score: Score | None = None
    """What a run has achieved, in a lecture that is a game."""
    why: Why | None = None
    """The chain from the first failure back to the lines of the program, if there is one."""

    def __init__(
        self,
        summary: str,
        tone: str,
        *,
        status: int | None = None,
        hint: str = "",
        place: SourceLocation | None = None,
        report: Sequence[str] = (),
        table: Table | None = None,
        recorded: RecordedRun | None = None,
        data: Any = None,
    ) -> None:
        self.summary, self.tone, self.hint, self.place = summary, tone, hint, place
        self.status = int(tone == BAD) if status is None else status
        self.table, self.recorded = table, recorded
        self._report, self._data = report, data

    @property
    def passed(self) -> bool:
        """Whether something was checked, and all of it is right."""
        return self.tone == GOOD

    @property
    def failed(self) -> bool:
        """Whether something is known to be wrong."""
        return self.tone == BAD

    @property
    def report(self) -> Sequence[str]:
        """The lines that come before the verdict."""
        return self._report

    def as_dict(self) -> Any:
        """Return what the command writes with ``--json``."""
        if self._data is not None:
            return self._data
        columns, rows = self.table or ((), ())
        records = [dict(zip(columns, row.cells, strict=False)) for row in rows]
        return {"text": self.summary, "tone": self.tone, **({"rows": records} if records else {})}

    def __bool__(self) -> bool:
        return self.passed

    def __str__(self) -> str:
        return "\n".join([*self.report, self.summary])

    def __repr__(self) -> str:
        return f"<{self.tone}: {self.summary}>"

    def _repr_html_(self) -> str:
        """Return it for a notebook: the page that plays its run, or else its text."""
        from emulators.page.notebook_cell import result_html

        if self.recorded is None:
            return result_html(str(self))
        return result_html(self.summary, *self.recorded)
