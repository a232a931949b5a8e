"""Font sizes, and the measuring of text."""

from __future__ import annotations

from PyQt6.QtGui import QFont, QFontMetrics

MIN_LEGIBLE_SIZE = 16
"""The smallest font size, in pixels, that can be read from the last row of a lecture hall."""
_MIN_PIXEL_SIZE = 5


def resize_font(font: QFont, pixels: float, bold: bool = False) -> QFont:
    """Return a copy of a font with the given size in pixels and the given weight."""
    new_font = QFont(font)
    new_font.setPixelSize(max(_MIN_PIXEL_SIZE, round(pixels)))
    new_font.setBold(bold)
    return new_font


def measure_text_width(font: QFont, text: str, bold: bool = False) -> int:
    """Return the width of a text in pixels."""
    measured_font = QFont(font)
    measured_font.setBold(bold)
    return QFontMetrics(measured_font).horizontalAdvance(text)
