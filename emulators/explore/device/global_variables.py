"""Shared variables of a program: module globals and class variables, through which devices
communicate without messages.

In a run all devices see the same module. A device that runs alone has to find there what the others
have left. So variables with plain values are saved and restored as a part of the state, and those
that still hold what the file gave them. A list, a dictionary or an object that devices change
cannot be restored; it is reported.
"""

from __future__ import annotations

import builtins
import copyreg
import dis
import enum
import functools
import re
from collections.abc import Hashable, Iterable, Iterator
from operator import is_
from random import Random
from types import BuiltinFunctionType, CodeType, FunctionType, ModuleType
from typing import Any

from emulators.explore.device.code_analysis import NotComparable
from emulators.explore.device.fingerprint import Fingerprint, fingerprint, is_logging_class
from emulators.explore.transition import SearchInconclusive
from emulators.inspection.attributes import IMMUTABLE_TYPES
from emulators.inspection.generated_messages import complete_message_classes


class UnsupportedSharing(SearchInconclusive):
    """Raised if devices share a variable that a search cannot restore; the text says which."""

    def __str__(self) -> str:
        return f"devices share {self.args[0]}"


_HARMLESS = (
    *(type, ModuleType, FunctionType, BuiltinFunctionType, staticmethod, classmethod, property),
    *(functools._lru_cache_wrapper, functools.cached_property, enum.Enum, re.Pattern),
    *(type(list[int]), type(int | str)),
)
"""Types of values that devices do not change."""


class SharedVariableStore:
    """Global and class variables that all devices share; numbers stand for their values.

    `number` is that of the present content, 0 that of the initial one. `is_device_running` says whether a
    device is running at the moment.
    """

    is_device_running = False

    def __init__(self, modules: Iterable[ModuleType]) -> None:
        modules = list(modules)
        complete_message_classes()  # as their first messages would
        self._holders: list[Any] = [*modules, *_classes(modules)]
        for holder in self._holders:
            if isinstance(holder, type):  # as the first copy of an object would
                copyreg._slotnames(holder)  # type: ignore[attr-defined]
        assigned = set().union(*(_assigned_names(module) for module in modules), set())
        self.not_comparable: list[str] = []
        self._variables: list[tuple[Any, str]] = []
        self._objects: list[tuple[str, Any, Fingerprint]] = []
        for holder in self._holders:
            for name, value in list(vars(holder).items()):
                self._classify(holder, name, value, assigned)
        if self.not_comparable:
            names = ", ".join(self.not_comparable)
            raise UnsupportedSharing(f"{names}, which cannot be inspected")
        self._sizes = [len(vars(holder)) for holder in self._holders]
        self._initial = [vars(holder)[name] for holder, name in self._variables]
        self._numbers: dict[tuple[Any, ...], int] = {}
        self._contents: list[tuple[Any, ...]] = []
        self.current_number = 0
        self.current_number = self.capture()

    def _classify(self, holder: Any, name: str, value: Any, assigned: set[str]) -> None:
        """Decide whether a variable is saved and restored in a search, or must never change."""
        if name.startswith("__") and name.endswith("__"):
            return
        if name in assigned:
            self._variables.append((holder, name))
        if isinstance(value, ModuleType) and isinstance(vars(value).get("_inst"), Random):
            value = value._inst  # the generator behind ``random``, which has a state after `seed`
        if (
            type(value) in IMMUTABLE_TYPES
            or isinstance(value, _HARMLESS)
            or is_logging_class(type(value))
        ):
            return
        where = f"{holder.__name__}.{name}"
        try:
            self._objects.append((where, value, fingerprint(value, ())))
        except NotComparable:
            is_empty = type(value).__basicsize__ == object.__basicsize__  # as a sentinel is
            if not (is_empty or hasattr(type(value), "__get__") or _is_typing(value)):
                self.not_comparable.append(where)

    def capture(self) -> int:
        """Return the number that stands for the present values of all shared variables.

        Raises `UnsupportedSharing` where devices have changed a value that cannot be restored.
        """
        if [len(vars(holder)) for holder in self._holders] != self._sizes:
            raise UnsupportedSharing("a class or module gets new variables while devices run")
        for where, value, before in self._objects:
            if fingerprint(value, ()) != before:
                raise UnsupportedSharing(f"{where}, which devices change")
        content = tuple([vars(holder)[name] for holder, name in self._variables])
        if self._contents and all(map(is_, content, self._contents[self.current_number])):
            return self.current_number
        return self._number_of(content)

    def _number_of(self, content: tuple[Any, ...]) -> int:
        key = tuple(map(_key, self._variables, content, self._initial))
        number = self._numbers.setdefault(key, len(self._contents))
        if number == len(self._contents):
            self._contents.append(content)
        self.current_number = number
        return number

    def restore(self, number: int) -> None:
        """Set the shared variables to the values that a number stands for."""
        if number != self.current_number:
            self.current_number = number
            for (holder, name), value in zip(self._variables, self._contents[number], strict=True):
                if vars(holder)[name] is not value:
                    setattr(holder, name, value)

    def variable_names(self) -> set[str]:
        """Return the names of the variables that devices may assign to."""
        return {name for _, name in self._variables}


