"""Canonical JSON for any value."""

from __future__ import annotations

from enum import Enum
from math import isfinite, isnan
from typing import Any

import msgspec

from emulators.inspection.attributes import IMMUTABLE_TYPES

NON_FINITE_NAMES = ("NaN", "Infinity", "-Infinity")
"""Numbers that JSON does not have, as they are written; the encoder itself would write null."""


_MOST_DEPTH = 50
_MOST_BITS = 4096
"""Longer whole numbers are written in hexadecimal: Python refuses to convert them to decimal."""
_MOST_PARTS = 10_000
"""After so many parts of a value, objects that were written before are left out. Otherwise a graph
of objects would be written once for each path through it."""


class _Visited:
    """Objects already visited while a value is written, to stop at cycles and repetitions."""

    def __init__(self) -> None:
        self.around: set[int] = set()
        self._all: dict[int, Any] = {}  # keeps the objects alive, so that no other gets their id
        self._count = 0

    def leaves_out(self, part: Any) -> bool:
        """Return whether to leave out an object: in a cycle, too deep, or repeated too often."""
        number = id(part)
        if number in self.around or len(self.around) > _MOST_DEPTH:
            return True
        known = number in self._all
        self._all[number] = part
        self._count += 1
        return known and self._count > _MOST_PARTS


def to_canonical_json(value: Any, seen: _Visited | None = None) -> Any:
    """Convert a value to JSON types; equal values give the same result in every process."""
    if type(value) in IMMUTABLE_TYPES:
        return _canonical_plain(value)
    seen = seen or _Visited()
    if seen.leaves_out(value):
        return "…"
    seen.around.add(id(value))
    try:
        return _canonical_parts(value, seen)
    finally:
        seen.around.discard(id(value))


def _canonical_parts(value: Any, seen: _Visited) -> Any:
    if isinstance(value, dict):
        return _canonical_dict(value, seen)
    if isinstance(value, (list, tuple)):
        return [to_canonical_json(item, seen) for item in value]
    if isinstance(value, (set, frozenset)):
        items = [to_canonical_json(item, seen) for item in value]
        return sorted(items, key=msgspec.json.encode)
    if isinstance(value, Enum):
        return f"{type(value).__name__}.{value.name}"
    if isinstance(value, (int, float, str)):
        return to_canonical_json(
            next(base for base in type(value).__mro__ if base in IMMUTABLE_TYPES)(value)
        )
    return _canonical_object(value, seen)


def _canonical_plain(value: Any) -> Any:
    """Convert a value of an immutable type to JSON types."""
    if type(value) is str and not value.isascii():
        return value.encode("utf-8", "backslashreplace").decode()
    if type(value) is int and value.bit_length() > _MOST_BITS:
        return hex(value)
    if type(value) is float and not isfinite(value):
        return NON_FINITE_NAMES[0 if isnan(value) else 1 if value > 0 else 2]
    return value


def _canonical_dict(value: dict[Any, Any], seen: _Visited) -> Any:
    if all(type(key) is str for key in value):
        return {_canonical_plain(key): to_canonical_json(item, seen) for key, item in value.items()}
    return [
        [to_canonical_json(key, seen), to_canonical_json(item, seen)] for key, item in value.items()
    ]


def _canonical_object(value: Any, seen: _Visited) -> Any:
    """Convert an object to the name of its class and its state."""
    name = type(value).__name__
    if isinstance(value, type) or callable(value):
        return f"<{getattr(value, '__name__', name)}>"
    try:
        reduced = value.__reduce_ex__(4)
    except Exception:
        return f"<{name}>"
    if isinstance(reduced, str):
        return f"<{reduced}>"
    _, arguments, state, items, pairs = (*reduced, None, None, None)[:5]
    parts = [part for part in arguments if part is not type(value)]
    parts += [*(items or ()), *(pairs or ())]
    fields: dict[str, Any] = {}
    for part in state if type(state) is tuple else (state,):
        if isinstance(part, dict) and all(type(key) is str for key in part):
            fields |= part
        elif part is not None:
            parts.append(part)
    made_of = {"parts": to_canonical_json(parts, seen)} if parts else {}
    return {"class": name, **made_of, **_canonical_dict(fields, seen)}
