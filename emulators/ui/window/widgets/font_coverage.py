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

from emulators.views.visualization.missing_glyphs import format_glyph_warning

_TEXT_ELEMENT = re.compile(r"<text\b[^>]*>(.*?)</text>", re.DOTALL)
_MARKUP = re.compile(r"<title>.*?</title>|<[^>]*>", re.DOTALL)
_MISSING_GLYPH = 0
_UNCHECKED_CATEGORIES = ("Cc", "Cf", "Mn")
"""Invisible control and format characters, and accents, which go missing only with their letter."""


def extract_svg_text(svg: str) -> str:
    """Return the visible text of an SVG picture."""
    text_with_markup = "".join(_TEXT_ELEMENT.findall(svg))
    return html.unescape(_MARKUP.sub("", text_with_markup))


def capture_painted_text(widget: QWidget) -> str:
    """Return the text that a widget and its children show now."""
    buffer = QBuffer()
    generator = QSvgGenerator()
    generator.setSize(widget.size())
    generator.setResolution(widget.logicalDpiX())
    generator.setOutputDevice(buffer)
    with QPainter(generator) as painter:
        widget.render(painter, QPoint())
    svg_bytes = buffer.data().data()
    return extract_svg_text(svg_bytes.decode("utf-8", "replace"))


def format_font_warning(file_name: str, text: str) -> str:
    """Return a warning if Qt cannot paint all of a text, and otherwise an empty string."""
    unique_characters = dict.fromkeys(text)
    missing_characters = [character for character in unique_characters if _lacks_glyph(character)]
    return format_glyph_warning(
        file_name, missing_characters, "install a font that has them, or export to .html"
    )


def _lacks_glyph(character: str) -> bool:
    """Return whether a character is visible, but no installed font can show it."""
    if character.isspace() or unicodedata.category(character) in _UNCHECKED_CATEGORIES:
        return False
    # A layout falls back to all other fonts if the given one lacks the character.
    layout = QTextLayout(character, QApplication.font())
    layout.beginLayout()
    layout.createLine()
    layout.endLayout()
    return any(_MISSING_GLYPH in run.glyphIndexes() for run in layout.glyphRuns())
