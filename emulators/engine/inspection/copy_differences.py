"""Finds the differences between a class of a script and its copy, in all that their code can reach.

`script_extraction` rebuilds a class from its source, which misses whatever the script has changed
since. `comparison` detects that, but its strict criteria would reject nearly every copy: the copy
was loaded afresh, so its libraries may be stand-ins, and its code may be compiled differently.
"""

from __future__ import annotations

import builtins
import dis
import math
import sys
from collections import deque
from collections.abc import Iterator, Mapping
from enum import Enum
from functools import partial
from importlib.machinery import SourceFileLoader
from types import CodeType, FunctionType, MethodType, ModuleType, SimpleNamespace
from typing import Any, NamedTuple

from emulators.engine.inspection.attributes import attributes_of, variables_of
from emulators.engine.inspection.comparison import (
    SCALAR_TYPES,
    TYPE_KEY,
    Children,
    Comparer,
    ValuePair,
    number_children,
)
from emulators.engine.inspection.definition_versions import (
    find_class_versions,
    find_function_versions,
    get_version_at,
)
from emulators.engine.inspection.frames import walk_code
from emulators.engine.inspection.referenced_classes import (
    IPYTHON_HISTORY,
    closure_variables,
    is_user_function,
)
from emulators.engine.inspection.source import current_source_text
from emulators.support.base.source_locations import is_framework_file, is_library_file

_COLLECTION_TYPES = (list, tuple, set, frozenset, dict, deque)
_WRAPPER_TYPES = (staticmethod, classmethod, property, MethodType)
_DYNAMIC_LOOKUPS = frozenset({"eval", "exec", "globals", "__subclasses__"})
"""The ways in which code can reach objects that it does not name, and that we cannot compare."""
_LOCATION_NAMES = ("__module__", "__qualname__")
_PYTEST_PREFIX = "@"
"""The start of the names that pytest adds when it rewrites assertions."""


class CopyDifference(NamedTuple):
    """A value that differs between a class and its copy."""

    name: str
    """The name by which the code reaches the value, such as ``Server.limit``."""
    is_imported_data: bool
    """Whether the value is data of another file that the script imports."""


def find_copy_differences(original: type, copy: object, script: str) -> Iterator[CopyDifference]:
    """Yield the values in which `copy` differs from the `original` class, breadth first.

    `script` is the name of the module from which the class was copied.
    """
    root = ValuePair(original, copy, key=original.__name__)
    for pair in _CopyComparer(script).find_differences(root):
        is_data = not isinstance(pair.first, FunctionType)
        yield CopyDifference(_format_name(pair), is_data and _is_imported(pair, script))


def _format_name(pair: ValuePair) -> str:
    """Return the name by which code reaches the values of a pair, such as ``Server.limit``."""
    attributes: list[str] = []
    # The name starts at the root, or at the last variable on the path that a function reads.
    while pair.parent is not None:
        if isinstance(pair.key, str):  # An item has a number, and goes by its container's name.
            if isinstance(pair.parent.first, FunctionType):
                break
            attributes.insert(0, pair.key)
        pair = pair.parent
    return ".".join([str(pair.key), *attributes])


def _is_imported(pair: ValuePair, script: str) -> bool:
    """Return whether the values of a pair belong to a module other than `script`.

    The owner of a value is the nearest module, class or function through which the comparison has
    reached it.
    """
    ancestor: ValuePair | None = pair
    while ancestor is not None:
        value = ancestor.first
        if isinstance(value, ModuleType):
            return value.__name__ != script
        if isinstance(value, (type, FunctionType)):
            return value.__module__ != script
        ancestor = ancestor.parent
    return False


