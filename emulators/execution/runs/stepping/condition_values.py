"""Reads the values that a condition asks for, without changing the run.

Whatever does not exist, or not yet, is `MISSING` instead of an error. The Python properties of a
device are called on a read-only view of it that has no medium, so they cannot send or receive.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Mapping
from enum import Enum
from typing import Any

from emulators.Device import Device, WorkerDevice
from emulators.engine.events.message_selectors import (
    list_label_prefixes,
)
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.attributes import UNKNOWN, class_attribute, get_static_attribute
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import StudentError


class _Missing:
    """The type of `MISSING`, which is false and is shown as "unknown"."""

    def __bool__(self) -> bool:
        return False

    def __repr__(self) -> str:
        return "unknown"


MISSING: Any = _Missing()
"""An unknown value, such as an attribute that is not set yet, or an impossible comparison."""

FORBIDDEN_ATTRIBUTES = frozenset({"medium", "_medium", "_emulator"})
"""The attributes through which a condition could affect the run."""
_BACKING_ATTRIBUTES = {
    "index": "_id",
    "number_of_devices": "_number_of_devices",
    "has_work": "_has_work",
}
"""Properties of devices that are not called, and the attributes that are read instead."""
_FRAMEWORK_CLASSES = (Device, WorkerDevice)


class _ReadOnlyView:
    """A read-only view of a device, which is passed as `self` to the device's properties."""

    def __init__(self, device: Device) -> None:
        object.__setattr__(self, "_viewed_device", device)  # Our own `__setattr__` would refuse.

    def __getattr__(self, name: str) -> Any:
        if name not in FORBIDDEN_ATTRIBUTES:
            value = _read_device_attribute(self._viewed_device, name)
            if value is not MISSING:
                return value
        raise AttributeError(f"a condition cannot look at {name!r}")

    def __setattr__(self, name: str, value: Any) -> None:
        raise AttributeError("a condition cannot change anything")


def read_attribute(owner: Any, name: str) -> Any:
    """Return an attribute of an object, or `MISSING`. The name `leader` also finds `_leader`."""
    read = _read_device_attribute if isinstance(owner, Device) else _read_object_attribute
    value = read(owner, name)
    return read(owner, f"_{name}") if value is MISSING else value


def _read_device_attribute(device: Device, name: str) -> Any:
    """Return a variable or a property of a device. Methods and the medium count as `MISSING`."""
    class_member = class_attribute(type(device), name)
    if isinstance(class_member, property):
        return _read_device_property(device, name, class_member)
    if name == "medium":
        return MISSING
    value = get_static_attribute(device, name)
    is_method = callable(class_member) and callable(value)
    return MISSING if value is UNKNOWN or is_method else value


def _read_device_property(device: Device, name: str, descriptor: property) -> Any:
    """Return the value of a device's property. A user-defined getter sees a read-only view."""
    if name in _BACKING_ATTRIBUTES:
        return getattr(device, _BACKING_ATTRIBUTES[name], MISSING)
    # The framework's own properties are trusted to change nothing.
    if any(vars(cls).get(name) is descriptor for cls in _FRAMEWORK_CLASSES):
        return getattr(device, name, MISSING)
    if descriptor.fget is None:
        return MISSING
    return descriptor.fget(_ReadOnlyView(device))


def _read_object_attribute(owner: Any, name: str) -> Any:
    """Return an attribute, or `MISSING`.

    The `type` of a message is the name of its class, and `drawn_as` has the prefixes of its label.
    """
    if isinstance(owner, MessageStub) and name == "drawn_as":
        return list_label_prefixes(format_value(owner))
    if isinstance(owner, MessageStub) and name == "type":
        return type(owner).__name__
    return getattr(owner, name, MISSING)


def is_placeholder(value: Any) -> bool:
    """Return whether a value may stand in for an object that does not exist yet, as None does.

    Programs also use a number such as -1 for that, an empty string or container, or `object()`.
    """
    if value is None or type(value) in (bool, int, float, object):
        return True
    return type(value) in (str, tuple, list, dict, set) and not value


def read_item(owner: Any, key: Any) -> Any:
    """Return an item of a dictionary or a sequence, or `MISSING`."""
    if owner is MISSING or key is MISSING:
        return MISSING
    if isinstance(owner, Mapping):
        return owner.get(key, MISSING)  # Indexing would add the key to a `defaultdict`.
    if isinstance(owner, (list, tuple, str, deque, range)):
        return owner[key] if -len(owner) <= key < len(owner) else MISSING
    raise StudentError(f"a {type(owner).__name__} has no items to look at")


def require_collection(value: Any) -> Any:
    """Return a value that is safe to iterate over. `MISSING` counts as an empty collection.

    Raises `StudentError` for anything but a collection, because an iterator would be used up.
    """
    if value is MISSING:
        return ()
    if not isinstance(value, Collection):
        raise StudentError(f"a {type(value).__name__} cannot be iterated over")
    return value


def make_comparable(left: Any, right: Any) -> tuple[Any, Any]:
    """Replace an enum member by its name if it is compared with text: ``state == 'WANTED'``.

    A member that is itself a string, as in a `StrEnum`, is left as it is.
    """
    if isinstance(left, Enum) and isinstance(right, str) and not isinstance(left, str):
        return left.name, right
    if isinstance(right, Enum) and isinstance(left, str) and not isinstance(right, str):
        return left, right.name
    return left, right
