"""Novelty: describes events without their values, so that rare ones stand out.

A device is seen through its attributes. Of a number only counts that it has changed; of a list,
whether it has grown or was rewritten; of a truth value or a word with few values, the value.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Hashable
from enum import Enum
from typing import Any

from emulators.Device import Device
from emulators.events.envelopes import RawEnvelope
from emulators.events.model import is_framework_class
from emulators.inspection.attributes import variables_of
from emulators.Medium import Timer

AttributeSnapshot = dict[str, Any]
"""The attributes of a device at one moment; a sequence is a tuple."""
AttributeChanges = tuple[tuple[str, Hashable], ...]
_SCALARS = frozenset({int, bool, str, type(None)})
_SEQUENCES = frozenset({list, tuple, deque})
_WITHOUT_SHAPE = frozenset({float, Timer})
GROWN, REWRITTEN = "grown", "rewritten"


def message_kind(envelope: RawEnvelope) -> tuple[Any, ...]:
    """Return the kind of a message: its class, with its truth values and enumerations."""
    kind: tuple[Any, ...] = (envelope[4].__name__,)
    for value in envelope[5].values():
        if type(value) is bool:
            kind += (value,)
        elif type(value) is not int and isinstance(value, Enum):
            kind += (value.name,)
    return kind


def snapshot_attributes(owner: object, prefix: str = "") -> AttributeSnapshot:
    """Return the attributes of a device, and those of the objects that it holds directly."""
    shape: AttributeSnapshot = {}
    for name, value in variables_of(owner).items():
        kind = type(value)
        if kind in _SCALARS:
            shape[prefix + name] = value
        elif kind in _SEQUENCES:
            shape[prefix + name] = tuple(value)
        elif kind in _WITHOUT_SHAPE:
            continue
        elif isinstance(value, dict):
            shape[prefix + name] = [*value.values()]
        elif isinstance(value, set):
            shape[prefix + name] = len(value)
        elif isinstance(value, Enum):
            shape[prefix + name] = value.name
        elif not (prefix or is_framework_class(kind) or isinstance(value, Device)):
            shape |= snapshot_attributes(value, f"{name}.")
    return shape


def diff_attributes(
    before: AttributeSnapshot, now: AttributeSnapshot, roles: Collection[str]
) -> AttributeChanges:
    """Return which attributes have changed, and how. `roles` are those with few words as values."""
    found: list[tuple[str, Hashable]] = []
    for name, value in now.items():
        old = before.get(name)
        if value is old or safe_equals(value, old):
            continue
        if type(value) is tuple and type(old) is tuple:
            found.append((name, GROWN if safe_equals(value[: len(old)], old) else REWRITTEN))
        else:
            is_word = type(value) is bool or (name in roles and type(value) is str)
            found.append((name, value if is_word else None))
    return tuple(found)


def safe_equals(first: object, second: object) -> bool:
    """Return whether two values of a program are equal; not if they cannot be compared."""
    try:
        return bool(first == second)
    except Exception:  # the `__eq__` of a student's class
        return False
