"""Stored value of a node, whatever its attributes are called and however it wraps the value.

No value is written twice, so a node stores those written values that its attributes hold.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from itertools import islice

from emulators.api.lectures import peek
from lectures.lecture15_game.contents import MOST_PARTS, parts_of

_PLAIN = (int, float, str)


def stored_value(node: object, written: Sequence[object], left_out: Collection[str]) -> str:
    """Return in words what a node stores. The template's own place for it, `value`, comes first."""
    attributes = peek.own_attributes(node)
    given = attributes.get("value")
    if type(given) in _PLAIN:
        return str(given)
    for places in ([given], [attributes[name] for name in attributes if name not in left_out]):
        parts = _parts(places)
        plain = {part for part in parts if type(part) in _PLAIN}
        held = [str(value) for value in written if value in plain]
        if held:
            return " or ".join(held) if len(held) <= 2 else f"one of {len(held)}"
    return "None" if len(parts) < MOST_PARTS else "?"


def _parts(places: list[object]) -> list[object]:
    """Return some values, their parts, and the parts of these."""
    parts, opened = places[:MOST_PARTS], set()
    for part in parts:  # it grows meanwhile
        if type(part) not in _PLAIN and id(part) not in opened:
            opened.add(id(part))
            parts += islice(parts_of(part) or (), MOST_PARTS - len(parts))
    return parts
