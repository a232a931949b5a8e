"""Attributes of an object, read and written without running any code of its class.

An object keeps them in its ``__dict__`` and in the slots of its classes. Properties,
``__getattr__`` and ``__setattr__`` are never called. A dictionary that is returned may be the
object's own, and must not be changed.
"""

from __future__ import annotations

import sys
from collections.abc import Mapping
from functools import lru_cache
from inspect import getattr_static
from types import FunctionType, MemberDescriptorType, MethodType, ModuleType
from typing import Any

from emulators.base.source_locations import is_engine_file, is_framework_file, is_library_file

UNKNOWN = object()
"""Stands for a value that is missing, or that only the program's own code could compute."""
PROGRAM, LECTURE_AUTHOR, ENGINE_AUTHOR, LIBRARY_AUTHOR = "program", "lecture", "engine", "library"
Slots = Mapping[str, MemberDescriptorType]
"""Descriptors of slots, by the names of their attributes."""
IMMUTABLE_TYPES: frozenset[type] = frozenset({int, str, bool, float, bytes, type(None)})
"""Types whose values cannot change: they are shared instead of copied."""
_HEAP_TYPE, _IMMUTABLE_TYPE = 1 << 9, 1 << 8
_read = object.__getattribute__


# -- classes


def author_of(kind: type) -> str:
    """Return who has written a class: the program, a lecture, the engine or a library."""
    module = sys.modules.get(kind.__module__)
    file = getattr(module, "__file__", None)
    if not isinstance(file, str):
        return LIBRARY_AUTHOR if kind.__module__ in sys.stdlib_module_names else PROGRAM
    if is_framework_file(file):
        return ENGINE_AUTHOR if is_engine_file(file) else LECTURE_AUTHOR
    return LIBRARY_AUTHOR if is_library_file(file) else PROGRAM


def is_written_in_python(kind: type) -> bool:
    """Return whether neither a class nor one of its bases is built into Python or a library."""
    flags = {base.__flags__ & (_IMMUTABLE_TYPE | _HEAP_TYPE) for base in kind.__mro__[:-1]}
    return flags <= {_HEAP_TYPE}


def has_hidden_c_state(kind: type) -> bool:
    """Return whether a class in C may add state to that of its base, which no attribute shows."""
    if not kind.__flags__ & _HEAP_TYPE:
        return True
    is_larger = kind.__basicsize__ > (kind.__base__ or object).__basicsize__
    return is_larger and bool(kind.__flags__ & _IMMUTABLE_TYPE)


def class_attribute(kind: type, name: str) -> Any:
    """Return what a class or its nearest base defines under a name, unbound; or `UNKNOWN`."""
    return next((vars(base)[name] for base in kind.__mro__ if name in vars(base)), UNKNOWN)


def declared_slots(kind: type) -> dict[str, str] | None:
    """Return the slots that a class itself declares, each with the name of its attribute.

    Python stores a private name such as ``__value`` as ``_Class__value``. None for a class without
    ``__slots__``.
    """
    declared = vars(kind).get("__slots__")
    if declared is None:
        return None
    names = (declared,) if isinstance(declared, str) else declared
    return {
        name: mangle_private_name(name, kind.__name__)
        for name in names
        if name not in _NO_ATTRIBUTES
    }


_NO_ATTRIBUTES = ("__dict__", "__weakref__")


def mangle_private_name(name: str, class_name: str) -> str:
    """Return the attribute that a name means in the body of a class."""
    owner = class_name.lstrip("_")
    return f"_{owner}{name}" if owner and name[:2] == "__" and name[-2:] != "__" else name


@lru_cache(maxsize=256)
def slots_of(cls: type) -> Slots:
    """Return the slots of a class and its bases, in the order of their declarations."""
    found: dict[str, MemberDescriptorType] = {}
    for base in cls.__mro__:
        for name in (declared_slots(base) or {}).values():
            slot = vars(base).get(name)
            is_hidden = not hasattr(type(class_attribute(cls, name)), "__set__")  # by a default
            if isinstance(slot, MemberDescriptorType) and not is_hidden:
                found.setdefault(name, slot)
    return found


@lru_cache(maxsize=256)
def _slots_of_program(kind: type) -> Slots:
    theirs = (base for base in kind.__mro__ if declared_slots(base))
    bases = [base for base in theirs if author_of(base) in (PROGRAM, LECTURE_AUTHOR)]
    every = slots_of(kind).items()
    return {name: slot for name, slot in every if any(name in vars(base) for base in bases)}


def has_slots_or_is_frozen(cls: Any) -> bool:
    """Return whether some attributes of objects cannot be written into their dictionaries: they
    are in ``__slots__``, or frozen.
    """
    return hasattr(cls, "__slots__") or cls.__setattr__ is not object.__setattr__


def clear_slot_cache() -> None:
    """Look for the slots of classes anew, because one has been replaced."""
    slots_of.cache_clear()
    _slots_of_program.cache_clear()


# -- all attributes of an object


def attributes_of(value: Any) -> dict[str, Any]:
    """Return all attributes of an object by name, including all slots. Do not change the result."""
    kind: Any = type(value)
    return _attributes(value, slots_of(kind))


def variables_of(value: Any) -> dict[str, Any]:
    """Return the instance variables of an object by name, like `vars`. Do not change the result.

    Slots that the program defines are included. Slots of the framework and of libraries, such as a
    device's medium, are not.
    """
    kind: Any = type(value)
    return _attributes(value, _slots_of_program(kind))


def _attributes(value: Any, wanted: Slots) -> dict[str, Any]:
    try:
        own = _read(value, "__dict__") if type(value).__dictoffset__ else {}
    except AttributeError:  # a class in C that does not show it
        own = {}
    if not wanted:
        return own
    held: dict[str, Any] = {}
    for name, slot in wanted.items():
        try:
            held[name] = slot.__get__(value)
        except AttributeError:  # it is not set
            continue
    return held | own


def set_attributes(value: Any, fields: Mapping[str, Any]) -> None:
    """Give an object attributes. Raises `AttributeError` for one that it has no place for."""
    kind: Any = type(value)
    places = slots_of(kind)
    if not places and fields:
        _read(value, "__dict__").update(fields)
        return
    for name, content in fields.items():
        if name in places:
            places[name].__set__(value, content)
        else:
            _read(value, "__dict__")[name] = content


# -- one attribute


def get_static_attribute(owner: object, name: str) -> object:
    """Return an attribute of an object; `UNKNOWN` if it is missing or has to be computed.

    That of a class is as the class defines it, such as a property or a function.
    """
    value = UNKNOWN if owner is UNKNOWN else getattr_static(owner, name, UNKNOWN)
    kind = type(owner)
    if issubclass(kind, (type, ModuleType)) or value is not class_attribute(kind, name):
        return value
    if type(value) is FunctionType:
        return MethodType(value, owner)
    is_field = issubclass(kind, tuple) and name in getattr(kind, "_fields", ())
    if isinstance(value, MemberDescriptorType) or is_field:
        try:
            return value.__get__(owner)
        except AttributeError:
            return UNKNOWN
    return UNKNOWN if hasattr(type(value), "__get__") else value


def has_static_attribute(owner: object, name: str) -> bool:
    """Return whether an object has an attribute, without computing it."""
    return getattr_static(owner, name, UNKNOWN) is not UNKNOWN
