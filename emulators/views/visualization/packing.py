"""Packs the description of a run into compact JSON, in which each distinct value occurs only once.

Consecutive steps are nearly equal, so this saves most of the space. The result has two keys:

- ``types`` lists the classes, each with its name, the names of its fields, and their defaults.
  Because the names are stored, a later release can read what an earlier one has written.
- ``pool`` lists the values, and its last entry is the whole description. An entry is a string or a
  list. A list is the index of a type followed by the fields of an object, or -1 followed by the
  items of a tuple. Fields at the end are left out if they have their defaults.

Within a list, numbers, Booleans and null stand for themselves. A string is a reference: the index
of an earlier entry of the pool, in base 36. web/player/src/packing.ts reads the same format.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import islice
from typing import Any, NamedTuple

from msgspec import Struct
from msgspec.structs import astuple

from emulators.engine.simulation.garbage_collection import (
    GC_THRESHOLD_MANY_RUNS,
    rare_garbage_collection,
)

_TUPLE_TYPE_INDEX = -1
_DIGITS = "0123456789abcdefghijklmnopqrstuvwxyz"
_BASE = len(_DIGITS)
_SCALAR_TYPES = frozenset({int, float, bool, type(None)})


def pack_description(value: object) -> dict[str, Any]:
    """Pack a tree of structs, named tuples and sequences into values that JSON can store."""
    packer = _Packer()
    with rare_garbage_collection(GC_THRESHOLD_MANY_RUNS):
        packer.encode([value])
    return {"types": packer.types, "pool": packer.pool}


def replace_texts(data: Mapping[str, Any], change: Callable[[str], str]) -> dict[str, Any]:
    """Return a copy of a packed description in which `change` has been applied to every text."""
    pool = [change(entry) if isinstance(entry, str) else entry for entry in data["pool"]]
    return {**data, "pool": pool}


class _PackedType(NamedTuple):
    """What the packer needs to know about a class."""

    type_index: int
    read_fields: Callable[[Any], Iterable[Any]]
    reversed_defaults: list[Any]
    """The defaults of the fields, starting with the last field."""


class _Packer:
    """Collects the types and the pool of one description."""

    def __init__(self) -> None:
        self.types: list[dict[str, Any]] = []
        self.pool: list[Any] = []
        self._packed_types: dict[type, _PackedType] = {}
        self._unused_references = _iter_references()
        self._references_by_entry: dict[str | tuple[Any, ...], str] = {}
        self._references_by_struct: dict[Struct, str] = {}
        # The description keeps all of its objects alive, so no id is reused while it is packed.
        self._references_by_id: dict[int, str] = {}

    def encode(self, values: Iterable[Any]) -> list[Any]:
        """Return scalars as they are, and for other values their references into the pool."""
        # This is the hot path. Most values are scalars or have been seen before, and need no call.
        find = self._references_by_id.get
        return [
            value if type(value) in _SCALAR_TYPES else find(id(value)) or self._add(value)
            for value in values
        ]

    def _add(self, value: Any) -> str:
        """Add an object to the pool unless that has an equal one, and return its reference."""
        value_type = type(value)
        if value_type is tuple or value_type is list:
            reference = self._intern((_TUPLE_TYPE_INDEX, *self.encode(value)))
        elif isinstance(value, Struct):
            reference = self._add_struct(value)
        elif isinstance(value, str):
            reference = self._intern(str(value))
        else:
            reference = self._add_fields(value)
        self._references_by_id[id(value)] = reference
        return reference

    def _add_struct(self, struct: Struct) -> str:
        """Most structs equal an earlier one, which is found without taking them apart."""
        try:
            reference = self._references_by_struct.get(struct)
        except TypeError:  # It has mutable parts.
            return self._add_fields(struct)
        if reference is None:
            reference = self._add_fields(struct)
            self._references_by_struct[struct] = reference
        return reference

    def _add_fields(self, value: object) -> str:
        """Add an object as its type and its fields, without the trailing defaults."""
        packed_type = self._packed_types.get(type(value))
        if packed_type is None:
            packed_type = self._register_type(type(value))
        type_index, read_fields, reversed_defaults = packed_type
        fields = list(read_fields(value))
        for default in reversed_defaults:
            if fields[-1] != default:
                break
            fields.pop()
        return self._intern((type_index, *self.encode(fields)))

    def _intern(self, entry: str | tuple[Any, ...]) -> str:
        reference = self._references_by_entry.get(entry)
        if reference is None:
            reference = next(self._unused_references)
            self._references_by_entry[entry] = reference
            self.pool.append(entry if type(entry) is str else list(entry))
        return reference

    def _register_type(self, cls: Any) -> _PackedType:
        field_names = cls.__match_args__
        read_fields: Callable[[Any], Iterable[Any]]
        if issubclass(cls, Struct):
            read_fields = astuple
            defaults = list(cls.__struct_defaults__)
        else:
            read_fields = partial(_read_attributes, field_names)
            defaults = []
        # Encoding a default may register other types, so the index is known only afterward.
        encoded_defaults = self.encode(defaults)
        packed_type = _PackedType(len(self.types), read_fields, defaults[::-1])
        self._packed_types[cls] = packed_type
        self.types.append(
            {"name": cls.__name__, "fields": list(field_names), "defaults": encoded_defaults}
        )
        return packed_type


def _read_attributes(names: Iterable[str], value: object) -> list[Any]:
    return [getattr(value, name) for name in names]


def _iter_references() -> Iterator[str]:
    """Yield the numbers from 0 on, in base 36."""
    yield from _DIGITS
    for prefix in islice(_iter_references(), 1, None):
        for digit in _DIGITS:
            yield prefix + digit


def unpack_description(data: Mapping[str, Any], kinds: Iterable[type]) -> Any:
    """Rebuild a packed description from the classes in `kinds`.

    An object of any other class becomes None, and a field that its class does not have is ignored.
    Raises `ValueError`, `TypeError` or `LookupError` if the data are damaged.
    """
    classes_by_name = {cls.__name__: cls for cls in kinds}
    values: list[Any] = []
    for entry in data["pool"]:
        if isinstance(entry, str):
            values.append(entry)
            continue
        type_index = entry[0]
        items = entry[1:]
        if type_index == _TUPLE_TYPE_INDEX:
            values.append(tuple(_decode(item, values) for item in items))
        else:
            declaration = data["types"][type_index]
            cls = classes_by_name.get(declaration["name"])
            items_by_field = zip(declaration["fields"], items, strict=False)
            values.append(None if cls is None else _build_object(cls, items_by_field, values))
    return values[-1]


def _build_object(
    cls: Any, items_by_field: Iterable[tuple[str, Any]], earlier_values: Sequence[Any]
) -> Any:
    """Create an instance of a class from its packed fields, ignoring those that it lacks."""
    arguments = {
        name: _decode(item, earlier_values)
        for name, item in items_by_field
        if name in cls.__match_args__
    }
    return cls(**arguments)


def _decode(item: Any, earlier_values: Sequence[Any]) -> Any:
    if isinstance(item, str):
        return earlier_values[int(item, _BASE)]
    # (0, 1) and (0.0, 1.0) are equal and share an entry, so an integer may be stored as a float.
    if isinstance(item, float) and item.is_integer():
        return int(item)
    return item
