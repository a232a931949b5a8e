"""Finds the value that a node stores, whatever its attributes are called and however it is wrapped.

No value is written twice. So if an attribute holds a value that a client has written, that is taken
to be the node's copy.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from itertools import islice

from emulators.api.lectures import peek
from lectures.lecture15_game.contents import MAX_PARTS, read_parts

_SCALAR_TYPES = (int, float, str)
_MAX_LISTED_VALUES = 2


def describe_stored_value(
    node: object, written: Sequence[object], left_out: Collection[str]
) -> str:
    """Return a short text for the value that a node stores, such as "301" or "301 or 302".

    `written` holds the values that clients have written. The template's attribute `value` is
    searched for them first, and then all attributes except those named in `left_out`. If none is
    found, the text is "None", or "?" if the node is too large to search completely.
    """
    attributes = peek.own_attributes(node)
    template_value = attributes.get("value")
    if type(template_value) in _SCALAR_TYPES:
        return str(template_value)
    if text := _describe_written_values(_collect_parts([template_value]), written):
        return text

    parts = _collect_parts([value for name, value in attributes.items() if name not in left_out])
    if text := _describe_written_values(parts, written):
        return text
    is_search_complete = len(parts) < MAX_PARTS
    return "None" if is_search_complete else "?"


def _describe_written_values(parts: list[object], written_values: Sequence[object]) -> str:
    """Return a text such as "301 or 302" for the written values that are among `parts`.

    Too many values are only counted, as in "one of 5". If there is none, the text is empty.
    """
    scalars = {part for part in parts if type(part) in _SCALAR_TYPES}
    matches = [str(value) for value in written_values if value in scalars]
    if len(matches) > _MAX_LISTED_VALUES:
        return f"one of {len(matches)}"
    return " or ".join(matches)


def _collect_parts(roots: list[object]) -> list[object]:
    """Return the `roots` and all that they contain, outermost first, up to `MAX_PARTS` objects."""
    parts = roots[:MAX_PARTS]
    visited_ids = set()
    for part in parts:  # This is a breadth-first search, so the list grows during the loop.
        if type(part) in _SCALAR_TYPES or id(part) in visited_ids:
            continue
        visited_ids.add(id(part))
        inner_parts = read_parts(part)
        if inner_parts is not None:
            parts.extend(islice(inner_parts, MAX_PARTS - len(parts)))
    return parts
