"""Tab of the start window with the progress, the verdict and the output of one command."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from PyQt6.QtCore import QEvent, QObject, Qt
from PyQt6.QtWidgets import QScrollArea, QVBoxLayout, QWidget

from emulators.base.outcomes import BAD, FINISHED, OPEN
from emulators.bootstrap.file_locations import (
    IS_INSTALLED,
    PROVIDED_COURSE_DIR,
    RUNNER_SCRIPT,
    command,
)
from emulators.checklists.job import Concluded, Explanation, Finished, News
from emulators.checklists.results import ProgressNews, Verdict
from emulators.window.start.job_process import INTERRUPTED, WHAT_ENDS_PYTHON, JobProcess, sudden_end
from emulators.window.start.output_view import OutputView
from emulators.window.start.result_card import Finding, ResultCard
from emulators.window.start.student_work import Origin
from emulators.window.start.style import ProgressBar, button, label
from emulators.window.widgets.basic import signal
from emulators.window.widgets.theme import Theme

STATUS = {0: FINISHED, 1: "Failed", 2: "Not started", INTERRUPTED: "Interrupted"}
_FOR_VERDICT = 0.75
"""The largest share of the height for a verdict beside the output. A longer chain takes all."""
_LONGEST_TITLE = 110
_IN_WINDOW = "The run opens in a separate window."
_OUTDATED = "This result is out of date: you have edited your program since."


class RunView(QWidget):
    """Tab for one command, which works in a process of its own.

    It gets the `arguments` as they were typed, and `options` as values. `shown` is what the first
    line says of both. The program is that of the `origin`. A command that `has_window` shows its
    result there, and a recording opens at `step`. It `is_outdated` after an edit.
    """

    ended = signal(int)
    run_asked = signal(object, object)

    def __init__(
        self,
        arguments: list[str],
        theme: Theme,
        parent: QWidget | None = None,
        options: dict[str, Any] | None = None,
        shown: Sequence[str] = (),
    ) -> None:
        super().__init__(parent)
        self._typed, self._options, self.arguments = arguments, options, [*shown] or arguments
        self.theme = theme
        self.origin: Origin | None = None
        self.has_window = self._is_folded = self.is_outdated = False
        self.title, self._progress = "", ""
        self.step: int | None = None
        self.status: int | None = None
        self.verdict: Verdict | None = None
        self._details = ""
        self._explanation: Explanation | None = None
        self._has_returned = False
        self.card, self.output, self._bar = (
            ResultCard(theme, folds=True),
            OutputView(),
            ProgressBar(),
        )
        self.state = self.card.title
        self.button = button("Stop", "Stop this run (Esc)", self.stop)
        self.card.top.addWidget(self._bar)
        self.card.top.addWidget(self.button)
        self.card.run_asked.connect(self.run_asked)
        self.card.pressed.connect(self._fold)
        self._lay_out()
        self.process = JobProcess(self)
        self.process.told.connect(self._on_news)
        self.process.printed.connect(lambda text, bad: self.output.add(text, self.theme.bad * bad))
        self.process.ended.connect(self._on_ended)

    def _lay_out(self) -> None:
        self._top = QScrollArea()
        self._top.setObjectName("page")
        self._top.setWidget(self.card)
        self._top.setWidgetResizable(True)
        self._top.setFocusPolicy(Qt.FocusPolicy.ClickFocus)
        self._top.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        layout = QVBoxLayout(self)
        layout.setContentsMargins(0, 6, 0, 0)
        self.outdated = label("heading", wraps=True)
        self.outdated.setText(_OUTDATED)
        self.outdated.hide()
        layout.addWidget(self.outdated)
        layout.addWidget(self._top)
        layout.addWidget(self.output, 1)
        layout.addStretch()
        for watched in (self, self.card):
            watched.installEventFilter(self)

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Give the verdict the height that it needs, as far as there is room."""
        if event is not None and event.type() in (QEvent.Type.LayoutRequest, QEvent.Type.Resize):
            needed = max(0, self.card.heightForWidth(self.card.width()))
            room = self.height() - self._top.y()
            share = round(_FOR_VERDICT * room)
            takes_all = needed > share and not self._is_folded and bool(self.card.finding.why.lines)
            self.output.setHidden(takes_all)
            self._top.setFixedHeight(max(0, min(needed, room if takes_all else share)))
        return False

    def look_again(self) -> None:
        """Say so if the program has been edited since."""
        self.is_outdated = self.origin is not None and self.origin.is_outdated()
        self.outdated.setVisible(self.is_outdated)

    def start(self) -> None:
        """Start the process of the command."""
        self.output.add(f"{command(*self.arguments)}\n", self.theme.muted)
        program = (
            ["-m", "emulators"] if IS_INSTALLED else [str(Path(PROVIDED_COURSE_DIR, RUNNER_SCRIPT))]
        )
        self.dress(self.theme)
        self.process.job.ask(self._options or {}, self.step, self.is_outdated)
        self.process.start([*program, *self._typed])
        self.process.listen()

    @property
    def is_running(self) -> bool:
        """Return whether the process is running."""
        return self.process.is_running

    @property
    def tone(self) -> str:
        """The tone of the verdict, or an empty text."""
        return self.card.finding.tone

    def stop(self) -> None:
        """End the command; a search says how far it has come."""
        self.process.stop()
        self.dress(self.theme)

    def end_now(self) -> None:
        """Kill the processes before the window is destroyed."""
        self.process.end_now()

    def dress(self, theme: Theme) -> None:
        """Show how the command stands, in a theme."""
        self.theme, is_over = theme, self.status is not None
        self._bar.setVisible(not (is_over or self.has_window))
        self.button.setVisible(not is_over)
        origin = self.origin._replace(folder=self.process.folder) if self.origin else None
        finding = self._finding()._replace(origin=origin)
        if self._is_folded or finding.why.lines:
            finding = finding._replace(aside="▸ show why" if self._is_folded else "▾ show output")
        self.card.show_finding(finding, theme, not self._is_folded)

    def _fold(self) -> None:
        """Leave the room of the chain to the output, or take it back."""
        self._is_folded = not self._is_folded and bool(self.card.finding.why.lines)
        self.dress(self.theme)

    def _finding(self) -> Finding:
        status, verdict = self.status, self.verdict
        if status is None and self.process.is_stopped:
            return Finding("Stopping …")
        if status == INTERRUPTED:
            return Finding(STATUS[status], OPEN, "", verdict.text if verdict else self._progress)
        if verdict is not None:
            is_long = len(verdict.text) > _LONGEST_TITLE
            title, happened = verdict.text.partition(": ")[::2] if is_long else (verdict.text, "")
            return Finding(
                title,
                verdict.tone,
                happened=happened,
                hint=verdict.hint,
                remark="Finding out why …" if status is None else "",
                place=verdict.place,
                explanation=self._explanation,
                tooltip=self._details,
            )
        if status is None:
            return Finding(_IN_WINDOW if self.has_window else self._progress or "Starting …")
        if status in (0, 1) and (self.has_window or self._has_returned):
            return Finding(STATUS[status], BAD * status)
        return Finding(sudden_end(status), BAD, hint=WHAT_ENDS_PYTHON)

    def _on_news(self, news: News) -> None:
        if isinstance(news, ProgressNews):
            self._progress = news.text
            self._bar.show_share(news.share)
        elif isinstance(news, Concluded):
            self.verdict = news.verdict
            self._details = news.details
        elif isinstance(news, Explanation):
            self._explanation = news
        self._has_returned |= isinstance(news, Finished)
        self.dress(self.theme)

    def _on_ended(self, status: int) -> None:
        self.status = status
        self.output.catch_up()
        self.dress(self.theme)
        self.ended.emit(status)
