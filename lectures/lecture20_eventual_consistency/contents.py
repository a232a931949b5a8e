"""Contents of a replicated object as marks: what its attributes hold, under their own names.

Only the form of a value says how it is drawn. A row of numbers is one value, such as the entries of
a counter. What lies in a set or under the keys of a dictionary is a cell for each entry, such as an
element above its tag. Beside cells a single number, which may count the tags, is left out.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from typing import Any

from emulators.api.lectures import peek

Entry = tuple[object, ...]
"""The numbers, texts and other plain values that make up an entry, in their order."""
_GIVEN = ("index", "number_of_replicas")
_SETS, _ROWS = (set, frozenset), (list, deque)
_DEEPEST = 6


def contents(data: object, value: object) -> dict[str, Any]:
    """Return the marks of an object, but for a text or a set of texts that just is its `value`."""
    values: dict[str, object] = {}
    cells: dict[str, object] = {}
    for name, held in _attributes(data):
        if isinstance(held, (str, *_SETS)) and held and _is_same(held, value):
            continue
        if isinstance(held, (*_SETS, *_ROWS, dict)) and not _is_of_numbers(held):
            has_tags = _is_of_sets(held)
            entries = [_cell(entry, has_tags) for entry in _entries(held)]
            cells[name] = entries if isinstance(held, _ROWS) else set(entries)
        else:
            values[name] = held
    texts = {
        name: _text(held) for name, held in values.items() if not cells or type(held) is not int
    }
    return {"cells": cells, "values": texts} if cells else {"values": texts}


def _is_same(held: Any, value: object) -> bool:
    return held == value or (isinstance(value, list) and sorted(held, key=str) == value)


def _attributes(holder: object, depth: int = 0) -> Iterator[tuple[str, object]]:
    """Return what an object holds, by name. Those of the program's own classes are opened."""
    for attribute, held in peek.own_attributes(holder).items():
        if (attribute in _GIVEN and not depth) or callable(held):
            continue
        name = attribute.lstrip("_")
        if _is_object(held) and depth < _DEEPEST:
            parts = [*_attributes(held, depth + 1)]
            yield from ((f"{name}.{part}" if parts[1:] else name, its) for part, its in parts)
        elif isinstance(held, dict) and held and all(map(_is_row_of_numbers, held.values())):
            yield from ((f"{name}[{_text(key)}]", row) for key, row in held.items())
        else:
            yield name, held


def _is_object(value: object) -> bool:
    is_collection = isinstance(value, (tuple, dict, *_SETS, *_ROWS))
    return not is_collection and peek.is_of_student(type(value))


def _is_row_of_numbers(value: object) -> bool:
    return isinstance(value, _ROWS) and _is_of_numbers(value)


def _is_of_numbers(held: Any) -> bool:
    """Return whether a list or a dictionary has numbers and nothing else."""
    parts = [*held, *held.values()] if isinstance(held, dict) else held
    is_table = bool(parts) and not isinstance(held, _SETS)
    return is_table and all(type(part) in (int, float) for part in parts)


def _is_of_sets(held: object) -> bool:
    """Return whether entries lie in sets, where numbers serve to tell equal elements apart."""
    if isinstance(held, dict):
        return all(isinstance(members, _SETS) for members in held.values())
    return isinstance(held, _SETS)


def _entries(held: Any) -> list[Entry]:
    """Return the entries of a collection; under a key there is one for each member."""
    if not isinstance(held, dict):
        return [*map(_flat, held)]
    found: list[Entry] = []
    for key, under in held.items():
        members = _entries(under) if isinstance(under, (*_SETS, *_ROWS, dict)) else [_flat(under)]
        found += [(*_flat(key), *member) for member in members or [("–",)]]
    return found


def _flat(value: Any, depth: int = 0) -> Entry:
    if depth < _DEEPEST and _is_object(value):
        value = tuple(peek.own_attributes(value).values())
    if depth < _DEEPEST and isinstance(value, (tuple, *_ROWS)):
        return tuple(leaf for part in value for leaf in _flat(part, depth + 1))
    return (_text(value),) if isinstance(value, (*_SETS, dict)) else (value,)


def _cell(entry: Entry, has_tag: bool) -> tuple[str, str] | str:
    """Return an entry as its first text above all the rest, if it has both."""
    place = next((at for at, part in enumerate(entry) if isinstance(part, str)), None)
    if place is None or len(entry) == 1:
        return ",".join(map(str, entry))
    rest = entry[:place] + entry[place + 1 :]
    caption = ",".join(map(str, rest))
    if has_tag and all(type(part) is int for part in rest):
        caption = f"tag {caption}"
    return str(entry[place]), caption


def _text(value: Any) -> str:
    """Return a value in a line, and the members of a set in the same order in every run."""
    if isinstance(value, dict):
        return ", ".join(f"{key}: {value[key]}" for key in sorted(value, key=str))
    if isinstance(value, _SETS):
        return f"{{{', '.join(sorted(map(str, value)))}}}"
    if isinstance(value, tuple):
        return f"({', '.join(map(str, _flat(value)))})"
    return str(value)
