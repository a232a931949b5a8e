"""Finds the messages that a device has stored in its collections, such as a hold-back queue."""

from __future__ import annotations

import sys
from collections import deque
from collections.abc import Iterable, Sequence
from functools import lru_cache
from itertools import islice
from typing import Any, NamedTuple

from emulators.inspection.attributes import (
    ENGINE_AUTHOR,
    IMMUTABLE_TYPES,
    author_of,
    variables_of,
)
from emulators.MessageStub import MessageStub

_MAX_ENTRIES = 256
_MAX_SEARCHED = 1024
_MAX_DEPTH = 3


class StoredMessage(NamedTuple):
    """A message in a collection. `queue` is the innermost list or deque around it, or None."""

    message: MessageStub
    queue: object


class _Candidate(NamedTuple):
    """A value to search, whether it lies in a collection, and the innermost queue around it."""

    value: Any
    is_entry: bool = False
    queue: object = None


def stored_in(values: Iterable[Any], budget: int = _MAX_SEARCHED) -> dict[int, StoredMessage]:
    """Return the messages in collections among some values or their parts, by their identity.

    It looks at about `budget` values, in a long collection at the last, and runs no program's code.
    """
    stored: dict[int, StoredMessage] = {}
    level = [_Candidate(value) for value in values if type(value) not in IMMUTABLE_TYPES]
    for _ in range(_MAX_DEPTH + 1):
        next_level = []
        for value, is_entry, queue in level:
            base: Any = _searched_as(type(value))  # type: ignore[arg-type]
            if base is MessageStub and is_entry:
                stored[id(value)] = StoredMessage(value, queue)
            elif base not in (None, MessageStub) and budget > 0:
                parts = _parts(base, value)
                budget -= len(parts)
                has_entries = is_entry or base is not object
                inner_queue = value if base in (list, deque) else queue
                next_level += [
                    _Candidate(part, has_entries, inner_queue)
                    for part in parts
                    if type(part) not in IMMUTABLE_TYPES
                ]
        level = next_level
    return stored


def taken_out(stored: Sequence[StoredMessage]) -> list[int]:
    """Return the indices of those among some messages that have left their queues since."""
    queues = {id(entry.queue): entry.queue for entry in stored if _is_short(entry.queue)}
    remaining = stored_in(queues.values(), sys.maxsize)
    return [
        index
        for index, entry in enumerate(stored)
        if id(entry.queue) in queues and id(entry.message) not in remaining
    ]


def _is_short(queue: Any) -> bool:
    """Return whether a queue is searched completely, so that a missing message has really left."""
    base: Any = _searched_as(type(queue))  # type: ignore[arg-type]
    return bool(base.__len__(queue) <= _MAX_ENTRIES)


def _parts(base: Any, value: Any) -> list[Any]:
    if base is object:
        return list(variables_of(value).values())
    if base is dict:
        entries = reversed(dict.values(value))
    elif base in (list, deque):
        entries = base.__reversed__(value)
    else:
        entries = base.__iter__(value)
    return list(islice(entries, _MAX_ENTRIES))


@lru_cache(maxsize=256)
def _searched_as(cls: type) -> type | None:
    """Return the base class that says where the parts of a value are, or None if it is not data."""
    for base in (MessageStub, list, tuple, deque, set, dict):
        if issubclass(cls, base):
            return base
    if cls.__module__ == "builtins" or issubclass(cls, type) or author_of(cls) == ENGINE_AUTHOR:
        return None
    return object
