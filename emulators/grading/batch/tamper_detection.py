"""Detects whether student code has changed the framework that grades it.

A list is made before the first line of student code runs, and compared after each case. So that it
cannot be deceived itself, worker.py works with a `hidden` copy of this module.
"""

from __future__ import annotations

import builtins
import importlib.util
import sys
from collections.abc import Callable, Iterator
from functools import cache
from gc import get_referents
from operator import is_
from types import BuiltinFunctionType, FunctionType, MethodType, ModuleType
from typing import Any

_JUDGED_WITH = frozenset(
    {
        *("builtins", "os", "posixpath", "ntpath", "sys", "io", "json", "re", "time", "threading"),
        *("collections", "contextlib", "dataclasses", "functools", "itertools", "traceback"),
        *("enum", "gc", "heapq", "operator", "random", "types"),
    }
)
_OWN = ("emulators.", "lectures.", "tests.lectures.")
_JUDGES = (
    *(
        f"emulators.{name}."
        for name in ("api", "properties", "course", "explore", "grading", "inspection")
    ),
    *("emulators.base.cannot_tell", "emulators.events.envelopes", "emulators.events.model"),
    *("emulators.bootstrap.course_folders", "lectures.", "tests.lectures."),
)
"""Modules of which the data counts, too."""
_IN_FLUX = frozenset({"sys.stdout", "sys.stderr", "sys.stdin", "builtins._"})
_ADDED_BY_PYTHON = frozenset(
    {"__annotations__", "__annotate_func__", "__annotations_cache__", "__annotate__"}
    | {"__slotnames__", "__warningregistry__"}
)
_CACHED = type(cache(int))
_CALLED = (FunctionType, type, property, classmethod, staticmethod, BuiltinFunctionType, _CACHED)
_GONE = (LookupError, AttributeError, ValueError)
_modules = sys.modules

Place = tuple[str, Callable[[Any], Any], Any, Any]
"""Where something is: a name for it, what reads it, by which key, and what was there."""
State = tuple[list[Place], list[Place], list[FunctionType], list[list[Any]]]
"""The places of names and data, those of the functions' code, the functions, and their referents.

It is a plain tuple, because student code could find and change a class. All lists of referents are
kept, or finalizers would run in the caller's thread.
"""


def hidden() -> Any:
    """Return a private copy of this module, which student code cannot find and change."""
    spec = importlib.util.spec_from_file_location(__name__, __file__)
    assert spec is not None
    assert spec.loader is not None
    copy = importlib.util.module_from_spec(spec)
    vars(copy)["__builtins__"] = dict(vars(builtins))
    spec.loader.exec_module(copy)
    return copy


def state() -> State:
    """Return all functions and data of the framework's modules, to compare them later."""
    places = [*_places()]
    found = ((value, name) for name, _, _, value in reversed(places))
    named = {value: name for value, name in found if isinstance(value, FunctionType)}
    code: list[Place] = [
        (name, function.__getattribute__, key, getattr(function, key))
        for function, name in named.items()
        for key in ("__code__", "__defaults__", "__kwdefaults__")
    ]
    return places, code, [*named], [get_referents(*named)]


def _places() -> Iterator[Place]:
    seen: set[int] = set()
    for name, module in list(_modules.items()):
        if name.startswith(_OWN) or name.partition(".")[0] in _JUDGED_WITH:
            items = _items(name, vars(module), name.startswith(_JUDGES))
            new = [place for place in items if place[0] not in _IN_FLUX]
            yield from _additions(name, vars(module)) if name.startswith(_JUDGES) else ()
            while new:
                place = new.pop()
                yield place
                if _belongs_to(place[3], name) and id(place[3]) not in seen:
                    seen.add(id(place[3]))
                    new += _parts(place[0], place[3], name)


def _belongs_to(value: Any, module: str) -> bool:
    """Return False for a class of another module: it is looked into there."""
    return not isinstance(value, type) or value.__module__ == module


