"""Notices changes inside a value, and makes copies of it that share nothing."""

from __future__ import annotations

import ast
import copy
import functools
import itertools
from collections import deque
from enum import Enum
from random import Random
from types import FunctionType, ModuleType
from typing import Any

from emulators.inspection.attributes import IMMUTABLE, attributes_of, is_written_in_python
from emulators.kernel.scheduler import Scheduler
from emulators.trace.copies import Memo

_CachedFunction = type(functools.lru_cache(len))
_NOT_DATA = (type, ModuleType, FunctionType, Enum, Scheduler, Random)
"""A generator of random numbers is among these: copies would draw the same numbers on all devices,
which generators in separate processes do not."""
_MACHINERY = ("logging", "typing", "typing_extensions", "pathlib")
"""Modules whose objects change only to cache something."""


class Snapshot:
    """The state of all mutable objects that a value consists of."""

    def __init__(self, value: Any) -> None:
        self._objects: list[Any] = []
        self._states: list[Any] = []
        seen: set[int] = set()
        pending = [value]
        while pending:
            part = pending.pop()
            if type(part) in IMMUTABLE or id(part) in seen:
                continue
            seen.add(id(part))
            if isinstance(part, (tuple, frozenset)):
                pending.extend(part)
            elif (state := _state_of(part)) is not None:
                self._objects.append(part)
                self._states.append(state)
                pending.extend(state.values() if isinstance(state, dict) else state)
        self.size = sum(len(state) + 1 for state in self._states)
        """A measure of the work of one comparison; 0 for a value that cannot change."""

    def has_changed(self) -> bool:
        """Return whether any of the objects is different now."""
        try:
            return list(map(_state_of, self._objects)) != self._states
        except Exception:  # only an item that was replaced gets its own `__eq__` called
            return True


def _state_of(value: Any) -> list[Any] | dict[Any, Any] | None:
    """Return a shallow copy of what may change in an object, or None if nothing can."""
    if isinstance(value, dict):
        return dict(value)
    if isinstance(value, (list, set, deque, bytearray)):
        return list(value)
    if isinstance(value, itertools.count):
        return [repr(value)]
    if isinstance(value, _CachedFunction):
        return [value.cache_info().currsize]
    kind = type(value)
    if isinstance(value, _NOT_DATA) or kind.__module__.partition(".")[0] in _MACHINERY:
        return None
    if is_written_in_python(kind) or kind.__name__ == "SimpleNamespace":
        return dict(attributes_of(value))
    return None


def private_copy(value: Any, memo: Memo) -> Any:
    """Return a deep copy of a value, or the value itself if Python cannot copy it."""
    if isinstance(value, itertools.count):  # Python 3.14 no longer copies these
        arguments = repr(value).removeprefix("count(").removesuffix(")")
        return itertools.count(*ast.literal_eval(f"[{arguments}]"))
    if isinstance(value, _CachedFunction):
        return functools.lru_cache(**value.cache_parameters())(value.__wrapped__)
    try:
        return copy.deepcopy(value, memo)
    except (TypeError, copy.Error, RecursionError):
        return value


def captures_state(value: object) -> bool:
    """Return whether a value is a function that refers to a mutable object of its creator."""
    if not isinstance(value, FunctionType):
        return False
    captured = list(value.__defaults__ or ())
    for cell in value.__closure__ or ():
        try:
            captured.append(cell.cell_contents)
        except ValueError:
            continue
    return Snapshot(tuple(captured)).size > 0
