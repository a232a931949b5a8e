"""Parts of a message, however deep: finds them, and changes one."""

from __future__ import annotations

import copy
from collections.abc import Callable, Iterator
from enum import Enum
from typing import Any

from emulators.inspection.attributes import (
    attributes_of,
    is_written_in_python,
    set_attributes,
    variables_of,
)
from emulators.scenarios.attack import PartPath

SCALAR_TYPES = frozenset({bool, int, float, str, type(None)})
_ROUTE = ("_source", "_destination")
_DEEPEST = 6


def iter_message_parts(fields: dict[str, Any]) -> Iterator[tuple[PartPath, Any]]:
    """Return all parts of a message with the ways to them; its sender and destination are none."""
    for name, value in fields.items():
        if name not in _ROUTE:
            yield from _parts(value, (name,))


def _parts(value: Any, path: PartPath) -> Iterator[tuple[PartPath, Any]]:
    yield path, value
    if len(path) < _DEEPEST:
        for key, item in _items(value).items():
            yield from _parts(item, (*path, key))


def _items(value: Any) -> dict[Any, Any]:
    if isinstance(value, (list, tuple)):
        return dict(enumerate(value))
    if isinstance(value, dict):
        return {key: item for key, item in value.items() if type(key) in (int, str)}
    return {} if isinstance(value, Enum) or callable(value) else variables_of(value)


def replace_part(whole: Any, path: PartPath, change: Callable[[Any], Any]) -> Any:
    """Return a copy of a value in which one part is changed. Raises `KeyError` if it has none."""
    if not path:
        return change(whole)
    key, items = path[0], _items(whole)
    part = replace_part(items[key], path[1:], change)
    if isinstance(whole, tuple):
        return tuple.__new__(type(whole), {**items, key: part}.values())
    if isinstance(whole, (list, dict)):
        copied = copy.copy(whole)
        copied[key] = part  # type: ignore[index]
        return copied
    made = object.__new__(type(whole)) if is_written_in_python(type(whole)) else copy.copy(whole)
    set_attributes(made, {**attributes_of(whole), str(key): part})
    return made
