"""Finds the characters in an exported picture for which this computer has no font.

Qt paints such a character as a box, and does not report it. To learn what text a widget paints,
we let it paint itself once more, as SVG.
"""

from __future__ import annotations

import html
import re
import unicodedata

from PyQt6.QtCore import QBuffer, QPoint
from PyQt6.QtGui import QPainter, QTextLayout
from PyQt6.QtSvg import QSvgGenerator
from PyQt6.QtWidgets import QApplication, QWidget

from emulators.visualization.missing_glyphs import format_glyph_warning

_TEXT_ELEMENT = re.compile(r"<text\b[^>]*>(.*?)</text>", re.DOTALL)
_MARKUP = re.compile(r"<title>.*?</title>|<[^>]*>", re.DOTALL)
_MISSING_GLYPH = 0


def text_in_svg(svg: str) -> str:
    """Return the visible text of an SVG picture."""
    return html.unescape(_MARKUP.sub("", "".join(_TEXT_ELEMENT.findall(svg))))


def text_painted_by(widget: QWidget) -> str:
    """Return the text that a widget and its children show now."""
    content = QBuffer()
    generator = QSvgGenerator()
    generator.setSize(widget.size())
    generator.setResolution(widget.logicalDpiX())
    generator.setOutputDevice(content)
    with QPainter(generator) as painter:
        widget.render(painter, QPoint())
    return text_in_svg(content.data().data().decode("utf-8", "replace"))


def font_warning(file_name: str, text: str) -> str:
    """Return a warning if Qt cannot paint all of a text, and otherwise an empty string."""
    missing = [character for character in dict.fromkeys(text) if _lacks_glyph(character)]
    return format_glyph_warning(
        file_name, missing, "install a font that has them, or export to .html"
    )


def _lacks_glyph(character: str) -> bool:
    is_invisible = character.isspace() or unicodedata.category(character) in ("Cc", "Cf", "Mn")
    if is_invisible:  # or an accent, which is missing only together with its letter
        return False
    layout = QTextLayout(character, QApplication.font())  # it falls back to all other fonts
    layout.beginLayout()
    layout.createLine()
    layout.endLayout()
    return any(_MISSING_GLYPH in run.glyphIndexes() for run in layout.glyphRuns())
