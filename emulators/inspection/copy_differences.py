"""Finds the differences between a class of a script and its copy, in all that their code can reach.

`script_extraction` rebuilds a class from its source, which misses whatever the script has changed
since. To detect that, we walk both object graphs side by side. Plain equality would not do: the
copy was loaded afresh, so its libraries may be stand-ins, and its code may be compiled differently.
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
from emulators.inspection.referenced_classes import (
    IPYTHON_HISTORY,
    closure_variables,
    is_user_function,
)

_SCALAR_TYPES = (bool, int, float, complex, str, bytes, type(None))
_COLLECTION_TYPES = (list, tuple, set, frozenset, dict, deque)
_WRAPPER_TYPES = (staticmethod, classmethod, property, MethodType)
_DYNAMIC_LOOKUPS = frozenset({"eval", "exec", "globals", "__subclasses__"})
"""The ways in which code can reach objects that it does not name, and that we cannot compare."""
_PYTEST_PREFIX = "@"
"""The start of the names that pytest adds when it rewrites assertions."""


class CopyDifference(NamedTuple):
    """A value that differs between a class and its copy."""

    name: str
    """The name by which the code reaches the value, such as ``Server.limit``."""
    is_imported_data: bool
    """Whether the value is data of another file that the script imports."""


class _Pair(NamedTuple):
    """A value of the script and the corresponding value of the copy, which are to be compared."""

    name: str
    original: Any
    copy: Any
    is_imported: bool


def find_copy_differences(own: type, copy: object, script: str) -> Iterator[CopyDifference]:
    """Yield the values in which `copy` differs from the original class `own`, breadth first.

    `script` is the name of the module from which the class was copied. A value counts as imported
    if the nearest module, class or function on the path to it is defined outside that module.
    """
    pending = deque([_Pair(own.__name__, own, copy, is_imported=False)])
    compared: dict[int, _Pair] = {}  # by the id of the original, which the pair keeps alive
    while pending:
        pair = pending.popleft()
        name, original, duplicate, is_imported = pair
        if original is duplicate or _belongs_to_library(original):
            continue
        # Python may or may not reuse an equal scalar or tuple, so their identity means nothing.
        has_identity = type(original) not in _SCALAR_TYPES and type(original) is not tuple
        if has_identity and id(original) in compared:
            if compared[id(original)].copy is not duplicate:  # one object has become two
                yield CopyDifference(name, is_imported)
            continue
        compared[id(original)] = pair

        if isinstance(original, ModuleType):
            is_imported = original.__name__ != script
        elif isinstance(original, (type, FunctionType)):
            is_imported = original.__module__ != script
        children = _children(original)
        copied_children = _children(duplicate)
        has_all_children = all(key in copied_children for key in children)
        if not _is_shallowly_equal(original, duplicate, script) or not has_all_children:
            is_imported_data = is_imported and not isinstance(original, FunctionType)
            yield CopyDifference(name, is_imported_data)
            continue
        for key, child in children.items():
            child_name = _child_name(pair, key)
            pending.append(_Pair(child_name, child, copied_children[key], is_imported))


def _child_name(parent: _Pair, key: str | int) -> str:
    """Return the name to report for the child that `_children` lists under `key`."""
    if not isinstance(key, str):  # an item goes by the name of its container
        return parent.name
    if isinstance(parent.original, FunctionType):  # a variable that the function reads
        return key
    return f"{parent.name}.{key}"


def _belongs_to_library(value: object) -> bool:
    """Return whether a value comes from a library or the framework, and holds no user data.

    Scalars, containers and wrappers never count: their classes are a library's, but their contents
    may be the user's.
    """
    if isinstance(value, (*_SCALAR_TYPES, *_COLLECTION_TYPES, *_WRAPPER_TYPES)):
        return False
    if isinstance(value, FunctionType):
        is_generated = value.__code__.co_filename == "<string>"  # as by `dataclass`
        may_hold_user_data = is_user_function(value) or bool(value.__closure__)
        return is_generated or not may_hold_user_data
    if isinstance(value, (partial, SimpleNamespace)) or "__wrapped__" in variables_of(value):
        return False
    if isinstance(value, ModuleType):
        return _is_library_module(value)
    cls = value if isinstance(value, type) else type(value)
    module = sys.modules.get(cls.__module__)
    return module is not None and _is_library_module(module)


def _is_library_module(module: ModuleType) -> bool:
    """Return whether a module is built in, or part of a library or the framework."""
    if module.__name__ == "__main__" or IPYTHON_HISTORY in vars(module):
        return False
    file = vars(module).get("__file__")
    return not file or is_library_file(file) or is_framework_file(file)


def _is_shallowly_equal(original: Any, copy: Any, script: str) -> bool:
    """Return whether two values are equal, without comparing the values that they hold or read.

    `script` is the name of the script's module. A function of it that looks names up dynamically,
    as with `eval`, never counts as equal, because we cannot compare what it reaches.
    """
    if type(original).__name__ != type(copy).__name__:
        return False
    if type(original) in _SCALAR_TYPES or isinstance(original, Enum):
        return repr(original) == repr(copy)
    if isinstance(original, FunctionType):
        code = original.__code__
        is_from_script = original.__module__ == script
        if is_from_script and not _DYNAMIC_LOOKUPS.isdisjoint(_names_in(code)):
            return False
        is_from_notebook = IPYTHON_HISTORY in original.__globals__
        return _is_same_code(code, copy.__code__, is_from_notebook)
    if isinstance(original, _COLLECTION_TYPES):
        return len(original) == len(copy)
    if isinstance(original, type):
        return bool(original.__name__ == copy.__name__)
    return True


def _is_same_code(original: CodeType, copy: CodeType, is_from_notebook: bool) -> bool:
    """Return whether two code objects were compiled from the same source.

    The bytecode cannot tell, because pytest rewrites it, so we compare the first lines. Each cell
    of a notebook counts its lines from 1, so there we compare names and constants instead.
    """
    if original.co_name != copy.co_name:
        return False
    if not is_from_notebook:
        return original.co_firstlineno == copy.co_firstlineno
    copy_has_all_names = set(original.co_names).issubset(copy.co_names)
    return copy_has_all_names and _scalar_constants(original) == _scalar_constants(copy)


def _scalar_constants(code: CodeType) -> set[str]:
    """Return the ``repr`` of each number, string or other scalar constant in a code object."""
    return {repr(constant) for constant in code.co_consts if type(constant) in _SCALAR_TYPES}


def _children(value: Any) -> Mapping[Any, Any]:
    """Return the values that a value holds or reads, by name or, if they have none, by position."""
    if isinstance(value, FunctionType):
        return _children_of_function(value)
    if isinstance(value, (type, ModuleType)):
        return _children_of_namespace(value)
    if isinstance(value, _WRAPPER_TYPES):
        wrapped = value.fget if isinstance(value, property) else value.__func__
        return {0: wrapped}
    if isinstance(value, partial):
        return dict(enumerate([value.func, value.args, value.keywords]))
    if isinstance(value, dict):
        return dict(enumerate([*value, *value.values()]))
    if isinstance(value, (set, frozenset)):
        # A set has no order in which to pair its items, so only scalars can be compared.
        scalars = sorted(repr(item) for item in value if type(item) in _SCALAR_TYPES)
        return dict(enumerate(scalars))
    if isinstance(value, (list, tuple, deque)):
        return dict(enumerate(value))
    if type(value) in _SCALAR_TYPES or isinstance(value, Enum):
        return {}
    return attributes_of(value)


def _children_of_function(function: FunctionType) -> dict[str | int, Any]:
    """Return the outer variables that a function reads, and the defaults of its parameters.

    The key of a variable is its name. The defaults have no name, so they are numbered.
    """
    code = function.__code__
    visible = dict(function.__globals__) if is_user_function(function) else {}
    visible.update(closure_variables(function))
    children: dict[str | int, Any] = {}
    for name in [*_globals_read_by(code), *code.co_freevars]:
        if name in visible and not name.startswith(_PYTEST_PREFIX):
            children[name] = visible[name]
    children.update(enumerate([function.__defaults__, function.__kwdefaults__]))
    return children


def _children_of_namespace(namespace: type | ModuleType) -> dict[Any, Any]:
    """Return the bases of a class by position, and the members of a class or module by name."""
    bases = namespace.__bases__ if isinstance(namespace, type) else ()
    members = {
        name: member
        for name, member in vars(namespace).items()
        if not _is_bookkeeping(name, member)
    }
    return dict(enumerate(bases)) | members


def _is_bookkeeping(name: str, value: object) -> bool:
    """Return whether an entry of a class or module was put there by Python or pytest."""
    is_dunder = name.startswith("__") and name.endswith("__")
    is_special = is_dunder or name.startswith((_PYTEST_PREFIX, "_abc_"))
    return is_special and not isinstance(value, FunctionType)


def _names_in(code: CodeType) -> Iterator[str]:
    """Yield the global and attribute names that a code object and its nested functions use."""
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names_in(constant)


def _globals_read_by(code: CodeType) -> Iterator[str]:
    """Yield the names of the globals that a code object and its nested functions read."""
    for instruction in dis.get_instructions(code):
        if instruction.opname == "LOAD_GLOBAL":
            yield instruction.argval
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _globals_read_by(constant)
