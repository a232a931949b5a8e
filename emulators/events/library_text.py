"""Decides whether the `repr` of a library's object, such as a path or an array, can be shown."""

from __future__ import annotations

import gc
import re
from functools import lru_cache
from types import FunctionType, ModuleType
from typing import Any

from emulators.inspection.attributes import IMMUTABLE_TYPES, LIBRARY_AUTHOR, author_of

_MAX_INSPECTED_OBJECTS = 200
_MEMORY_ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+")


def library_repr(value: Any) -> str:
    """Return the `repr` of a library's object on one line, or an empty string if it is of no use.

    A `repr` in angle brackets describes which object it is, not its value, and differs from run to
    run. The `repr` of an object that holds one of the program's would call the program's code.
    """
    kind: Any = type(value)
    if kind.__repr__ is object.__repr__:
        return ""
    try:
        text = "" if _may_hold_program_object(value) else repr(value)
    except Exception:
        return ""
    if text.startswith("<"):
        return ""
    return " ".join(_MEMORY_ADDRESS.sub("", text).split())


def _may_hold_program_object(value: Any) -> bool:
    pending = [value]
    seen: set[int] = set()
    while pending:
        held = pending.pop()
        kind: Any = type(held)
        if kind in IMMUTABLE_TYPES or kind in (type, FunctionType, ModuleType) or id(held) in seen:
            continue
        if issubclass(kind, type) and _is_library_class(held):
            continue  # every instance of a Python class refers to that class
        seen.add(id(held))
        if not _is_library_class(kind) or len(seen) > _MAX_INSPECTED_OBJECTS:
            return True
        # NumPy does not tell the garbage collector what an array holds.
        if kind.__module__ == "numpy" and getattr(held, "dtype", None) == "object":
            return True
        pending.extend(gc.get_referents(held))
    return False


@lru_cache(maxsize=256)
def _is_library_class(kind: type) -> bool:
    return author_of(kind) == LIBRARY_AUTHOR
