"""The texts of numbers and strings within a length limit, from which `value_text` builds others."""

from __future__ import annotations

from typing import Any

DEFAULT_LENGTH = 80
ELLIPSIS = "…"
_MAX_DECIMAL_BITS = 2000
"""Python may refuse to convert a larger integer to text."""


def cut_text(text: str, max_length: int) -> str:
    """Cut a text to `max_length` characters, including the ellipsis that marks the cut.

    The cut is made between two words if that keeps at least two thirds of the allowed length.
    """
    if len(text) <= max_length:
        return text
    if max_length < 1:
        return ""
    start = text[: max_length - 1]
    words, space, _ = start.rpartition(" ")
    if len(words) >= max_length * 2 // 3:
        return words + space + ELLIPSIS
    return start + ELLIPSIS


def format_scalar(value: Any, max_length: int, exact: bool) -> str:
    """Return the text of a number, a string, bytes or None in at most `max_length` characters.

    A long string is cut, and a huge integer is described by its size. Floats are rounded unless
    `exact` is true.
    """
    text = format_scalar_if_fits(value, max_length, exact)
    if text is not None:
        return text
    if isinstance(value, int) and value.bit_length() > 64:
        text = f"a number of {value.bit_length():,} bits"
        if len(text) <= max_length:
            return text
    if isinstance(value, (str, bytes)):
        for length in range(
            min(len(value), max_length), 0, -1
        ):  # an escape takes several characters
            text = repr(value[:length])
            if len(text) < max_length:
                closing_quote = text[-1]
                return text[:-1] + ELLIPSIS + closing_quote
    # A number is never cut, because its first digits would read as a different number.
    return ELLIPSIS if max_length > 0 else ""


def format_scalar_if_fits(value: Any, max_length: int, exact: bool) -> str | None:
    """Return the complete text of a scalar, or None if that is longer than `max_length`."""
    kind = type(value)
    # Reject huge values before they are converted, which would be slow or fail.
    if kind is int:
        if value.bit_length() > _MAX_DECIMAL_BITS:
            return None
    elif kind in (str, bytes) and len(value) > max_length:
        return None
    text = format_float(value, exact) if kind is float else repr(value)
    return text if len(text) <= max_length else None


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
