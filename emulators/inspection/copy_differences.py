"""Differences between a class of a script and its copy, in all that their code can reach.

The copy was loaded anew: its libraries may be stand-ins, and its code may be compiled otherwise.
"""

from __future__ import annotations

import dis
import sys
from collections import deque
from collections.abc import Iterator, Mapping
from enum import Enum
from functools import partial
from types import CodeType, FunctionType, MethodType, ModuleType, SimpleNamespace
from typing import Any, NamedTuple

from emulators.base.source_locations import is_framework_file, is_library_file
from emulators.inspection.attributes import attributes_of, variables_of
from emulators.inspection.referenced_classes import closure_variables, is_user_function

_PLAIN = (bool, int, float, complex, str, bytes, type(None))
_WAYS_AROUND = frozenset({"eval", "exec", "globals", "__subclasses__"})
"""Python's means for code to get at what it does not name."""


class CopyDifference(NamedTuple):
    """The `name` of a value that differs. One that `is_imported_data` is a variable of a file."""

    name: str
    is_imported_data: bool


class _Pair(NamedTuple):
    name: str
    own: Any
    copy: Any
    is_imported: bool


def find_copy_differences(own: type, copy: object, script: str) -> Iterator[CopyDifference]:
    """Return where a copy differs from a class; `script` is the module that was copied from."""
    waiting, partners = [_Pair(own.__name__, own, copy, False)], dict[int, tuple[Any, Any]]()
    for pair in waiting:
        name, first, second, is_imported = pair
        if first is second or _is_of_library(first):
            continue
        if type(first) not in (*_PLAIN, tuple) and id(first) in partners:
            if partners[id(first)][1] is not second:  # two names have had one object
                yield CopyDifference(name, is_imported)
            continue
        partners[id(first)] = first, second
        if isinstance(first, (type, FunctionType, ModuleType)):
            home = first.__name__ if isinstance(first, ModuleType) else first.__module__
            is_imported = home != script
        parts, others = _parts(first), _parts(second)
        if not _is_alike(first, second, script) or any(key not in others for key in parts):
            yield CopyDifference(name, is_imported and not isinstance(first, FunctionType))
            continue
        for key, part in parts.items():
            inner = key if isinstance(first, FunctionType) else f"{name}.{key}"
            waiting.append(
                _Pair(inner if isinstance(key, str) else name, part, others[key], is_imported)
            )


def _is_of_library(value: object) -> bool:
    """Return whether a value is of Python or the framework, and holds nothing of the program."""
    if isinstance(value, (*_PLAIN, list, tuple, set, frozenset, dict, deque, *_WRAPPERS)):
        return False
    if isinstance(value, FunctionType):
        is_generated = value.__code__.co_filename == "<string>"  # as by `dataclass`
        return is_generated or not (is_user_function(value) or value.__closure__)
    if isinstance(value, (partial, SimpleNamespace)) or "__wrapped__" in variables_of(value):
        return False
    kind = value if isinstance(value, (type, ModuleType)) else type(value)
    module = kind if isinstance(kind, ModuleType) else sys.modules.get(kind.__module__)
    if module is None or module.__name__ == "__main__" or "_ih" in vars(module):
        return False
    home = vars(module).get("__file__")
    return not home or _is_library(home)


def _is_library(file: str) -> bool:
    return is_library_file(file) or is_framework_file(file)


_WRAPPERS = (staticmethod, classmethod, property, MethodType)


def _is_alike(own: Any, copy: Any, script: str) -> bool:
    """Return whether two values are equal but for their parts."""
    if type(own).__name__ != type(copy).__name__:
        return False
    if type(own) in _PLAIN or isinstance(own, Enum):
        return repr(own) == repr(copy)
    if isinstance(own, FunctionType):
        is_dynamic = own.__module__ == script and _WAYS_AROUND & {*_names(own.__code__)}
        return not is_dynamic and _is_same_code(
            own.__code__, copy.__code__, "_ih" in own.__globals__
        )
    if isinstance(own, (list, tuple, set, frozenset, dict, deque)):
        return len(own) == len(copy)
    return not isinstance(own, type) or own.__name__ == copy.__name__


def _is_same_code(own: CodeType, copy: CodeType, is_of_cell: bool) -> bool:
    """Return whether two functions have one source: by its line, as pytest changes the code."""
    if not is_of_cell:
        return (own.co_name, own.co_firstlineno) == (copy.co_name, copy.co_firstlineno)
    constants = [
        {repr(part) for part in code.co_consts if type(part) in _PLAIN} for code in (own, copy)
    ]
    return (
        own.co_name == copy.co_name
        and {*own.co_names} <= {*copy.co_names}
        and constants[0] == constants[1]
    )


def _parts(value: Any) -> Mapping[Any, Any]:
    """Return the values that a value holds or reads, by their names or their places."""
    if isinstance(value, FunctionType):
        code = value.__code__
        outside = value.__globals__ if is_user_function(value) else {}
        known = {**outside, **dict(closure_variables(value))}
        used = (*_names(code, "LOAD_GLOBAL"), *code.co_freevars)
        read = {name: known[name] for name in used if name in known and name[0] != "@"}
        return {**read, 0: value.__defaults__, 1: value.__kwdefaults__}
    if isinstance(value, (type, ModuleType)):
        bases = dict(enumerate(value.__bases__)) if isinstance(value, type) else {}
        own = (pair for pair in vars(value).items() if not _is_of_python(*pair))
        return {**bases, **dict(own)}
    if isinstance(value, _WRAPPERS):
        return {0: value.fget if isinstance(value, property) else value.__func__}
    if isinstance(value, partial):
        return dict(enumerate([value.func, value.args, value.keywords]))
    if isinstance(value, dict):
        return dict(enumerate([*value, *value.values()]))
    if isinstance(value, (set, frozenset)):
        return dict(enumerate(sorted(map(repr, (part for part in value if type(part) in _PLAIN)))))
    if isinstance(value, (list, tuple, deque)):
        return dict(enumerate(value))
    return {} if type(value) in _PLAIN or isinstance(value, Enum) else attributes_of(value)


def _is_of_python(name: str, value: object) -> bool:
    """Return whether an entry of a class or module is one that Python or pytest keeps there."""
    is_special = name[0] == "@" or (name[:2] == name[-2:] == "__") or name.startswith("_abc_")
    return is_special and not isinstance(value, FunctionType)


def _names(code: CodeType, operation: str = "") -> Iterator[str]:
    """Return the names in some code and in the code within it; or those of one `operation`."""
    steps = dis.get_instructions(code)
    yield from (
        (step.argval for step in steps if step.opname == operation) if operation else code.co_names
    )
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield from _names(inner, operation)
