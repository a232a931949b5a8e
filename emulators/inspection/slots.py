"""Slots of a class: the attributes that its objects keep outside their ``__dict__``."""

from __future__ import annotations


def own_slots(cls: type) -> dict[str, str]:
    """Return the slots that a class itself declares: each name, with that of its attribute.

    Python stores a private name such as ``__value`` as ``_Class__value``.
    """
    declared = vars(cls).get("__slots__", ())
    names = (declared,) if isinstance(declared, str) else declared
    return {name: _mangled(cls, name) for name in names if name not in ("__dict__", "__weakref__")}


def slots(cls: type) -> list[str]:
    """Return the attributes that a class and its base classes keep in slots."""
    return [attribute for base in cls.__mro__ for attribute in own_slots(base).values()]


def _mangled(cls: type, name: str) -> str:
    owner = cls.__name__.lstrip("_")
    return f"_{owner}{name}" if owner and name[:2] == "__" and name[-2:] != "__" else name
