"""Copies of messages and of the values in them: as `copy.deepcopy` makes them, but much faster.

What cannot change is shared. Lists, dictionaries, tuples and simple objects are copied here, and
all else by `copy.deepcopy`, with the same memo: so cycles and shared parts come out the same.
"""

from __future__ import annotations

import copy
import copyreg
from enum import Enum
from functools import lru_cache
from typing import Any

from emulators.base.errors import StudentError, describe
from emulators.inspection.attributes import (
    IMMUTABLE_TYPES,
    attributes_of,
    is_written_in_python,
    set_attributes,
    slots_of,
)
from emulators.inspection.generated_messages import (
    is_pydantic_model,
    pydantic_model_fields,
    restore_pydantic_model,
)
from emulators.inspection.legacy_syntax import BUILTIN_BY_LEGACY_TYPE
from emulators.MessageStub import MessageStub

all_immutable = IMMUTABLE_TYPES.issuperset
Memo = dict[int, Any]
"""The copies that were made so far, by the `id` of their originals."""


def is_deeply_immutable(value: Any) -> bool:
    """Return whether a value cannot change: it is a number, a text, or tuples of these."""
    kind = type(value)
    if kind is not tuple and (not isinstance(value, tuple) or kind.__dictoffset__):
        return kind in IMMUTABLE_TYPES
    for item in value:  # a loop is faster than all()
        if type(item) not in IMMUTABLE_TYPES and not is_deeply_immutable(item):
            return False
    return True


def deep_copy(value: Any, memo: Memo) -> Any:
    """Return a copy of a value that shares nothing with it which can change."""
    kind: Any = type(value)
    made = memo.get(id(value))
    if made is not None:
        return made
    if kind is list:
        made = memo[id(value)] = value.copy()
        if made and not all_immutable(map(type, made)):
            for place, item in enumerate(value):
                made[place] = item if type(item) in IMMUTABLE_TYPES else deep_copy(item, memo)
        return made
    if kind is dict and (all_immutable(map(type, value)) or all(map(is_deeply_immutable, value))):
        made = table = memo[id(value)] = value.copy()
    elif isinstance(value, (tuple, Enum)) or kind in IMMUTABLE_TYPES:
        return (
            value if isinstance(value, Enum) or is_deeply_immutable(value) else _tuple(value, memo)
        )
    elif _is_simple(kind):
        made = memo[id(value)] = object.__new__(kind)
        table, value = made.__dict__, value.__dict__
        table.update(value)
    else:
        return _object(value, memo) if _is_plain(kind) else copy.deepcopy(value, memo)
    for key, item in value.items():
        if type(item) not in IMMUTABLE_TYPES:
            table[key] = deep_copy(item, memo)
    return made


def _tuple(value: Any, memo: Memo) -> Any:
    if type(value) is not tuple:
        return copy.deepcopy(value, memo)
    items = [item if type(item) in IMMUTABLE_TYPES else deep_copy(item, memo) for item in value]
    return memo.setdefault(id(value), tuple(items))  # it may be a part of itself


def _object(value: Any, memo: Memo) -> Any:
    made = memo[id(value)] = object.__new__(type(value))
    parts = attributes_of(value).items()
    set_attributes(made, {name: deep_copy(part, memo) for name, part in parts})
    return made


_PROTOCOL = frozenset(
    {
        *("__deepcopy__", "__reduce__", "__reduce_ex__", "__getstate__", "__setstate__", "__new__"),
        *("__getnewargs__", "__getnewargs_ex__", "__getattribute__"),
    }
)
"""What changes the way in which the objects of a class are copied."""


@lru_cache(maxsize=64)
def _is_simple(kind: type) -> bool:
    """Return whether the objects of a class are nothing but their ``__dict__``."""
    return bool(kind.__dictoffset__) and _is_plain(kind) and not slots_of(kind)


@lru_cache(maxsize=64)
def _is_plain(kind: type) -> bool:
    """Return whether the objects of a class are nothing but their attributes."""
    return (
        is_written_in_python(kind)
        and kind not in copyreg.dispatch_table
        and all(_PROTOCOL.isdisjoint(vars(base)) for base in kind.__mro__[:-1])
    )


# -- messages


def copy_message_fields(message: MessageStub) -> dict[str, Any]:
    """Return a deep copy of the attributes of a message, slots included.

    Raises `StudentError` that names the attribute which cannot be copied.
    """
    return copy_fields(message_fields(message))


def message_fields(message: MessageStub) -> dict[str, Any]:
    """Return the attributes of a message, slots included, in a new dictionary."""
    return (
        pydantic_model_fields(message)
        if is_pydantic_model(type(message))
        else attributes_of(message).copy()
    )


def copy_fields(fields: dict[str, Any]) -> dict[str, Any]:
    """Return a deep copy of fields; two that refer to the same object share its copy."""
    memo: Memo = {}
    copied = fields.copy()
    try:
        for name, value in fields.items():
            kind = type(value)
            if kind in IMMUTABLE_TYPES:
                continue
            if kind is set and id(value) not in memo and all_immutable(map(type, value)):
                copied[name] = memo[id(value)] = value.copy()  # recordings rest on its order
            elif kind in BUILTIN_BY_LEGACY_TYPE:
                copied[name] = BUILTIN_BY_LEGACY_TYPE[kind](value)
            else:
                copied[name] = deep_copy(value, memo)
    except StudentError:
        raise
    except Exception as error:
        raise _not_copied(name, value, error) from error
    return copied


def _not_copied(name: str, value: Any, error: Exception) -> StudentError:
    if isinstance(error, RecursionError):
        return StudentError(
            f"the message cannot be copied: its field {name!r} is nested too deeply",
            "send a long linked structure as a list",
        )
    return StudentError(
        f"the message cannot be copied: its field {name!r} holds a {type(value).__name__} "
        f"({describe(error)})",
        "send only data: numbers, strings, lists, dictionaries, other plain objects",
    )


def restore_fields(message: MessageStub, fields: dict[str, Any]) -> None:
    """Give a new message its attributes."""
    (restore_pydantic_model if is_pydantic_model(type(message)) else set_attributes)(
        message, fields
    )