def changed(before: State) -> list[str]:
    """Return the names of functions and data that are no longer the same.

    Reading a function's code calls the audit hook, which is slow. So code is compared only if the
    functions refer to other objects than before.
    """
    places, code, functions, referents = before
    names = _changed(places)
    now, then = get_referents(*functions), referents[-1]
    if len(now) != len(then) or not all(map(is_, now, then)):
        names |= _changed(code)
        if not names:  # Python has filled in annotations, for instance
            referents.append(now)
    return sorted(names)


def _changed(places: list[Place]) -> set[str]:
    names = set()
    for name, read, key, value in places:  # tens of thousands, after each case
        try:
            if read(key) is not value:
                names.add(name)
        except _GONE:
            names.add(name)
    return names


def restorer() -> Callable[[], bool]:
    """Return a function that puts back the functions and classes of Python as they are now.

    It returns whether any had been replaced.
    """
    modules = [module for name, module in _modules.items() if name in _JUDGED_WITH]
    classes = [
        value
        for module in modules
        for value in vars(module).values()
        if type(value) is type and _belongs_to(value, module.__name__)
    ]
    owners: list[tuple[Any, Callable[[str, Any], None]]] = [
        *((vars(module), vars(module).__setitem__) for module in modules),
        *((vars(kind), MethodType(setattr, kind)) for kind in classes),
    ]
    places = [
        (holder, write, key, value)
        for holder, write in owners
        for key, value in holder.items()
        if isinstance(value, _CALLED)
    ]
    removed: list[Any] = []  # kept, or their finalizers would run in the caller's thread

    def restore() -> bool:
        count = len(removed)
        for holder, write, key, value in places:
            if holder.get(key) is not value:
                removed.append(holder.get(key))
                write(key, value)
        return len(removed) > count

    return restore


def _parts(name: str, value: Any, module: str) -> Iterator[Place]:
    """Return the functions and data inside a value of a module."""
    judges = module.startswith(_JUDGES)
    if isinstance(value, FunctionType):
        yield from _of_function(name, value)
    elif isinstance(value, _CACHED):
        yield from _items(name, vars(value), data=False)
    elif isinstance(value, (property, classmethod, staticmethod)):
        inner = value.fget if isinstance(value, property) else value.__func__
        yield name, lambda inner: inner, inner, inner
    elif isinstance(value, type):
        yield from _items(name, vars(value), judges)
        yield from _additions(name, vars(value)) if judges else ()
    elif judges and isinstance(value, (list, tuple)):
        yield from ((name, value.__getitem__, key, one) for key, one in enumerate(value))
    elif judges and isinstance(value, set) and not name.endswith("__repr__"):
        yield name, value.__eq__, frozenset(value), True
    elif judges and isinstance(value, dict):
        yield from _items(name, value)
    elif judges and type(value).__module__.startswith(_JUDGES):
        yield from _items(name, getattr(value, "__dict__", {}))
        yield from _additions(name, getattr(value, "__dict__", {}))


def _of_function(name: str, function: FunctionType) -> Iterator[Place]:
    for cell in function.__closure__ or ():
        try:
            content = cell.cell_contents
        except ValueError:  # it is empty
            continue
        yield name, cell.__getattribute__, "cell_contents", content
    yield from _items(name, vars(function))


def _items(name: str, holder: Any, data: bool = True) -> Iterator[Place]:
    """Return the functions in a namespace, and also its other values if `data` is true."""
    for key, value in list(holder.items()):
        if isinstance(value, _CALLED) or (data and not str(key).startswith("__")):
            yield f"{name}.{key}", holder.__getitem__, key, value


def _additions(name: str, holder: Any) -> list[Place]:
    """Return a place that changes with a new name in a namespace: it may hide an inherited one."""

    def is_unchanged(known: frozenset[str]) -> bool:
        return all(key in known or type(holder[key]) is ModuleType for key in list(holder))

    return [(name, is_unchanged, frozenset(holder) | _ADDED_BY_PYTHON, True)]
