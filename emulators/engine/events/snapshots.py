"""Snapshots: what a value is at one time, limited in width and depth.

A snapshot is a scalar, a `Word`, or a `Collection` or `Record` of further snapshots. It stays as it
is when the program changes the value, and `value_text.format_value` accepts it in place of the
value. No code of the program runs to take one.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable, Iterator, Sequence
from typing import Any

from msgspec.structs import replace

from emulators.engine.events.copies import all_immutable
from emulators.engine.events.outlines import Collection, Name, Record, Word, reader_of
from emulators.engine.inspection.attributes import (
    IMMUTABLE_TYPES,
    mangle_private_name,
    variables_of,
)

CONTAINERS = (dict, list, set, deque)
"""The built-in types whose values can change."""

_KEY_DEPTH = 2
"""How many levels of a dictionary's key a snapshot keeps, however deep the dictionary lies."""

ABSENT = Word("not there")
OPAQUE = Word("…", is_whole=False)
"""The snapshot of what is not data: a device, a medium, a function, a class or a module."""


def snapshot(value: Any, width: int = 6, depth: int = 2) -> Any:
    """Return an immutable picture of a value, which later changes to the value do not affect.

    It reaches `depth` levels into the value, and keeps the first `width` parts on each level.
    A list, set or tuple of at most `width` scalars is kept even one level further down.
    Anything that is not data, such as a function or a device, becomes `OPAQUE`.
    """
    if type(value) in IMMUTABLE_TYPES:
        return value
    result = _capture(value, width, depth)
    return OPAQUE if type(result) is Name else result


def _capture(value: Any, width: int, depth: int) -> Any:
    """Return the snapshot of a value that is not a scalar.

    This reads the value's outermost level, and replaces each part with its own snapshot. It is the
    tracer's hot path, so the loops test for scalars before they make a call.
    """
    kind: Any = type(value)
    if kind is tuple and len(value) <= width and all_immutable(map(type, value)):
        return Collection(tuple, value, len(value))  # even at depth 0, as it needs no copy
    is_tiny = (
        depth <= 0
        and kind in (list, set, frozenset)
        and len(value) <= width
        and all_immutable(map(type, value))
    )
    outline = reader_of(kind)(value, width if depth > 0 or is_tiny else 0)
    depth -= 1

    if type(outline) is Collection:
        if outline.kind is dict:
            items = [
                (
                    key if type(key) in IMMUTABLE_TYPES else _capture(key, width, _KEY_DEPTH),
                    item if type(item) in IMMUTABLE_TYPES else _capture(item, width, depth),
                )
                for key, item in outline.items
            ]
        elif all_immutable(map(type, outline.items)):
            return outline
        else:
            items = [
                item if type(item) in IMMUTABLE_TYPES else _capture(item, width, depth)
                for item in outline.items
            ]
        return Collection(outline.kind, tuple(items), outline.length, outline.label)

    if type(outline) is Record and outline.fields:
        fields = [
            (name, item if type(item) in IMMUTABLE_TYPES else _capture(item, width, depth))
            for name, item in outline.fields
        ]
        return replace(outline, fields=tuple(fields))
    return outline


# -- parts of values


def part_of(value: Any, key: Hashable) -> Any:
    """Return the part of a value that `key` selects, or `ABSENT` if there is no such part.

    The key is a dictionary key, an index, or the name of an attribute. For a set, the result is
    whether the set contains the key. The methods of the built-in types are called directly, so that
    no override in the program runs.
    """
    kind = type(value)
    if issubclass(kind, dict):
        return dict.get(value, key, ABSENT)
    if issubclass(kind, (set, frozenset)):
        base: Any = set if issubclass(kind, set) else frozenset
        return base.__contains__(value, key)
    if isinstance(key, int) and issubclass(kind, (list, tuple, deque)):
        base = next(base for base in (list, tuple, deque) if issubclass(kind, base))
        length = base.__len__(value)
        return base.__getitem__(value, key) if -length <= key < length else ABSENT
    if issubclass(kind, tuple):
        field_names: Any = getattr(kind, "_fields", ())  # Only a named tuple has any.
        if key in field_names:
            return tuple.__getitem__(value, field_names.index(key))
    return _attribute(value, key) if isinstance(key, str) else ABSENT


def _attribute(value: Any, name: str) -> Any:
    """Return the attribute `name`, `_name` or `__name` of an object, or else `ABSENT`."""
    variables = variables_of(value)
    private_name = f"__{name.lstrip('_')}"
    mangled_names = [mangle_private_name(private_name, cls.__name__) for cls in type(value).__mro__]
    for candidate in (name, f"_{name}", *mangled_names):
        if candidate in variables:
            return variables[candidate]
    return ABSENT


def scalars_in(node: Any) -> Iterator[Any]:
    """Yield the integers and strings in the snapshot `node`, at any depth."""
    if type(node) in (int, str):
        yield node
    for part in _child_nodes(node):
        yield from scalars_in(part)


def is_whole(node: Any) -> bool:
    """Return whether the snapshot `node` has captured its value completely.

    Only then do two equal snapshots prove that their values were equal.
    """
    if type(node) in IMMUTABLE_TYPES:
        return True
    if isinstance(node, Collection) and len(node.items) < node.length:
        return False
    if isinstance(node, (Word, Record)) and not node.is_whole:
        return False
    return all(map(is_whole, _child_nodes(node)))


def attribute_names_in(node: Any) -> Iterator[str]:
    """Yield the attribute names of all objects in the snapshot `node`, at any depth."""
    if isinstance(node, Record):
        yield from (name for name, _ in node.fields)
    for part in _child_nodes(node):
        yield from attribute_names_in(part)


def _child_nodes(node: Any) -> Sequence[Any]:
    if isinstance(node, Record):
        return [item for _, item in node.fields]
    if isinstance(node, Collection):
        return node.items
    return node if isinstance(node, tuple) else ()  # a tuple is an entry of a dictionary
