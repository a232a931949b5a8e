"""References of a function or an object to classes: those that its code compares values with."""

from __future__ import annotations

import contextlib
import dis
from collections.abc import Iterator
from enum import Enum
from functools import partial
from types import CodeType, FunctionType, MethodType, ModuleType

from emulators.base.source_locations import is_framework_file, is_library_file
from emulators.inspection.attributes import variables_of


def classes_used_by(value: object) -> Iterator[type]:
    """Return the classes that a function, or the methods of an object, use as values.

    It follows the user's own functions and collections. To read a constant of a class is no use.
    """
    waiting, seen = [value, *variables_of(value).values(), *_methods(type(value))], set()
    for found in waiting:
        if id(found) in seen:
            continue
        seen.add(id(found))
        if isinstance(found, (type, Enum)):
            yield found if isinstance(found, type) else type(found)
        else:
            waiting += _inside(found)


def closure_variables(function: FunctionType) -> Iterator[tuple[str, object]]:
    """Return the variables of the functions around a function that it uses."""
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with contextlib.suppress(ValueError):  # it has no value yet
            yield name, cell.cell_contents


def is_user_function(function: FunctionType) -> bool:
    """Return whether a function is written in a user's file, or in a cell of a notebook."""
    file = function.__code__.co_filename
    is_of_cell = "_ih" in function.__globals__ and file != "<string>"
    return is_of_cell or not (
        is_library_file(file) or is_framework_file(file) or file == "<string>"
    )


def _methods(kind: type) -> list[object]:
    return [member for base in kind.__mro__[:-1] for member in vars(base).values()]


def _inside(value: object) -> list[object]:
    if type(value) in (tuple, list, set, frozenset, dict):
        return [*value, *(value.values() if isinstance(value, dict) else ())]  # type: ignore[misc]
    if isinstance(value, (MethodType, staticmethod, classmethod)):
        return [value.__func__]
    if isinstance(value, partial):
        return [value.func, value.args, value.keywords]
    if not isinstance(value, FunctionType):
        return []
    if not is_user_function(value):
        return []
    names = {**value.__globals__, **dict(closure_variables(value))}
    return [value.__defaults__, *_loaded(value.__code__, names)]


def _loaded(code: CodeType, names: dict[str, object]) -> Iterator[object]:
    """Return the values that some code takes from outside, also as attributes of modules."""
    value: object = None
    for instruction in dis.get_instructions(code):
        is_attribute = instruction.opname in ("LOAD_ATTR", "LOAD_METHOD")
        if is_attribute and isinstance(value, ModuleType):
            value = vars(value).get(instruction.argval)
            continue
        if not is_attribute or not isinstance(value, type) or issubclass(value, Enum):
            yield value
        is_name = instruction.opname in ("LOAD_GLOBAL", "LOAD_DEREF")
        value = names.get(instruction.argval) if is_name else None
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield from _loaded(inner, names)