def _key(variable: tuple[Any, str], value: Any, initial: Any) -> Hashable:
    """Return what stands for the value of a variable in a state. Raises `UnsupportedSharing`.

    The initial value may be anything, because a change inside it is noticed.
    """
    if _can_be_kept(value):
        return type(value), value
    if value is initial:
        return None
    holder, name = variable
    raise UnsupportedSharing(f"{holder.__name__}.{name}, which holds {value!r:.60}")


def _can_be_kept(value: Any) -> bool:
    if isinstance(value, (tuple, frozenset)):
        return all(map(_can_be_kept, value))
    return type(value) in IMMUTABLE_TYPES or isinstance(value, (enum.Enum, type, FunctionType))


def _is_typing(value: Any) -> bool:
    kind = type(value)
    is_sentinel = kind is getattr(builtins, "sentinel", None)  # of Python 3.15
    return is_sentinel or kind.__module__ in ("typing", "types", "typing_extensions", "_thread")


def _classes(modules: list[ModuleType]) -> Iterator[type]:
    """Return all classes defined in the modules, including nested ones."""
    for module in modules:
        todo = list(vars(module).values())
        seen: set[type] = set()
        while todo:
            value = todo.pop()
            if not isinstance(value, type) or value.__module__ != module.__name__:
                continue
            if value not in seen:
                seen.add(value)
                todo += vars(value).values()
                if not issubclass(value, enum.Enum):
                    yield value


def _assigned_names(module: ModuleType) -> set[str]:
    """Return the names of the globals and attributes that functions of a module assign to."""
    found: set[str] = set()
    todo = [code for value in _functions(module) for code in [value.__code__]]
    seen: set[CodeType] = set()
    while todo:
        code = todo.pop()
        if code in seen:
            continue
        seen.add(code)
        todo += [part for part in code.co_consts if isinstance(part, CodeType)]
        for one in dis.get_instructions(code):
            if one.opname in ("STORE_GLOBAL", "STORE_ATTR", "DELETE_GLOBAL", "DELETE_ATTR"):
                found.add(one.argval)
        if {"setattr", "globals", "vars", "__dict__", "exec", "delattr"} & set(code.co_names):
            found |= {*vars(module), *(name for cls in _classes([module]) for name in vars(cls))}
    return found


def _functions(module: ModuleType) -> Iterator[FunctionType]:
    """Return the functions and methods of a module."""
    for holder in [module, *_classes([module])]:
        for value in list(vars(holder).values()):
            inner = [getattr(value, name, None) for name in _PARTS if not isinstance(value, type)]
            yield from (part for part in (value, *inner) if isinstance(part, FunctionType))


_PARTS = ("__func__", "__wrapped__", "fget", "fset", "fdel", "func")
"""Attributes in which a property, a class method or a decorated function keeps its functions."""
