"""Supports the *call spelling*: ``self.index()`` means the same as ``self.index``.

The source of a file shows which spelling it uses. Files in the call spelling get numbers that can
also be called, because they mix both forms. All others get plain numbers, because some of them
compare indices with ``is``.
"""

from __future__ import annotations

import ast
import os
import re
import sys
from collections.abc import Iterator
from functools import lru_cache, partial
from typing import Any

from emulators.engine.inspection.source import read_source, syntax_tree_or_empty
from emulators.support.base.file_cache import cached_while_files_unchanged
from emulators.support.base.traversal import find_reachable

__roles__ = ("validates_program",)

_ACCESSORS = frozenset({"index", "number_of_devices", "medium", "has_work", "ids"})
"""The attributes of `self` that a program may call."""
_DISTINCTIVE_ACCESSORS = frozenset({"number_of_devices", "medium", "ids"})
"""The accessors whose call on any other object also shows the call spelling."""
_MAY_CALL = re.compile(
    rf"\b({'|'.join(sorted(_ACCESSORS))})[\s\\]*\(([\s\\]|#[^\n]*\n)*\)".encode()
)
"""A quick test that spares most files the parsing, which takes as long as a run."""


class CallableInt(int):
    """An int that can also be called, and then returns itself as a plain int."""

    def __call__(self) -> int:
        """Return the value as an ordinary int."""
        return int(self)

    def __reduce__(self) -> tuple[type[int], tuple[int]]:
        return int, (int(self),)


class CallableFlag(int):
    """A truth value that can also be called. It extends int, because bool cannot be extended."""

    def __call__(self) -> bool:
        """Return the value as an ordinary bool."""
        return bool(self)

    def __repr__(self) -> str:
        return repr(bool(self))

    __str__ = __repr__

    def __reduce__(self) -> tuple[type[bool], tuple[bool]]:
        return bool, (bool(self),)


class CallableList(list[int]):
    """List that can also be called, and then returns a plain copy."""

    def __reduce__(self) -> tuple[type[list[int]], tuple[list[int]]]:
        return list, (list(self),)

    def __call__(self) -> list[int]:
        """Return a copy as an ordinary list."""
        return list(self)


BUILTIN_BY_CALLABLE: dict[type, Any] = {CallableInt: int, CallableFlag: bool, CallableList: list}
"""The built-in types to which these values are converted in a message."""


def is_callable_value(value: object) -> bool:
    """Return whether a value can be called only for the sake of the call spelling.

    Calling it just returns the value, as in ``self.index()``. This holds for the types of this
    module, and for a class that sets the marker `_returns_itself`, as `CallMedium` does.
    """
    return type(value) in BUILTIN_BY_CALLABLE or "_returns_itself" in vars(type(value))


def class_uses_calls(cls: type) -> bool:
    """Return whether a class or one of its bases is written in the call spelling.

    This is called while the class is created. Device classes cache the answer in `_calls`.
    """
    if any(vars(base).get("_calls") for base in cls.__mro__):
        return True
    modules = dict.fromkeys([base.__module__ for base in cls.__mro__])
    return any(map(module_uses_calls, modules))


def factory_uses_calls(kind: Any) -> bool:
    """Return whether `kind`, a class or function that makes devices, uses the call spelling."""
    factory = kind.func if isinstance(kind, partial) else kind
    factory = getattr(factory, "__wrapped__", factory)
    if not isinstance(factory, type):
        return _file_uses_calls(_file_of_function(factory))
    # A device class stores in `_calls` whether it uses the call spelling.
    cached_answer = getattr(factory, "_calls", None)
    if cached_answer is not None:
        return bool(cached_answer)

    # For any other class, the device classes among its attributes and its methods decide.
    members = [member for base in factory.__mro__ for member in vars(base).values()]
    if any(isinstance(member, type) and getattr(member, "_calls", False) for member in members):
        return True
    functions = [getattr(member, "__func__", member) for member in members]
    files = {_file_of_function(function) for function in functions}
    return any(_file_uses_calls(file) for file in files)


def _file_of_function(function: object) -> str | None:
    module_globals: dict[str, Any] = getattr(function, "__globals__", {})
    return module_globals.get("__file__")


def module_uses_calls(name: str) -> bool:
    """Return whether the file of a module is written in the call spelling."""
    if name.startswith("emulators.") or name == "builtins":
        return False
    return _file_uses_calls(getattr(sys.modules.get(name), "__file__", None))


@cached_while_files_unchanged
def _file_uses_calls(file: str | None) -> bool:
    if not file:
        return False
    try:
        status = os.stat(file)
        return _check_file_cached(file, status.st_mtime_ns, status.st_size)
    except OSError, SyntaxError:
        return False


@lru_cache(maxsize=64)
def _check_file_cached(file: str, mtime_ns: int, size: int) -> bool:
    """Check a file for the call spelling. `mtime_ns` and `size` only invalidate the cache."""
    return source_uses_calls(read_source(file))


@lru_cache(maxsize=64)
def source_uses_calls(source: bytes) -> bool:
    """Return whether source code uses the call spelling, such as ``self.index()``."""
    if not _MAY_CALL.search(source):
        return False
    tree = syntax_tree_or_empty(source)
    classes = {node.name: node for node in ast.walk(tree) if isinstance(node, ast.ClassDef)}
    methods = {name: _plain_method_names(node) for name, node in classes.items()}

    # Look for calls on other objects, such as `device.medium()`, and then for calls on `self`.
    # A call is no evidence if the file defines a method of that name itself.
    all_methods = frozenset().union(*methods.values())
    for callee in _calls_without_arguments(tree):
        is_accessor = callee.attr in _DISTINCTIVE_ACCESSORS and not _is_self(callee.value)
        if is_accessor and callee.attr not in all_methods:
            return True

    def bases_in_file(name: str) -> list[str]:
        bases = classes[name].bases
        return [base.id for base in bases if isinstance(base, ast.Name) and base.id in classes]

    for name, definition in classes.items():
        lineage = find_reachable([name], bases_in_file)
        class_methods = frozenset().union(*(methods[base] for base in lineage))
        for callee in _calls_without_arguments(definition):
            is_accessor = callee.attr in _ACCESSORS and _is_self(callee.value)
            if is_accessor and callee.attr not in class_methods:
                return True
    return False


def _calls_without_arguments(tree: ast.AST) -> Iterator[ast.Attribute]:
    """Yield the attributes that are called without arguments, as in ``self.index()``."""
    for node in ast.walk(tree):
        match node:
            case ast.Call(func=ast.Attribute() as callee, args=[], keywords=[]):
                yield callee


def _is_self(value: ast.expr) -> bool:
    return isinstance(value, ast.Name) and value.id == "self"


def _plain_method_names(node: ast.ClassDef) -> frozenset[str]:
    """Return the names of a class's undecorated methods, which excludes its properties."""
    functions = (member for member in node.body if isinstance(member, ast.FunctionDef))
    return frozenset(member.name for member in functions if not member.decorator_list)


def index_for(kind: type, index: int) -> int:
    """Return `index` in the form that the code of the class `kind` expects.

    Both `self.index` and `self.index()` are supported: if the class writes the latter, the result
    is also callable. This is for provided classes that are not devices, such as an application.
    """
    return CallableInt(index) if class_uses_calls(kind) else index
