"""Own attributes of an object: those of the program, without what our base classes keep in it."""

from __future__ import annotations

import contextlib
import dis
import sys
from collections.abc import Iterator
from functools import lru_cache
from itertools import pairwise
from types import FunctionType, MemberDescriptorType
from typing import Any

from emulators.base.errors import is_engine_file, is_framework_file, is_library_file

PROGRAM, LECTURE, ENGINE, LIBRARY = "program", "lecture", "engine", "library"


def author_of(kind: type) -> str:
    """Return who has written a class: the program, a lecture, the engine or a library."""
    module = sys.modules.get(kind.__module__)
    file = getattr(module, "__file__", None)
    if not isinstance(file, str):
        return LIBRARY if kind.__module__ in sys.stdlib_module_names else PROGRAM
    if is_framework_file(file):
        return ENGINE if is_engine_file(file) else LECTURE
    return LIBRARY if is_library_file(file) else PROGRAM


class OwnAttributes:
    """Reads the attributes of the objects of a class, without running any of its code.

    Of what a class of a lecture sets, the public attributes are the program's, too.
    """

    def __init__(self, kind: type) -> None:
        self._slots: dict[str, MemberDescriptorType] = {}
        self._hidden: set[str] = set()
        for base in reversed(kind.__mro__[:-1]):
            author = author_of(base)
            members = vars(base)
            if author in (PROGRAM, LECTURE) and "__slots__" in members:
                for name in (*members["__slots__"], *members):  # private ones have other names
                    if type(members.get(name)) is MemberDescriptorType:
                        self._slots[name] = members[name]
            if author != PROGRAM:
                names = _set_by(base)
                self._hidden |= {name for name in names if author != LECTURE or name[0] == "_"}

    def of(self, holder: object) -> dict[str, Any]:
        """Return the attributes of an object by name. The result must not be changed."""
        try:
            found: dict[str, Any] = object.__getattribute__(holder, "__dict__")
        except AttributeError:
            found = {}
        if self._slots:
            found = {**dict(self._in_slots(holder)), **found}
        if self._hidden.isdisjoint(found):
            return found
        return {name: value for name, value in found.items() if name not in self._hidden}

    def _in_slots(self, holder: object) -> Iterator[tuple[str, Any]]:
        for name, slot in self._slots.items():
            with contextlib.suppress(AttributeError):  # it is not set yet
                yield name, slot.__get__(holder)


@lru_cache(maxsize=256)
def _set_by(kind: type) -> frozenset[str]:
    """Return the attributes that the methods of a class assign to their own object."""
    names = set()
    for method in vars(kind).values():
        if isinstance(method, FunctionType) and method.__code__.co_argcount:
            own = method.__code__.co_varnames[0]
            for load, store in pairwise(dis.get_instructions(method)):
                loaded = load.argval[-1:] if type(load.argval) is tuple else (load.argval,)
                if store.opname == "STORE_ATTR" and loaded == (own,):
                    names.add(store.argval)
    return frozenset(names)
