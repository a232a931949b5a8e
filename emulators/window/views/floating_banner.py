"""A banner that floats over the window, so that nothing moves when it comes and goes."""

from __future__ import annotations

from PyQt6.QtCore import QEvent, QMargins, QObject, QPoint, QRect
from PyQt6.QtWidgets import QWidget

from emulators.window.widgets.basic import Banner
from emulators.window.widgets.theme import Theme

_WIDTH_SHARE = 0.52
"""The share of the width of the pictures that the banner takes when it floats over them."""
_INSET = 6
_MOVES = (QEvent.Type.Resize, QEvent.Type.Move, QEvent.Type.Show, QEvent.Type.Hide)


class FloatingBanner(Banner):
    """Covers the hint if its text fits there, and otherwise a corner of the pictures.

    It leaves the lists and the buttons free.
    """

    ground_margins = QMargins()
    text_margins = QMargins(12, 2, 2, 2)
    first_line_size = "+0"

    def __init__(self, parent: QWidget, hint: QWidget, pictures: QWidget) -> None:
        super().__init__(parent)
        self._hint = hint
        self._pictures = pictures
        for widget in (parent, hint, hint.parentWidget(), pictures):
            if widget is not None:
                widget.installEventFilter(self)

    def say(self, text: str, theme: Theme, bad: bool = True) -> None:
        """Show a text, in as much height as it needs."""
        super().say(text, theme, bad)
        self._place()

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Follow the widgets that decide where the banner stands."""
        if event is not None and event.type() in _MOVES and not self.isHidden():
            self._place()
        return False

    def _place(self) -> None:
        hint = self._area_of(self._hint)
        if self._hint.isVisible() and self.heightForWidth(hint.width()) <= hint.height():
            self.setGeometry(hint)
        else:
            # An enlarged answer hides the pictures, and has their place.
            below = self._pictures if self._pictures.isVisible() else self._pictures.parentWidget()
            area = self._area_of(below or self._pictures)
            width = round(_WIDTH_SHARE * area.width())
            height = min(self.heightForWidth(width), area.height())
            corner = area.bottomRight() - QPoint(_INSET, _INSET)
            self.setGeometry(corner.x() - width, corner.y() - height, width, height)
        self.raise_()

    def _area_of(self, widget: QWidget) -> QRect:
        return QRect(widget.mapTo(self.parentWidget(), QPoint()), widget.size())
