"""Compares two programs that were loaded separately, in everything that their code can reach.

Plain equality is of no use here, because two loads of one file define different classes. Nor is the
source enough, because any line of a file can patch a class. So `Comparer` walks both object graphs
side by side: from a class to its bases and members, and from a function to the variables it reads.

By default the comparison is strict, and whatever cannot be proven equal counts as a difference.
Grading relies on that to recognize an unchanged class. `copy_differences` relaxes the criteria.
Unlike the rest of this package, a strict comparison may run an object's own ``__reduce__``.
"""

from __future__ import annotations

import dis
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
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
from typing import Any, NamedTuple

from emulators.engine.inspection.attributes import attributes_of
from emulators.engine.inspection.frames import walk_code

Children = dict[str | int, Any]
"""The values that a value holds or reads, by name or, if they have none, by position."""

TYPE_KEY = "<type>"
"""The key of the pair that holds the types of the two values in its parent."""
SCALAR_TYPES = (bool, int, float, complex, str, bytes, type(None))
_TYPES_WITHOUT_IDENTITY = (*SCALAR_TYPES, tuple, frozenset, MethodType)
"""Python may or may not reuse an equal object of these types, so their identity means nothing."""
_FIELDS_BY_TYPE: dict[type, tuple[str, ...]] = {
    CellType: ("cell_contents",),
    GetSetDescriptorType: ("__name__", "__objclass__"),
    MemberDescriptorType: ("__name__", "__objclass__"),
    MethodType: ("__func__", "__self__"),
    classmethod: ("__func__",),
    staticmethod: ("__func__",),
    property: ("fget", "fset", "fdel"),
}
"""The attributes that make up the built-in objects that wrap another one."""
_BOOKKEEPING_NAMES = frozenset(
    {"__module__", "__firstlineno__", "__doc__", "_abc_impl"}
    | {"__builtins__", "__cached__", "__file__", "__loader__", "__path__", "__spec__"}
)
"""What Python stores in a class or a module for itself, such as where it was defined."""
_REFLECTION_NAMES = frozenset(
    {"eval", "exec", "globals", "__globals__", "__subclasses__", "f_globals", "modules"}
)
"""The means by which code can reach objects that it does not name."""
_PICKLE_PROTOCOL = 4


class ValuePair(NamedTuple):
    """Two values that correspond to each other, and the path on which they were reached."""

    first: Any
    second: Any
    key: str | int = ""
    """The name or position of the values among the children of `parent`."""
    parent: ValuePair | None = None


class _Mismatch(Exception):
    """Raised for two values that differ, or that cannot be proven equal."""


def are_alike(first: object, second: object) -> bool:
    """Return whether two values are certain to behave the same.

    Comments and line numbers make no difference. An object that both sides share, such as a class
    of the framework, is not looked into.
    """
    try:
        difference = next(Comparer().find_differences(ValuePair(first, second)), None)
    except Exception:  # A program's own `__reduce__` may raise anything.
        return False
    return difference is None


class _Partners:
    """Records which object on the first side corresponds to which object on the second."""

    def __init__(self, allows_merging: bool) -> None:
        self._allows_merging = allows_merging
        self._pairs: dict[int, ValuePair] = {}  # A pair keeps its objects alive, so ids are unique.
        self._second_ids: set[int] = set()

    def add(self, first: object, second: object) -> bool:
        """Record two objects as partners, and return whether this pair is new.

        Raises `_Mismatch` if `first` already has another partner, or if `second` has one and
        merging is not allowed.
        """
        if id(first) in self._pairs:
            if self._pairs[id(first)].second is not second:
                raise _Mismatch
            return False
        if id(second) in self._second_ids and not self._allows_merging:
            raise _Mismatch
        self._pairs[id(first)] = ValuePair(first, second)
        self._second_ids.add(id(second))
        return True


