"""Stored value of a node, whatever its attributes are called and however it wraps the value.

No value is written twice, so a node stores those written values that its attributes hold.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import lru_cache
from itertools import chain, islice
from types import SimpleNamespace
from typing import Any

from emulators.api.lectures import peek
from emulators.api.students import Device, MessageStub

_MOST_PARTS = 2000
"""Parts of a node that are looked at, the outermost first."""
_PLAIN = (int, float, str)
_NUMBERING = ("number", "answers")
"""What a server counts in each message."""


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
    return "None" if len(parts) < _MOST_PARTS else "?"


def _parts(places: list[object]) -> list[object]:
    """Return some values, their parts, and the parts of these."""
    parts, opened = places[:_MOST_PARTS], set()
    for part in parts:  # it grows meanwhile
        if type(part) not in _PLAIN and id(part) not in opened:
            opened.add(id(part))
            parts += islice(_opener(type(part))(part), _MOST_PARTS - len(parts))
    return parts


def _new_opener(kind: type) -> Callable[[Any], Iterable[object]]:
    """Return what gives the parts of a collection or of a student's object; no code of it runs."""
    if issubclass(kind, dict):
        return lambda table: chain(dict.values(table), dict.keys(table))
    for collection in (list, tuple, set, frozenset, deque):
        if issubclass(kind, collection):
            return collection.__iter__
    if issubclass(kind, Device) or not (kind is SimpleNamespace or peek.is_of_student(kind)):
        return lambda other: ()
    read, left_out = peek.own_attributes, _NUMBERING if issubclass(kind, MessageStub) else ()
    return lambda holder: [part for name, part in read(holder).items() if name not in left_out]


_opener: Callable[[type], Callable[[Any], Iterable[object]]] = lru_cache(maxsize=256)(_new_opener)
