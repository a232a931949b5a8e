"""Older syntax of student files: ``self.index()`` where newer files write ``self.index``.

The source of a file shows which syntax it uses. Files of the older syntax get numbers that can also
be called, because they mix both forms. All others get plain numbers, because some compare indices
with ``is``.
"""

from __future__ import annotations

import ast
import os
import re
import sys
from collections.abc import Iterator
from functools import lru_cache, partial
from typing import Any

from emulators.base.file_cache import cached_while_files_unchanged
from emulators.inspection.source import read_source, syntax_tree_or_empty

_OF_SELF = frozenset({"index", "number_of_devices", "medium", "has_work", "ids"})
_OF_ANYTHING = frozenset({"number_of_devices", "medium", "ids"})
_MAY_CALL = re.compile(rf"\b({'|'.join(sorted(_OF_SELF))})[\s\\]*\(([\s\\]|#[^\n]*\n)*\)".encode())
"""Quick test that saves most files from being parsed, which takes as long as a run."""


class CallableInt(int):
    """Whole number that can also be called, and then returns itself as an int."""

    def __call__(self) -> int:
        """Return the value as an ordinary int."""
        return int(self)

    def __repr__(self) -> str:
        return int.__repr__(self)

    def __reduce__(self) -> tuple[type[int], tuple[int]]:
        return int, (int(self),)

    def __copy__(self) -> int:
        return int(self)

    def __deepcopy__(self, memo: object) -> int:
        return int(self)


class CallableFlag(int):
    """Truth value that can also be called, and then returns itself as a bool."""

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


BUILTIN_BY_LEGACY_TYPE: dict[type, Any] = {CallableInt: int, CallableFlag: bool, CallableList: list}
"""The types that these values have in a message."""


def is_legacy_callable(value: object) -> bool:
    """Return whether a value can be called only for the sake of the older syntax."""
    return type(value) in BUILTIN_BY_LEGACY_TYPE or "_returns_itself" in vars(type(value))


def class_uses_calls(cls: type) -> bool:
    """Return whether a class or one of its bases is written in the older syntax.

    Called while the class is made; base classes that are devices remember the answer.
    """
    bases = cls.__mro__
    modules = dict.fromkeys([base.__module__ for base in bases])
    return any(vars(base).get("_calls") for base in bases) or any(
        map(module_uses_legacy_syntax, modules)
    )


def factory_uses_legacy_syntax(kind: Any) -> bool:
    """Return whether a class or function that makes devices is written in the older syntax."""
    if isinstance(kind, partial):
        kind = kind.func
    kind = getattr(kind, "__wrapped__", kind)
    if not isinstance(kind, type):
        return _file_uses_calls(getattr(kind, "__globals__", {}).get("__file__"))
    known = getattr(kind, "_calls", None)
    if known is not None:
        return bool(known)
    parts = [part for base in kind.__mro__ for part in vars(base).values()]
    makes_such = any(getattr(part, "_calls", False) for part in parts if isinstance(part, type))
    return makes_such or any(map(_file_uses_calls, _files_of(parts)))


def _files_of(parts: list[Any]) -> set[Any]:
    functions = [getattr(part, "__func__", part) for part in parts]
    return {getattr(function, "__globals__", {}).get("__file__") for function in functions}


def module_uses_legacy_syntax(name: str) -> bool:
    """Return whether the file of a module is written in the older syntax."""
    if name.startswith("emulators.") or name == "builtins":
        return False
    return _file_uses_calls(getattr(sys.modules.get(name), "__file__", None))


@cached_while_files_unchanged
def _file_uses_calls(file: str | None) -> bool:
    try:
        status = os.stat(file or "")
        return _read_uses_calls(file, status.st_mtime_ns, status.st_size)
    except (OSError, SyntaxError):
        return False


@lru_cache(maxsize=64)
def _read_uses_calls(file: str, changed: int, size: int) -> bool:
    return source_uses_legacy_syntax(read_source(file))


@lru_cache(maxsize=64)
def source_uses_legacy_syntax(source: bytes) -> bool:
    """Return whether source code uses the older syntax, such as ``self.index()``."""
    if not _MAY_CALL.search(source):
        return False
    tree = syntax_tree_or_empty(source)
    classes = {node.name: node for node in ast.walk(tree) if isinstance(node, ast.ClassDef)}
    methods = {name: _methods(node) for name, node in classes.items()}
    defined = frozenset().union(*methods.values())
    return any(
        called.attr in _OF_ANYTHING and called.attr not in defined
        for called in _calls_without_arguments(tree)
        if not _is_self(called.value)
    ) or any(
        called.attr in _OF_SELF and called.attr not in _inherited(node, classes, methods)
        for node in classes.values()
        for called in _calls_without_arguments(node)
        if _is_self(called.value)
    )


def _calls_without_arguments(tree: ast.AST) -> Iterator[ast.Attribute]:
    """Return the attributes that are called without arguments, as ``self.index()``."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Call) and not node.args and not node.keywords:
            yield from (node.func,) if isinstance(node.func, ast.Attribute) else ()


def _is_self(value: ast.expr) -> bool:
    return isinstance(value, ast.Name) and value.id == "self"


def _methods(node: ast.ClassDef) -> frozenset[str]:
    """Return the methods that a class defines, without properties."""
    functions = (part for part in node.body if isinstance(part, ast.FunctionDef))
    return frozenset(part.name for part in functions if not part.decorator_list)


def _inherited(
    node: ast.ClassDef, classes: dict[str, ast.ClassDef], methods: dict[str, frozenset[str]]
) -> frozenset[str]:
    """Return the methods of a class and of its bases in the same file."""
    family = [node.name]
    for name in family:
        bases = (base.id for base in classes[name].bases if isinstance(base, ast.Name))
        family += [base for base in bases if base in classes and base not in family]
    return frozenset().union(*(methods[name] for name in family))


def index_for(kind: type, index: int) -> int:
    """Return an index for an object of a provided class that is not a device, such as an
    application.

    `kind` is the class of the object. If the file that defines the class uses `self.index()`, the
    number is also callable, so students can use either `self.index` or `self.index()`.
    """
    return CallableInt(index) if class_uses_calls(kind) else index
