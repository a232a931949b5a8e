"""Lists the parts of a message, including nested ones, and replaces one of them in a copy."""

from __future__ import annotations

import copy
from collections.abc import Callable, Iterator
from enum import Enum
from typing import Any

from emulators.engine.inspection.attributes import (
    attributes_of,
    is_written_in_python,
    set_attributes,
    variables_of,
)
from emulators.engine.scenarios.attack import PartPath

SCALAR_TYPES = frozenset({bool, int, float, str, type(None)})
_ADDRESS_FIELDS = ("_source", "_destination")
_MAX_PATH_LENGTH = 6


def iter_message_parts(fields: dict[str, Any]) -> Iterator[tuple[PartPath, Any]]:
    """Yield the path and value of each part of a message, except its sender and destination."""
    for name, value in fields.items():
        if name not in _ADDRESS_FIELDS:
            yield from _walk(value, (name,))


def _walk(value: Any, path: PartPath) -> Iterator[tuple[PartPath, Any]]:
    """Yield a value with its path, and then the values nested in it, down to a maximum depth."""
    yield path, value
    if len(path) < _MAX_PATH_LENGTH:
        for key, child in _children(value).items():
            yield from _walk(child, (*path, key))


def _children(value: Any) -> dict[Any, Any]:
    """Return the values directly inside a value, by index, key or attribute name."""
    if isinstance(value, (list, tuple)):
        return dict(enumerate(value))
    if isinstance(value, dict):  # a `PartPath` cannot hold other types of keys
        return {key: item for key, item in value.items() if type(key) in (int, str)}
    if isinstance(value, Enum) or callable(value):
        return {}
    return variables_of(value)


def replace_part(whole: Any, path: PartPath, change: Callable[[Any], Any]) -> Any:
    """Return a copy of `whole` in which the part at `path` is replaced by `change(part)`.

    Only the containers along the path are copied. Raises `KeyError` if there is no such part.
    """
    if not path:
        return change(whole)
    key = path[0]
    children = _children(whole)
    new_child = replace_part(children[key], path[1:], change)

    cls = type(whole)
    if isinstance(whole, tuple):
        children[key] = new_child
        return tuple.__new__(cls, children.values())  # this works for named tuples too
    if isinstance(whole, (list, dict)):
        container = copy.copy(whole)
        container[key] = new_child  # type: ignore[index]
        return container
    # Any other object is rebuilt from its attributes. `object.__new__` runs none of the student's
    # code, but cannot create objects of a class that is written in C.
    copied = object.__new__(cls) if is_written_in_python(cls) else copy.copy(whole)
    set_attributes(copied, {**attributes_of(whole), str(key): new_child})
    return copied
