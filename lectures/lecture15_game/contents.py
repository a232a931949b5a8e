"""Reads the contents of the messages and objects that a student has invented, whatever their names.

None of these functions runs the student's code. The properties call them for most messages of a
run, so they have to stay fast.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Callable, Hashable, Iterable
from enum import Enum
from functools import lru_cache, partial
from itertools import chain
from types import SimpleNamespace
from typing import Any

from emulators.api.lectures import Envelope, peek
from emulators.api.students import Device, MessageStub

MAX_PARTS = 2000
"""How many parts of a node or a message are inspected, from the outside in."""

_SERVER_FIELDS = frozenset({"_source", "_destination", "number", "answers"})
"""The fields that a server fills in when it sends a message."""
_DIGITS = re.compile(r"[0-9]{1,9}")
_PLACEHOLDER = ...
"""Takes the place of the register's value in a stamp."""

_PartReader = Callable[[Any], Iterable[object]]


def extract_numbers(message: Envelope) -> set[float] | None:
    """Return all numbers in a message, at any depth, including those within strings.

    Return None if the message is too large, or has a part that cannot be read.
    """
    numbers: set[float] = set()
    parts = _list_payload(message)
    for part in parts:  # This is a breadth-first search, so the list grows during the loop.
        if isinstance(part, (int, float)):
            numbers.add(part)
        elif isinstance(part, str):
            numbers.update(map(int, _DIGITS.findall(part)))
        elif part is not None and not isinstance(part, Enum):
            inner_parts = read_parts(part)
            if inner_parts is None or len(parts) > MAX_PARTS:
                return None
            parts.extend(inner_parts)
    return numbers


def extract_stamp(message: Envelope, value: int) -> Hashable:
    """Return the stamp of a message: a hashable copy of its contents, with `value` blanked out.

    Two messages have the same stamp if they differ only in the value that they carry. Call this
    only for a message that `extract_numbers` can read, since it has no limit on the size.
    """
    # Each real process has its own class objects, so only their names can be compared.
    stamp: list[Hashable] = [message.cls.__name__]
    parts = _list_payload(message)
    for part in parts:  # This is a breadth-first search, so the list grows during the loop.
        if part is None or isinstance(part, (int, float, str, Enum)):
            stamp.append(_PLACEHOLDER if part == value else part)
        else:
            parts.extend(read_parts(part) or ())
            # The length marks where this container's parts end, which preserves the nesting.
            stamp.append((type(part).__name__, len(parts)))
    return tuple(stamp)


def _list_payload(message: Envelope) -> list[Any]:
    """Return the values of a message's fields, except those that the server has filled in."""
    return [value for name, value in message.fields.items() if name not in _SERVER_FIELDS]


def read_parts(container: object) -> Iterable[object] | None:
    """Return the items of a collection, the attributes of a student's object, or else None."""
    cls: type = type(container)
    read = _choose_reader(cls)
    return None if read is None else read(container)


@lru_cache(maxsize=256)
def _choose_reader(cls: type) -> _PartReader | None:
    """Return the function that reads the parts of a class's objects, or None if they are opaque."""
    if issubclass(cls, dict):
        return _read_dictionary
    for collection in (list, tuple, set, frozenset, deque):
        if issubclass(cls, collection):
            return collection.__iter__  # This bypasses an override in a student's subclass.
    if issubclass(cls, Device):
        return None
    if cls is SimpleNamespace or peek.is_of_student(cls):
        ignored_names = _SERVER_FIELDS if issubclass(cls, MessageStub) else frozenset()
        return partial(_read_attributes, ignored_names=ignored_names)
    return None


def _read_dictionary(dictionary: dict[object, object]) -> Iterable[object]:
    """Return the values and then the keys of a dictionary, bypassing the methods of a subclass."""
    return chain(dict.values(dictionary), dict.keys(dictionary))


def _read_attributes(owner: object, ignored_names: frozenset[str]) -> list[object]:
    """Return the values of an object's attributes, except those with the `ignored_names`."""
    attributes = peek.own_attributes(owner)
    return [value for name, value in attributes.items() if name not in ignored_names]