class _CopyComparer(Comparer):
    """Relaxes the comparison for an original on the first side, and its copy on the second."""

    max_pairs = math.inf
    allows_merging = True  # A notebook may have run a definition twice, but the copy runs it once.

    def __init__(self, script: str) -> None:
        super().__init__()
        self._script = script

    def is_exempt(self, pair: ValuePair) -> bool:
        """Return whether a pair counts as equal without being compared.

        That holds for the values of libraries. It also holds for the types of two values, whose
        names have already been compared.
        """
        return pair.key == TYPE_KEY or _belongs_to_library(pair.first)

    def has_same_keys(self, first: Children, second: Children) -> bool:
        """Return whether the copy has all children of the original. It may have more."""
        return first.keys() <= second.keys()

    def is_same_function(self, first: FunctionType, second: FunctionType) -> bool:
        """Return whether two functions have the same source, and use only variables they name."""
        names = (name for code in walk_code(first.__code__) for name in code.co_names)
        if first.__module__ == self._script and not _DYNAMIC_LOOKUPS.isdisjoint(names):
            return False
        return _has_same_source(first, second.__code__)

    def is_same_object(self, first: Any, second: Any) -> bool:
        """Return whether two objects are equal, apart from their children.

        Enum members are compared by `repr`, collections by size, and classes by their names and
        those of their members. Any other objects can differ only in their children.
        """
        if isinstance(first, Enum):
            return repr(first) == repr(second)
        if isinstance(first, _COLLECTION_TYPES):
            return len(first) == len(second)
        if isinstance(first, type):  # The qualified name differs for a class within a function.
            has_new_members = self.list_members(second).keys() - self.list_members(first).keys()
            has_same_name = first.__name__ == second.__name__
            return has_same_name and not has_new_members and not _is_unknown_version(first)
        return True

    def classify(self, value: object) -> type:
        """Return the built-in type that a value is an instance of, or else its own type."""
        for built_in_type in (dict, list, tuple, ModuleType, *_WRAPPER_TYPES):
            if isinstance(value, built_in_type):
                return built_in_type
        return type(value)

    def list_function_inputs(self, function: Any) -> Children:
        """Return the outer variables that a function reads, and the defaults of its parameters."""
        code = function.__code__
        variables = dict(function.__globals__) if is_user_function(function) else {}
        variables.update(closure_variables(function))
        children: Children = {}
        for name in [*_list_loaded_globals(code), *code.co_freevars]:
            if name in variables and not name.startswith(_PYTEST_PREFIX):
                children[name] = variables[name]
        return children | number_children([function.__defaults__, function.__kwdefaults__])

    def list_members(self, namespace: type | ModuleType) -> Children:
        """Return the members of a class or a module, except those of Python and pytest."""
        members = vars(namespace).items()
        return {name: member for name, member in members if not _is_bookkeeping(name, member)}

    def list_state(self, value: Any) -> Children:
        """Return the state of an ordinary object, without running any of its code."""
        if isinstance(value, partial):
            return number_children([value.func, value.args, value.keywords])
        if isinstance(value, (set, frozenset)):
            # A set has no order in which to pair its items, so only scalars can be compared.
            scalars = [repr(item) for item in value if type(item) in SCALAR_TYPES]
            return number_children(sorted(scalars))
        if isinstance(value, deque):
            return number_children(value)
        if isinstance(value, Enum):
            return {}
        attributes: Mapping[Any, Any] = attributes_of(value)
        # A decorator such as `functools.cache` notes where the function was defined.
        return {name: item for name, item in attributes.items() if name not in _LOCATION_NAMES}


def _belongs_to_library(value: object) -> bool:
    """Return whether a value comes from a library or the framework, and holds no user data.

    Scalars, containers and wrappers never count: their classes are a library's, but their contents
    may be the user's.
    """
    if isinstance(value, (*SCALAR_TYPES, *_COLLECTION_TYPES, *_WRAPPER_TYPES)):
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
    if module.__name__ == "__main__" or IPYTHON_HISTORY in vars(module):
        return False
    file = vars(module).get("__file__")
    return not file or is_library_file(file) or is_framework_file(file)


def _has_same_source(original: FunctionType, copy: CodeType) -> bool:
    """Return whether a function and the code of its copy were compiled from the same definition."""
    code = original.__code__
    if code.co_name != copy.co_name:
        return False
    if IPYTHON_HISTORY in original.__globals__:
        texts = original.__globals__[IPYTHON_HISTORY]
    elif is_user_function(original) and _is_ordinary_import(original.__globals__):
        texts = [current_source_text(code.co_filename)]  # It may have been edited since.
    else:  # pytest, a debugger or our loader may have rewritten the code of this running file
        return code.co_firstlineno == copy.co_firstlineno
    copied_version = get_version_at(current_source_text(copy.co_filename), copy.co_firstlineno)
    return copied_version in find_function_versions(code, texts)


def _is_ordinary_import(module_globals: dict[str, Any]) -> bool:
    """Return whether Python itself has compiled a module, when it was imported."""
    is_from_file = type(module_globals.get("__loader__")) is SourceFileLoader
    has_real_builtins = module_globals.get("__builtins__") is vars(builtins)
    return is_from_file and has_real_builtins and module_globals["__name__"] != "__main__"


def _is_unknown_version(cls: type) -> bool:
    """Return whether a notebook has replaced a class, and several versions have its methods.

    They may then differ in what is not compared, such as a library's decorator or base class.
    """
    namespace = getattr(sys.modules.get(cls.__module__), "__dict__", {})
    if IPYTHON_HISTORY not in namespace or namespace.get(cls.__qualname__, cls) is cls:
        return False
    return len(find_class_versions(cls, namespace[IPYTHON_HISTORY])) > 1


def _is_bookkeeping(name: str, value: object) -> bool:
    """Return whether an entry of a class or module was put there by Python or pytest."""
    is_dunder = name.startswith("__") and name.endswith("__")
    is_special = is_dunder or name.startswith((_PYTEST_PREFIX, "_abc_"))
    return is_special and not isinstance(value, FunctionType)


def _list_loaded_globals(code: CodeType) -> Iterator[str]:
    for nested_code in walk_code(code):
        for instruction in dis.get_instructions(nested_code):
            if instruction.opname == "LOAD_GLOBAL":
                yield instruction.argval
