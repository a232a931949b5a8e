"""Cells for spreadsheets: the text of users stays text."""

from __future__ import annotations

from emulators.base.phrases import replace_unprintable


def escape_formula(text: str) -> str:
    """Return a text, changed if a spreadsheet could take it for a formula."""
    text = replace_unprintable(text)
    return f"'{text}" if text.startswith(("=", "+", "-", "@", "\t", "\r")) else text
