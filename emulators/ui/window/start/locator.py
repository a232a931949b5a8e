"""The search for the line that makes a case fail.

The `Locator` runs it in a process of its own. A `LocateRow`, the last row of a failed check, offers
it and shows what was found.
"""

from __future__ import annotations

from html import escape
from typing import NamedTuple

from PyQt6.QtCore import QObject, Qt
from PyQt6.QtWidgets import QHBoxLayout, QSizePolicy, QWidget

from emulators.ui.checklists.job import JobUpdate
from emulators.ui.checklists.results import Located, ProgressUpdate
from emulators.ui.window.start.job_process import JobProcess, describe_sudden_exit
from emulators.ui.window.start.student_work import StudentWork
from emulators.ui.window.start.style import ProgressBar, create_button, create_label
from emulators.ui.window.views.rich_text import make_monospace_font
from emulators.ui.window.widgets.qt_helpers import signal
from emulators.views.explanation.report_helpers import list_shown_lines

_INITIAL_PROGRESS = ProgressUpdate("Looking for the line …", 0)


class _SearchKey(NamedTuple):
    """Identifies a search: a case, and the version of the program and the lecture that it uses."""

    work_digest: str
    case: str


class Locator(QObject):
    """Runs one search at a time, and caches each result for that version of the program.

    While a search is running, `progress` says how far it has got.
    """

    changed = signal()

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.progress = _INITIAL_PROGRESS
        self._process: JobProcess | None = None
        self._search = _SearchKey(work_digest="", case="")
        self._results: dict[_SearchKey, Located] = {}

    @property
    def is_running(self) -> bool:
        """Whether a search is in progress."""
        return self._process is not None

    def is_searching(self, work: StudentWork, case: str) -> bool:
        """Return whether a search for this case, in the current program, is in progress."""
        return self.is_running and self._search == _SearchKey(work.digest, case)

    def get_result(self, work: StudentWork, case: str) -> Located | None:
        """Return the result of a search for this case in the current program, if there was one."""
        return self._results.get(_SearchKey(work.digest, case))

    def start(self, work: StudentWork, case: str) -> None:
        """Cancel any running search, and look for the line that makes a case fail."""
        self.close()
        self._search = _SearchKey(work.digest, case)
        self._results.pop(self._search, None)
        self.progress = _INITIAL_PROGRESS
        explanation = work.explanations.get(case)
        why = explanation.why if explanation else None
        suspect_lines = [line for _, line in list_shown_lines(why)]

        process = JobProcess(self)
        self._process = process
        process.update_received.connect(self._on_job_update)
        process.ended.connect(self._on_ended)
        process.job.write_order(
            {
                "lecture": work.lecture.number,
                "program": str(work.program),
                "case": case,
                "lines": suspect_lines,
            }
        )
        process.start_module("emulators.ui.checklists.locate_process")
        process.start_reading_updates()
        self.changed.emit()

    def stop(self) -> None:
        """End the running search, if any. Its result then says that it was stopped."""
        if self.is_running:
            self._finish_without_line("the search was stopped.")

    def close(self) -> None:
        """End the running search, if any, without recording a result or emitting `changed`."""
        if self._process is not None:
            self._process.discard()
            self._process = None

    def _on_job_update(self, update: JobUpdate) -> None:
        if isinstance(update, ProgressUpdate):
            self.progress = update
            self.changed.emit()
        elif isinstance(update, Located):
            self._finish(update)

    def _on_ended(self, status: int) -> None:
        """Handle a process that has ended before it delivered a result."""
        self._finish_without_line(describe_sudden_exit(status))

    def _finish_without_line(self, reason: str) -> None:
        self._finish(Located(self._search.case, f"No line was found: {reason}"))

    def _finish(self, result: Located) -> None:
        self._results[self._search] = result
        self.close()
        self.changed.emit()


class LocateRow(QWidget):
    """Offers a search for the line that makes one case fail, and shows its progress and result."""

    search_requested = signal()

    def __init__(self, locator: Locator, case: str) -> None:
        super().__init__()
        self._locator = locator
        self._case = case
        self.find_button = create_button(
            "Find the line",
            "Look for a line in which one small change makes the cases and further runs pass",
            self.search_requested.emit,
        )
        self.stop_button = create_button("Stop", "Stop looking for the line (Esc)", locator.stop)
        self.text = create_label(wraps=True)
        self.text.setTextFormat(Qt.TextFormat.RichText)
        self.text.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self._progress_bar = ProgressBar()

        row = QHBoxLayout(self)
        row.setContentsMargins(0, 0, 0, 0)
        row.setSpacing(10)
        row.addWidget(self.find_button)
        row.addWidget(self.stop_button)
        row.addWidget(self._progress_bar)
        row.addWidget(self.text, stretch=1)

    def show_work(self, work: StudentWork) -> None:
        """Show the state of the search for the current version of the program."""
        locator = self._locator
        is_searching = locator.is_searching(work, self._case)
        result = locator.get_result(work, self._case)
        has_found_line = result is not None and result.place is not None
        self.find_button.setVisible(not is_searching and not has_found_line)
        self.stop_button.setVisible(is_searching)
        self._progress_bar.setVisible(is_searching)
        if is_searching:
            self._progress_bar.show_fraction(locator.progress.share)
            self.text.setText(escape(locator.progress.text))
        elif result is None:
            self.text.setText("Tries small changes to your lines, for up to 50 seconds.")
        else:
            self.text.setText(self._format_result(result))

    def _format_result(self, result: Located) -> str:
        if not result.listing:
            return escape(result.text)
        family = make_monospace_font(self.font()).family()
        style = f"font-family:'{family}', monospace; white-space:pre-wrap"
        return f'<b>{escape(result.text)}</b><p style="{style}">{escape(result.listing)}</p>'
