"""Deep copies of messages and their values, equal to those of `copy.deepcopy` but much faster.

Immutable values are shared. Lists, dictionaries, tuples and simple objects are copied here.
Everything else goes to `copy.deepcopy` with the same memo, so cycles and shared parts are kept.

This is the hot path for every message with a mutable field. That is why loops test for immutable
types inline before they make a call.
"""

from __future__ import annotations

import copy
import copyreg
from collections import Counter
from collections.abc import Collection
from enum import Enum
from functools import lru_cache
from itertools import chain
from typing import Any

from emulators.engine.inspection.attributes import (
    IMMUTABLE_TYPES,
    attributes_of,
    is_written_in_python,
    set_attributes,
    slots_of,
)
from emulators.engine.inspection.call_spelling import BUILTIN_BY_CALLABLE
from emulators.engine.inspection.generated_messages import (
    is_pydantic_model,
    pydantic_model_fields,
    restore_pydantic_model,
)
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import StudentError, describe

all_immutable = IMMUTABLE_TYPES.issuperset
"""Return whether all types in an iterable are immutable."""
_all_tuples = frozenset({tuple}).issuperset
Memo = dict[int, Any]
"""The copies made so far, by the `id` of their originals, as in `copy.deepcopy`."""


def is_deeply_immutable(value: Any) -> bool:
    """Return whether a value has an immutable type, or is a tuple of such values at any depth."""
    cls = type(value)
    # A subclass of tuple counts only if it has no `__dict__`, where attributes could change.
    # The `__dictoffset__` of a class is 0 if its instances have none.
    is_frozen_tuple = cls is tuple or (isinstance(value, tuple) and not cls.__dictoffset__)
    if not is_frozen_tuple:
        return cls in IMMUTABLE_TYPES
    for item in value:  # a loop is faster than all()
        if type(item) not in IMMUTABLE_TYPES and not is_deeply_immutable(item):
            return False
    return True


def deep_copy(value: Any, memo: Memo) -> Any:  # noqa: C901
    """Return a copy of a value that shares nothing mutable with it.

    A container is first copied shallowly and entered in `memo`, so that cycles find the copy. Then
    its mutable items are replaced by their copies. This is the hot path, so the common types are
    handled inline.
    """
    copied = memo.get(id(value))
    if copied is not None:
        return copied
    cls: Any = type(value)

    if cls is list:
        copied = value.copy()
        memo[id(value)] = copied
        if copied and not _are_scalars_or_rows(copied):
            for index, item in enumerate(value):
                if type(item) not in IMMUTABLE_TYPES:
                    copied[index] = deep_copy(item, memo)
        return copied

    # The copy shares the keys, so they must be immutable. `all_immutable` is a fast test for
    # scalar keys, and `is_deeply_immutable` also accepts tuples.
    if (cls is dict or cls is Counter) and (
        all_immutable(map(type, value)) or all(map(is_deeply_immutable, value))
    ):
        copied = value.copy()
        memo[id(value)] = copied
        if not _are_scalars_or_rows(value.values()):
            for key, item in value.items():
                if type(item) not in IMMUTABLE_TYPES:
                    copied[key] = deep_copy(item, memo)
        return copied

    if isinstance(value, (tuple, Enum)) or cls in IMMUTABLE_TYPES:
        if isinstance(value, Enum) or is_deeply_immutable(value):
            return value
        return _copy_tuple(value, memo)

    if _state_is_in_dict(cls):
        copied = object.__new__(cls)
        memo[id(value)] = copied
        attributes = copied.__dict__
        attributes.update(value.__dict__)
        for name, item in value.__dict__.items():
            if type(item) not in IMMUTABLE_TYPES:
                attributes[name] = deep_copy(item, memo)
        return copied

    if _state_is_in_attributes(cls):
        return _copy_object(value, memo)
    return copy.deepcopy(value, memo)


def _are_scalars_or_rows(items: Collection[Any]) -> bool:
    """Return whether items are all scalars, or all tuples of scalars, which a copy can share."""
    if all_immutable(map(type, items)):
        return True
    return _all_tuples(map(type, items)) and all_immutable(map(type, chain.from_iterable(items)))


