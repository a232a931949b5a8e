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

from emulators.engine.events.envelopes import CLASS, FIELDS, RawEnvelope
from emulators.engine.events.scalar_text import DEFAULT_LENGTH, cut_text, format_scalar
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES
from emulators.support.base.phrases import replace_unprintable


def format_value(value: Any, most: int = DEFAULT_LENGTH, *, exact: bool = False) -> str:
    """Return a value, or a snapshot of one, as one line of at most `most` characters.

    Floats are rounded to six places. Pass `exact=True` if a smaller difference may matter.
    """
    kind = type(value)
    if type(kind) is type and kind in IMMUTABLE_TYPES:  # a metaclass may make a class unhashable
        return format_scalar(value, most, exact)
    # Imported here, because every run loads properties that may never have a value to show.
    from emulators.engine.events.value_layout import fit_in_line

    return fit_in_line(value, most, exact)


def format_unquoted(value: Any, max_length: int = DEFAULT_LENGTH) -> str:
    """Format a value for a phrase such as ``write x 5``: strings lose their quotes.

    Floats are not rounded. The result has at most `max_length` characters.
    """
    if type(value) is str:
        return cut_text(value.replace("\n", " "), max_length)
    return format_value(value, max_length, exact=True)


def format_message(envelope: RawEnvelope, most: int = DEFAULT_LENGTH) -> str:
    """Return the message in an envelope as in ``Update(price=10)``, without its route.

    The result has at most `most` characters.
    """
    from emulators.engine.events.outlines import outline_message

    return format_value(outline_message(envelope[CLASS], envelope[FIELDS]), most)


def format_phrase(value: Any) -> str:
    """Format a name or a role as plain words, in at most `DEFAULT_LENGTH` characters.

    A string is shown without quotes, and an enum member such as `NOT_VOTED` as "not voted". Any
    other value is shown as by `format_value`.
    """
    if isinstance(value, Enum):
        value = value.name.lower().replace("_", " ")
    if isinstance(value, str):
        return cut_text(replace_unprintable(" ".join(str.split(value))), DEFAULT_LENGTH)
    return format_value(value)
