"""The text view on which the panes for state, messages, code and explanations are built."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from math import ceil

from PyQt6.QtCore import QEvent, QMimeData, QPoint, QRectF, Qt
from PyQt6.QtGui import (
    QFontMetrics,
    QHelpEvent,
    QPainter,
    QPaintEvent,
    QResizeEvent,
    QTextCursor,
    QTextOption,
)
from PyQt6.QtWidgets import QScrollBar, QTextBrowser, QToolTip, QWidget

from emulators.ui.window.views.link_cursor import LinkCursor
from emulators.ui.window.views.rich_text import ZERO_WIDTH_SPACE
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.qt_helpers import describe_widget

HEADING_SEPARATOR = " ▸ "
"""Separates the names in a heading, which go from the outermost to the innermost."""

# These are in pixels.
_HEADING_INDENT = 4
_HEIGHT_SLACK = 2
_MAX_CUT_AT_TOP = 2


class ParagraphView(QTextBrowser):
    """Shows wrapping rich text, and keeps its marked paragraphs in view.

    A paragraph may have a heading that says what it belongs to. While the text is scrolled, the
    heading of the first visible paragraph is pinned to the top of the view.
    """

    always_centers_marked = False
    """Whether the marked paragraphs are centered even if they are already in view."""

    def __init__(self, name: str, description: str) -> None:
        super().__init__()
        describe_widget(self, name, description)
        self.setFrameShape(QTextBrowser.Shape.NoFrame)
        self.setOpenLinks(False)
        self.setWordWrapMode(QTextOption.WrapMode.WrapAtWordBoundaryOrAnywhere)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self._html = ""
        self._link_cursor = LinkCursor(self)
        self.marked: Sequence[int] = ()
        """The indices of the paragraphs that are kept in view."""
        self.headings: Sequence[str] = ()
        self.describe_link: Callable[[str], str] = lambda target: ""
        """Returns the tooltip for the target of a link."""

    @property
    def scroll_bar(self) -> QScrollBar:
        """The vertical scroll bar."""
        scroll_bar = self.verticalScrollBar()
        assert scroll_bar is not None
        return scroll_bar

    @property
    def _surface(self) -> QWidget:
        viewport = self.viewport()
        assert viewport is not None
        return viewport

    @property
    def whole_height(self) -> int:
        """The height at which the whole text is visible without a scroll bar."""
        document = self.document()
        assert document is not None
        # The original may be wrapped more narrowly, because of the scroll bar that it has now.
        copy = document.clone()
        assert copy is not None
        copy.setTextWidth(self.width())
        return ceil(copy.size().height()) + _HEIGHT_SLACK

    def show_html(
        self, html: str, marked: Sequence[int] = (), headings: Sequence[str] = ()
    ) -> None:
        """Show a text, and scroll only as far as needed to see the marked paragraphs.

        `marked` has their indices. `headings` has the heading of each paragraph, or "" for none.
        """
        if html != self._html:
            self._replace_html(html)
        self.marked = marked
        self.headings = headings
        self._scroll_to_marked()

    def _replace_html(self, html: str) -> None:
        scroll_position = self.scroll_bar.value()
        self._html = html
        # Qt clears the text first. If the scroll bar left and came back, it would lay out twice.
        policy = self.verticalScrollBarPolicy()
        if self.scroll_bar.isVisible():
            self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOn)
        self.setHtml(html)
        self.moveCursor(QTextCursor.MoveOperation.Start)  # Otherwise Qt scrolls to the end.
        # Measuring the last paragraph makes Qt lay out the text, and set the scroll bar's range.
        self.get_paragraph_rect(-1)
        self.setVerticalScrollBarPolicy(policy)
        self.scroll_bar.setValue(scroll_position)
        self._link_cursor.restore()

    def get_paragraph_rect(self, number: int) -> QRectF:
        """Return where the paragraph with this index is within the whole text. -1 is the last."""
        document = self.document()
        assert document is not None
        layout = document.documentLayout()
        assert layout is not None
        block = document.findBlockByNumber(number % document.blockCount())
        return layout.blockBoundingRect(block)

    # -- scrolling

    def scroll_to_top(self) -> None:
        """Show the beginning of the text."""
        self.scroll_bar.setValue(0)

    def _scroll_to_marked(self) -> None:
        """Bring the marked paragraphs to about the middle, unless they are already in view."""
        if not self.marked:
            return
        heading_height = self.fontMetrics().lineSpacing() if any(self.headings) else 0
        free_height = self._surface.height() - heading_height

        # Only the marked paragraphs that fit count, but the first does even if it is too tall.
        rects = [self.get_paragraph_rect(index) for index in self.marked]
        top = rects[0].top()
        fitting_bottoms = [rect.bottom() for rect in rects if rect.bottom() - top <= free_height]
        bottom = max(fitting_bottoms, default=rects[0].bottom())

        visible_top = self.scroll_bar.value() + heading_height
        is_visible = visible_top <= top and bottom <= visible_top + free_height
        if is_visible and not self.always_centers_marked:
            return

        # The view begins with a whole paragraph, and has up to half of its spare height above.
        space_above = (free_height - bottom + top) / 2
        first = self.marked[0]
        while first > 0 and top - self.get_paragraph_rect(first - 1).top() <= space_above:
            first -= 1
        if first == 0:
            self.scroll_to_top()
        else:
            self.scroll_bar.setValue(round(self.get_paragraph_rect(first).top()) - heading_height)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Keep the marked paragraphs in view."""
        super().resizeEvent(event)
        self._scroll_to_marked()

    def scrollContentsBy(self, dx: int, dy: int) -> None:  # noqa: N802
        """Scroll and repaint everything, because the pinned heading must not move with the text."""
        super().scrollContentsBy(dx, dy)
        self._surface.update()

    # -- painting

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the lines that are wholly visible, and the pinned heading."""
        super().paintEvent(event)
        with QPainter(self._surface) as painter:
            self._erase_cut_lines(painter)
            self._paint_heading(painter)

    def _erase_cut_lines(self, painter: QPainter) -> None:
        """Paint over the first and the last line if the edge of the view cuts through them."""
        width = self._surface.width()
        height = self._surface.height()
        for edge_y in (0, height - 1):
            cursor = self.cursorForPosition(QPoint(width // 2, edge_y))
            line = self.cursorRect(cursor)
            if line.top() < -_MAX_CUT_AT_TOP or line.bottom() > height:
                painter.fillRect(0, line.y(), width, line.height(), self.palette().base())

    def _paint_heading(self, painter: QPainter) -> None:
        """If the text is scrolled, cover its top line with the heading of the next line."""
        if self.scroll_bar.value() == 0:
            return
        cursor = self._find_line_below_heading()
        index = cursor.blockNumber()
        if index >= len(self.headings) or not self.headings[index]:
            return
        width = self._surface.width()
        height = self.cursorRect(cursor).top()
        text = _shorten_heading(self.headings[index], self.fontMetrics(), width - _HEADING_INDENT)
        painter.fillRect(0, 0, width, height, self.palette().alternateBase())
        painter.setPen(self.palette().placeholderText().color())
        painter.drawText(_HEADING_INDENT, 0, width, height, Qt.AlignmentFlag.AlignVCenter, text)

    def _find_line_below_heading(self) -> QTextCursor:
        """Return a cursor in the first visible line that has room for a heading above it."""
        metrics = self.fontMetrics()
        middle_of_second_line = QPoint(self._surface.width() // 2, metrics.lineSpacing() * 3 // 2)
        cursor = self.cursorForPosition(middle_of_second_line)
        if self.cursorRect(cursor).top() < metrics.height() - 1:
            cursor.movePosition(QTextCursor.MoveOperation.Down)
        return cursor

    # -- tooltips and copying

    def viewportEvent(self, event: QEvent | None) -> bool:  # noqa: N802
        """Show the tooltip of the link under the mouse."""
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            target = self.anchorAt(event.pos())
            tooltip = self.describe_link(target) if target else ""
            QToolTip.showText(event.globalPos(), to_tooltip_html(tooltip), self)
            return True
        return super().viewportEvent(event)

    def createMimeDataFromSelection(self) -> QMimeData:  # noqa: N802
        """Return the selected text for the clipboard, without its invisible break points."""
        text = self.textCursor().selection().toPlainText()
        mime_data = QMimeData()
        mime_data.setText(text.replace(ZERO_WIDTH_SPACE, ""))
        return mime_data


def _shorten_heading(heading: str, metrics: QFontMetrics, width: int) -> str:
    """Fit a heading into a width by dropping its outer names, and then by eliding the last."""
    names = heading.split(HEADING_SEPARATOR)
    while len(names) > 1 and metrics.horizontalAdvance(HEADING_SEPARATOR.join(names)) > width:
        del names[0]
    return metrics.elidedText(HEADING_SEPARATOR.join(names), Qt.TextElideMode.ElideRight, width)
