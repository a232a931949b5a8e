"""Packing of descriptions as JSON, in which every text and every value stands only once.

`pool` has texts, and lists: the number of a type in `types` followed by its fields, or -1 followed
by the items of a tuple. Within a list, a text is a place in the pool, in base 36. Fields at the end
that have their defaults are left out. The last entry is the whole. player/src/packing.ts reads it.

The names of the fields are stored too, so a later release can read what an earlier one wrote.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import lru_cache, partial
from typing import Any

from msgspec import Struct
from msgspec.structs import astuple

from emulators.simulation.garbage_collection import GC_THRESHOLD_MANY_RUNS, rare_garbage_collection

_TUPLE = -1
_DIGITS = "0123456789abcdefghijklmnopqrstuvwxyz"
_PLAIN = frozenset({int, float, bool, type(None)})
_Kind = tuple[int, Callable[[Any], Iterable[Any]], list[Any]]
"""The number of a type, what reads the fields of its values, and their defaults, the last first."""


def pack_description(value: object) -> dict[str, Any]:
    """Return a description as JSON values."""
    packer = _Packer()
    with rare_garbage_collection(GC_THRESHOLD_MANY_RUNS):
        packer.item(value)
    return {"types": packer.types, "pool": packer.pool}


def replace_texts(data: Mapping[str, Any], change: Callable[[str], str]) -> dict[str, Any]:
    """Return a packed description with a change made to each of its texts."""
    pool = [change(entry) if isinstance(entry, str) else entry for entry in data["pool"]]
    return {**data, "pool": pool}


class _Packer:
    """Puts values into the pool. `_objects` knows them by their identity: all are alive."""

    def __init__(self) -> None:
        self.types: list[dict[str, Any]] = []
        self.pool: list[Any] = []
        self._kinds: dict[type, _Kind] = {}
        self._places: dict[Any, str] = {}
        self._objects: dict[int, str] = {}

    def item(self, value: Any) -> Any:
        """Return a value as it stands in a list."""
        kind = type(value)
        if kind in _PLAIN:
            return value
        if isinstance(value, str):
            return self._places.get(value) or self._added(str(value))
        if known := self._objects.get(id(value)):
            return known
        if kind is tuple or kind is list:
            number, parts = _TUPLE, value
        else:
            number, read, defaults = self._kinds.get(kind) or self._declared(kind)
            parts = list(read(value))
            for default in defaults:
                if parts[-1] != default:
                    break
                parts.pop()
        item = self.item
        entry = (number, *[part if type(part) in _PLAIN else item(part) for part in parts])
        place = self._places.get(entry) or self._added(entry)
        self._objects[id(value)] = place
        return place

    def _added(self, entry: str | tuple[Any, ...]) -> str:
        place = self._places[entry] = _in_base_36(len(self.pool))
        self.pool.append(entry if isinstance(entry, str) else list(entry))
        return place

    def _declared(self, kind: Any) -> _Kind:
        fields, defaults = kind.__match_args__, []
        read: Callable[[Any], Iterable[Any]] = partial(_read, fields)
        if issubclass(kind, Struct):
            read, defaults = astuple, [*kind.__struct_defaults__]
        items = [*map(self.item, defaults)]
        self._kinds[kind] = known = len(self.types), read, defaults[::-1]
        self.types.append({"name": kind.__name__, "fields": list(fields), "defaults": items})
        return known


def _read(fields: Iterable[str], value: object) -> list[Any]:
    return [getattr(value, field) for field in fields]


def _in_base_36(number: int) -> str:
    first, last = divmod(number, len(_DIGITS))
    return _beginning(first) + _DIGITS[last] if first else _DIGITS[last]


_beginning = lru_cache(maxsize=8)(_in_base_36)


def unpack_description(data: Mapping[str, Any], kinds: Iterable[type]) -> Any:
    """Return a packed description. A field or a type that is not among `kinds` is left out.

    Raises `ValueError`, `TypeError` or `LookupError` if the data are damaged.
    """
    known: dict[str, Any] = {kind.__name__: kind for kind in kinds}
    values: list[Any] = []

    def value(item: Any) -> Any:
        if isinstance(item, float) and item.is_integer():  # (0, 1) and (0.0, 1.0) stand only once
            return int(item)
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
