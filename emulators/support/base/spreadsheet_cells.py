"""Escaping for spreadsheet cells, so that text from users is never run as a formula."""

from __future__ import annotations

from emulators.support.base.phrases import replace_unprintable

_FORMULA_PREFIXES = ("=", "+", "-", "@", "\t", "\r")


def escape_formula(text: str) -> str:
    """Make a text printable, and prefix an apostrophe if a spreadsheet might evaluate it."""
    text = replace_unprintable(text)
    if text.startswith(_FORMULA_PREFIXES):
        return f"'{text}"
    return text
