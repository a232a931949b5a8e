"""Attributes of devices and messages as a picture reads them: no code of a student runs."""

from __future__ import annotations

from typing import Any

from emulators.inspection.attributes import variables_of

SEVERAL = (list, tuple, set, frozenset, dict)
"""The usual kinds of collections."""


def kept(owner: object, name: str, kind: type | tuple[type, ...] = object) -> Any:
    """Return the attribute `_name` or `name` of an object if it is of this kind; else None."""
    own = variables_of(owner)
    found = own.get(f"_{name}", own.get(name))
    return found if isinstance(found, kind) else None


def keeps(owner: object, name: str) -> bool:
    """Return whether an object has the attribute `_name` or `name`, even if it is None."""
    own = variables_of(owner)
    return f"_{name}" in own or name in own


def index_of(device: object) -> int | None:
    """Return the index of a device; None before it has one."""
    return whole(getattr(device, "_id", None))


def size_of(device: object) -> int:
    """Return the number of devices in the run of a device; 0 before it knows that."""
    return whole(getattr(device, "_number_of_devices", None)) or 0


def beside(device: object) -> tuple[int, int] | None:
    """Return the two neighbors of a device on a ring in the order of the indices."""
    index, size = index_of(device), size_of(device)
    return None if index is None or not size else ((index - 1) % size, (index + 1) % size)


def whole(value: object) -> int | None:
    """Return a value if it is a whole number from 0 on, as an index or a count is; else None."""
    return int(value) if isinstance(value, int) and type(value) is not bool and value >= 0 else None


def constant_of(device: object, method: str, name: str) -> int | None:
    """Return a whole constant of the file in which a method of a device is written, or None."""
    return whole(getattr(getattr(type(device), method, None), "__globals__", {}).get(name))
