"""Turns the attributes of a student's data type into annotations for the visualization.

Students choose their own attributes, so only the shape of a value decides how it is drawn. A list
or dictionary of numbers, such as the entries of a counter, is one line of text. Any other
collection gets a cell for each entry, such as an element above its tag.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from typing import Any

from emulators.api.lectures import peek

Entry = tuple[object, ...]
"""One member of a collection, flattened into its numbers, strings and other simple values."""

_PROVIDED_ATTRIBUTES = ("index", "number_of_replicas")
_SETS = (set, frozenset)
_LISTS = (list, deque)
_COLLECTIONS = (*_SETS, *_LISTS, dict)
"""Tuples are missing on purpose: a tuple, such as a timestamp, is drawn as a single value."""
_MAX_DEPTH = 6
"""How deeply nested objects are followed, since they may refer to each other."""
_EMPTY_ENTRY = ("–",)


def annotate_contents(data: object, value: object) -> dict[str, Any]:
    """Return the annotations that draw the attributes of a replica's `data`.

    A collection becomes a row of cells, and any other attribute a line of text. An attribute that
    merely repeats the replica's `value`, which is already shown, is left out.
    """
    inline_attributes: dict[str, object] = {}
    cells: dict[str, object] = {}
    for name, attribute in _iter_attributes(data):
        if _repeats_value(attribute, value):
            continue
        if isinstance(attribute, _COLLECTIONS) and not _is_numeric_table(attribute):
            cells[name] = _build_cells(attribute)
        else:
            inline_attributes[name] = attribute

    texts = {}
    for name, attribute in inline_attributes.items():
        # Next to a collection, an integer most likely just numbers the tags, so it is left out.
        is_tag_counter = bool(cells) and type(attribute) is int
        if not is_tag_counter:
            texts[name] = _format_inline(attribute)
    if cells:
        return {"cells": cells, "values": texts}
    return {"values": texts}


def _repeats_value(attribute: object, value: object) -> bool:
    """Return whether an attribute is a non-empty string or set that equals the replica's value."""
    if not isinstance(attribute, (str, set, frozenset)) or not attribute:
        return False
    if attribute == value:
        return True
    # The snapshot of a set is a sorted list.
    return isinstance(value, list) and sorted(attribute, key=str) == value


def _iter_attributes(owner: object, depth: int = 0) -> Iterator[tuple[str, object]]:
    """Yield the label and the value of each attribute to draw, descending into nested objects.

    A student's object is replaced by its fields, labeled as in `clock.time`. A dictionary of
    numeric lists is replaced by its rows, labeled as in `counts[0]`.
    """
    for raw_name, attribute in peek.own_attributes(owner).items():
        is_provided = depth == 0 and raw_name in _PROVIDED_ATTRIBUTES
        if is_provided or callable(attribute):
            continue
        name = raw_name.lstrip("_")
        if _is_student_object(attribute) and depth < _MAX_DEPTH:
            fields = list(_iter_attributes(attribute, depth + 1))
            for field_name, field in fields:
                label = name if len(fields) == 1 else f"{name}.{field_name}"
                yield label, field
        elif isinstance(attribute, dict) and _has_only_numeric_lists(attribute):
            for key, numbers in attribute.items():
                yield f"{name}[{_format_inline(key)}]", numbers
        else:
            yield name, attribute


def _is_student_object(value: object) -> bool:
    """Return whether a value is an instance of a student's class, and not a collection."""
    if isinstance(value, (tuple, *_COLLECTIONS)):
        return False
    return peek.is_of_student(type(value))


def _has_only_numeric_lists(table: dict[Any, Any]) -> bool:
    """Return whether a dictionary is not empty, and each of its values is a list of numbers."""
    if not table:
        return False
    return all(isinstance(row, _LISTS) and _is_numeric_table(row) for row in table.values())


def _is_numeric_table(collection: Any) -> bool:
    """Return whether a collection is a non-empty list or dictionary with nothing but numbers."""
    if isinstance(collection, _SETS) or not collection:
        return False
    items = list(collection)
    if isinstance(collection, dict):
        items.extend(collection.values())
    return all(type(item) in (int, float) for item in items)


def _build_cells(collection: Any) -> object:
    """Return a cell for each entry of a collection.

    The cells of a list or a deque keep their order in a list. Other cells are returned as a set.
    """
    # In a set, or in a dictionary of sets, numbers serve as tags that tell equal elements apart.
    if isinstance(collection, dict):
        has_tags = all(isinstance(members, _SETS) for members in collection.values())
    else:
        has_tags = isinstance(collection, _SETS)
    cells = [_format_cell(entry, has_tags) for entry in _list_entries(collection)]
    return cells if isinstance(collection, _LISTS) else set(cells)


def _list_entries(collection: Any) -> list[Entry]:
    """Return the entries of a collection, each as a flat tuple.

    A dictionary has an entry for each member under each key. For example, `{"tea": [1, 2]}` gives
    `("tea", 1)` and `("tea", 2)`.
    """
    if not isinstance(collection, dict):
        return [_flatten(member) for member in collection]
    entries: list[Entry] = []
    for key, value in collection.items():
        if isinstance(value, _COLLECTIONS):
            members = _list_entries(value) or [_EMPTY_ENTRY]  # An empty value still shows its key.
        else:
            members = [_flatten(value)]
        entries.extend(_flatten(key) + member for member in members)
    return entries


def _flatten(value: Any, depth: int = 0) -> Entry:
    """Return the simple values inside nested tuples, lists and objects, in order.

    A set or a dictionary is not taken apart, but becomes a single string. The recursion stops at
    `_MAX_DEPTH`, since objects may refer to each other.
    """
    if isinstance(value, (set, frozenset, dict)):
        return (_format_inline(value),)
    if depth >= _MAX_DEPTH:
        return (value,)
    if _is_student_object(value):
        parts = list(peek.own_attributes(value).values())
    elif isinstance(value, (tuple, *_LISTS)):
        parts = list(value)
    else:
        return (value,)
    leaves: list[object] = []
    for part in parts:
        leaves.extend(_flatten(part, depth + 1))
    return tuple(leaves)


def _format_cell(entry: Entry, has_tag: bool) -> tuple[str, str] | str:
    """Return the text of an entry's cell, as a pair of an element and a caption if possible.

    The first string is the element, and the other parts form the caption: `("tea", 0, 1)` gives
    `("tea", "0,1")`. With `has_tag`, a caption of integers starts with "tag". An entry with no
    string, or with only one part, becomes a single line.
    """
    string_positions = [index for index, part in enumerate(entry) if isinstance(part, str)]
    if not string_positions or len(entry) == 1:
        return ",".join(map(str, entry))
    other_parts = list(entry)
    element = other_parts.pop(string_positions[0])
    caption = ",".join(map(str, other_parts))
    if has_tag and all(type(part) is int for part in other_parts):
        caption = f"tag {caption}"
    return str(element), caption


def _format_inline(value: Any) -> str:
    """Format a value on one line. Sets and dictionaries are sorted, so that all runs look alike."""
    if isinstance(value, dict):
        return ", ".join(f"{key}: {value[key]}" for key in sorted(value, key=str))
    if isinstance(value, _SETS):
        members = ", ".join(sorted(map(str, value)))
        return "{" + members + "}"
    if isinstance(value, tuple):
        parts = ", ".join(map(str, _flatten(value)))
        return f"({parts})"
    return str(value)
