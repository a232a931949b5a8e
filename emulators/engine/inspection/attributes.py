"""Reads and writes the attributes of an object without running any code of its class.

An object stores them in its ``__dict__`` and in the slots of its classes. Properties,
``__getattr__`` and ``__setattr__`` are never called. A returned dictionary may be the object's own
``__dict__``, and must not be changed.
"""

from __future__ import annotations

import builtins
import sys
import types
from collections.abc import Callable, Mapping
from functools import lru_cache
from inspect import getattr_static
from types import FunctionType, MemberDescriptorType, MethodType, ModuleType
from typing import Any
from weakref import WeakKeyDictionary

from emulators.support.base.source_locations import (
    is_engine_file,
    is_framework_file,
    is_library_file,
)

UNKNOWN = object()
"""Stands for a value that is missing, or that only the program's own code could compute."""

# The results of `author_of`.
PROGRAM = "program"
LECTURE_AUTHOR = "lecture"
ENGINE_AUTHOR = "engine"
LIBRARY_AUTHOR = "library"

Slots = Mapping[str, MemberDescriptorType]
"""Descriptors of slots, by the names of their attributes."""
IMMUTABLE_TYPES: frozenset[type] = frozenset({int, str, bool, float, bytes, type(None)})
"""Types whose values cannot change: they are shared instead of copied."""
FROZEN_DICT_TYPES: tuple[type[Mapping[Any, Any]], ...] = (
    (vars(builtins)["frozendict"],) if sys.version_info >= (3, 15) else ()
)
"""`frozendict`, if this Python has it. It is no subclass of `dict`."""
LAZY_IMPORT_TYPES: tuple[type, ...] = (
    (vars(types)["LazyImportType"],) if sys.version_info >= (3, 15) else ()
)
"""The type of a global that is imported lazily and has not been used yet, if this Python has it."""

Label = str | Callable[[Any], str | None]
"""A lecture's short text for the instances of a class: a template, or a function of the fields."""
LABEL_BY_CLASS: WeakKeyDictionary[type, Label] = WeakKeyDictionary()
"""The labels of the classes that runs have loaded.

A label goes with its class, so it applies wherever a value turns up, and lectures that use the same
class name do not interfere. It is not stored in the class, where the program would see it.
"""


class ValueWrapper:
    """The base of the framework's objects that stand for a value, and are shown as that value."""

    __slots__ = ("_value",)


# Bits of `type.__flags__`. A `class` statement always creates a mutable heap type.
_HEAP_TYPE_FLAG = 1 << 9
_IMMUTABLE_TYPE_FLAG = 1 << 8

_SPECIAL_SLOTS = ("__dict__", "__weakref__")
"""Entries of ``__slots__`` that do not declare an attribute."""
_raw_getattr = object.__getattribute__


# -- classes


def author_of(kind: type) -> str:
    """Return who has written the class `kind`: the program, a lecture, the engine or a library."""
    module = sys.modules.get(kind.__module__)
    file = getattr(module, "__file__", None)
    if not isinstance(file, str):  # as for a built-in module, or one that is not in `sys.modules`
        return LIBRARY_AUTHOR if kind.__module__ in sys.stdlib_module_names else PROGRAM
    if is_framework_file(file):
        return ENGINE_AUTHOR if is_engine_file(file) else LECTURE_AUTHOR
    return LIBRARY_AUTHOR if is_library_file(file) else PROGRAM


def is_written_in_python(kind: type) -> bool:
    """Return whether a class and all its bases, except `object`, are written in Python, not C."""
    for base in kind.__mro__[:-1]:
        flags = base.__flags__
        # A `class` statement always creates a mutable heap type.
        if flags & _IMMUTABLE_TYPE_FLAG or not flags & _HEAP_TYPE_FLAG:
            return False
    return True


def has_hidden_c_state(cls: type) -> bool:
    """Return whether a class is written in C and may add state that no attribute shows."""
    if not cls.__flags__ & _HEAP_TYPE_FLAG:
        return True  # a static type, which only C can define
    # An immutable heap type is written in C too. It adds state if its instances are larger.
    is_larger = cls.__basicsize__ > (cls.__base__ or object).__basicsize__
    return is_larger and bool(cls.__flags__ & _IMMUTABLE_TYPE_FLAG)


def class_attribute(cls: type, name: str) -> Any:
    """Return the unbound attribute that a class defines or inherits, or `UNKNOWN`."""
    for base in cls.__mro__:
        if name in vars(base):
            return vars(base)[name]
    return UNKNOWN


def declared_slots(cls: type) -> dict[str, str] | None:
    """Map each slot that a class itself declares to the name of its attribute.

    The two differ for a private name: Python stores ``__value`` as ``_Class__value``. Return None
    for a class without ``__slots__``.
    """
    declared = vars(cls).get("__slots__")
    if declared is None:
        return None
    names = (declared,) if isinstance(declared, str) else declared
    return {
        name: mangle_private_name(name, cls.__name__)
        for name in names
        if name not in _SPECIAL_SLOTS
    }


