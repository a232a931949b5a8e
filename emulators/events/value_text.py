"""The one formatter for the values and messages that a user is shown.

A text reads like Python source, as in ``Update(price=10)``, unless the lecture declares a label for
the class. It is one line, it is the same in every run, and it never exceeds the limit that the
caller passes. The program's own `__str__` and `__repr__` are never called, so that showing a value
cannot fail, hang or change the run.

A value is shown whole if it fits. Otherwise a collection shows its first few items and its length,
as in ``[0, 1, 2, 3, 4, 5, … 100 in all]``, and an object shortens its longest fields.

Floats are rounded, except where the exact value may be the very problem: violations, errors and
operations pass `exact`, and `differences.format_pair` keeps two values apart.
"""

from __future__ import annotations

from enum import Enum
from typing import Any

from emulators.base.phrases import replace_unprintable
from emulators.events.envelopes import CLASS, FIELDS, RawEnvelope
from emulators.inspection.attributes import IMMUTABLE_TYPES

DEFAULT_LENGTH = 80
ELLIPSIS = "…"
_MAX_DECIMAL_BITS = 2000
"""Python may refuse to convert a larger integer to text."""


def format_value(value: Any, most: int = DEFAULT_LENGTH, *, exact: bool = False) -> str:
    """Return a value, or a snapshot of one, as one line of at most `most` characters.

    Floats are rounded to six places. Pass `exact=True` if a smaller difference may matter.
    """
    kind = type(value)
    if type(kind) is type and kind in IMMUTABLE_TYPES:  # a metaclass may make a class unhashable
        return format_scalar(value, most, exact)
    # Imported here, because every run loads properties that may never have a value to show.
    from emulators.events.value_layout import fit_in_line

    return fit_in_line(value, most, exact)


def format_unquoted(value: Any, most: int = DEFAULT_LENGTH) -> str:
    """Return an exact value for a phrase such as ``write x 5``, where a string needs no quotes."""
    if type(value) is str:
        return cut_text(value.replace("\n", " "), most)
    return format_value(value, most, exact=True)


def format_message(envelope: RawEnvelope, most: int = DEFAULT_LENGTH) -> str:
    """Return the message in an envelope as in ``Update(price=10)``, without its route.

    The result has at most `most` characters.
    """
    from emulators.events.outlines import outline_message

    return format_value(outline_message(envelope[CLASS], envelope[FIELDS]), most)


def format_phrase(value: Any, most: int = DEFAULT_LENGTH) -> str:
    """Like `format_value`, but show a string without its quotes, as for a name or a role."""
    if isinstance(value, Enum):
        value = value.name.lower().replace("_", " ")
    if isinstance(value, str):
        return cut_text(replace_unprintable(" ".join(str.split(value))), most)
    return format_value(value, most)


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
