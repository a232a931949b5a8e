"""The texts of numbers and strings within a length limit, from which `value_text` builds others."""

from __future__ import annotations

from typing import Any

DEFAULT_LENGTH = 80
ELLIPSIS = "…"
_MAX_DECIMAL_BITS = 2000
"""Python may refuse to convert a larger integer to text."""


def cut_text(text: str, most: int) -> str:
    """Return a text with at most `most` characters, cut after a word if there is one nearby."""
    if len(text) <= most:
        return text
    if most < 1:
        return ""
    start = text[: most - 1]
    words, space, _ = start.rpartition(" ")
    if len(words) >= most * 2 // 3:
        return words + space + ELLIPSIS
    return start + ELLIPSIS


def format_scalar(value: Any, most: int, exact: bool) -> str:
    """Return a number, a string, bytes or None in at most `most` characters."""
    text = whole_scalar(value, most, exact)
    if text is not None:
        return text
    if isinstance(value, int) and value.bit_length() > 64:
        text = f"a number of {value.bit_length():,} bits"
        if len(text) <= most:
            return text
    if isinstance(value, (str, bytes)):
        for length in range(min(len(value), most), 0, -1):  # an escape takes several characters
            text = repr(value[:length])
            if len(text) < most:
                return text[:-1] + ELLIPSIS + text[-1]
    return ELLIPSIS if most > 0 else ""  # a part of a number would be another number


def whole_scalar(value: Any, most: int, exact: bool) -> str | None:
    """Return the text of a scalar, or None if it has more than `most` characters."""
    kind = type(value)
    if kind is int:
        if value.bit_length() > _MAX_DECIMAL_BITS:
            return None
    elif kind in (str, bytes) and len(value) > most:
        return None
    text = format_float(value, exact) if kind is float else repr(value)
    return text if len(text) <= most else None


def format_float(number: float, exact: bool = False) -> str:
    """Return a number with six decimal places at most, or six significant digits if it is small.

    An `exact` text has as many digits as it takes to identify the number. A whole number keeps its
    ``.0``, because a float in place of an index is a common mistake.
    """
    if exact:
        return repr(float(number))
    if abs(number) >= 1:
        return repr(round(number, 6))
    return repr(float(f"{number:.6g}"))
