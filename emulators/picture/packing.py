"""Packing of descriptions as JSON, in which every text and every value stands only once.

`pool` has texts, and lists: the number of a type in `types` followed by its fields, or -1 followed
by the items of a tuple. Within a list, a text is a place in the pool, in base 36. Fields at the end
that have their defaults are left out. The last entry is the whole. player/src/packing.ts reads it.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Iterable, Mapping
from typing import Any

from msgspec import Struct

_TUPLE = -1
_DIGITS = "0123456789abcdefghijklmnopqrstuvwxyz"
_PLAIN = frozenset({int, float, bool, type(None)})


def packed(value: object) -> dict[str, Any]:
    """Return a description as JSON values."""
    packer = _Packer()
    packer.item(value)
    return {"types": packer.types, "pool": packer.pool}


class _Packer:
    """Puts values into the pool. `_objects` keeps those that are known by their identity alive."""

    def __init__(self) -> None:
        self.types: list[dict[str, Any]] = []
        self.pool: list[Any] = []
        self._kinds: dict[type, tuple[int, tuple[str, ...], list[Any]]] = {}
        self._places: dict[Any, str] = {}
        self._objects: dict[int, tuple[str, object]] = {}

    def item(self, value: Any) -> Any:
        """Return a value as it stands in a list."""
        kind = type(value)
        if kind in _PLAIN:
            return value
        if isinstance(value, str):
            return self._places.get(value) or self._added(str(value))
        if known := self._objects.get(id(value)):
            return known[0]
        item = self.item
        if kind is tuple or kind is list:
            entry = [_TUPLE, *[part if type(part) in _PLAIN else item(part) for part in value]]
        else:
            number, fields, defaults = self._kinds.get(kind) or self._declared(kind)
            parts = [getattr(value, field) for field in fields]
            for default in defaults:
                if parts[-1] != default:
                    break
                parts.pop()
            entry = [number, *[part if type(part) in _PLAIN else item(part) for part in parts]]
        key = tuple(entry)
        place = self._places.get(key) or self._added(key)
        self._objects[id(value)] = place, value
        return place

    def _added(self, entry: str | tuple[Any, ...]) -> str:
        number, place = len(self.pool), ""
        while number or not place:
            number, digit = divmod(number, len(_DIGITS))
            place = _DIGITS[digit] + place
        self.pool.append(entry if isinstance(entry, str) else list(entry))
        self._places[entry] = place
        return place

    def _declared(self, kind: Any) -> tuple[int, tuple[str, ...], list[Any]]:
        if issubclass(kind, Struct):
            fields, defaults = kind.__struct_fields__, [*kind.__struct_defaults__]
        elif issubclass(kind, tuple):
            fields, defaults = kind._fields, [*kind._field_defaults.values()]  # type: ignore[attr-defined]
        else:
            fields, defaults = tuple(field.name for field in dataclasses.fields(kind)), []
        items = [*map(self.item, defaults)]
        self._kinds[kind] = known = len(self.types), fields, defaults[::-1]
        self.types.append({"name": kind.__name__, "fields": list(fields), "defaults": items})
        return known


def unpacked(data: Mapping[str, Any], kinds: Iterable[type]) -> Any:
    """Return a packed description. A field or a type that is not among `kinds` is left out.

    Raises `ValueError`, `TypeError` or `LookupError` if the data are damaged.
    """
    known: dict[str, Any] = {kind.__name__: kind for kind in kinds}
    values: list[Any] = []

    def value(item: Any) -> Any:
        return values[int(item, len(_DIGITS))] if isinstance(item, str) else item

    for entry in data["pool"]:
        if isinstance(entry, str):
            values.append(entry)
        elif entry[0] == _TUPLE:
            values.append(tuple(map(value, entry[1:])))
        else:
            declared = data["types"][entry[0]]
            kind, given = (
                known.get(declared["name"]),
                zip(declared["fields"], entry[1:], strict=False),
            )
            own = {
                name: value(item) for name, item in given if kind and name in kind.__match_args__
            }
            values.append(kind and kind(**own))
    return values[-1]
