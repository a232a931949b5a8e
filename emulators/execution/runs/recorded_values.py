"""The text by which a recording identifies a value in a stored violation.

A replay compares these texts with those that earlier releases have written, so they are a file
format and must not change. `Stepper.state` returns the same texts to scripts. They are never shown:
`events.value_text` formats values for users.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from enum import Enum
from itertools import islice
from typing import Any

from emulators.Device import Device
from emulators.engine.events.copies import all_immutable
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES, variables_of
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import describe, safe_str

_MAX_DEPTH = 3
_BRACKETS: dict[type, tuple[str, str]] = {list: ("[", "]"), tuple: ("(", ")"), set: ("{", "}")}
_FRAMEWORK_ATTRIBUTES = ("_medium", "_id", "_number_of_devices", "_finished")
_ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+")
"""The memory address in a `repr`, which means nothing to the user and differs from run to run."""
_SEPARATOR = ", "


def recorded_text(value: Any, most: int = sys.maxsize) -> str:
    """Return a value as one line of text, or describe the exception that its ``__repr__`` raised.

    `most` is the number of characters that matter. Items of a collection beyond that
    are skipped to save time, but the result may still be longer.
    """
    try:
        text = _format_nested(value, (), most)
        return _ADDRESS.sub("", text.replace("\n", " "))
    except Exception as error:
        return f"<its __repr__ raises {describe(error)}>"


def _format_nested(value: Any, parents: tuple[object, ...], max_length: int) -> str:
    """Format a value that lies inside `parents`, which are listed from the outermost inward."""
    cls: Any = type(value)
    if isinstance(value, Enum):
        return f"{cls.__name__}.{value.name}"
    has_custom_repr = cls.__repr__ is not object.__repr__
    if has_custom_repr:
        return _format_collection_or_repr(value, parents, max_length)
    if isinstance(value, MessageStub):
        return safe_str(value)
    return _format_object(value, parents, max_length)


def _format_collection_or_repr(value: Any, parents: tuple[object, ...], max_length: int) -> str:
    cls = type(value)
    if cls is not dict and cls not in _BRACKETS:
        return repr(value)
    max_items = max_length // len(_SEPARATOR)  # Each item takes at least a separator.
    if len(value) > max_items:
        all_items = value.items() if cls is dict else value
        value = cls(islice(all_items, max_items))
    contents = value.values() if cls is dict else value
    if _is_too_deep_or_cyclic(value, parents) or all_immutable(map(type, contents)):
        return repr(value)
    item_parents = (*parents, value)
    if cls is dict:
        entries = (
            f"{key!r}: {_format_nested(item, item_parents, max_length)}"
            for key, item in value.items()
        )
        return "{" + _join_until_full(entries, max_length) + "}"
    items = (_format_nested(item, item_parents, max_length) for item in value)
    text = _join_until_full(items, max_length)
    if cls is tuple and len(value) == 1:
        text += ","
    opening, closing = _BRACKETS[cls]
    return opening + text + closing


def _join_until_full(items: Iterator[str], max_length: int) -> str:
    included = []
    length = 0
    for item in items:
        included.append(item)
        length += len(item) + len(_SEPARATOR)
        if length > max_length:
            break
    return _SEPARATOR.join(included)


def _is_too_deep_or_cyclic(value: object, parents: tuple[object, ...]) -> bool:
    return len(parents) == _MAX_DEPTH or any(parent is value for parent in parents)


def _format_object(value: Any, parents: tuple[object, ...], max_length: int) -> str:
    """Format an object of the program as `Class(name=value, ...)`, with the scalars first.

    Only `<Class>` is shown for a device, for an object of the framework or a lecture, and for one
    that has no attributes, is nested too deeply or contains itself.
    """
    cls = type(value)
    is_provided = cls.__module__.startswith(("emulators.", "lectures."))
    is_opaque = is_provided or isinstance(value, Device)
    attributes = variables_of(value)
    if is_opaque or not attributes or _is_too_deep_or_cyclic(value, parents):
        return f"<{cls.__name__}>"
    visible_attributes = {
        name: item
        for name, item in attributes.items()
        if name not in _FRAMEWORK_ATTRIBUTES and not isinstance(item, (Device, Medium))
    }
    scalars = {
        name: item for name, item in visible_attributes.items() if type(item) in IMMUTABLE_TYPES
    }
    scalars_first = scalars | visible_attributes  # the scalars keep their positions
    item_parents = (*parents, value)
    arguments = ", ".join(
        f"{name}={_format_nested(item, item_parents, max_length)}"
        for name, item in scalars_first.items()
    )
    return f"{cls.__name__}({arguments})"
