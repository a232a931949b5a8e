"""Novelty: describes events and states without their values, so that rare ones stand out.

A device is seen through its attributes. Of a number only counts that it has changed; of a list,
whether it has grown or was rewritten; of a truth value or a word with few values, the value.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Hashable, Sequence
from enum import Enum
from typing import Any, NamedTuple

from emulators.Device import Device
from emulators.trace.events import RawEnvelope, is_of_framework

Shape = dict[str, Any]
"""The attributes of a device at one moment; a sequence is a tuple."""
Changes = tuple[tuple[str, Hashable], ...]
_SCALARS = frozenset({int, bool, str, type(None)})
_SEQUENCES = frozenset({list, tuple, deque})
_OUTDONE = 2
"""The relation of a list to a longer one that contradicts it."""
GROWN, REWRITTEN = "grown", "rewritten"


def kind_of(envelope: RawEnvelope) -> tuple[Any, ...]:
    """Return the kind of a message: its class, with its truth values and enumerations."""
    words = [
        value if type(value) is bool else value.name
        for value in envelope[5].values()
        if type(value) is bool or isinstance(value, Enum)
    ]
    return (envelope[4].__name__, *words)


def shape_of(owner: object, prefix: str = "") -> Shape:
    """Return the attributes of a device, and those of the objects that it holds directly."""
    shape: Shape = {}
    for name, value in getattr(owner, "__dict__", {}).items():
        kind = type(value)
        if kind in _SCALARS:
            shape[prefix + name] = value
        elif kind in _SEQUENCES:
            shape[prefix + name] = tuple(value)
        elif isinstance(value, dict):
            shape[prefix + name] = [*value.values()]
        elif isinstance(value, set):
            shape[prefix + name] = len(value)
        elif isinstance(value, Enum):
            shape[prefix + name] = value.name
        elif not (prefix or kind is float or is_of_framework(kind) or isinstance(value, Device)):
            shape |= shape_of(value, f"{name}.")
    return shape


def changes(before: Shape, now: Shape, roles: Collection[str]) -> Changes:
    """Return which attributes have changed, and how. `roles` are those with few words as values."""
    found: list[tuple[str, Hashable]] = []
    for name, value in now.items():
        old = before.get(name)
        if value is old or _equal(value, old):
            continue
        if type(value) is tuple and type(old) is tuple:
            found.append((name, GROWN if _equal(value[: len(old)], old) else REWRITTEN))
        else:
            is_word = type(value) is bool or (name in roles and type(value) is str)
            found.append((name, value if is_word else None))
    return tuple(found)


def _equal(first: object, second: object) -> bool:
    try:
        return bool(first == second)
    except Exception:  # the `__eq__` of a student's class
        return False


class Constellation(NamedTuple):
    """How some devices stand to each other. `discord` counts the ways in which that is amiss."""

    rows: tuple[Hashable, ...]
    discord: int


class Constellations:
    """Says how some devices stand to each other, by the lists that they keep.

    Those are the lists among their `stable` attributes, or all if they have no such attributes.
    """

    def __init__(self) -> None:
        self._longest: dict[tuple[int, str], int] = {}

    def note(self, device: Any) -> None:
        """Note how long the lists of a device are now."""
        for name, value in _lists(device).items():
            if len(value) > self._longest.get((device._id, name), 0):
                self._longest[device._id, name] = len(value)

    def has_lost(self, device: Any) -> bool:
        """Return whether a list of a device has been longer than it is."""
        lists = _lists(device).items()
        return any(len(value) < self._longest.get((device._id, name), 0) for name, value in lists)

    def of(self, devices: Sequence[Any]) -> Constellation:
        """Return for each list whether it has been longer, and how it compares to the others."""
        kept = [_lists(device) for device in devices]
        rows: list[tuple[Any, ...]] = [
            (
                name,
                self._longest.get((device._id, name), 0) > len(value),
                *sorted({_relation(value, other.get(name)) for other in kept if other is not own}),
            )
            for device, own in zip(devices, kept, strict=True)
            for name, value in own.items()
        ]
        amiss = {
            (has_lost, max(rest, default=0) > 1, _OUTDONE in rest) for _, has_lost, *rest in rows
        }
        return Constellation(tuple(sorted({*rows})), max(map(sum, amiss), default=0))


def _lists(device: Any) -> dict[str, list[Any]]:
    own = getattr(device, "__dict__", {})
    names = getattr(device, "stable", None)
    names = names if names and isinstance(names, (list, tuple)) else own
    return {name: own[name] for name in names if type(own.get(name)) is list}


def _relation(mine: list[Any], other: Any) -> int:
    """Return the sign of the difference of two lengths; 3 more if neither list begins the other."""
    if other is None:
        return -2
    shorter = min(len(mine), len(other))
    sign = (len(mine) > len(other)) - (len(mine) < len(other))
    return sign if _equal(mine[:shorter], other[:shorter]) else sign + 3
