"""Safe ways to read devices and messages for a `Picture`.

These functions never run a student's code, and never raise an exception. Most of them return None
for anything that is missing.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import Any

from emulators.engine.inspection.attributes import PROGRAM, attributes_of, author_of, variables_of

__all__ = [
    "attribute",
    "has",
    "index",
    "number_of_devices",
    "ring_neighbors",
    "constant",
    "whole",
    "COLLECTIONS",
    "own_attributes",
    "variables_of",
    "attributes_of",
    "is_a",
    "is_of_student",
]

COLLECTIONS = (list, tuple, set, frozenset, dict)
"""The usual collection types, for the argument `kind` of `peek.attribute`."""


def attribute(owner: object, name: str, kind: type | tuple[type, ...] = object) -> Any:
    """Return the attribute `_name` or `name` of an object if it has the type `kind`, and otherwise
    None.
    """
    variables = variables_of(owner)
    value = variables.get(f"_{name}", variables.get(name))
    return value if isinstance(value, kind) else None


def has(owner: object, name: str) -> bool:
    """Return whether an object has the attribute `_name` or `name`, even if it is None."""
    variables = variables_of(owner)
    return f"_{name}" in variables or name in variables


def own_attributes(owner: object) -> Mapping[str, Any]:
    """Return the attributes of an object by name, except those that the framework keeps in it."""
    read_attributes = _get_attribute_reader(type(owner))  # type: ignore[arg-type]
    return read_attributes(owner)


@lru_cache(maxsize=256)
def _get_attribute_reader(cls: type) -> Callable[[object], Mapping[str, Any]]:
    """Return a function that reads the user-defined attributes of an instance of a class."""
    from emulators.engine.inspection.own_attributes import OwnAttributes

    return OwnAttributes(cls).of


def is_a(owner: object, name: str) -> bool:
    """Return whether the class of an object, or one of its base classes, has this name."""
    return any(cls.__name__ == name for cls in type(owner).__mro__)


def is_of_student(kind: type) -> bool:
    """Return whether a class is defined by the program, rather than by a lecture or a library."""
    return author_of(kind) == PROGRAM


def index(device: object) -> int | None:
    """Return the index of a device, or None before it has one."""
    return whole(getattr(device, "_id", None))


def number_of_devices(device: object) -> int:
    """Return the number of devices in the run of a device, or 0 before the device knows it."""
    return whole(getattr(device, "_number_of_devices", None)) or 0


def ring_neighbors(device: object) -> tuple[int, int] | None:
    """Return the two neighbors of a device on a ring that is ordered by index."""
    position = index(device)
    ring_size = number_of_devices(device)
    if position is None or ring_size == 0:
        return None
    return (position - 1) % ring_size, (position + 1) % ring_size


def whole(value: object) -> int | None:
    """Return a value if it is a non-negative integer, such as an index or a count, and otherwise
    None.
    """
    if isinstance(value, int) and type(value) is not bool and value >= 0:
        return int(value)
    return None


def constant(device: object, method: str, name: str) -> int | None:
    """Return a non-negative integer constant from the file that defines a method of a device, or
    None.
    """
    function = getattr(type(device), method, None)
    module_globals = getattr(function, "__globals__", {})
    return whole(module_globals.get(name))
