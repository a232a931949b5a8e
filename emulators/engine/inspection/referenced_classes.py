"""Finds the classes that a function or an object refers to, such as those it compares with."""

from __future__ import annotations

import contextlib
import dis
from collections import deque
from collections.abc import Iterator
from enum import Enum
from functools import partial
from types import CodeType, FunctionType, MethodType, ModuleType
from typing import Any

from emulators.engine.inspection.attributes import variables_of
from emulators.support.base.source_locations import is_framework_file, is_library_file

IPYTHON_HISTORY = "_ih"
"""The global in which IPython lists the executed cells. It identifies a notebook's namespace."""


def classes_used_by(value: object) -> Iterator[type]:
    """Yield the classes that a function, or the methods of an object, use as values.

    The search follows the user's own functions and collections. Merely reading a constant of a
    class does not count as using the class, but using a member of an enum does.
    """
    pending = deque([value, *variables_of(value).values()])
    for base in type(value).__mro__[:-1]:
        pending.extend(vars(base).values())
    seen: dict[int, object] = {}  # keeps the objects alive, so that their ids stay unique
    while pending:
        candidate = pending.popleft()
        if id(candidate) in seen:
            continue
        seen[id(candidate)] = candidate
        if isinstance(candidate, type):
            yield candidate
        elif isinstance(candidate, Enum):
            yield type(candidate)
        else:
            pending.extend(_referents(candidate))


def closure_variables(function: FunctionType) -> Iterator[tuple[str, object]]:
    """Yield the name and value of each variable in a function's closure."""
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with contextlib.suppress(ValueError):  # it has no value yet
            yield name, cell.cell_contents


def is_user_function(function: FunctionType) -> bool:
    """Return whether a function is written in a user's file, or in a cell of a notebook."""
    file = function.__code__.co_filename
    if file == "<string>":  # generated, as by `dataclass`
        return False
    if IPYTHON_HISTORY in function.__globals__:
        return True
    return not is_library_file(file) and not is_framework_file(file)


def _referents(value: Any) -> list[object]:
    """Return what a collection contains, a wrapper wraps, or a user's function refers to."""
    if type(value) is dict:
        return [*value.keys(), *value.values()]
    if type(value) in (tuple, list, set, frozenset):
        return list(value)
    if isinstance(value, (MethodType, staticmethod, classmethod)):
        return [value.__func__]
    if isinstance(value, partial):
        return [value.func, value.args, value.keywords]
    if isinstance(value, FunctionType) and is_user_function(value):
        variables = dict(value.__globals__)
        variables.update(closure_variables(value))
        return [value.__defaults__, *_loaded_values(value.__code__, variables)]
    return []


def _loaded_values(code: CodeType, variables: dict[str, object]) -> Iterator[object]:
    """Yield the values that code loads from the outer `variables`, or from modules among them.

    A class is skipped if the code only reads an attribute of it, unless it is an enum. The result
    also contains None for instructions that load no such value.
    """
    loaded: object = None  # what the previous instruction loaded; the next shows how it is used
    for instruction in dis.get_instructions(code):
        reads_attribute = instruction.opname == "LOAD_ATTR"
        if reads_attribute and isinstance(loaded, ModuleType):
            loaded = vars(loaded).get(instruction.argval)
            continue
        reads_class_constant = (
            reads_attribute and isinstance(loaded, type) and not issubclass(loaded, Enum)
        )
        if not reads_class_constant:
            yield loaded
        reads_variable = instruction.opname in ("LOAD_GLOBAL", "LOAD_DEREF")
        loaded = variables.get(instruction.argval) if reads_variable else None
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _loaded_values(constant, variables)
