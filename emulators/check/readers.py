"""Readers of the fields of messages and the attributes of devices, for programs of other people.

A name may have an underscore before it; an accessor may be an attribute, a property or a method.
`required` and `table` raise `Missing` for what is not there. `field` and `attribute` are for what
a program may lack, and return None.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from itertools import islice
from pathlib import Path
from types import ModuleType
from typing import Any

from emulators.check.violation import Missing
from emulators.inspection.attributes import variables_of
from emulators.kernel.this_thread import in_this_thread
from emulators.trace.copies import IMMUTABLE
from emulators.trace.events import RawEnvelope, open_envelope

_DEEPEST = 6
_ADDRESSES = ("_source", "_destination")


def is_a(envelope: RawEnvelope, *names: str) -> bool:
    """Return whether a message is of a class with one of these names, or of a subclass."""
    return not class_names(envelope[4]).isdisjoint(names)


class_names: Callable[[type], frozenset[str]] = lru_cache(maxsize=64)(
    lambda kind: frozenset(base.__name__ for base in kind.__mro__)
)
"""Returns the names of a class and of its base classes."""


def field(envelope: RawEnvelope, name: str) -> Any:
    """Return the value of a message field with one of these names, or None."""
    fields = envelope[5]
    return fields[name] if name in fields else _field(envelope, name, _read)


def attribute(owner: Any, name: str) -> Any:
    """Return the value of a device attribute with one of these names, or None."""
    found = _read(owner, name)
    return _read(owner, f"_{name}") if found is None else found


def required(owner: Any, name: str) -> Any:
    """Return an attribute of a device, a message, a module or another object. Raises `Missing`."""
    known = [known for known in (name, f"_{name}") if _has(owner, known)]
    if not known:
        raise missing_in(owner, name)
    return attribute(owner, name)


def required_field(envelope: RawEnvelope, name: str) -> Any:
    """Return a field of a message. Raises `Missing`."""
    fields = envelope[5]
    return fields[name] if name in fields else _field(envelope, name, required)


def _field(envelope: RawEnvelope, name: str, read: Callable[[Any, str], Any]) -> Any:
    """Return the field with an underscore, or else what `read` finds, out of the run's reach."""
    fields = envelope[5]
    if (private := "_" + name) in fields:
        return fields[private]
    before, in_this_thread.active = in_this_thread.active, (None, None, {})
    try:
        return read(open_envelope(envelope), name)
    finally:
        in_this_thread.active = before


def missing_in(owner: Any, name: str) -> Missing:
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


def _read(owner: Any, name: str) -> Any:
    try:
        found = getattr(owner, name, None)
        return found() if callable(found) and not isinstance(found, type) else found
    except Exception:
        return None


def table(owner: Any, name: str) -> dict[Any, Any]:
    """Return a dictionary that is an attribute of a device. Raises `Missing`."""
    found = required(owner, name)
    if not isinstance(found, dict):
        raise Missing(_in_words(owner), name, f"dictionary {name}")
    return found


def parts(value: Any, depth: int = _DEEPEST) -> Iterator[Any]:
    """Return a value and all objects inside it, at any depth."""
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
        if type(part) in IMMUTABLE:  # a generator for each would take most of the time
            yield part
        else:
            yield from parts(part, depth - 1)


def carried(envelope: RawEnvelope) -> Iterator[Any]:
    """Return all values in a message, at any depth, without sender and destination."""
    values = [value for name, value in envelope[5].items() if name not in _ADDRESSES]
    return islice(parts(values, _DEEPEST + 1), 1, None)
