"""An image in 256 colors, for a small file; those of large areas stay exactly as they are."""

from __future__ import annotations

from collections import Counter

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QImage


def in_few_colors(image: QImage) -> QImage:
    """Return an image with a table of colors."""
    image = image.convertToFormat(QImage.Format.Format_RGB32)
    return image.convertToFormat(
        QImage.Format.Format_Indexed8, _palette(image), Qt.ImageConversionFlag.ThresholdDither
    )


def bytes_of(image: QImage) -> bytes:
    """Return the pixels of an image."""
    bits = image.constBits()
    assert bits is not None
    return bits.asstring(image.sizeInBytes())


def _palette(image: QImage) -> list[int]:
    """Return as many colors as a small file can hold: the most frequent, some of the others."""
    counted = Counter(memoryview(bytes_of(image)).cast("I")).most_common()
    chosen = [color for color, _ in counted[:96]]
    near = dict.fromkeys(color & 0xFFE0E0E0 for color in chosen)
    others: dict[int, int] = {}
    for color, _ in counted[96:]:
        others.setdefault(color & 0xFFF0F0F0, color)
    rare = sorted(others, key=lambda color: color & 0xFFE0E0E0 in near)
    return chosen + [others[color] for color in rare[:160]]
