"""The base class of the commands' results, and the parts that a result can have.

A result holds as data what a terminal would print. Each front end presents it in its own way.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.commands.request import Request
from emulators.support.base.outcomes import BAD, GOOD
from emulators.support.base.source_locations import SourceLocation

if TYPE_CHECKING:
    from emulators.execution.course.declaration import Score
    from emulators.views.explanation.answer import Why

EXIT_SUCCESS = 0
EXIT_FAILURE = 1
EXIT_INCONCLUSIVE = 3
EXIT_INTERRUPTED = 130
"""The status with which shells report Ctrl-C: 128 plus the number of SIGINT."""


class Row(NamedTuple):
    """One row of a `commands.Table`."""

    cells: Sequence[str]
    """The text in each column."""
    tone: str
    """`"good"`, `"bad"` or `"open"`."""
    request: Request | None = None
    """A request, as returned by `one_run`, for a run that demonstrates the result in this row."""


class Table(NamedTuple):
    """A table of figures in the result of a command."""

    columns: Sequence[str]
    """The headings of the columns."""
    rows: Sequence[Row]
    """The rows, each a `commands.Row`."""


class RecordedRun(NamedTuple):
    """What it takes to replay a run: its recording, its program, and the properties to check."""

    recording: Path
    exercises: Path | None = None
    checks: Sequence[str] = ()


class CommandResult:
    """The result of a command, and the base class of all other result types.

    `print(result)` shows the whole report, and a notebook plays the run that the result describes.
    In a Boolean context, a result is true if `passed` is true. If nothing could be checked,
    `passed` and `failed` are both false.

    You need to create a result yourself only in a command that a lecture adds. Pass the `summary`
    and the `tone`, and optionally `report` lines, a `table`, and the `data` that `--json` writes.
    """

    score: Score | None = None
    """The `Score` of the run in a lecture that is a game, or None."""
    why: Why | None = None
    """The explanation that leads from the first failure back to the lines of the program, or None.
    """
    summary: str
    """The verdict in one line."""
    tone: str
    """`"good"`, `"bad"`, or `"open"` if the result is inconclusive."""
    hint: str
    """What to try next, or an empty string."""
    place: SourceLocation | None
    """The line of the program that the verdict is about, or None. It has `file`, `line`,
    `function`, and the code as `source`.
    """
    table: Table | None
    """The figures that the command computed, as a `commands.Table`, or None."""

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
        if status is None:
            status = EXIT_FAILURE if tone == BAD else EXIT_SUCCESS
        self.summary = summary
        self.tone = tone
        self.shown_tone = tone
        """The tone whose color the summary has. Not every run that passes is green."""
        self.hint = hint
        self.place = place
        self.status = status
        """The exit status of the command."""
        self.table = table
        self.recorded = recorded
        self._report = report
        self._data = data

    @property
    def passed(self) -> bool:
        """Whether something was checked, and every check passed."""
        return self.tone == GOOD

    @property
    def failed(self) -> bool:
        """Whether something is known to be wrong."""
        return self.tone == BAD

    @property
    def report(self) -> Sequence[str]:
        """The lines that the command prints before the verdict."""
        return self._report

    @property
    def shown_summary(self) -> str:
        """The verdict as a window or a page shows it."""
        return self.summary

    @property
    def verdict_line(self) -> str:
        """The verdict as the command prints it, after the `report`."""
        return self.summary

    def as_dict(self) -> Any:
        """Return what the command writes with ``--json``."""
        if self._data is not None:
            return self._data
        data: dict[str, Any] = {"text": self.summary, "tone": self.tone}
        if self.table is not None and self.table.rows:
            columns = self.table.columns
            data["rows"] = [dict(zip(columns, row.cells, strict=False)) for row in self.table.rows]
        return data

    def __bool__(self) -> bool:
        return self.passed

    def __str__(self) -> str:
        return "\n".join([*self.report, self.verdict_line])

    def __repr__(self) -> str:
        return f"<{self.tone}: {self.summary}>"

    def _repr_html_(self) -> str:
        """Render the result for a notebook: a player for its run, or else its text."""
        import html

        from emulators.views.export.notebook_cell import render_recording

        if self.recorded is not None and (player := render_recording(*self.recorded)):
            return f"<pre>{html.escape(self.summary)}</pre>{player}"
        return f"<pre>{html.escape(str(self))}</pre>"
