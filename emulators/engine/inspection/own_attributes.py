"""Reads the attributes that a program stores in an object, without those of our base classes."""

from __future__ import annotations

import dis
from functools import lru_cache
from itertools import pairwise
from types import FunctionType
from typing import Any

from emulators.engine.inspection.attributes import LECTURE_AUTHOR, PROGRAM, author_of, variables_of


class OwnAttributes:
    """Reads the program's attributes from instances of one class, without running its code.

    Attributes that a base class of the framework or of a library sets are hidden. Of those that a
    lecture's class sets, only the private ones are hidden.
    """

    def __init__(self, kind: type) -> None:
        self._hidden: set[str] = set()
        for base in kind.__mro__[:-1]:
            author = author_of(base)
            if author == LECTURE_AUTHOR:
                assigned = _attributes_assigned_by(base)
                self._hidden.update(name for name in assigned if name.startswith("_"))
            elif author != PROGRAM:
                self._hidden.update(_attributes_assigned_by(base))

    def of(self, holder: object) -> dict[str, Any]:
        """Return the program's attributes of an object by name. Do not change the result."""
        variables = variables_of(holder)
        if self._hidden.isdisjoint(variables):
            return variables
        return {name: value for name, value in variables.items() if name not in self._hidden}


@lru_cache(maxsize=256)
def _attributes_assigned_by(cls: type) -> frozenset[str]:
    """Return the attributes that the methods of a class assign to `self`, from their bytecode."""
    names = set()
    for method in vars(cls).values():
        if not isinstance(method, FunctionType) or method.__code__.co_argcount == 0:
            continue
        self_name = method.__code__.co_varnames[0]
        for load, store in pairwise(dis.get_instructions(method)):
            if store.opname != "STORE_ATTR":
                continue
            # One instruction can load two variables. The last is the target.
            target = load.argval
            if type(target) is tuple and target:
                target = target[-1]
            if target == self_name:
                names.add(store.argval)
    return frozenset(names)
