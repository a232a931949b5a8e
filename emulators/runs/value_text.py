"""The variables of a device as text, one line for each value."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterable, Iterator
from enum import Enum
from itertools import islice
from typing import Any

from emulators.base.errors import describe, safe_str
from emulators.Device import Device
from emulators.inspection.attributes import variables_of
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub

_DEEPEST = 3
_PLAIN = frozenset({int, float, str, bytes, bool, type(None)})
_BRACKETS: dict[type, tuple[str, str]] = {list: ("[", "]"), tuple: ("(", ")"), set: ("{", "}")}
_HIDDEN = ("_medium", "_id", "_number_of_devices", "_finished")
_ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+")
"""Where an object lies in memory: it says nothing, and is another one each time."""


def device_fields(device: object) -> dict[str, Any]:
    """Return the attributes of a device by name, without those of the framework."""
    found = variables_of(device)
    return {name: value for name, value in found.items() if name not in _HIDDEN}


def format_attributes(device: object) -> dict[str, str]:
    """Return the attributes of a device as text, by name, without those of the framework."""
    return {name: format_value(value) for name, value in device_fields(device).items()}


def format_value(value: Any, most: int = sys.maxsize) -> str:
    """Return a value as one line of text, or the exception that its ``__repr__`` raised.

    Of a collection no more items are looked at than `most` characters need.
    """
    try:
        return _ADDRESS.sub("", " ".join(_text(value, (), most).split("\n")))
    except Exception as error:
        return f"<its __repr__ raises {describe(error)}>"


def _text(value: Any, above: tuple[object, ...], most: int) -> str:
    """Return a value as text; `above` are the objects that contain it."""
    kind: Any = type(value)
    if isinstance(value, Enum):
        return f"{kind.__name__}.{value.name}"
    if kind.__repr__ is not object.__repr__:
        return _collection(value, above, most)
    if isinstance(value, MessageStub):
        return safe_str(value)
    return _fields(value, above, most)


def _collection(value: Any, above: tuple[object, ...], most: int) -> str:
    """Return a collection as text with its items; other values by their ``repr``."""
    kind = type(value)
    if (kind in _BRACKETS or kind is dict) and len(value) > most // 2:  # each has a comma, too
        value = kind(islice(value.items() if kind is dict else value, most // 2))
    if len(above) == _DEEPEST or _is_part(value, above):
        return repr(value)
    below = (*above, value)
    if kind is dict and not _is_plain(value.values()):
        items = (f"{key!r}: {_text(one, below, most)}" for key, one in value.items())
        return f"{{{_joined(items, most)}}}"
    if kind not in _BRACKETS or _is_plain(value):
        return repr(value)
    first, last = _BRACKETS[kind]
    comma = "," if kind is tuple and len(value) == 1 else ""
    return f"{first}{_joined((_text(one, below, most) for one in value), most)}{comma}{last}"


def _joined(items: Iterator[str], most: int) -> str:
    """Return items as one text; the rest of them is left out when `most` characters are there."""
    found, length = [], 0
    for item in items:
        found.append(item)
        length += len(item) + 2
        if length > most:
            break
    return ", ".join(found)


def _is_plain(values: Iterable[Any]) -> bool:
    return all(type(one) in _PLAIN for one in values)


def _is_part(value: object, above: tuple[object, ...]) -> bool:
    return any(one is value for one in above)


def _fields(value: Any, above: tuple[object, ...], most: int) -> str:
    """Return an object of the exercise as text: its class and its attributes.

    What is not of the file, lies too deep, or is a part of itself is shown by its class.
    """
    kind = type(value)
    given = kind.__module__.startswith(("emulators.", "lectures.")) or isinstance(value, Device)
    fields = variables_of(value)
    if given or not fields or len(above) == _DEEPEST or _is_part(value, above):
        return f"<{kind.__name__}>"
    own = {
        name: one
        for name, one in fields.items()
        if name not in _HIDDEN and not isinstance(one, (Device, Medium))
    }
    order = sorted(own, key=lambda name: type(own[name]) not in _PLAIN)
    parts = (f"{name}={_text(own[name], (*above, value), most)}" for name in order)
    return f"{kind.__name__}({', '.join(parts)})"
