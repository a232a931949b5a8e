"""The last row of a failed check: it offers to find the faulty line, and shows what was found."""

from __future__ import annotations

from html import escape

from PyQt6.QtCore import Qt
from PyQt6.QtWidgets import QHBoxLayout, QSizePolicy, QWidget

from emulators.checklists.results import Located
from emulators.window.start.locator import Locator
from emulators.window.start.student_work import StudentWork
from emulators.window.start.style import ProgressBar, create_button, create_label
from emulators.window.views.rich_text import make_monospace_font
from emulators.window.widgets.qt_helpers import signal

_DESCRIPTION = "Tries small changes to your lines, for about 25 seconds."


class LocateRow(QWidget):
    """Offers a search for the line that makes one case fail, and shows its progress and result."""

    search_requested = signal()

    def __init__(self, locator: Locator, case: str) -> None:
        super().__init__()
        self._locator = locator
        self._case = case
        self.find_button = create_button(
            "Find the line",
            "Look for a line in which one small change makes all cases pass",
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
            self.text.setText(_DESCRIPTION)
        else:
            self.text.setText(self._format_result(result))

    def _format_result(self, result: Located) -> str:
        """Return the result of a search as HTML, with its code listing if it has one."""
        if not result.listing:
            return escape(result.text)
        family = make_monospace_font(self.font()).family()
        style = f"font-family:'{family}', monospace; white-space:pre-wrap"
        return f'<b>{escape(result.text)}</b><p style="{style}">{escape(result.listing)}</p>'
