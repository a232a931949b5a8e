"""Small helpers for the wording of messages, such as lists of devices."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from typing import Any

_MOST_NAMED = 10


def devices(indices: Iterable[int]) -> str:
    """Return a phrase such as `device 3` or `devices 0, 1 and 4`."""
    numbers = sorted(set(indices))
    return f"device {numbers[0]}" if len(numbers) == 1 else f"devices {listed(numbers)}"


def listed(things: Iterable[Any]) -> str:
    """Join items with commas and a final "and". A long list is cut short with "and 5 more"."""
    shown = [str(thing) for thing in things]
    if len(shown) > _MOST_NAMED:
        return f"{', '.join(shown[:_MOST_NAMED])} and {len(shown) - _MOST_NAMED} more"
    return " and ".join([", ".join(shown[:-1]), shown[-1]] if len(shown) > 1 else shown)


def wait_or_waits(indices: Collection[int]) -> str:
    """Return the verb that goes with so many devices."""
    return "waits" if len(indices) == 1 else "wait"


def describe_type(value: object) -> str:
    """Return ``a set``, ``an int`` or ``None``."""
    name = type(value).__name__
    return "None" if value is None else f"{'an' if name[0].lower() in 'aeiou' else 'a'} {name}"


_UNSEEN = "[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff\ufffe\uffff]"
"""What terminals obey, XML cannot write, UTF-8 has not, or what turns the direction of reading."""


def replace_unprintable(text: str) -> str:
    """Replace invisible characters in a text by visible signs."""
    return text if text.isprintable() else re.sub(_UNSEEN, "\N{REPLACEMENT CHARACTER}", text)
