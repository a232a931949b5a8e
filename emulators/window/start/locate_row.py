"""The last row of a failed check: it offers to find the faulty line, and shows what was found."""

from __future__ import annotations

from html import escape

from PyQt6.QtCore import Qt
from PyQt6.QtWidgets import QHBoxLayout, QSizePolicy, QWidget

from emulators.checklists.results import Located
from emulators.window.start.locator import Locator
from emulators.window.start.student_work import StudentWork
from emulators.window.start.style import ProgressBar, button, label
from emulators.window.views.rich_text import make_monospace_font
from emulators.window.widgets.basic import signal

_OFFER = "Tries small changes to your lines, for about 25 seconds."


class LocateRow(QWidget):
    """Shows the offer, the progress or the result of a search for one case."""

    asked = signal()

    def __init__(self, locator: Locator, case: str) -> None:
        super().__init__()
        self._locator = locator
        self._case = case
        tip = "Look for a line in which one small change makes all cases pass"
        self.find_button = button("Find the line", tip, self.asked.emit)
        self.stop_button = button("Stop", "Stop looking for the line (Esc)", locator.stop)
        self.text = label(wraps=True)
        self.text.setTextFormat(Qt.TextFormat.RichText)
        self.text.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self._bar = ProgressBar()
        row = QHBoxLayout(self)
        row.setContentsMargins(0, 0, 0, 0)
        row.setSpacing(10)
        for part in (self.find_button, self.stop_button, self._bar):
            row.addWidget(part)
        row.addWidget(self.text, 1)

    def show_work(self, work: StudentWork) -> None:
        """Show what is known for the program as it is now."""
        locator = self._locator
        is_searching = locator.is_searching(work, self._case)
        result = locator.result(work, self._case)
        self.find_button.setVisible(not is_searching and not (result and result.place))
        self.stop_button.setVisible(is_searching)
        self._bar.setVisible(is_searching)
        if is_searching:
            self._bar.show_share(locator.progress.share)
            self.text.setText(escape(locator.progress.text))
        else:
            self.text.setText(_OFFER if result is None else self._html(result))

    def _html(self, result: Located) -> str:
        if not result.listing:
            return escape(result.text)
        family = make_monospace_font(self.font()).family()
        style = f"font-family:'{family}', monospace; white-space:pre-wrap"
        return f'<b>{escape(result.text)}</b><p style="{style}">{escape(result.listing)}</p>'
