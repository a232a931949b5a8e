"""Formats two values side by side, so that a report never says that 0.3 differs from 0.3.

Rounding may hide a difference, and so may the shortening of a long value.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.engine.events.labels import display_name
from emulators.engine.events.outlines import Collection, Record, outline
from emulators.engine.events.scalar_text import DEFAULT_LENGTH
from emulators.engine.events.value_text import format_value
from emulators.support.base.traversal import common_prefix_length

_MAX_COMPARED_PARTS = 10_000
_MAX_DEPTH = 16
_MAX_PART_LENGTH = 40
_POINT_ZERO = re.compile(r"\.0\b")


class _Parts(NamedTuple):
    """The parts of two values that lie at the same `path`, such as ``[3].term``."""

    path: str
    first: Any
    second: Any


def format_pair(
    first: Any, second: Any, max_length: int = DEFAULT_LENGTH, *, exact: bool = False
) -> tuple[str, str]:
    """Return a text for each of two values, such that a reader can see how the values differ.

    The texts are those of `format_value`, with rounded floats unless rounding hides the difference.
    If shortening to `max_length` hides it, the first part that differs is appended, as in ``[0, 1,
    … 100 in all] ([50] is 7)``. If no difference is found, the two texts are equal.
    """
    first_text, second_text = _format_both(first, second, max_length, exact)
    # Rounding shows 1.0000001 as 1.0, which looks equal to the integer 1.
    if _POINT_ZERO.sub("", first_text) == _POINT_ZERO.sub("", second_text):
        first_text, second_text = _format_both(first, second, max_length, exact=True)
    if first_text != second_text:
        return first_text, second_text

    text = format_value(first, max_length, exact=exact)
    for count, parts in enumerate(_walk_parts(_Parts("", first, second), _MAX_DEPTH)):
        if count == _MAX_COMPARED_PARTS:
            break
        first_part, second_part = _format_both(
            parts.first, parts.second, _MAX_PART_LENGTH, exact=True
        )
        if first_part != second_part:
            path = parts.path.lstrip(". ")
            return f"{text} ({path} is {first_part})", f"{text} ({path} is {second_part})"
    return text, text


def _format_both(first: Any, second: Any, max_length: int, exact: bool) -> tuple[str, str]:
    return format_value(first, max_length, exact=exact), format_value(
        second, max_length, exact=exact
    )


def _walk_parts(parts: _Parts, depth: int) -> Iterator[_Parts]:
    """Walk through two values in parallel, and yield their corresponding parts with the path.

    The walk is depth-first, and descends at most `depth` levels below `parts`.
    """
    if depth == 0 or parts.first is parts.second:
        return
    first = outline(parts.first, _MAX_COMPARED_PARTS)
    second = outline(parts.second, _MAX_COMPARED_PARTS)
    for step, first_part, second_part in _matching_parts(first, second):
        inner = _Parts(parts.path + step, first_part, second_part)
        yield inner
        yield from _walk_parts(inner, depth - 1)


def _matching_parts(first: Any, second: Any) -> Iterator[tuple[str, Any, Any]]:
    """Yield the corresponding parts of two outlines, as (path suffix, first part, second part).

    A path suffix reads like ``[3]`` or ``.term``. The parts of two strings are what follows their
    common prefix. Outlines of different types have no corresponding parts.
    """
    if type(first) is not type(second):
        return
    if type(first) is str and (start := common_prefix_length(first, second)):
        yield f"[{start}:]", first[start:], second[start:]
    elif type(first) is Record:
        second_fields = dict(second.fields)
        for name, value in first.fields:
            if name and name in second_fields:
                yield f".{display_name(name)}", value, second_fields[name]
    elif type(first) is Collection:
        # The members of a set are in sorted order, and an item of a dictionary is a pair.
        items = zip(first.items, second.items, strict=False)
        for index, (first_item, second_item) in enumerate(items):
            if first.kind is dict and second.kind is dict:
                (first_key, first_value), (second_key, second_value) = first_item, second_item
                yield f" key {index}", first_key, second_key
                yield f"[{format_value(first_key, _MAX_PART_LENGTH)}]", first_value, second_value
            else:
                yield f"[{index}]", first_item, second_item
