"""Comparison of two values that were loaded apart, with all that their code can reach."""

from __future__ import annotations

import dis
from collections.abc import Iterator, Mapping
from functools import lru_cache
from types import (
    CellType,
    CodeType,
    FunctionType,
    GetSetDescriptorType,
    MappingProxyType,
    MemberDescriptorType,
    MethodType,
    ModuleType,
)
from typing import Any

from emulators.inspection.attributes import attributes_of

_PLAIN = (bool, int, float, complex, str, bytes)
_UNCHANGING = (*_PLAIN, tuple, frozenset, MethodType)
"""Types for which it makes no difference whether two equal values are one object."""
_OF_PLACE = frozenset(
    {"__module__", "__firstlineno__", "__doc__", "_abc_impl"}
    | {"__builtins__", "__cached__", "__file__", "__loader__", "__path__", "__spec__"}
)
"""What Python notes for itself in a class or module, such as where it was written."""
_WAYS_AROUND = frozenset(
    {"eval", "exec", "globals", "__globals__", "__subclasses__", "f_globals", "modules"}
)
"""Python's means for code to get at what it does not name."""
_MOST_PARTS = 500_000


class _Doubt(Exception):
    """Raised for a value of which it cannot be told what it holds or reaches."""


def are_alike(first: object, second: object) -> bool:
    """Return whether two values do the same; False where that cannot be told.

    A class is compared with its bases and attributes, a function with its instructions and the
    global values that they read. Comments and the numbers of lines make no difference. An object
    that both sides share, such as a class of the framework, is not looked into.
    """
    waiting: list[tuple[Any, Any]] = [(first, second)]
    pairs, namespaces = _Pairs(), _Pairs()
    try:
        for left, right in waiting:
            if left is right or (type(left) not in _UNCHANGING and not pairs.add(left, right)):
                continue
            (label, parts), (other_label, other_parts) = _parts(left), _parts(right)
            if label != other_label or len(waiting) > _MOST_PARTS:
                return False
            if type(left) is FunctionType:  # who shares variables on one side does on the other
                namespaces.add(left.__globals__, right.__globals__)
            waiting += [(type(left), type(right)), *zip(parts, other_parts, strict=True)]
    except Exception:  # also that of a program's own `__reduce__`
        return False
    return True


class _Pairs:
    """Objects of two sides, of which each has one partner on the other side."""

    def __init__(self) -> None:
        self._of_left: dict[int, object] = {}
        self._of_right: dict[int, object] = {}

    def add(self, left: object, right: object) -> bool:
        """Return whether a pair is new. Raises `_Doubt` if one of them has another partner."""
        is_new = id(left) not in self._of_left
        if (
            self._of_left.setdefault(id(left), right) is not right
            or self._of_right.setdefault(id(right), left) is not left
        ):
            raise _Doubt
        return is_new


def _parts(value: Any) -> tuple[object, list[Any]]:
    """Return what has to be equal in the partner of a value, and the values that it holds."""
    kind = type(value)
    if kind in _PLAIN:
        return repr(value), []
    if kind in (list, tuple, set, frozenset):
        return None, [*value]
    if kind in (dict, MappingProxyType):
        is_of_class = "__firstlineno__" in value  # annotations hold it since Python 3.14
        table = _own(value) if is_of_class else value
        return None, [*table, *table.values()]
    if kind is FunctionType:
        return _of_function(value)
    if issubclass(kind, type):
        return value.__qualname__, [value.__bases__, _own(vars(value))]
    if kind is ModuleType:
        return None, [_own(vars(value))]
    if kind in (GetSetDescriptorType, MemberDescriptorType):
        return value.__name__, [value.__objclass__]
    if kind in _FIELDS:
        return None, [getattr(value, name) for name in _FIELDS[kind]]
    recipe = value.__reduce_ex__(4)  # what pickle would keep of it
    if not isinstance(recipe, tuple):
        raise _Doubt
    kept = [[*part] if isinstance(part, Iterator) else part for part in recipe]
    return None, [*kept, attributes_of(value)]


_FIELDS = {
    CellType: ("cell_contents",),
    MethodType: ("__func__", "__self__"),
    classmethod: ("__func__",),
    staticmethod: ("__func__",),
    property: ("fget", "fset", "fdel"),
}


def _own(namespace: Mapping[str, Any]) -> dict[str, Any]:
    return {name: namespace[name] for name in sorted(namespace.keys() - _OF_PLACE)}


def _of_function(function: Any) -> tuple[object, list[Any]]:
    code, names = _without_place(function.__code__)
    visible = {**function.__builtins__, **function.__globals__}
    read = {name: visible[name] for name in names if name in visible}
    held = [function.__defaults__, function.__kwdefaults__, function.__closure__, vars(function)]
    return code, [read, *held]


@lru_cache(maxsize=1024)
def _without_place(code: CodeType) -> tuple[CodeType, tuple[str, ...]]:
    """Return code without its file and lines, and the global names that it reads."""
    steps = list(dis.get_instructions(code))
    if _WAYS_AROUND.intersection(code.co_names) or any(s.opname == "IMPORT_NAME" for s in steps):
        raise _Doubt
    names = [step.argval for step in steps if step.opname.endswith(("_GLOBAL", "_GLOBALS", "NAME"))]
    constants = list(code.co_consts)
    for index, constant in enumerate(constants):
        if isinstance(constant, CodeType):
            constants[index], inner = _without_place(constant)
            names += inner
    bare = code.replace(co_consts=(*constants,), co_filename="", co_firstlineno=1, co_linetable=b"")
    return bare, (*names,)