def _copy_tuple(value: Any, memo: Memo) -> Any:
    """Return a deep copy of a tuple that contains something mutable."""
    if type(value) is not tuple:  # a subclass may have attributes or its own constructor
        return copy.deepcopy(value, memo)
    items = [item if type(item) in IMMUTABLE_TYPES else deep_copy(item, memo) for item in value]
    # If the tuple is part of a cycle, copying its items has already put a copy into the memo.
    return memo.setdefault(id(value), tuple(items))


def _copy_object(value: Any, memo: Memo) -> Any:
    copied = object.__new__(type(value))
    memo[id(value)] = copied  # before the attributes are copied, so that cycles find it
    attributes = {name: deep_copy(item, memo) for name, item in attributes_of(value).items()}
    set_attributes(copied, attributes)
    return copied


_COPY_HOOKS = frozenset(
    {
        "__deepcopy__",
        "__reduce__",
        "__reduce_ex__",
        "__getstate__",
        "__setstate__",
        "__new__",
        "__getnewargs__",
        "__getnewargs_ex__",
        "__getattribute__",
    }
)
"""The methods with which a class can change how `copy.deepcopy` copies its instances."""


@lru_cache(maxsize=64)
def _state_is_in_dict(cls: type) -> bool:
    """Return whether an instance of a class can be copied by copying just its ``__dict__``."""
    has_dict = cls.__dictoffset__ != 0
    return has_dict and _state_is_in_attributes(cls) and not slots_of(cls)


@lru_cache(maxsize=64)
def _state_is_in_attributes(cls: type) -> bool:
    """Return whether an instance of a class can be copied by copying just its attributes.

    That is not so if the class is written in C, or customizes how it is copied.
    """
    if not is_written_in_python(cls) or cls in copyreg.dispatch_table:
        return False
    bases_except_object = cls.__mro__[:-1]
    return all(_COPY_HOOKS.isdisjoint(vars(base)) for base in bases_except_object)


# -- messages


def copy_message_fields(message: MessageStub) -> dict[str, Any]:
    """Return a deep copy of the attributes of a message, including its slots.

    Raises a `StudentError` that names the attribute if one cannot be copied.
    """
    return copy_fields(message_fields(message))


def message_fields(message: MessageStub) -> dict[str, Any]:
    """Return the attributes of a message, including its slots, in a new dictionary."""
    if is_pydantic_model(type(message)):
        return pydantic_model_fields(message)
    return attributes_of(message).copy()


def copy_fields(fields: dict[str, Any]) -> dict[str, Any]:
    """Return a deep copy of a message's fields. Fields that share an object also share its copy.

    Raises a `StudentError` that names the field if one cannot be copied.
    """
    memo: Memo = {}
    copied = fields.copy()
    try:  # around the whole loop, because this is the hot path
        for name, value in fields.items():
            cls = type(value)
            if cls in IMMUTABLE_TYPES:
                continue
            if cls is set and id(value) not in memo and all_immutable(map(type, value)):
                # Recordings depend on the iteration order that `set.copy` gives.
                copied_set = value.copy()
                copied[name] = copied_set
                memo[id(value)] = copied_set
            elif cls in BUILTIN_BY_CALLABLE:
                # A program may write `self.index()`, so such values are callable subclasses of int
                # or list. They are sent as the built-in type.
                copied[name] = BUILTIN_BY_CALLABLE[cls](value)
            else:
                copied[name] = deep_copy(value, memo)
    except StudentError:
        raise
    except Exception as error:  # `name` and `value` are those of the field that has failed
        raise _uncopyable_field_error(name, value, error) from error
    return copied


def _uncopyable_field_error(name: str, value: Any, error: Exception) -> StudentError:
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
    """Set the attributes of a message that was created without its constructor."""
    if is_pydantic_model(type(message)):
        restore_pydantic_model(message, fields)
    else:
        set_attributes(message, fields)
