"""Describes messages and state changes without their exact values, so that rare ones stand out.

A device is seen through its attributes. For a number, all that matters is that it has changed. For
a list, it matters whether it has grown or was rewritten. For a Boolean or a role, the new value
matters. So every heartbeat looks the same, while a device that becomes the leader looks different.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Hashable
from enum import Enum
from typing import Any

from emulators.Device import Device
from emulators.engine.events.envelopes import CLASS, FIELDS, RawEnvelope
from emulators.engine.events.model import is_framework_class
from emulators.engine.inspection.attributes import variables_of
from emulators.Medium import Timer

AttributeSnapshot = dict[str, Any]
"""The attributes of a device at one time, by name."""
AttributeChanges = tuple[tuple[str, Hashable], ...]
"""The name of each changed attribute, with `GROWN`, `REWRITTEN`, its new value, or None."""
GROWN = "grown"
REWRITTEN = "rewritten"
_SCALAR_TYPES = frozenset({int, bool, str, type(None)})
_SEQUENCE_TYPES = frozenset({list, tuple, deque})
_IGNORED_TYPES = frozenset({float, Timer})


def message_kind(envelope: RawEnvelope) -> tuple[Any, ...]:
    """Return the name of a message's class, followed by its Boolean and enumeration fields.

    A granted vote and a refused vote are thus different kinds, even if they share a class.
    """
    kind: tuple[Any, ...] = (envelope[CLASS].__name__,)
    for value in envelope[FIELDS].values():
        if type(value) is bool:
            kind += (value,)
        elif type(value) is not int and isinstance(value, Enum):  # the first test is a shortcut
            kind += (value.name,)
    return kind


def snapshot_attributes(owner: object, prefix: str = "") -> AttributeSnapshot:
    """Return a simplified copy of a device's attributes, to compare with a later one.

    The attributes of helper objects are included one level deep, with names like ``log.entries``.
    `prefix` is for that recursive call.
    """
    snapshot: AttributeSnapshot = {}
    for name, value in variables_of(owner).items():
        value_type = type(value)
        if value_type in _SCALAR_TYPES:
            snapshot[prefix + name] = value
        elif value_type in _SEQUENCE_TYPES:
            snapshot[prefix + name] = tuple(value)
        elif value_type in _IGNORED_TYPES:
            continue
        elif isinstance(value, dict):
            # A list, because `diff_attributes` takes a tuple for a sequence that can grow.
            snapshot[prefix + name] = list(value.values())
        elif isinstance(value, set):
            snapshot[prefix + name] = len(value)
        elif isinstance(value, Enum):
            snapshot[prefix + name] = value.name
        elif not prefix:
            is_helper_object = not is_framework_class(value_type) and not isinstance(value, Device)
            if is_helper_object:
                snapshot |= snapshot_attributes(value, prefix=f"{name}.")
    return snapshot


def diff_attributes(
    before: AttributeSnapshot, now: AttributeSnapshot, roles: Collection[str]
) -> AttributeChanges:
    """Return which attributes differ between two snapshots, and how.

    A sequence is described as `GROWN` or `REWRITTEN`. A Boolean, or a string attribute named in
    `roles`, is described by its new value. Any other change is described as None.
    """
    changes: list[tuple[str, Hashable]] = []
    for name, value in now.items():
        old_value = before.get(name)
        if value is old_value or safe_equals(value, old_value):
            continue
        if type(value) is tuple and type(old_value) is tuple:
            has_grown = safe_equals(value[: len(old_value)], old_value)
            changes.append((name, GROWN if has_grown else REWRITTEN))
        elif type(value) is bool or (name in roles and type(value) is str):
            changes.append((name, value))
        else:
            changes.append((name, None))
    return tuple(changes)


def safe_equals(first: object, second: object) -> bool:
    """Return whether two values of a program are equal, or False if comparing them raises."""
    try:
        return bool(first == second)
    except Exception:  # the `__eq__` of a student's class may raise anything
        return False
