"""Lays out and paints text that mixes colors and sizes, wrapping it so that none is cut off."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import accumulate, pairwise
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

from emulators.ui.window.widgets.fonts import MIN_LEGIBLE_SIZE, resize_font
from emulators.ui.window.widgets.paint_tools import blend, draw_rounded_rect, make_color
from emulators.ui.window.widgets.theme import MARGIN, Theme
from emulators.views.visualization.description import Part

_LINE_SPACING = 1.06
_SHRINK_FACTOR = 0.92
_MESSAGE_PADDING = "\u00a0"
_MESSAGE_TINT = 0.12
_CORNER_RADIUS_EM = 0.25
_HIGHLIGHT_MARGIN = 8
_REFERENCE_FONT_SIZE = 100


class Span(NamedTuple):
    """A piece of text in one style. `size` is in pixels, and an empty `background` means none."""

    text: str
    size: float
    color: str
    bold: bool = False
    background: str = ""


def style_parts(
    sentence: Iterable[Part], theme: Theme, size: float, ink: str, bold: bool = False
) -> list[Span]:
    """Style the parts of a sentence in the color `ink`. A message gets a tinted background."""
    spans = []
    for part in sentence:
        if part.is_message:
            padded_text = f"{_MESSAGE_PADDING}{part.text}{_MESSAGE_PADDING}"
            background = blend(theme.surface, ink, _MESSAGE_TINT)
            spans.append(Span(padded_text, size, ink, bold, background))
        else:
            spans.append(Span(part.text, size, ink, bold))
    return spans


class TextBlock:
    """Spans that are wrapped into lines of a maximum width.

    The attributes `width`, `height` and `line_count` describe the result, and `size` is the font
    size of the largest span.
    """

    def __init__(self, spans: Sequence[Span], font: QFont, width: float) -> None:
        self.spans = spans
        self.size = max((span.size for span in spans), default=MIN_LEGIBLE_SIZE)
        self.width = 0.0
        self.height = 0.0
        self._font = font
        span_lengths = [_count_utf16_units(span.text) for span in spans]
        self._span_ranges = list(pairwise(accumulate(span_lengths, initial=0)))
        """The start and the end of each span in the layout's text."""
        self._layout = self._create_layout()
        self._wrap_lines(width)
        self.line_count = self._layout.lineCount()

    def _create_layout(self) -> QTextLayout:
        """Return a Qt layout with the text and the formats of the spans, but no lines yet."""
        text = "".join(span.text for span in self.spans)
        smallest_size = min((span.size for span in self.spans), default=MIN_LEGIBLE_SIZE)
        layout = QTextLayout(text, resize_font(self._font, smallest_size))
        option = QTextOption()
        option.setWrapMode(QTextOption.WrapMode.WrapAtWordBoundaryOrAnywhere)
        layout.setTextOption(option)
        layout.setCacheEnabled(True)

        formats = []
        for span, (start, end) in zip(self.spans, self._span_ranges, strict=True):
            char_format = QTextCharFormat()
            char_format.setFont(resize_font(self._font, span.size, span.bold))
            char_format.setForeground(make_color(span.color))
            format_range = QTextLayout.FormatRange()
            format_range.start = start
            format_range.length = end - start
            format_range.format = char_format
            formats.append(format_range)
        layout.setFormats(formats)
        return layout

    def _wrap_lines(self, max_width: float) -> None:
        self._layout.beginLayout()
        line = self._layout.createLine()
        while line.isValid():
            line.setLineWidth(max_width)
            line.setPosition(QPointF(0, self.height))
            self.height += _LINE_SPACING * line.height()
            self.width = max(self.width, line.naturalTextWidth())
            line = self._layout.createLine()
        self._layout.endLayout()

    def paint(self, painter: QPainter, x: float, y: float) -> None:
        """Paint the text and its backgrounds, with the top left corner at `x` and `y`."""
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        painter.setPen(Qt.PenStyle.NoPen)
        for span, (start, end) in zip(self.spans, self._span_ranges, strict=True):
            if not span.background:
                continue
            painter.setBrush(make_color(span.background))
            radius = _CORNER_RADIUS_EM * span.size
            for box in self._find_boxes(span, start, end):
                painter.drawRoundedRect(box.translated(x, y), radius, radius)
        self._layout.draw(painter, QPointF(x, y))

    def _find_boxes(self, span: Span, start: int, end: int) -> Iterator[QRectF]:
        """Yield a rectangle for each line that a span, from offset `start` to `end`, touches."""
        metrics = QFontMetricsF(resize_font(self._font, span.size, span.bold))
        for line_index in range(self.line_count):
            line = self._layout.lineAt(line_index)
            overlap_start = max(start, line.textStart())
            overlap_end = min(end, line.textStart() + line.textLength())
            if overlap_start < overlap_end:
                left, _ = line.cursorToX(overlap_start)
                right, _ = line.cursorToX(overlap_end)
                top = line.y() + line.ascent() - metrics.ascent()
                yield QRectF(left, top, right - left, metrics.height())


class TextRow(QLabel):
    """Shows a `TextBlock` across the width of its parent. Screen readers see a plain label."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.block: TextBlock | None = None
        self._highlight_color = ""
        self.hide()

    def text(self) -> str:
        """Return the block's text without the padding around messages."""
        if self.block is None:
            return ""
        return "".join(span.text.strip(_MESSAGE_PADDING) for span in self.block.spans)

    def show_block(self, block: TextBlock | None, top: float, highlight_color: str = "") -> float:
        """Show a block at the y coordinate `top`, or hide the row if the block is None.

        Returns the y coordinate at which the next row can start.
        """
        self.block = block
        self._highlight_color = highlight_color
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
        """Paint the text, on its highlight if it has one."""
        if self.block is None:
            return
        with QPainter(self) as painter:
            if self._highlight_color:
                width = ceil(self.block.width) + 2 * _HIGHLIGHT_MARGIN
                area = QRectF(MARGIN - _HIGHLIGHT_MARGIN, 0, width, self.height())
                draw_rounded_rect(painter, area, radius=6, fill=make_color(self._highlight_color))
            self.block.paint(painter, MARGIN, 0)


def estimate_line_height(font: QFont, size: float) -> float:
    """Return an upper bound for the height of a `TextBlock`'s line at a font size in pixels."""
    reference_font = resize_font(font, _REFERENCE_FONT_SIZE, bold=True)
    height_per_pixel = QFontMetricsF(reference_font).height() / _REFERENCE_FONT_SIZE
    # Add a pixel, because Qt rounds the height of a line up.
    return _LINE_SPACING * (height_per_pixel * round(size) + 1)


def fit_text_block(
    spans: Callable[[float], Sequence[Span]],
    size: float,
    font: QFont,
    width: float,
    height: float = 0,
) -> TextBlock:
    """Lay out a text at the largest font size, up to `size`, at which it fits the given box.

    `spans` builds the text for a font size. A single line always counts as fitting. The text never
    shrinks below the smallest legible size, so the result may be taller than `height`.
    """
    size = max(size, MIN_LEGIBLE_SIZE)
    while True:
        block = TextBlock(spans(size), font, width)
        fits = block.line_count <= 1 or block.height <= height
        if fits or size == MIN_LEGIBLE_SIZE:
            return block
        size = max(size * _SHRINK_FACTOR, MIN_LEGIBLE_SIZE)


def _count_utf16_units(text: str) -> int:
    """Return the length of a text as Qt counts it, in which an emoji can count as two."""
    return len(text.encode("utf-16-le", "replace")) // 2
