"""Banner that floats over the diagram, so that nothing moves when it comes and goes."""

from __future__ import annotations

from PyQt6.QtCore import QEvent, QObject, QPoint
from PyQt6.QtWidgets import QWidget

from emulators.window.widgets.basic import Banner
from emulators.window.widgets.theme import MARGIN, Theme

_LEAST_SHARE = 0.45
_MOVES = (QEvent.Type.Resize, QEvent.Type.Move)


class FloatingBanner(Banner):
    """Banner in the lower right corner of an area, beside a view that it leaves free."""

    def __init__(self) -> None:
        super().__init__()
        self._views: tuple[QWidget, ...] = ()

    def float_over(self, area: QWidget, beside: QWidget) -> None:
        """Take the place over an area, and keep it when the area or the view in it changes."""
        self.setParent(area.parentWidget())
        self._views = area, beside
        for view in self._views:
            view.installEventFilter(self)

    def say(self, text: str, theme: Theme, bad: bool = True) -> None:
        """Show a text, in as much height as it needs."""
        super().say(text, theme, bad)
        self._place()

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Follow the area."""
        if event is not None and event.type() in _MOVES and not self.isHidden():
            self._place()
        return False

    def _place(self) -> None:
        area, beside = self._views
        free = beside.mapTo(area, QPoint(beside.width(), 0)).x()
        width = max(area.width() - free, round(_LEAST_SHARE * area.width())) + MARGIN // 2
        height = min(self.heightForWidth(width), area.height())
        corner = area.geometry().bottomRight()
        self.setGeometry(corner.x() - width - 4, corner.y() - height, width, height)
        self.raise_()
