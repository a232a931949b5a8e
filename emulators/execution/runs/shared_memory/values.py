"""Notices changes inside a value, and makes copies of it that share nothing."""

from __future__ import annotations

import ast
import copy
import functools
import itertools
from collections import deque
from enum import Enum
from random import Random
from types import FunctionType, MethodType, ModuleType, SimpleNamespace
from typing import Any

from emulators.engine.events.copies import Memo
from emulators.engine.inspection.attributes import (
    FROZEN_DICT_TYPES,
    IMMUTABLE_TYPES,
    attributes_of,
    is_written_in_python,
    set_attributes,
)
from emulators.engine.kernel.scheduler import Scheduler

_CachedFunction = type(functools.lru_cache(len))
_NOT_DATA = (type, ModuleType, FunctionType, Enum, Scheduler, Random)
"""Types whose instances are neither watched nor copied.

Copies of a `Random` would draw the same numbers on all devices, unlike those of separate processes.
"""
_INFRASTRUCTURE_MODULES = ("logging", "typing", "typing_extensions", "pathlib")
"""Modules whose objects change only to cache something."""
_PLAIN_CONTAINERS = frozenset({dict, list, set})
"""These have no attributes, unlike their subclasses."""
_SIZE_OF_OBJECT = 50
"""Looking at any other object takes about as long as comparing this many items."""


class MutableStateSnapshot:
    """The state of all mutable objects that a value consists of."""

    def __init__(self, value: Any) -> None:
        self.size = 0
        """A measure of the work of one comparison; 0 for a value that cannot change."""
        # Python compares plain containers with their copies much faster than we can.
        self._containers: list[Any] = []
        self._container_copies: list[Any] = []
        self._objects: list[Any] = []
        self._object_states: list[list[Any]] = []
        seen: set[int] = set()
        pending = [value]
        while pending:
            part = pending.pop()
            if type(part) in IMMUTABLE_TYPES or id(part) in seen:
                continue
            seen.add(id(part))
            if isinstance(part, (tuple, frozenset)):
                pending.extend(part)
                continue
            if isinstance(part, FROZEN_DICT_TYPES):
                pending += [*part.keys(), *part.values()]
                continue
            state = _capture_state(part)
            if state is not None:
                self._add(part, state)
                pending.extend(state)

    def _add(self, part: Any, state: list[Any]) -> None:
        """Store the current state of one mutable object, and add the cost of comparing it."""
        if type(part) in _PLAIN_CONTAINERS:
            self._containers.append(part)
            self._container_copies.append(part.copy())
            self.size += len(state)
        else:
            self._objects.append(part)
            self._object_states.append(state)
            self.size += len(state) + _SIZE_OF_OBJECT
        self.size += 1

    def has_changed(self) -> bool:
        """Return whether any of the objects is different now."""
        try:
            if self._containers != self._container_copies:
                return True
            if not self._objects:
                return False
            return list(map(_capture_state, self._objects)) != self._object_states
        except Exception:
            # Python skips `__eq__` for identical items. If it raises, an item was replaced.
            return True


def _capture_state(value: Any) -> list[Any] | None:
    """Return a list that describes the current state of an object, or None if it cannot change.

    Usually the list has the object's items and attributes. For counters, caches and arrays, it has
    a single summary that changes when they do.
    """
    if isinstance(value, itertools.count):
        return [repr(value)]
    if isinstance(value, _CachedFunction):
        return [value.cache_info().currsize]
    if hasattr(type(value), "tobytes"):  # an array of the standard library or of NumPy
        return [value.tobytes()]
    if isinstance(value, dict):
        state = [*dict.keys(value), *dict.values(value)]
    elif isinstance(value, (list, set, deque, bytearray)):
        state = list(value)
    elif _is_record(value):
        state = []
    else:
        return None
    if type(value) not in _PLAIN_CONTAINERS:
        attributes = attributes_of(value)
        state += [*attributes.keys(), *attributes.values()]
    return state


def _is_record(value: object) -> bool:
    """Return whether a value is data that consists of nothing but its attributes."""
    value_type = type(value)
    if _is_infrastructure(value) or value_type is object:
        return False
    return is_written_in_python(value_type) or value_type is SimpleNamespace


def _is_infrastructure(value: object) -> bool:
    """Return whether a value is code or a library's infrastructure, rather than program data."""
    if isinstance(value, _NOT_DATA):
        return True
    package = type(value).__module__.partition(".")[0]
    return package in _INFRASTRUCTURE_MODULES


def private_copy(value: Any, memo: Memo) -> Any:
    """Return a deep copy of a value. Parts that cannot be copied, such as a file, stay shared.

    `copy.deepcopy` will not do. It gives up on the whole value if one part resists, and it calls
    the program's `__new__`, with which a singleton returns the original.
    """
    if id(value) in memo:
        return memo[id(value)]
    is_immutable = type(value) in IMMUTABLE_TYPES or type(value) is object
    if is_immutable or _is_infrastructure(value):
        return value
    if type(value) in (tuple, frozenset):
        return type(value)(private_copy(item, memo) for item in value)
    if isinstance(value, MethodType):
        return MethodType(value.__func__, private_copy(value.__self__, memo))
    try:
        if _is_record(value) or isinstance(value, (dict, list, set, deque)):
            return _copy_container_or_record(value, memo)
        memo[id(value)] = _copy_library_object(value, memo)
    except Exception:  # copying may run any code of the program or of a library
        memo[id(value)] = value
    return memo[id(value)]


def _copy_container_or_record(value: Any, memo: Memo) -> Any:
    """Return a copy of a container or a record, with copies of its items and attributes."""
    is_python_class = is_written_in_python(type(value))
    duplicate: Any = object.__new__(type(value)) if is_python_class else copy.copy(value)
    memo[id(value)] = duplicate  # before the parts, which may refer back to the value
    attributes = attributes_of(value)
    if attributes:
        copies = {name: private_copy(part, memo) for name, part in attributes.items()}
        set_attributes(duplicate, copies)
    if isinstance(value, dict):
        duplicate.clear()
        for key, item in value.items():
            duplicate[private_copy(key, memo)] = private_copy(item, memo)
    elif isinstance(value, set):
        duplicate.clear()
        duplicate.update(private_copy(item, memo) for item in value)
    elif isinstance(value, (list, deque)):
        duplicate.clear()
        duplicate.extend(private_copy(item, memo) for item in value)
    return duplicate


def _copy_library_object(value: Any, memo: Memo) -> Any:
    """Return a deep copy of an object that is neither a container nor a record.

    An `itertools.count` and a function with an `lru_cache` are rebuilt by hand, because
    `copy.deepcopy` does not copy them.
    """
    if isinstance(value, itertools.count):
        # Only its `repr`, such as "count(5, 2)", shows the next value without consuming it.
        arguments = repr(value).removeprefix("count(").removesuffix(")")
        return itertools.count(*ast.literal_eval(f"[{arguments}]"))
    if isinstance(value, _CachedFunction):  # the same function, with an empty cache
        return functools.lru_cache(**value.cache_parameters())(value.__wrapped__)
    return copy.deepcopy(value, memo)


def captures_state(value: object) -> bool:
    """Return whether a value is a function that refers to a mutable object of its creator."""
    if not isinstance(value, FunctionType):
        return False
    captured = list(value.__defaults__ or ())
    for cell in value.__closure__ or ():
        try:
            captured.append(cell.cell_contents)
        except ValueError:  # the variable has no value yet
            continue
    return MutableStateSnapshot(tuple(captured)).size > 0
