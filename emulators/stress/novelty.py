"""Novelty: describes events and states without their values, so that rare ones stand out.

A device is seen through its attributes. Of a number only counts that it has changed; of a list,
whether it has grown or was rewritten; of a truth value or a word with few values, the value.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Hashable, Iterable
from enum import Enum
from typing import Any

from emulators.Device import Device
from emulators.trace.events import RawEnvelope, is_of_framework

Shape = dict[str, Any]
"""The attributes of a device at one moment; collections are tuples."""
Changes = tuple[tuple[str, Hashable], ...]
_SCALARS = frozenset({int, bool, str, type(None)})
_SEQUENCES = frozenset({list, tuple, deque})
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
        elif isinstance(value, (dict, set)):
            shape[prefix + name] = (len(value), *value.values()) if kind is dict else len(value)
            if kind is dict:
                shape[prefix + name] = _Table(shape[prefix + name])
        elif isinstance(value, Enum):
            shape[prefix + name] = value.name
        elif not (prefix or kind is float or is_of_framework(kind) or isinstance(value, Device)):
            shape |= shape_of(value, f"{name}.")
    return shape


class _Table(tuple[Any, ...]):
    """The size and the values of a dictionary."""

    __slots__ = ()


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


def constellation(shapes: Iterable[Shape], roles: Collection[str]) -> Hashable:
    """Return how some devices stand to each other: their roles, and how their lists compare."""
    shapes = [*shapes]
    rows = []
    for shape in shapes:
        row: list[Any] = []
        for name, value in shape.items():
            if name in roles:
                row.append(str(value))
            elif type(value) is tuple:
                others = (other.get(name) for other in shapes if other is not shape)
                row.append(sorted(_relation(value, other) for other in others))
        rows.append(repr(row))
    return tuple(sorted(rows))


def _relation(mine: tuple[Any, ...], other: Any) -> int:
    """Return the sign of the difference of two lengths; 3 more if neither list begins the other."""
    if type(other) is not tuple:
        return -2
    shorter = min(len(mine), len(other))
    sign = (len(mine) > len(other)) - (len(mine) < len(other))
    return sign if _equal(mine[:shorter], other[:shorter]) else sign + 3
