"""Readers of the attributes of devices and messages, for programs of other people.

A name may have an underscore before it; an accessor may be an attribute, a property or a method.
`required` and `table` raise `Missing` for what is not there. `attribute` is for what a program
may lack, and returns None.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from pathlib import Path
from types import ModuleType
from typing import Any

from emulators.base.cannot_tell import Missing
from emulators.inspection.attributes import IMMUTABLE_TYPES, variables_of

MAX_PARTS_DEPTH = 6
"""How far `parts` looks into a value."""


class_names: Callable[[type], frozenset[str]] = lru_cache(maxsize=64)(
    lambda kind: frozenset(base.__name__ for base in kind.__mro__)
)
"""Returns the names of a class and of its base classes."""


def attribute(owner: Any, name: str) -> Any:
    """Return an attribute of a student's object, or None if there is no such attribute.

    The name is tried with and without a leading underscore. If it is a method, the method is
    called.
    """
    found = read_or_call(owner, name)
    return read_or_call(owner, f"_{name}") if found is None else found


def index_of(device: Any) -> int:
    """Return the index of a device as a plain number, even if its class redefines `index`."""
    return device._id  # type: ignore[no-any-return]


def required(owner: Any, name: str) -> Any:
    """Return an attribute of a student's object or module, or raise `Missing` if there is none.

    The name is tried with and without a leading underscore. If it is a method, the method is
    called. When `Missing` is raised, the outcome is *cannot tell* for a property, and *could not
    run* for a test case.
    """
    known = [known for known in (name, f"_{name}") if _has(owner, known)]
    if not known:
        raise missing_attribute_error(owner, name)
    return attribute(owner, name)


def missing_attribute_error(owner: Any, name: str) -> Missing:
    """Return the exception for an attribute that an object lacks."""
    return Missing(_in_words(owner), name, f"attribute {name}")


def _has(owner: Any, name: str) -> bool:
    try:
        return hasattr(owner, name)
    except Exception:  # a property that fails is there
        return True


def _in_words(owner: Any) -> str:
    """Return what to call an object: a module or a class by its name, others by their class."""
    if isinstance(owner, ModuleType):
        return Path(owner.__file__ or owner.__name__).name
    return (owner if isinstance(owner, type) else type(owner)).__name__


def has_flag(owner: Any, words: str, value: bool = True) -> bool:
    """Return whether an attribute named by one of `words`, as ``is_down``, has this value."""
    flags = (name for name, found in variables_of(owner).items() if found is value)
    return any(name.lower().replace("_", "").removeprefix("is") in words.split() for name in flags)


def read_or_call(owner: Any, name: str) -> Any:
    """Return the attribute, or the result of the method, with exactly this name; else None."""
    try:
        found = getattr(owner, name, None)
        return found() if callable(found) and not isinstance(found, type) else found
    except Exception:
        return None


def table(owner: Any, name: str) -> dict[Any, Any]:
    """Return an attribute as `required` does, but raise `Missing` if it is not a dictionary."""
    found = required(owner, name)
    if not isinstance(found, dict):
        raise Missing(_in_words(owner), name, f"dictionary {name}")
    return found


def parts(value: Any, depth: int = MAX_PARTS_DEPTH) -> Iterator[Any]:
    """Yield a value and all the values inside it, down to `depth` levels."""
    yield value
    if depth == 0 or isinstance(value, (str, bytes, int, float, type(None), type)):
        return
    if isinstance(value, dict):
        held: Iterable[Any] = [*value.keys(), *value.values()]
    elif isinstance(value, (list, tuple, set, frozenset)):
        held = value
    else:
        held = variables_of(value).values()
    for part in held:
        if type(part) in IMMUTABLE_TYPES:  # a generator for each would take most of the time
            yield part
        else:
            yield from parts(part, depth - 1)
