"""Decides whether the `repr` of a library's object, such as a path or an array, can be shown."""

from __future__ import annotations

import gc
import re
from functools import lru_cache
from types import FunctionType, ModuleType
from typing import Any

from emulators.engine.inspection.attributes import IMMUTABLE_TYPES, LIBRARY_AUTHOR, author_of

_MAX_INSPECTED_OBJECTS = 200
_MEMORY_ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+")


def library_repr(value: Any) -> str:
    """Return the `repr` of a library's object on one line, or an empty string if it is unusable.

    A `repr` in angle brackets is unusable, because it shows the object's identity, which differs
    from run to run. If the object contains an object of the program, its `repr` is not even called,
    because that would run the program's code.
    """
    cls: Any = type(value)
    if cls.__repr__ is object.__repr__:
        return ""
    try:
        text = "" if _may_hold_program_object(value) else repr(value)
    except Exception:
        return ""
    if text.startswith("<"):
        return ""
    return " ".join(_MEMORY_ADDRESS.sub("", text).split())


def _may_hold_program_object(value: Any) -> bool:
    """Return whether a library's object may refer, at any depth, to an object of the program.

    The references are those that the garbage collector knows. In case of doubt, such as when there
    are too many objects to inspect, the answer is True.
    """
    pending = [value]
    seen: set[int] = set()
    while pending:
        part = pending.pop()
        cls: Any = type(part)
        if cls in IMMUTABLE_TYPES or cls in (type, FunctionType, ModuleType) or id(part) in seen:
            continue
        if issubclass(cls, type) and _is_library_class(part):
            continue  # every instance of a Python class refers to that class
        seen.add(id(part))
        if not _is_library_class(cls) or len(seen) > _MAX_INSPECTED_OBJECTS:
            return True
        # NumPy does not tell the garbage collector what an array holds.
        if cls.__module__ == "numpy" and getattr(part, "dtype", None) == "object":
            return True
        pending.extend(gc.get_referents(part))
    return False


@lru_cache(maxsize=256)
def _is_library_class(cls: type) -> bool:
    return author_of(cls) == LIBRARY_AUTHOR
