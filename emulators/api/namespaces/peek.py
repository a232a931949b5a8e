"""Reads devices and messages for a picture: no code of a student runs, and nothing is raised."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import Any

from emulators.inspection.attributes import PROGRAM, attributes_of, author_of, variables_of

__all__ = [
    "COLLECTIONS",
    "attribute",
    "attributes_of",
    "own_attributes",
    "constant",
    "has",
    "index",
    "is_a",
    "is_of_student",
    "number_of_devices",
    "ring_neighbors",
    "variables_of",
    "whole",
]

COLLECTIONS = (list, tuple, set, frozenset, dict)
"""The usual kinds of collections."""


def attribute(owner: object, name: str, kind: type | tuple[type, ...] = object) -> Any:
    """Return the attribute `_name` or `name` of an object if it is of this kind; else None."""
    own = variables_of(owner)
    found = own.get(f"_{name}", own.get(name))
    return found if isinstance(found, kind) else None


def has(owner: object, name: str) -> bool:
    """Return whether an object has the attribute `_name` or `name`, even if it is None."""
    own = variables_of(owner)
    return f"_{name}" in own or name in own


def own_attributes(owner: object) -> Mapping[str, Any]:
    """Return all attributes of an object by name, but for those that the framework keeps in it."""
    return _reader(type(owner))(owner)  # type: ignore[arg-type]


@lru_cache(maxsize=256)
def _reader(kind: type) -> Callable[[object], Mapping[str, Any]]:
    from emulators.inspection.own_attributes import OwnAttributes

    return OwnAttributes(kind).of


def is_a(owner: object, name: str) -> bool:
    """Return whether an object is of a class with this name, such as one of the template."""
    return any(kind.__name__ == name for kind in type(owner).__mro__)


def is_of_student(kind: type) -> bool:
    """Return whether a class is the program's own, and not of a lecture or a library."""
    return author_of(kind) == PROGRAM


def index(device: object) -> int | None:
    """Return the index of a device; None before it has one."""
    return whole(getattr(device, "_id", None))


def number_of_devices(device: object) -> int:
    """Return the number of devices in the run of a device; 0 before it knows that."""
    return whole(getattr(device, "_number_of_devices", None)) or 0


def ring_neighbors(device: object) -> tuple[int, int] | None:
    """Return the two neighbors of a device on a ring in the order of the indices."""
    own, size = index(device), number_of_devices(device)
    return None if own is None or not size else ((own - 1) % size, (own + 1) % size)


def whole(value: object) -> int | None:
    """Return a value if it is a whole number from 0 on, as an index or a count is; else None."""
    return int(value) if isinstance(value, int) and type(value) is not bool and value >= 0 else None


def constant(device: object, method: str, name: str) -> int | None:
    """Return a whole constant of the file in which a method of a device is written, or None."""
    return whole(getattr(getattr(type(device), method, None), "__globals__", {}).get(name))
