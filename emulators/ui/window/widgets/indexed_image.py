"""Reduces an image to 256 colors, to make its file small.

The most frequent colors are kept exactly, so that large areas do not change.
"""

from __future__ import annotations

from collections import Counter

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QImage

_FREQUENT_COLOR_COUNT = 96
_RARE_COLOR_COUNT = 160
# Two ARGB colors count as similar if they are equal under a mask, which drops their low bits.
_FINE_MASK = 0xFFF0F0F0
_COARSE_MASK = 0xFFE0E0E0


def reduce_colors(image: QImage) -> QImage:
    """Return a copy of an image that uses a table of at most 256 colors."""
    rgb_image = image.convertToFormat(QImage.Format.Format_RGB32)
    return rgb_image.convertToFormat(
        QImage.Format.Format_Indexed8,
        _choose_color_table(rgb_image),
        Qt.ImageConversionFlag.ThresholdDither,
    )


def get_pixel_bytes(image: QImage) -> bytes:
    """Return the raw pixel data of an image."""
    bits = image.constBits()
    assert bits is not None
    return bits.asstring(image.sizeInBytes())


def _choose_color_table(image: QImage) -> list[int]:
    """Return the most frequent colors of a 32-bit image, followed by a sample of the others."""
    pixels = memoryview(get_pixel_bytes(image)).cast("I")
    colors_by_frequency = [color for color, _ in Counter(pixels).most_common()]
    frequent_colors = colors_by_frequency[:_FREQUENT_COLOR_COUNT]

    # Of several similar rare colors, keep only the most frequent one.
    representatives: dict[int, int] = {}
    for color in colors_by_frequency[_FREQUENT_COLOR_COUNT:]:
        representatives.setdefault(color & _FINE_MASK, color)

    # Those that resemble a frequent color are needed least, so they go last.
    covered_shades = {color & _COARSE_MASK for color in frequent_colors}
    rare_colors = sorted(
        representatives.values(), key=lambda color: (color & _COARSE_MASK) in covered_shades
    )
    return frequent_colors + rare_colors[:_RARE_COLOR_COUNT]
