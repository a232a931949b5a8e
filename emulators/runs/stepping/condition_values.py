"""Conditions over a run, as typed for breakpoints and `explore`: parses and evaluates them safely.

What is not there is `MISSING`. Properties of a device see a read-only view without a medium.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Mapping
from enum import Enum
from typing import Any

from emulators.base.errors import StudentError
from emulators.Device import Device, WorkerDevice
from emulators.inspection.attributes import UNKNOWN, class_attribute, get_static_attribute
from emulators.MessageStub import MessageStub


class _Missing:
    def __bool__(self) -> bool:
        return False

    def __repr__(self) -> str:
        return "unknown"


MISSING: Any = _Missing()
"""What is not known: an attribute that is not there yet, a comparison that cannot be made."""

FORBIDDEN_ATTRIBUTES = frozenset({"medium", "_medium", "_emulator"})
_OWN = {"index": "_id", "number_of_devices": "_number_of_devices", "has_work": "_has_work"}
_FRAMEWORK = (Device, WorkerDevice)


class _ReadOnlyView:
    """Read-only view of a device, on which the properties that a condition reads are called."""

    def __init__(self, device: Device) -> None:
        object.__setattr__(self, "_viewed_device", device)

    def __getattr__(self, name: str) -> Any:
        value = MISSING if name in FORBIDDEN_ATTRIBUTES else _of_device(self._viewed_device, name)
        if value is MISSING:
            raise AttributeError(f"a condition cannot look at {name!r}")
        return value

    def __setattr__(self, name: str, value: Any) -> None:
        raise AttributeError("a condition cannot change anything")


def read_attribute(owner: Any, name: str) -> Any:
    """Return an attribute of an object, or `MISSING`; `leader` also finds `_leader`."""
    read = _of_device if isinstance(owner, Device) else _of_other
    value = read(owner, name)
    return read(owner, f"_{name}") if value is MISSING else value


def _of_device(device: Device, name: str) -> Any:
    static = class_attribute(type(device), name)
    if isinstance(static, property):
        if any(vars(cls).get(name) is static for cls in _FRAMEWORK) or name in _OWN:
            return getattr(device, _OWN.get(name, name), MISSING)
        return static.fget(_ReadOnlyView(device)) if static.fget is not None else MISSING
    value = UNKNOWN if name == "medium" else get_static_attribute(device, name)
    return MISSING if value is UNKNOWN or (callable(static) and callable(value)) else value


def _of_other(owner: Any, name: str) -> Any:
    if isinstance(owner, MessageStub) and name == "type":
        return type(owner).__name__
    return getattr(owner, name, MISSING)


def read_item(owner: Any, key: Any) -> Any:
    """Return an item of a dictionary or a sequence, or `MISSING`."""
    if owner is MISSING or key is MISSING:
        return MISSING
    if isinstance(owner, Mapping):  # a defaultdict would add what it is asked for
        return owner.get(key, MISSING)
    if isinstance(owner, (list, tuple, str, deque, range)):
        return owner[key] if -len(owner) <= key < len(owner) else MISSING
    raise StudentError(f"a {type(owner).__name__} has no items to look at")


def require_collection(value: Any) -> Any:
    """Return a value if it is a collection that can be iterated again; else raise
    `StudentError`.
    """
    if value is MISSING:
        return ()
    if not isinstance(value, Collection):
        raise StudentError(f"a {type(value).__name__} cannot be iterated over")
    return value


def make_comparable(left: Any, right: Any) -> tuple[Any, Any]:
    """Replace an enum member by its name if it is compared with text: ``state == 'WANTED'``."""
    if isinstance(left, Enum) and isinstance(right, str) and not isinstance(left, str):
        return left.name, right
    if isinstance(right, Enum) and isinstance(left, str) and not isinstance(right, str):
        return left, right.name
    return left, right
