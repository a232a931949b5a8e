"""Lets a dataclass accept some of its keyword-only fields as positional arguments."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from typing import Any


def allow_positional_fields(kind: Any, names: str) -> None:
    """Let the constructor of the dataclass `kind` take some keyword-only fields by position too.

    `names` lists these fields, separated by spaces. They follow the existing positional
    parameters. Use this to place inherited fields after fields of the subclass, which a dataclass
    cannot do by itself. The class is changed in place: its ``__init__`` is replaced by a wrapper.
    """
    original_init = kind.__init__
    code = original_init.__code__
    already_positional = code.co_varnames[1 : code.co_argcount]  # without `self`
    positional_names = (*already_positional, *names.split())

    def init(self: object, *args: object, **kwargs: object) -> None:
        if len(args) > len(positional_names):
            raise TypeError(
                f"{kind.__name__}() takes at most {len(positional_names)} positional arguments"
            )
        args_by_name = dict(zip(positional_names, args, strict=False))
        original_init(self, **args_by_name, **kwargs)

    signature = _signature_with_positional(original_init, ("self", *positional_names))
    init.__signature__ = signature  # type: ignore[attr-defined]
    kind.__init__ = init


def _signature_with_positional(
    function: Callable[..., Any], names: tuple[str, ...]
) -> inspect.Signature:
    """Return the signature of a function with the named parameters first, and made positional."""
    remaining = dict(inspect.signature(function).parameters)
    positional = []
    for name in names:
        parameter = remaining.pop(name)
        positional.append(parameter.replace(kind=inspect.Parameter.POSITIONAL_OR_KEYWORD))
    return inspect.Signature([*positional, *remaining.values()])
