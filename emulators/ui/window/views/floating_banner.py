"""The banner for the notes and errors of the main window. It never covers a picture or a pane."""

from __future__ import annotations

from PyQt6.QtCore import QEvent, QMargins, QObject, QPoint, QRect
from PyQt6.QtGui import QHideEvent
from PyQt6.QtWidgets import QWidget

from emulators.ui.window.widgets.banner import Banner
from emulators.ui.window.widgets.theme import MARGIN, Theme

_GAP = 4
"""The pixels that are free above the hint, the title, and a banner that has made room."""
_GEOMETRY_EVENTS = (QEvent.Type.Resize, QEvent.Type.Move, QEvent.Type.Show, QEvent.Type.Hide)


class FloatingBanner(Banner):
    """Covers the footer's hint if its text fits there, and otherwise the title of the run.

    So nothing moves for a text of one line. For a longer one, the banner makes room by enlarging
    its `spacer`, which the window puts above the footer. It never makes the window grow.
    """

    background_margins = QMargins()
    text_margins = QMargins(12, 0, 2, 0)
    first_line_size = "+0"

    def __init__(self, parent: QWidget, hint: QWidget, title: QWidget) -> None:
        self.spacer = QWidget(parent)
        self.spacer.setMaximumHeight(0)
        super().__init__(parent)  # This hides the banner, which needs the spacer.
        self._coverable_widgets = (hint, title)
        for widget in (parent, hint, hint.parentWidget(), title, self.spacer):
            if widget is not None:
                widget.installEventFilter(self)

    def show_message(self, text: str, theme: Theme, bad: bool = True) -> None:
        """Show an error, or a note if `bad` is false, wherever there is room for it."""
        super().show_message(text, theme, bad)
        self._update_geometry()

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Move the banner along with the widgets that it may cover."""
        if event is not None and event.type() in _GEOMETRY_EVENTS and not self.isHidden():
            self._update_geometry()
        return False

    def hideEvent(self, event: QHideEvent | None) -> None:  # noqa: N802
        """Give back the room that a long text has taken."""
        if self.isHidden():
            self.spacer.setMaximumHeight(0)

    def _update_geometry(self) -> None:
        self.raise_()
        for widget in self._coverable_widgets:
            rect = QRect(widget.mapTo(self.parentWidget(), QPoint(0, 0)), widget.size())
            overhang = max(0, self.heightForWidth(rect.width()) - rect.height())
            if widget.isVisible() and overhang <= _GAP:
                self.setGeometry(rect.adjusted(0, -overhang, 0, 0))
                self.spacer.setMaximumHeight(0)
                return

        # The text fits over neither, so make room for it.
        width = self.spacer.width() - 2 * MARGIN
        height = self.heightForWidth(width)
        self.spacer.setMaximumHeight(height + _GAP)
        self.setGeometry(MARGIN, self.spacer.y() + self.spacer.height() - height, width, height)
