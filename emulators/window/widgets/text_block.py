"""Block of text: words of several colors and sizes, wrapped to a width, of which none is cut."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from itertools import accumulate
from math import ceil, floor
from typing import NamedTuple

from PyQt6.QtCore import QPointF, QRectF, Qt
from PyQt6.QtGui import (
    QFont,
    QFontMetricsF,
    QPainter,
    QPaintEvent,
    QTextCharFormat,
    QTextLayout,
    QTextOption,
)
from PyQt6.QtWidgets import QLabel, QWidget

from emulators.visualization.description import NOBODY, Part
from emulators.window.widgets.theme import LEAST_TYPE, MARGIN, Theme, blend, color, sized

_SPACING = 1.06
_SMALLER = 0.92
_PADDING = "\u00a0"
_MESSAGE_TINT = 0.12
_HIGHLIGHT_MARGIN = 8
_MEASURED_SIZE = 100


class Span(NamedTuple):
    """Words in one look: their `size` in pixels, their `ink`, and the `ground` they stand on."""

    text: str
    size: float
    ink: str
    bold: bool = False
    ground: str = ""


def spans_of(
    sentence: Iterable[Part], theme: Theme, size: float, ink: str, bold: bool = False
) -> list[Span]:
    """Return a sentence in the colors of its devices. A message stands on a tint of its sender."""
    spans = []
    for part in sentence:
        own_ink = ink if part.device == NOBODY else theme.device(part.device)
        if part.is_message:
            tint = blend(theme.surface, own_ink, _MESSAGE_TINT)
            spans.append(Span(f"{_PADDING}{part.text}{_PADDING}", size, own_ink, bold, tint))
        else:
            spans.append(Span(part.text, size, own_ink, bold))
    return spans


class TextBlock:
    """Spans in lines of at most a width; they take a `height` and a `width`.

    `size` is that of the largest span.
    """

    def __init__(self, spans: Sequence[Span], font: QFont, width: float) -> None:
        self.spans, self._font = spans, font
        self.size = max((span.size for span in spans), default=LEAST_TYPE)
        self._starts = [0, *accumulate(_length(span.text) for span in spans)]
        least = sized(font, min((span.size for span in spans), default=LEAST_TYPE))
        layout = self._layout = QTextLayout("".join(span.text for span in spans), least)
        option = QTextOption()
        option.setWrapMode(QTextOption.WrapMode.WrapAtWordBoundaryOrAnywhere)
        layout.setTextOption(option)
        layout.setCacheEnabled(True)
        layout.setFormats(map(self._format, spans, self._starts))
        self.height = self.width = 0.0
        layout.beginLayout()
        while (line := layout.createLine()).isValid():
            line.setLineWidth(width)
            line.setPosition(QPointF(0, self.height))
            self.height += _SPACING * line.height()
            self.width = max(self.width, line.naturalTextWidth())
        layout.endLayout()
        self.lines = layout.lineCount()

    def _format(self, span: Span, start: int) -> QTextLayout.FormatRange:
        found, look = QTextLayout.FormatRange(), QTextCharFormat()
        look.setFont(sized(self._font, span.size, span.bold))
        look.setForeground(color(span.ink))
        found.start, found.length, found.format = start, _length(span.text), look
        return found

    def paint(self, painter: QPainter, x: float, y: float) -> None:
        """Paint the text with its top left corner at a point."""
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        painter.setPen(Qt.PenStyle.NoPen)
        for span, start, end in zip(self.spans, self._starts, self._starts[1:], strict=False):
            if span.ground:
                painter.setBrush(color(span.ground))
                for box in self._boxes(span, start, end):
                    painter.drawRoundedRect(box.translated(x, y), span.size / 4, span.size / 4)
        self._layout.draw(painter, QPointF(x, y))

    def _boxes(self, span: Span, start: int, end: int) -> Iterable[QRectF]:
        """Yield where a span stands, in each of its lines."""
        metrics = QFontMetricsF(sized(self._font, span.size, span.bold))
        for line in map(self._layout.lineAt, range(self.lines)):
            ends = max(start, line.textStart()), min(end, line.textStart() + line.textLength())
            if ends[0] < ends[1]:
                left, right = (line.cursorToX(place)[0] for place in ends)
                top = line.y() + line.ascent() - metrics.ascent()
                yield QRectF(left, top, right - left, metrics.height())


class TextRow(QLabel):
    """Shows a block of text across its parent. To a screen reader, it is a label with that text."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.block: TextBlock | None = None
        self._highlight = ""
        self.hide()

    def text(self) -> str:
        """Return the text that is shown."""
        spans = self.block.spans if self.block else ()
        return "".join(span.text.strip(_PADDING) for span in spans)

    def place(self, block: TextBlock | None, top: float, highlight: str = "") -> float:
        """Show a block from `top` on, on a colored ground if given, and return where it ends."""
        self.block, self._highlight = block, highlight
        self.setAccessibleName(self.text())
        self.setVisible(block is not None)
        parent = self.parentWidget()
        if block is None or parent is None:
            return top
        bottom = top + block.height
        self.setGeometry(0, floor(top), parent.width(), floor(bottom) - floor(top))
        self.update()
        return bottom

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the ground and the text."""
        if self.block is None:
            return
        with QPainter(self) as painter:
            if self._highlight:
                painter.setRenderHint(QPainter.RenderHint.Antialiasing)
                painter.setPen(Qt.PenStyle.NoPen)
                painter.setBrush(color(self._highlight))
                width = ceil(self.block.width) + 2 * _HIGHLIGHT_MARGIN
                painter.drawRoundedRect(MARGIN - _HIGHLIGHT_MARGIN, 0, width, self.height(), 6, 6)
            self.block.paint(painter, MARGIN, 0)


def line_height(font: QFont, size: float) -> float:
    """Return the most that a line takes in a `TextBlock` with letters of a size."""
    per_pixel = QFontMetricsF(sized(font, _MEASURED_SIZE, bold=True)).height() / _MEASURED_SIZE
    return _SPACING * (per_pixel * round(size) + 1)  # Qt rounds the height of a line up


def fitted(
    spans: Callable[[float], Sequence[Span]],
    size: float,
    font: QFont,
    width: float,
    height: float = 0,
) -> TextBlock:
    """Return a text in the largest type up to `size` with which it fits into a box or a line.

    `spans` makes it for a size. If it does not fit in the least type, it is higher than the box.
    """
    while True:
        size = max(size, LEAST_TYPE)
        block = TextBlock(spans(size), font, width)
        if block.lines <= 1 or block.height <= height or size == LEAST_TYPE:
            return block
        size *= _SMALLER


def _length(text: str) -> int:
    """Return the length of a text as Qt counts it."""
    return len(text.encode("utf-16-le", "replace")) // 2
