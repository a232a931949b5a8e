"""Converts any Python value to JSON types, with the same result in every process.

A replay compares its events with the recorded ones, so the result must not depend on memory
addresses or on the order of a set. The conversion is one-way: nothing rebuilds values from it.
"""

from __future__ import annotations

from enum import Enum
from math import isfinite, isnan
from typing import Any

import msgspec

from emulators.engine.inspection.attributes import IMMUTABLE_TYPES

NON_FINITE_NAMES = ("NaN", "Infinity", "-Infinity")
"""The strings that stand for the floats that JSON lacks. The encoder itself would write null."""

_MAX_DEPTH = 50
_MAX_DECIMAL_BITS = 4096
"""Longer integers are written in hexadecimal, as Python refuses to write huge ones in decimal."""
_MAX_PARTS = 10_000
"""After this many parts of a value, objects that were already converted are left out. Otherwise an
object in a graph would be converted once for each path that leads to it.
"""
_PICKLE_PROTOCOL = 4

_encoder = msgspec.json.Encoder()


class _Visited:
    """The objects seen while one value is converted, to stop at cycles and endless repetition."""

    def __init__(self) -> None:
        self.ancestor_ids: set[int] = set()
        """The ids of the objects that contain the one being converted."""
        self._objects_by_id: dict[int, Any] = {}  # keeps them alive, so that no id is reused
        self._visit_count = 0

    def visit(self, part: Any) -> bool:
        """Count a visit to an object, and return whether the object should be converted.

        It is left out if it contains itself, is nested too deeply, or recurs in a very large value.
        """
        part_id = id(part)
        if part_id in self.ancestor_ids or len(self.ancestor_ids) > _MAX_DEPTH:
            return False
        is_new = part_id not in self._objects_by_id
        self._objects_by_id[part_id] = part
        self._visit_count += 1
        return is_new or self._visit_count <= _MAX_PARTS


def to_canonical_json(value: Any, seen: _Visited | None = None) -> Any:
    """Convert a value to JSON types, so that equal values give the same result in every process.

    Cycles and parts that are too deep or too often repeated become ``…``. Only recursive calls pass
    `seen`.
    """
    if type(value) in IMMUTABLE_TYPES:
        return _convert_scalar(value)
    if seen is None:
        seen = _Visited()
    if not seen.visit(value):
        return "…"
    seen.ancestor_ids.add(id(value))
    try:
        return _convert_compound(value, seen)
    finally:
        seen.ancestor_ids.discard(id(value))


def _convert_scalar(value: Any) -> Any:
    """Return an immutable value as it is, or as a string if JSON could not represent it."""
    if type(value) is str and not value.isascii():
        return value.encode("utf-8", "backslashreplace").decode()  # escapes lone surrogates
    if type(value) is int and value.bit_length() > _MAX_DECIMAL_BITS:
        return hex(value)
    if type(value) is float and not isfinite(value):
        nan, infinity, negative_infinity = NON_FINITE_NAMES
        if isnan(value):
            return nan
        return infinity if value > 0 else negative_infinity
    return value


def _convert_compound(value: Any, seen: _Visited) -> Any:
    if isinstance(value, dict):
        return _convert_dict(value, seen)
    if isinstance(value, (list, tuple)):
        return [to_canonical_json(item, seen) for item in value]
    if isinstance(value, (set, frozenset)):
        items = [to_canonical_json(item, seen) for item in value]
        return sorted(items, key=_encoder.encode)  # the items themselves may not be comparable
    if isinstance(value, Enum):
        return f"{type(value).__name__}.{value.name}"
    if isinstance(value, (int, float, str)):  # a subclass is written as its built-in base
        builtin = next(base for base in type(value).__mro__ if base in IMMUTABLE_TYPES)
        return to_canonical_json(builtin(value))
    return _convert_object(value, seen)


def _convert_dict(value: dict[Any, Any], seen: _Visited) -> Any:
    if all(type(key) is str for key in value):
        return {_convert_scalar(key): to_canonical_json(item, seen) for key, item in value.items()}
    return [
        [to_canonical_json(key, seen), to_canonical_json(item, seen)] for key, item in value.items()
    ]


def _convert_object(value: Any, seen: _Visited) -> Any:
    """Convert an object to the name of its class and the state that `pickle` would save.

    A class, a function or an object that cannot be pickled becomes just ``<name>``.
    """
    class_name = type(value).__name__
    if isinstance(value, type) or callable(value):
        return f"<{getattr(value, '__name__', class_name)}>"
    try:
        reduced = value.__reduce_ex__(_PICKLE_PROTOCOL)
    except Exception:
        return f"<{class_name}>"
    if isinstance(reduced, str):  # the name of a global object
        return f"<{reduced}>"

    unnamed_parts, attributes = _split_state(reduced, type(value))
    converted: dict[str, Any] = {"class": class_name}
    if unnamed_parts:
        converted["parts"] = to_canonical_json(unnamed_parts, seen)
    converted.update(_convert_dict(attributes, seen))
    return converted


def _split_state(reduced: tuple[Any, ...], cls: type) -> tuple[list[Any], dict[str, Any]]:
    """Split the result of `__reduce_ex__` for a `cls` into unnamed parts and named attributes."""
    # The pickle protocol defines the order of the items. All after the second are optional.
    padded: tuple[Any, ...] = (*reduced, None, None, None)
    _constructor, arguments, state, list_items, dict_items = padded[:5]

    # The class itself is often passed to the constructor, but is not part of the state.
    unnamed_parts = [argument for argument in arguments if argument is not cls]
    unnamed_parts.extend(list_items or ())
    unnamed_parts.extend(dict_items or ())

    # The state of an object with slots is a pair: its `__dict__` and its slots.
    state_parts = state if type(state) is tuple else (state,)
    attributes: dict[str, Any] = {}
    for part in state_parts:
        if isinstance(part, dict) and all(type(key) is str for key in part):
            attributes.update(part)
        elif part is not None:
            unnamed_parts.append(part)
    return unnamed_parts, attributes
