"""Helpers for the wording of messages, such as "devices 0, 1 and 4"."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from typing import Any

BYZANTINE_LABEL = "(byzantine)"
"""The label that follows the name of a Byzantine device."""

MAX_LISTED_ITEMS = 10

_UNPRINTABLE = "[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff\ufffe\uffff]"
"""Control characters that terminals obey, characters that XML or UTF-8 cannot represent, and
characters that change the text direction."""


def devices(indices: Iterable[int]) -> str:
    """Return a phrase such as `device 3` or `devices 0, 1 and 4`."""
    numbers = sorted(set(indices))
    if len(numbers) == 1:
        return f"device {numbers[0]}"
    return f"devices {listed(numbers)}"


def listed(things: Iterable[Any]) -> str:
    """Join items with commas and a final "and". A long list is cut short with "and 5 more"."""
    texts = [str(item) for item in things]
    if len(texts) <= 1:
        return "".join(texts)
    if len(texts) > MAX_LISTED_ITEMS:
        omitted = len(texts) - MAX_LISTED_ITEMS
        return f"{', '.join(texts[:MAX_LISTED_ITEMS])} and {omitted} more"
    return f"{', '.join(texts[:-1])} and {texts[-1]}"


def plural(count: int, noun: str) -> str:
    """Return a count with its noun, as in ``1 step`` or ``1,200 steps``."""
    return f"1 {noun}" if count == 1 else f"{count:,} {noun}s"


def mentions_devices(text: str) -> bool:
    """Return whether a text refers to a device by its index, as in "device 3"."""
    return re.search(r"[Dd]evices? \d", text) is not None


def wait_or_waits(indices: Collection[int]) -> str:
    """Return the form of the verb "wait" that agrees with this many devices."""
    return "waits" if len(indices) == 1 else "wait"


def describe_type(value: object) -> str:
    """Return the type of a value with its article, as in ``a set`` or ``an int``, or ``None``."""
    if value is None:
        return "None"
    name = type(value).__name__
    article = "an" if name[0].lower() in "aeiou" else "a"
    return f"{article} {name}"


def replace_unprintable(text: str) -> str:
    """Replace each character that is unsafe to display with the Unicode replacement character."""
    if text.isprintable():
        return text
    return re.sub(_UNPRINTABLE, "\N{REPLACEMENT CHARACTER}", text)


def remove_addresses(text: str) -> str:
    """Remove the memory addresses from a text that Python or the program has already formatted.

    A default `repr` such as ``<node.Entry object at 0x7f>`` becomes ``Entry``.
    """
    if " at 0x" not in text:
        return text
    text = re.sub(r"<(?:\w+\.|<locals>\.)*(\w+) object at 0x[0-9a-fA-F]+>", r"\1", text)
    return re.sub(r" at 0x[0-9a-fA-F]+(?=>)", "", text)
