"""A field for typing one line of text, and a read-only area for the output of a run."""

from __future__ import annotations

from PyQt6.QtCore import QEvent, Qt
from PyQt6.QtGui import QKeyEvent
from PyQt6.QtWidgets import QLineEdit, QPlainTextEdit, QWidget

from emulators.ui.window.widgets.keyboard import ENTER_KEYS, claim_keys
from emulators.ui.window.widgets.qt_helpers import describe_widget

_SPACES_PER_TAB = 4


class LineEdit(QLineEdit):
    """A text field in which Tab and Return have their usual meaning, and Escape leaves it."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setClearButtonEnabled(True)

    def event(self, event: QEvent | None) -> bool:
        """Keep Tab and Return from triggering the window's shortcuts."""
        if claim_keys(event, (Qt.Key.Key_Tab, *ENTER_KEYS)):
            return True
        return super().event(event)

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Give up the focus on Escape, and handle other keys as usual."""
        if event is not None and event.key() == Qt.Key.Key_Escape:
            self.clearFocus()
            return
        super().keyPressEvent(event)
        if event is not None and event.key() in ENTER_KEYS:
            event.accept()  # Otherwise, QLineEdit passes Return on to the window.


class OutputText(QPlainTextEdit):
    """A read-only text area for the output of a run."""

    def __init__(self, description: str, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setReadOnly(True)
        self.setUndoRedoEnabled(False)
        describe_widget(self, "Output", description)
        self._update_tab_stops()

    def changeEvent(self, event: QEvent | None) -> None:  # noqa: N802
        """Adjust the tab stops when the font changes."""
        super().changeEvent(event)
        if event is not None and event.type() == QEvent.Type.FontChange:
            self._update_tab_stops()

    def _update_tab_stops(self) -> None:
        space_width = self.fontMetrics().horizontalAdvance(" ")
        self.setTabStopDistance(_SPACES_PER_TAB * space_width)
