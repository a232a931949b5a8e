"""A tab of the start window, with the progress, the verdict and the output of one command."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from PyQt6.QtCore import QEvent, QObject, Qt
from PyQt6.QtWidgets import QScrollArea, QVBoxLayout, QWidget

from emulators.commands.result import EXIT_FAILURE, EXIT_INTERRUPTED, EXIT_SUCCESS
from emulators.support.base.outcomes import BAD, FINISHED, NEUTRAL, OPEN
from emulators.support.bootstrap.file_locations import (
    IS_INSTALLED,
    PROVIDED_COURSE_DIR,
    RUNNER_SCRIPT,
    command,
)
from emulators.ui.checklists.job import Concluded, Explanation, Finished, JobUpdate
from emulators.ui.checklists.results import ProgressUpdate, Verdict
from emulators.ui.window.start.job_process import (
    EXIT_NOT_STARTED,
    SUDDEN_EXIT_HINT,
    JobProcess,
    describe_sudden_exit,
)
from emulators.ui.window.start.output_view import OutputView
from emulators.ui.window.start.result_card import CardContent, ResultCard
from emulators.ui.window.start.student_work import ResultOrigin
from emulators.ui.window.start.style import ProgressBar, create_button, create_label
from emulators.ui.window.widgets.qt_helpers import signal
from emulators.ui.window.widgets.theme import Theme

STATUS_TITLES = {
    EXIT_SUCCESS: FINISHED,
    EXIT_FAILURE: "Failed",
    EXIT_NOT_STARTED: "Not started",
    EXIT_INTERRUPTED: "Interrupted",
}
_MAX_CARD_FRACTION = 0.75
"""The largest part of the height that the card may take while the output is shown below it."""
_MAX_TITLE_LENGTH = 110


class RunView(QWidget):
    """Runs one command in a process of its own, and shows its verdict above its output.

    The command receives `arguments` on its command line, and `options` through its job folder.
    `displayed_arguments` is the command line that a user would type for both together.
    """

    ended = signal(int)
    run_requested = signal(object, object)

    def __init__(
        self,
        arguments: list[str],
        theme: Theme,
        parent: QWidget | None = None,
        options: dict[str, Any] | None = None,
        displayed_arguments: Sequence[str] = (),
    ) -> None:
        super().__init__(parent)
        self.arguments = list(displayed_arguments or arguments)
        self.theme = theme
        self._process_arguments = arguments
        self._options = options or {}

        # The owner sets these before it calls `start`.
        self.title = ""
        self.origin: ResultOrigin | None = None
        self.opens_window = False
        self.initial_step: int | None = None

        self.status: int | None = None
        """The exit status, or None until the process has ended."""
        self.verdict: Verdict | None = None
        self.is_outdated = False
        self._progress_text = ""
        self._verdict_details = ""
        self._explanation: Explanation | None = None
        self._has_finished_normally = False
        self._is_folded = False

        self._create_widgets()
        self._lay_out()
        self.process = JobProcess(self)
        self.process.update_received.connect(self._on_job_update)
        self.process.output_received.connect(self._on_output)
        self.process.ended.connect(self._on_ended)

    def _create_widgets(self) -> None:
        self.outdated_notice = create_label("heading", wraps=True)
        self.outdated_notice.setText(
            "This result is out of date: you have edited your program since."
        )
        self.outdated_notice.hide()
        self.card = ResultCard(self.theme, is_foldable=True)
        self.card.run_requested.connect(self.run_requested)
        self.card.pressed.connect(self._toggle_folding)
        self.output = OutputView()
        self._progress_bar = ProgressBar()
        self.stop_button = create_button("Stop", "Stop this run (Esc)", self.stop)
        self.card.title_row.addWidget(self._progress_bar)
        self.card.title_row.addWidget(self.stop_button)

    def _lay_out(self) -> None:
        self._card_area = QScrollArea()
        self._card_area.setObjectName("page")
        self._card_area.setWidget(self.card)
        self._card_area.setWidgetResizable(True)
        self._card_area.setFocusPolicy(Qt.FocusPolicy.ClickFocus)
        self._card_area.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)

        layout = QVBoxLayout(self)
        layout.setContentsMargins(0, 6, 0, 0)
        layout.addWidget(self.outdated_notice)
        layout.addWidget(self._card_area)
        layout.addWidget(self.output, stretch=1)
        layout.addStretch()
        self.installEventFilter(self)
        self.card.installEventFilter(self)

    # -- the process

    def start(self) -> None:
        """Start the process of the command."""
        self.output.add(f"{command(*self.arguments)}\n", self.theme.muted)
        self._update_card()
        if IS_INSTALLED:
            runner_arguments = ["-m", "emulators"]
        else:
            runner_arguments = [str(Path(PROVIDED_COURSE_DIR, RUNNER_SCRIPT))]
        self.process.job.write_order(self._options, self.initial_step, self.is_outdated)
        self.process.start(runner_arguments + self._process_arguments)
        self.process.start_reading_updates()

    @property
    def is_running(self) -> bool:
        """Whether the process is running."""
        return self.process.is_running

    def stop(self) -> None:
        """Ask the command to end. A search then reports how far it got."""
        self.process.stop()
        self._update_card()

    def kill(self) -> None:
        """Kill the command's processes. Call this before the view is destroyed."""
        self.process.kill()

    def _on_job_update(self, update: JobUpdate) -> None:
        if isinstance(update, ProgressUpdate):
            self._progress_text = update.text
            self._progress_bar.show_fraction(update.share)
        elif isinstance(update, Concluded):
            self.verdict = update.verdict
            self._verdict_details = update.details
        elif isinstance(update, Explanation):
            self._explanation = update
        elif isinstance(update, Finished):
            self._has_finished_normally = True
        self._update_card()

    def _on_output(self, text: str, is_stderr: bool) -> None:
        self.output.add(text, color=self.theme.bad if is_stderr else "")

    def _on_ended(self, status: int) -> None:
        self.status = status
        self.output.flush()
        self._update_card()
        self.ended.emit(status)

    # -- the card

    @property
    def tone(self) -> str:
        """The tone of the verdict, such as `GOOD` or `BAD`. It is `NEUTRAL` until there is one."""
        return self.card.content.tone

    def apply_theme(self, theme: Theme) -> None:
        """Use the colors of a theme."""
        self.theme = theme
        self._update_card()

    def update_outdated_notice(self) -> None:
        """Show a notice if the program has been edited since the command started."""
        self.is_outdated = self.origin is not None and self.origin.is_outdated()
        self.outdated_notice.setVisible(self.is_outdated)

    def _update_card(self) -> None:
        has_ended = self.status is not None
        self._progress_bar.setVisible(not has_ended and not self.opens_window)
        self.stop_button.setVisible(not has_ended)

        content = self._build_card_content()
        if self.origin is not None:
            content = content._replace(origin=self.origin._replace(folder=self.process.folder))
        if self._is_folded:
            content = content._replace(aside="▸ show why")
        elif content.why.lines:
            content = content._replace(
                aside="▾ show output" if self.output.isHidden() else "▾ hide why"
            )
        self.card.show_content(content, self.theme, is_unfolded=not self._is_folded)

    def _build_card_content(self) -> CardContent:
        status = self.status
        if status is None and self.process.is_stop_requested:
            return CardContent("Stopping …")
        if status == EXIT_INTERRUPTED:
            last_report = self.verdict.text if self.verdict else self._progress_text
            return CardContent(STATUS_TITLES[status], OPEN, description=last_report)
        if self.verdict is not None:
            return self._describe_verdict(self.verdict)
        if status is None:
            if self.opens_window:
                return CardContent("The run opens in a separate window.")
            return CardContent(self._progress_text or "Starting …")

        # The exit status alone proves nothing, since the student's program can call `os._exit`.
        is_status_reliable = self.opens_window or self._has_finished_normally
        if is_status_reliable and status in (EXIT_SUCCESS, EXIT_FAILURE):
            tone = BAD if status == EXIT_FAILURE else NEUTRAL
            return CardContent(STATUS_TITLES[status], tone)
        return CardContent(describe_sudden_exit(status), BAD, hint=SUDDEN_EXIT_HINT)

    def _describe_verdict(self, verdict: Verdict) -> CardContent:
        """Return the card for a verdict. A long text is split into title and body at its colon."""
        title = verdict.text
        description = ""
        if len(title) > _MAX_TITLE_LENGTH:
            title, _, description = verdict.text.partition(": ")
        is_still_explaining = self.status is None
        return CardContent(
            title,
            verdict.tone,
            description=description,
            hint=verdict.hint,
            footnote="Finding out why …" if is_still_explaining else "",
            location=verdict.place,
            explanation=self._explanation,
            tooltip=self._verdict_details,
        )

    # -- sharing the height between the card and the output

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Divide the height again whenever this view or its card changes in size."""
        if event is not None and event.type() in (QEvent.Type.LayoutRequest, QEvent.Type.Resize):
            self._divide_height()
        return False

    def _divide_height(self) -> None:
        """Give the card the height that it needs, up to a limit.

        A card that explains a failure may exceed the limit, and then hides the output.
        """
        needed_height = max(0, self.card.heightForWidth(self.card.width()))
        available_height = self.height() - self._card_area.y()
        limit = round(_MAX_CARD_FRACTION * available_height)
        hides_output = needed_height > limit and not self._is_folded and self._has_code_lines
        if hides_output:
            limit = available_height
        if hides_output != self.output.isHidden():
            self.output.setHidden(hides_output)
            self._update_card()
        self._card_area.setFixedHeight(max(0, min(needed_height, limit)))

    def _toggle_folding(self) -> None:
        """Fold the explanation to leave more space for the output, or unfold it again."""
        self._is_folded = self._has_code_lines and not self._is_folded
        self._update_card()

    @property
    def _has_code_lines(self) -> bool:
        return bool(self.card.content.why.lines)