class Comparer:
    """Walks two object graphs side by side. An instance serves for a single comparison."""

    max_pairs: float = 500_000
    """The number of pairs after which we give up, and report a difference."""
    allows_merging = False
    """Whether two objects on the first side may correspond to a single one on the second."""

    def __init__(self) -> None:
        self._pair_count = 0
        self._objects = _Partners(self.allows_merging)
        self._global_namespaces = _Partners(self.allows_merging)

    def find_differences(self, root: ValuePair) -> Iterator[ValuePair]:
        """Yield the pairs that differ, breadth first. Nothing below such a pair is compared."""
        pending = deque([root])
        while pending:
            pair = pending.popleft()
            if pair.first is pair.second or self.is_exempt(pair):
                continue
            try:
                pending += self._compare(pair)
            except _Mismatch:
                yield pair

    def _compare(self, pair: ValuePair) -> list[ValuePair]:
        """Compare two values, and return the pairs of their children. Raises `_Mismatch`."""
        first = pair.first
        second = pair.second
        has_identity = type(first) not in _TYPES_WITHOUT_IDENTITY
        if has_identity and not self._objects.add(first, second):
            return []  # They have been compared already.
        if not self._is_shallowly_equal(first, second):
            raise _Mismatch

        first_children = self._list_children(first)
        second_children = self._list_children(second)
        self._pair_count += len(first_children)
        if self._pair_count > self.max_pairs:
            raise _Mismatch
        if not self.has_same_keys(first_children, second_children):
            raise _Mismatch
        return [
            ValuePair(child, second_children[key], key, pair)
            for key, child in first_children.items()
        ]

    def _is_shallowly_equal(self, first: Any, second: Any) -> bool:
        if type(first).__name__ != type(second).__name__:
            return False
        if type(first) in SCALAR_TYPES:
            return repr(first) == repr(second)
        if type(first) is FunctionType:
            return self.is_same_function(first, second)
        return self.is_same_object(first, second)

    def _list_children(self, value: Any) -> Children:
        """Return the type of a value, and all values that it holds or reads."""
        kind = self.classify(value)
        if kind in SCALAR_TYPES:
            children: Children = {}
        elif kind in (list, tuple):
            children = number_children(value)
        elif kind in (dict, MappingProxyType):
            children = _list_keys_and_values(value)
        elif kind in _FIELDS_BY_TYPE:
            children = number_children(getattr(value, name) for name in _FIELDS_BY_TYPE[kind])
        elif kind is FunctionType:
            children = self.list_function_inputs(value)
        elif kind is ModuleType:
            children = self.list_members(value)
        elif issubclass(kind, type):
            children = number_children(value.__bases__) | self.list_members(value)
        else:
            children = self.list_state(value)
        return {**children, TYPE_KEY: type(value)}

    # -- the criteria, which a subclass may relax

    def is_exempt(self, pair: ValuePair) -> bool:
        """Return whether a pair counts as equal without being compared."""
        return False

    def has_same_keys(self, first: Children, second: Children) -> bool:
        """Return whether the children of two values have matching names and positions."""
        return first.keys() == second.keys()

    def is_same_function(self, first: FunctionType, second: FunctionType) -> bool:
        """Return whether two functions have the same instructions."""
        # Functions that share their global variables on one side must do so on the other.
        self._global_namespaces.add(first.__globals__, second.__globals__)
        return strip_location(first.__code__) == strip_location(second.__code__)

    def is_same_object(self, first: Any, second: Any) -> bool:
        """Compare two values that are neither scalars nor functions, apart from their children."""
        if issubclass(type(first), type):
            return bool(first.__qualname__ == second.__qualname__)
        return True

    def classify(self, value: object) -> type:
        """Return the type that decides how a value is taken apart."""
        return type(value)

    def list_function_inputs(self, function: Any) -> Children:
        """Return the global variables that a function uses, and the values that it stores."""
        variables = function.__builtins__ | function.__globals__
        children = number_children(
            [function.__defaults__, function.__kwdefaults__, function.__closure__, vars(function)]
        )
        for name in _list_global_names(function.__code__):
            if name in variables:
                children[name] = variables[name]
        return children

    def list_members(self, namespace: type | ModuleType) -> Children:
        """Return the members of a class or a module, by name."""
        return _remove_bookkeeping(vars(namespace))

    def list_state(self, value: Any) -> Children:
        """Return the state of an ordinary object: its attributes, and what `pickle` would store."""
        recipe = value.__reduce_ex__(_PICKLE_PROTOCOL)
        if not isinstance(recipe, tuple):  # It is only the name of a global variable.
            raise _Mismatch
        parts = [list(part) if isinstance(part, Iterator) else part for part in recipe]
        return number_children([*parts, attributes_of(value)])


def number_children(values: Iterable[object]) -> Children:
    """Return a dictionary that maps the position of each value to the value."""
    return dict(enumerate(values))


def _list_keys_and_values(table: Mapping[Any, Any]) -> Children:
    """Return the keys of a dictionary followed by its values, so that their order counts too."""
    # The annotations of a class refer to the dictionary of its members.
    if "__firstlineno__" in table:
        table = _remove_bookkeeping(table)
    return number_children([*table.keys(), *table.values()])


def _remove_bookkeeping(namespace: Mapping[str, Any]) -> Children:
    """Return the entries of a namespace that Python has not added for itself, sorted by name."""
    return {name: namespace[name] for name in sorted(namespace.keys() - _BOOKKEEPING_NAMES)}


@lru_cache(maxsize=1024)
def strip_location(code: CodeType) -> CodeType:
    """Return code without its file and line numbers, so that it equals the same code elsewhere."""
    constants = tuple(
        strip_location(constant) if isinstance(constant, CodeType) else constant
        for constant in code.co_consts
    )
    return code.replace(co_consts=constants, co_filename="", co_firstlineno=1, co_linetable=b"")


@lru_cache(maxsize=1024)
def _list_global_names(code: CodeType) -> tuple[str, ...]:
    """Return the global variables that some code uses.

    Raises `_Mismatch` if the code may reach other objects too, by reflection or by an import.
    """
    names = []
    for nested_code in walk_code(code):
        if not _REFLECTION_NAMES.isdisjoint(nested_code.co_names):
            raise _Mismatch
        for instruction in dis.get_instructions(nested_code):
            if instruction.opname == "IMPORT_NAME":
                raise _Mismatch
            if instruction.opname.endswith(("_GLOBAL", "_GLOBALS", "NAME")):
                names.append(instruction.argval)
    return tuple(names)