def mangle_private_name(name: str, class_name: str) -> str:
    """Apply Python's name mangling: within a class, ``__value`` means ``_Class__value``."""
    prefix = class_name.lstrip("_")
    is_private = name.startswith("__") and not name.endswith("__")
    return f"_{prefix}{name}" if prefix and is_private else name


@lru_cache(maxsize=256)
def slots_of(cls: type) -> Slots:
    """Return the slots of a class and its bases, in the order of their declarations."""
    slots: dict[str, MemberDescriptorType] = {}
    for base in cls.__mro__:
        for name in (declared_slots(base) or {}).values():
            slot = vars(base).get(name)
            # A subclass may hide the slot with a plain class attribute, such as a default value.
            is_hidden = not hasattr(type(class_attribute(cls, name)), "__set__")
            if isinstance(slot, MemberDescriptorType) and not is_hidden:
                slots.setdefault(name, slot)
    return slots


@lru_cache(maxsize=256)
def _slots_of_program(cls: type) -> Slots:
    """Return those slots of a class that the program or a lecture has declared."""
    program_names: set[str] = set()
    for base in cls.__mro__:
        if declared_slots(base) and author_of(base) in (PROGRAM, LECTURE_AUTHOR):
            program_names.update(vars(base))
    return {name: slot for name, slot in slots_of(cls).items() if name in program_names}


def has_slots_or_is_frozen(cls: Any) -> bool:
    """Return whether a class has ``__slots__``, or its own ``__setattr__`` as a frozen class has.

    The attributes of its instances cannot simply be written into their ``__dict__``.
    """
    return hasattr(cls, "__slots__") or cls.__setattr__ is not object.__setattr__


def clear_slot_cache() -> None:
    """Forget the cached slots of all classes. Call this after changing a class's slots."""
    slots_of.cache_clear()
    _slots_of_program.cache_clear()


# -- all attributes of an object


def attributes_of(value: Any) -> dict[str, Any]:
    """Return all attributes of an object by name, including all slots. Do not change the result."""
    cls: Any = type(value)  # `Any`, because mypy does not see that it is hashable
    return _read_attributes(value, slots_of(cls))


def variables_of(value: Any) -> dict[str, Any]:
    """Return the instance variables of an object by name, like `vars`. Do not change the result.

    Slots that the program defines are included. Slots of the framework and of libraries, such as a
    device's medium, are not.
    """
    cls: Any = type(value)  # `Any`, because mypy does not see that it is hashable
    return _read_attributes(value, _slots_of_program(cls))


def _read_attributes(value: Any, slots: Slots) -> dict[str, Any]:
    """Return the values of those `slots` that are set, followed by the object's ``__dict__``."""
    try:  # `__dictoffset__` is 0 if the instances of a class have no dictionary
        instance_dict = _raw_getattr(value, "__dict__") if type(value).__dictoffset__ else {}
    except AttributeError:  # a class written in C need not expose its dictionary
        instance_dict = {}
    if not slots:
        return instance_dict
    slot_values: dict[str, Any] = {}
    for name, slot in slots.items():
        try:
            slot_values[name] = slot.__get__(value)
        except AttributeError:  # it is not set
            continue
    return slot_values | instance_dict


def set_attributes(value: Any, fields: Mapping[str, Any]) -> None:
    """Set attributes of an object directly, in its slots or its ``__dict__``.

    Raises `AttributeError` if the object has nowhere to store one of them.
    """
    cls: Any = type(value)  # `Any`, because mypy does not see that it is hashable
    slots = slots_of(cls)
    if not slots and fields:  # a shortcut: all of them go into the dictionary
        _raw_getattr(value, "__dict__").update(fields)
        return
    for name, field_value in fields.items():
        if name in slots:
            slots[name].__set__(value, field_value)
        else:
            _raw_getattr(value, "__dict__")[name] = field_value


# -- one attribute


def get_static_attribute(owner: object, name: str) -> object:
    """Return an attribute of an object, or `UNKNOWN` if it is missing or has to be computed.

    If `owner` is a class, the attribute is returned as defined: a property object, for example.
    """
    value = UNKNOWN if owner is UNKNOWN else getattr_static(owner, name, UNKNOWN)
    cls = type(owner)
    if issubclass(cls, (type, ModuleType)) or value is not class_attribute(cls, name):
        return value

    # The value comes from the class, so it may be a descriptor. Only harmless ones are applied.
    if type(value) is FunctionType:
        return MethodType(value, owner)
    is_tuple_field = issubclass(cls, tuple) and name in getattr(cls, "_fields", ())
    if isinstance(value, MemberDescriptorType) or is_tuple_field:
        try:
            return value.__get__(owner)
        except AttributeError:
            return UNKNOWN
    return UNKNOWN if hasattr(type(value), "__get__") else value


def has_static_attribute(owner: object, name: str) -> bool:
    """Return whether an object has an attribute, without computing it."""
    return getattr_static(owner, name, UNKNOWN) is not UNKNOWN
