"""Snapshots: what a value is at one time, limited in width and depth.

A snapshot is a scalar, a `Word`, or a `Collection` or `Record` of further snapshots. It stays as it
is when the program changes the value, and `value_text.format_value` accepts it in place of the
value. No code of the program runs to take one.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable, Iterator, Sequence
from enum import Enum
from typing import Any

from msgspec.structs import replace

from emulators.events.copies import all_immutable
from emulators.events.outlines import Collection, Name, Record, Word, reader_of
from emulators.inspection.attributes import IMMUTABLE_TYPES, mangle_private_name, variables_of

CONTAINERS = (dict, list, set, deque)
"""The built-in types whose values can change."""

ABSENT = Word("not there")
OPAQUE = Word("…", is_whole=False)
"""The snapshot of what is not data: a device, a medium, a function, a class or a module."""


def snapshot(value: Any, width: int = 6, depth: int = 2) -> Any:
    """Return a value as it is now, `depth` levels deep and with `width` parts on each."""
    if type(value) in IMMUTABLE_TYPES:
        return value
    taken = _take(value, width, depth)
    return OPAQUE if type(taken) is Name else taken


def _take(value: Any, width: int, depth: int) -> Any:
    """Return the snapshot of a value that is not a scalar.

    This is the tracer's hot path, so the loops test for scalars before they make a call.
    """
    kind: Any = type(value)
    if kind is tuple and len(value) <= width and all_immutable(map(type, value)):
        return Collection(tuple, value, len(value))  # even at depth 0, as it needs no copy
    outline = reader_of(kind)(value, width if depth > 0 else 0)
    depth -= 1

    if type(outline) is Collection:
        if outline.kind is dict:
            items = [
                (
                    key if type(key) in IMMUTABLE_TYPES else _take(key, width, 2),
                    item if type(item) in IMMUTABLE_TYPES else _take(item, width, depth),
                )
                for key, item in outline.items
            ]
        elif all_immutable(map(type, outline.items)):
            return outline
        else:
            items = [
                item if type(item) in IMMUTABLE_TYPES else _take(item, width, depth)
                for item in outline.items
            ]
        return Collection(outline.kind, tuple(items), outline.length, outline.label)

    if type(outline) is Record and outline.fields:
        fields = [
            (name, item if type(item) in IMMUTABLE_TYPES else _take(item, width, depth))
            for name, item in outline.fields
        ]
        return replace(outline, fields=tuple(fields))
    return outline


# -- parts of values


def part_of(value: Any, key: Hashable) -> Any:
    """Return an item or an attribute of a value, or `ABSENT`. A name may have an underscore."""
    kind = type(value)
    if issubclass(kind, dict):
        if isinstance(key, str) and not dict.__contains__(value, key):
            members = (known for known in dict.keys(value) if issubclass(type(known), Enum))
            key = next((member for member in members if member._name_ == key), key)
        return dict.get(value, key, ABSENT)
    if issubclass(kind, (set, frozenset)):
        base: Any = set if issubclass(kind, set) else frozenset
        return base.__contains__(value, key)
    if isinstance(key, int) and issubclass(kind, (list, tuple, deque)):
        base = next(base for base in (list, tuple, deque) if issubclass(kind, base))
        length = base.__len__(value)
        return base.__getitem__(value, key) if -length <= key < length else ABSENT
    if issubclass(kind, tuple) and key in (names := getattr(kind, "_fields", ())):
        return tuple.__getitem__(value, names.index(key))
    variables = variables_of(value)
    if not isinstance(key, str):
        return ABSENT
    private = (mangle_private_name(f"__{key.lstrip('_')}", base.__name__) for base in kind.__mro__)
    return next(
        (variables[name] for name in (key, f"_{key}", *private) if name in variables), ABSENT
    )


def scalars_in(taken: Any) -> Iterator[Any]:
    """Yield the integers and strings in a snapshot."""
    if type(taken) in (int, str):
        yield taken
    for part in _parts(taken):
        yield from scalars_in(part)


def is_whole(taken: Any) -> bool:
    """Return whether a snapshot has all of its value, so that equal ones are of equal values."""
    if type(taken) in IMMUTABLE_TYPES:
        return True
    if isinstance(taken, Collection) and len(taken.items) < taken.length:
        return False
    if isinstance(taken, (Word, Record)) and not taken.is_whole:
        return False
    return all(map(is_whole, _parts(taken)))


def attribute_names_in(taken: Any) -> Iterator[str]:
    """Yield the names of the attributes of all objects in a snapshot."""
    if isinstance(taken, Record):
        yield from (name for name, _ in taken.fields)
    for part in _parts(taken):
        yield from attribute_names_in(part)


def _parts(taken: Any) -> Sequence[Any]:
    if isinstance(taken, Record):
        return [item for _, item in taken.fields]
    if isinstance(taken, Collection):
        return taken.items
    return taken if isinstance(taken, tuple) else ()  # a tuple is an entry of a dictionary
