"""Finds the messages that a device has stored in its collections, such as a hold-back queue.

`receive_batch` needs this twice. Messages that a device collects one by one before it handles them
form a batch, and a step names the earlier messages that its device takes out of a queue.

The search never runs code of the program. It therefore reads a subclass of `list` or `dict` through
the methods of the built-in class.
"""

from __future__ import annotations

import sys
from collections import deque
from collections.abc import Iterable, Sequence
from functools import lru_cache
from itertools import islice
from typing import Any

from msgspec import Struct

from emulators.engine.inspection.attributes import (
    ENGINE_AUTHOR,
    IMMUTABLE_TYPES,
    author_of,
    variables_of,
)
from emulators.MessageStub import MessageStub

_MAX_ENTRIES = 256
"""How many entries of one collection are searched."""
_DEFAULT_BUDGET = 1024
_MAX_DEPTH = 3


class StoredMessage(Struct, frozen=True):
    """A message in a collection. `queue` is the innermost list or deque around it, or None."""

    message: MessageStub
    queue: object


def find_stored_messages(
    values: Iterable[Any], budget: int = _DEFAULT_BUDGET
) -> dict[int, StoredMessage]:
    """Return the messages in the collections among some values or their parts, keyed by `id`.

    The search is breadth-first, and stops descending after about `budget` values.
    """
    stored: dict[int, StoredMessage] = {}
    # The values come in groups: whether they lie in a collection, and the innermost queue around.
    level: list[tuple[Iterable[Any], bool, object]] = [(values, False, None)]
    for _ in range(_MAX_DEPTH + 1):
        next_level: list[tuple[Iterable[Any], bool, object]] = []
        for siblings, is_in_collection, queue in level:
            for value in siblings:
                if type(value) in IMMUTABLE_TYPES:
                    continue
                base: Any = _find_searchable_base(type(value))  # type: ignore[arg-type]
                if base is MessageStub:
                    if is_in_collection:
                        stored[id(value)] = StoredMessage(value, queue)
                elif base is not None and budget > 0:
                    parts = _list_parts(value, base)
                    budget -= len(parts)
                    inner_queue = value if base is list or base is deque else queue
                    next_level.append((parts, is_in_collection or base is not object, inner_queue))
        level = next_level
    return stored


@lru_cache(maxsize=256)
def _find_searchable_base(cls: type) -> type | None:
    """Return the base class that says how to search an instance, or None if it holds no data."""
    for base in (MessageStub, list, tuple, deque, set, dict):
        if issubclass(cls, base):
            return base
    if cls.__module__ == "builtins" or issubclass(cls, type) or author_of(cls) == ENGINE_AUTHOR:
        return None
    return object


def _list_parts(value: Any, base: Any) -> list[Any]:
    """Return the attributes of an object, or the entries of a collection up to a limit.

    Lists, deques and dicts are read from the end. The methods come from the built-in class `base`,
    because the value's own may be code of the program.
    """
    if base is object:
        return list(variables_of(value).values())
    if base is dict:
        entries = reversed(dict.values(value))
    elif base in (list, deque):
        entries = base.__reversed__(value)
    else:
        entries = base.__iter__(value)
    return list(islice(entries, _MAX_ENTRIES))


def find_dequeued_messages(entries: Sequence[StoredMessage]) -> list[int]:
    """Return the indices of those `entries` whose messages have since left their queues."""
    if not entries:
        return []
    queues = {id(entry.queue): entry.queue for entry in entries if _is_fully_searched(entry.queue)}
    remaining = find_stored_messages(queues.values(), budget=sys.maxsize)
    return [
        index
        for index, entry in enumerate(entries)
        if id(entry.queue) in queues and id(entry.message) not in remaining
    ]


def _is_fully_searched(queue: Any) -> bool:
    """Return whether a queue is so short that a message which is not found has really left it."""
    base: Any = _find_searchable_base(type(queue))  # type: ignore[arg-type]
    # Not `len(queue)`, which would run the program's code if that overrides `__len__`.
    length: int = base.__len__(queue)
    return length <= _MAX_ENTRIES
