"""Builds the pieces of HTML from which the text panes are made: paragraphs, links and colors.

Qt wraps text only at spaces, or else anywhere. The functions for breakable text add invisible
break points, so that a long expression wraps after a bracket or a comma, and never within a name.
"""

from __future__ import annotations

import re
from html import escape

from PyQt6.QtGui import QFont, QFontDatabase

NO_BREAK_SPACE = "\u00a0"
ZERO_WIDTH_SPACE = "\u200b"
# The font is tiny so that the space cannot move the baseline of its line.
_BREAK_POINT_HTML = f"<span style='font-size:1px'>{ZERO_WIDTH_SPACE}</span>"
_BREAK_POINT = re.compile(r"(?<=[(\[{=,])(?=[^\W\d])|(?<=[(\[{=])(?=\d)")
"""Matches between one of ``([{=,`` and a name, and between one of ``([{=`` and a number."""


def format_breakable(text: str) -> str:
    """Return a text as HTML that may also wrap after an opening bracket, a comma or ``=``."""
    return _BREAK_POINT_HTML.join(escape(part) for part in _BREAK_POINT.split(text))


def format_breakable_characters(text: str) -> list[str]:
    """Return the HTML of `format_breakable` as a list with one item for each character."""
    characters = [escape(character) for character in text]
    for break_point in _BREAK_POINT.finditer(text):
        characters[break_point.start() - 1] += _BREAK_POINT_HTML
    return characters


def format_colored(text: str, color: str) -> str:
    """Return plain text as HTML in a color."""
    return f"<span style='color:{color}'>{escape(text)}</span>"


def format_link(target: str, html: str, color: str) -> str:
    """Return a link that is not underlined, so that it looks like other text of its color."""
    return f"<a href='{target}' style='color:{color}; text-decoration:none'>{html}</a>"


def format_paragraph(
    html: str, indent: float = 0, hanging_indent: float = 0, style: str = ""
) -> str:
    """Return a paragraph that keeps its spaces, with any further CSS in `style`.

    It is indented by `indent` pixels. If it wraps, its other lines get `hanging_indent` more.
    """
    margins = f"margin:0 0 0 {indent + hanging_indent:.0f}px; text-indent:-{hanging_indent:.0f}px"
    return f"<p style='white-space:pre-wrap; {margins}; {style}'>{html}</p>"


def make_monospace_font(font: QFont) -> QFont:
    """Return the system's font for code, in the same size as `font`."""
    monospace_font = QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont)
    monospace_font.setPointSizeF(font.pointSizeF())
    return monospace_font
