"""A banner that floats over the window, so that nothing moves when it appears or disappears."""

from __future__ import annotations

from PyQt6.QtCore import QEvent, QMargins, QObject, QPoint, QRect
from PyQt6.QtWidgets import QWidget

from emulators.window.widgets.banner import Banner
from emulators.window.widgets.theme import Theme

_WIDTH_SHARE = 0.52
"""The share of the pictures' width that the banner takes when it floats over them."""
_CORNER_INSET = QPoint(6, 6)
_GEOMETRY_EVENTS = (QEvent.Type.Resize, QEvent.Type.Move, QEvent.Type.Show, QEvent.Type.Hide)


class FloatingBanner(Banner):
    """Covers the footer's hint if its text fits there, and otherwise a corner of the pictures.

    Either way, the lists and the buttons stay visible.
    """

    background_margins = QMargins()
    text_margins = QMargins(12, 2, 2, 2)
    first_line_size = "+0"

    def __init__(self, parent: QWidget, hint: QWidget, pictures: QWidget) -> None:
        super().__init__(parent)
        self._hint = hint
        self._pictures = pictures
        for widget in (parent, hint, hint.parentWidget(), pictures):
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

    def _update_geometry(self) -> None:
        """Cover the hint if the text fits there, or else a corner of the pictures."""
        hint_rect = self._map_widget_rect(self._hint)
        if self._hint.isVisible() and self.heightForWidth(hint_rect.width()) <= hint_rect.height():
            self.setGeometry(hint_rect)
        else:
            self.setGeometry(self._compute_corner_rect())
        self.raise_()

    def _compute_corner_rect(self) -> QRect:
        """Return the rectangle for the banner in the bottom right corner of the pictures."""
        backdrop = self._pictures
        if not backdrop.isVisible():  # An enlarged answer has taken their place in the main area.
            backdrop = backdrop.parentWidget() or backdrop
        area = self._map_widget_rect(backdrop)
        width = round(_WIDTH_SHARE * area.width())
        height = min(self.heightForWidth(width), area.height())
        corner = area.bottomRight() - _CORNER_INSET
        return QRect(corner.x() - width, corner.y() - height, width, height)

    def _map_widget_rect(self, widget: QWidget) -> QRect:
        """Return the bounds of a widget in the coordinates of the banner's parent."""
        top_left = widget.mapTo(self.parentWidget(), QPoint(0, 0))
        return QRect(top_left, widget.size())
