"""Prepares texts of any length for tooltips and menus."""

from __future__ import annotations

import html

_MAX_TOOLTIP_LENGTH = 2000


def to_tooltip_html(text: str) -> str:
    """Convert plain text to the HTML of a tooltip, keeping its line breaks."""
    if not text:
        return ""
    if len(text) > _MAX_TOOLTIP_LENGTH:
        text = text[:_MAX_TOOLTIP_LENGTH] + "…"
    body = html.escape(text).replace("\n", "<br>")
    return f"<qt>{body}</qt>"


def shorten_label(text: str, most: int = 60) -> str:
    """Cut a text to at most `most` characters, including "…". The default suits a menu item."""
    if len(text) <= most:
        return text
    return text[: most - 1] + "…"
