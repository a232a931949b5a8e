"""Own attributes of an object: those of the program, without what our base classes keep in it."""

from __future__ import annotations

import dis
from functools import lru_cache
from itertools import pairwise
from types import FunctionType
from typing import Any

from emulators.inspection.attributes import LECTURE_AUTHOR, PROGRAM, author_of, variables_of


class OwnAttributes:
    """Reads the attributes of the objects of a class, without running any of its code.

    Of what a class of a lecture sets, the public attributes are the program's, too.
    """

    def __init__(self, kind: type) -> None:
        self._hidden = {
            name
            for base in kind.__mro__[:-1]
            if (author := author_of(base)) != PROGRAM
            for name in _set_by(base)
            if author != LECTURE_AUTHOR or name[0] == "_"
        }

    def of(self, holder: object) -> dict[str, Any]:
        """Return the attributes of an object by name. The result must not be changed."""
        found = variables_of(holder)
        if self._hidden.isdisjoint(found):
            return found
        return {name: value for name, value in found.items() if name not in self._hidden}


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
