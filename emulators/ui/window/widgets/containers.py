"""Widgets that hold other widgets: a card, tabbed pages and a scrollable grid."""

from __future__ import annotations

from PyQt6.QtCore import QEvent, QMargins, QRectF, QSize, Qt
from PyQt6.QtGui import QFont, QFontMetrics, QPainter, QPaintEvent
from PyQt6.QtWidgets import (
    QHBoxLayout,
    QTabBar,
    QTabWidget,
    QWidget,
)

from emulators.ui.window.widgets.fonts import MIN_LEGIBLE_SIZE, resize_font
from emulators.ui.window.widgets.paint_tools import draw_rounded_rect, make_pen, shrink_rect
from emulators.ui.window.widgets.qt_helpers import affects_text_layout

CARD_PADDING = 4
_CARD_RADIUS = 10
_SEAM_OVERHANG = 40
_TAB_HORIZONTAL_PADDING = 16
_TAB_VERTICAL_PADDING = 5
_TAB_TEXT_INDENT = 4
_UNDERLINE_HEIGHT = 2
_MAX_PREPOSITION_LENGTH = 2


class Card(QWidget):
    """A background with round corners and a thin border, which holds one view."""

    def __init__(self, view: QWidget) -> None:
        super().__init__()
        self._layout = QHBoxLayout(self)
        self._layout.addWidget(view)
        self.join_at(None)

    def join_at(self, seam: Qt.Edge | None) -> None:
        """Let the view reach the edge at which the card meets another, or pad it all around."""
        padding = QMargins(CARD_PADDING, CARD_PADDING, CARD_PADDING, CARD_PADDING)
        self._overhang = QMargins()
        if seam == Qt.Edge.LeftEdge:
            padding.setLeft(0)
            self._overhang.setLeft(_SEAM_OVERHANG)
        elif seam == Qt.Edge.RightEdge:
            padding.setRight(0)
            self._overhang.setRight(_SEAM_OVERHANG)
        self._layout.setContentsMargins(padding)
        self.update()

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the card. At a seam it overhangs the widget, so that its corners are clipped."""
        # A line that is one pixel wide is only sharp if it runs through the centers of pixels.
        outline = shrink_rect(QRectF(self.rect().marginsAdded(self._overhang)), 0.5)
        border = make_pen(self.palette().midlight().color())
        with QPainter(self) as painter:
            draw_rounded_rect(painter, outline, _CARD_RADIUS, self.palette().base().color(), border)


class TextTabs(QTabWidget):
    """Tabbed pages whose tabs are plain text, with the current one underlined."""

    def __init__(self) -> None:
        super().__init__()
        self.setTabBar(_TextTabBar())
        self.setDocumentMode(True)
        self.setUsesScrollButtons(False)

    def event(self, event: QEvent | None) -> bool:
        """Choose the font of the tabs again when the available space may have changed."""
        if affects_text_layout(event):
            self._update_tab_font()
        return super().event(event)

    def _update_tab_font(self) -> None:
        """Use the widget's font for the tabs if they fit, or else the smallest legible one."""
        tab_bar = self.tabBar()
        if not isinstance(tab_bar, _TextTabBar):
            return
        font = self.font()
        if tab_bar.measure_min_width(font) > self.width():
            font = resize_font(font, MIN_LEGIBLE_SIZE)
        tab_bar.setFont(font)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint nothing, to leave out the frame that Qt would draw around the pages."""


class _TextTabBar(QTabBar):
    """A tab bar that shortens a title to one word, instead of cutting it off, if space is short."""

    def tabSizeHint(self, index: int) -> QSize:  # noqa: N802
        return self._measure_tab(self.tabText(index))

    def minimumTabSizeHint(self, index: int) -> QSize:  # noqa: N802
        return self._measure_tab(self._shorten_title(index))

    def tabLayoutChange(self) -> None:  # noqa: N802
        """Keep the tabs from stretching to fill the bar."""
        if self.expanding():
            self.setExpanding(False)

    def get_visible_title(self, index: int) -> str:
        """Return a tab's full title if it fits, or else its short title."""
        title = self.tabText(index)
        if self._measure_tab(title).width() <= self.tabRect(index).width():
            return title
        return self._shorten_title(index)

    def measure_min_width(self, font: QFont) -> int:
        """Return the width that all tabs need in a font if they show their short titles."""
        metrics = QFontMetrics(font)
        titles = [self._shorten_title(index) for index in range(self.count())]
        return sum(metrics.horizontalAdvance(title) + _TAB_HORIZONTAL_PADDING for title in titles)

    def _shorten_title(self, index: int) -> str:
        """Return the first word of a tab's title, but skip a preposition as in "In transit"."""
        first_word, *other_words = self.tabText(index).split(" ")
        if other_words and len(first_word) <= _MAX_PREPOSITION_LENGTH:
            return other_words[0].capitalize()
        return first_word.rstrip(",")

    def _measure_tab(self, title: str) -> QSize:
        metrics = self.fontMetrics()
        width = metrics.horizontalAdvance(title) + _TAB_HORIZONTAL_PADDING
        return QSize(width, metrics.height() + _TAB_VERTICAL_PADDING)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        with QPainter(self) as painter:
            for index in range(self.count()):
                self._paint_tab(painter, index)

    def _paint_tab(self, painter: QPainter, index: int) -> None:
        """Paint a tab's title. The current tab is underlined, unless it is the only one."""
        area = self.tabRect(index).adjusted(_TAB_TEXT_INDENT, 0, 0, -_UNDERLINE_HEIGHT)
        title = self.get_visible_title(index)
        is_underlined = index == self.currentIndex() and self.count() > 1
        palette = self.palette()
        brush = palette.text() if is_underlined else palette.placeholderText()
        painter.setPen(brush.color())
        painter.drawText(area, Qt.AlignmentFlag.AlignVCenter, title)
        if is_underlined:
            title_width = self.fontMetrics().horizontalAdvance(title)
            painter.fillRect(area.x(), area.bottom(), title_width, _UNDERLINE_HEIGHT, brush)
