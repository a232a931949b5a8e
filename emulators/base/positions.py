"""Arguments by position, for fields of a dataclass that are declared as keywords."""

from __future__ import annotations

import inspect
from typing import Any


def allow_positional_fields(kind: Any, names: str) -> None:
    """Let the constructor of a dataclass take some keyword-only fields by position, too.

    A dataclass puts inherited fields first. This keeps an order in which they come in between.
    """
    construct = kind.__init__
    code = construct.__code__
    order = (*code.co_varnames[1 : code.co_argcount], *names.split())

    def with_positions(self: object, *values: object, **named: object) -> None:
        if len(values) > len(order):
            raise TypeError(f"{kind.__name__}() takes at most {len(order)} positional arguments")
        construct(self, **dict(zip(order, values, strict=False)), **named)

    known = dict(inspect.signature(construct).parameters)
    first = [known.pop(name) for name in ("self", *order)]
    by_position = (given.replace(kind=given.POSITIONAL_OR_KEYWORD) for given in first)
    vars(with_positions)["__signature__"] = inspect.Signature([*by_position, *known.values()])
    kind.__init__ = with_positions
