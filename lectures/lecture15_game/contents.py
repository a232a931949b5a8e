"""Contents of the messages and objects that a student has invented, whatever their names.

No code of the student runs.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Callable, Hashable, Iterable
from enum import Enum
from functools import lru_cache
from itertools import chain
from types import SimpleNamespace
from typing import Any

from emulators.api.lectures import Envelope, peek
from emulators.api.students import Device, MessageStub

MOST_PARTS = 2000
"""Parts of a node or a message that are looked at, the outermost first."""
_GIVEN = frozenset({"_source", "_destination", "number", "answers"})
"""What a server fills in when it sends a message."""
_DIGITS = re.compile(r"[0-9]{1,9}")
Opener = Callable[[Any], Iterable[object]]


def parts_of(holder: object) -> Iterable[object] | None:
    """Return the parts of a collection or of a student's object; None for anything else."""
    opener = _opener(type(holder))
    return None if opener is None else opener(holder)


def numbers_in(message: Envelope) -> set[float] | None:
    """Return the numbers in a message, also those in texts; None if a part cannot be read."""
    numbers: set[float] = set()
    parts = _own_fields(message)
    for part in parts:  # it grows meanwhile
        if isinstance(part, (int, float)):
            numbers.add(part)
        elif isinstance(part, str):
            numbers.update(map(int, _DIGITS.findall(part)))
        elif part is not None and not isinstance(part, Enum):
            inner = parts_of(part)
            if inner is None or len(parts) > MOST_PARTS:
                return None
            parts += inner
    return numbers


def all_but(message: Envelope, value: int) -> Hashable:
    """Return all that a message says but for one value. It has to be one that can be read."""
    parts = _own_fields(message)
    rest: list[Hashable] = [message.cls.__name__]  # each real process has its own classes
    for part in parts:  # it grows meanwhile
        if part is None or isinstance(part, (int, float, str, Enum)):
            rest.append(... if part == value else part)
        else:
            parts += parts_of(part) or ()
            rest.append((type(part).__name__, len(parts)))
    return tuple(rest)


def _own_fields(message: Envelope) -> list[Any]:
    return [part for name, part in message.fields.items() if name not in _GIVEN]


def _new_opener(kind: type) -> Opener | None:
    if issubclass(kind, dict):
        return lambda table: chain(dict.values(table), dict.keys(table))
    for collection in (list, tuple, set, frozenset, deque):
        if issubclass(kind, collection):
            return collection.__iter__
    if issubclass(kind, Device) or not (kind is SimpleNamespace or peek.is_of_student(kind)):
        return None
    read, left_out = peek.own_attributes, _GIVEN if issubclass(kind, MessageStub) else ()
    return lambda holder: [part for name, part in read(holder).items() if name not in left_out]


_opener: Callable[[type], Opener | None] = lru_cache(maxsize=256)(_new_opener)
