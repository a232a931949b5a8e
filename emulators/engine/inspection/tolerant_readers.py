"""Reads the attributes of students' devices and messages, however they chose to expose them.

A name may have a leading underscore, and it may be an attribute, a property or a method. `required`
and `table` raise `Missing` for what is not there. `attribute` is for what a program may lack, and
returns None.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from pathlib import Path
from types import MethodType, ModuleType
from typing import Any

from emulators.engine.inspection.attributes import IMMUTABLE_TYPES, variables_of
from emulators.support.base.cannot_tell import Missing

MAX_PARTS_DEPTH = 6
"""How far `parts` looks into a value."""


class_names: Callable[[type], frozenset[str]] = lru_cache(maxsize=64)(
    lambda kind: frozenset(base.__name__ for base in kind.__mro__)
)
"""Returns the names of a class and of its base classes."""


def attribute(owner: Any, name: str) -> Any:
    """Return an attribute of a student's object, or None if there is no such attribute.

    The name is looked up as for `required`.
    """
    value = read_or_call(owner, name)
    return read_or_call(owner, f"_{name}") if value is None else value


def index_of(device: Any) -> int:
    """Return the index of a device as a plain number, even if its class redefines `index`."""
    return device._id  # type: ignore[no-any-return]


def required(owner: Any, name: str) -> Any:
    """Return an attribute of a student's object or module, or raise `Missing` if there is none.

    The name is tried with and without a leading underscore. If it is a method, the method is
    called. When `Missing` is raised, the outcome is *cannot tell* for a property, and *could not
    run* for a test case.
    """
    has_public = _has_attribute(owner, name)
    has_private = _has_attribute(owner, f"_{name}")
    if not has_public and not has_private:
        raise missing_attribute_error(owner, name)
    return attribute(owner, name)


def missing_attribute_error(owner: Any, name: str) -> Missing:
    """Return the exception for an attribute that an object lacks."""
    return Missing(_describe_owner(owner), name, f"attribute {name}")


def _has_attribute(owner: Any, name: str) -> bool:
    """Like `hasattr`, but a property that raises an exception counts as present."""
    try:
        return hasattr(owner, name)
    except Exception:
        return True


def _describe_owner(owner: Any) -> str:
    if isinstance(owner, ModuleType):
        return Path(owner.__file__ or owner.__name__).name
    cls = owner if isinstance(owner, type) else type(owner)
    return cls.__name__


def read_or_call(owner: Any, name: str) -> Any:
    """Return the attribute with exactly this name, or its result if it is a method.

    Return None if it is missing or raises an exception. A method that was taken from a message, as
    in ``self._leader = message.vote``, is not called, because that would hide the missing
    parentheses. A method of any other object is called, since the owner may delegate to it.
    """
    try:
        value = getattr(owner, name, None)
        if type(value) is MethodType and value.__self__ is not owner:
            source_class: type = type(value.__self__)
            if "MessageStub" in class_names(source_class):
                return value
        return value() if callable(value) and not isinstance(value, type) else value
    except Exception:
        return None


def table(owner: Any, name: str) -> dict[Any, Any]:
    """Return an attribute as `required` does, but raise `Missing` if it is not a dictionary."""
    value = required(owner, name)
    if not isinstance(value, dict):
        raise Missing(_describe_owner(owner), name, f"dictionary {name}")
    return value


def parts(value: Any, depth: int = MAX_PARTS_DEPTH) -> Iterator[Any]:
    """Yield a value and all the values inside it, down to `depth` levels."""
    yield value
    if depth == 0 or isinstance(value, (str, bytes, int, float, type(None), type)):
        return
    if isinstance(value, dict):
        children: Iterable[Any] = [*value.keys(), *value.values()]
    elif isinstance(value, (list, tuple, set, frozenset)):
        children = value
    else:
        children = variables_of(value).values()
    for part in children:
        if type(part) in IMMUTABLE_TYPES:  # a generator for each would take most of the time
            yield part
        else:
            yield from parts(part, depth - 1)
