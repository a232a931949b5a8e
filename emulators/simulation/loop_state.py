"""Takes a fingerprint of everything that some lines of code can read or change.

Code reaches a variable or an attribute only by naming it. So the fingerprint starts at the
variables that the lines name, and follows the attributes that they name and all items of
collections. It is refused if it meets something whose state Python does not show, such as an
iterator, a file, a clock or a generator of random numbers. No code of the program runs meanwhile.
"""

from __future__ import annotations

import builtins
import math
from collections import OrderedDict, defaultdict, deque
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping
from contextlib import suppress
from types import (
    BuiltinFunctionType,
    CellType,
    CodeType,
    FunctionType,
    MemberDescriptorType,
    MethodType,
    ModuleType,
)
from typing import Any, NamedTuple

from emulators.inspection.attributes import (
    IMMUTABLE_TYPES,
    attributes_of,
    class_attribute,
    has_hidden_c_state,
)


class HiddenState(Exception):
    """Raised if the code can reach a state that a fingerprint would not show."""


class _Pair(NamedTuple):
    first: int
    second: int


_SCALARS = (int, float, str, bytes)
_SEQUENCES = (list, tuple, set, frozenset, deque)
_TRANSPARENT_TYPES = frozenset({object, *_SCALARS, *_SEQUENCES, dict, defaultdict})
"""The classes written in C whose whole state the fingerprint includes."""
_STATELESS_TYPES = (MemberDescriptorType, type(vars(_Pair)["first"]))
"""The descriptors of slots, and of the fields of named tuples."""
_TALLY_TYPES = (int, float, str, list, deque)
_PURE_BUILTINS = frozenset(
    {"abs", "all", "any", "callable", "chr", "divmod", "hasattr", "isinstance"}
    | {"issubclass", "iter", "len", "max", "min", "next", "ord", "pow", "print", "repr", "round"}
    | {"sorted", "sum"}
)
"""The built-in functions whose results depend on nothing but their arguments."""
_HARMLESS_SPECIAL_NAMES = frozenset({"__init__", "__name__", "__class__"})


class StateReader:
    """Takes fingerprints for lines that use `names`, until it has visited `budget` values.

    A number, text or list under one of the `tallies` is left out. The lines are in `executed_code`.
    """

    def __init__(
        self,
        names: Collection[str],
        tallies: Collection[str],
        executed_code: Collection[CodeType],
        budget: int,
    ) -> None:
        special_names = {name for name in names if name.startswith("__") and name.endswith("__")}
        if not special_names <= _HARMLESS_SPECIAL_NAMES:  # such as `__dict__`, which reaches all
            raise HiddenState
        self.budget = budget
        self._names = sorted(names)
        self._tallies = tallies
        self._executed_code = executed_code

    def variables(
        self, namespace: Mapping[str, Any], names: Iterable[str] | None = None
    ) -> list[Any]:
        """Return the names and values of those variables that the lines use, as a flat list."""
        entries: list[Any] = []
        for name in self._names if names is None else sorted(names):
            if name in namespace:
                value = namespace[name]
                is_tally = name in self._tallies and type(value) in _TALLY_TYPES
                entries += [name, type(value) if is_tally else value]
        return entries

    def fingerprint(self, roots: list[Any]) -> Hashable:
        """Return a value that is equal only for equal states. Raises `HiddenState`."""
        tokens: list[Hashable] = []
        numbers: dict[int, int] = {}  # by identity, so that sharing is a part of the state
        visited: list[Any] = []  # keeps them alive, so that no identity is used twice
        pending = list(roots)
        while pending:
            value = pending.pop()
            if type(value) in IMMUTABLE_TYPES or type(value) is range:
                tokens.append((type(value), value))
            elif id(value) in numbers:
                tokens.append(numbers[id(value)])
            else:
                numbers[id(value)] = len(visited)
                visited.append(value)
                count = len(pending)
                pending += self._within_budget(self._parts_of(value))
                tokens.append((id(type(value)), len(pending) - count))
        return tuple(tokens)

    def _within_budget(self, parts: Iterator[Any]) -> Iterator[Any]:
        for part in parts:
            self.budget -= 1
            if self.budget < 0:
                raise HiddenState
            yield part

    def _parts_of(self, value: Any) -> Iterator[Any]:
        """Yield the values that make up the state of an object."""
        kind = type(value)
        if issubclass(kind, type):
            yield from self._parts_of_class(value)
        elif issubclass(kind, ModuleType):
            yield from self.variables(vars(value))
        elif kind in (FunctionType, BuiltinFunctionType, MethodType):
            yield from self._parts_of_function(value)
        elif kind is CellType:
            with suppress(ValueError):  # it is empty
                yield value.cell_contents
        elif kind is property:
            yield from (value.fget, value.fset, value.fdel)
        elif kind in (staticmethod, classmethod):
            yield value.__func__
        elif issubclass(kind, set) and "pop" in self._names:
            raise HiddenState  # a set remembers where `pop` has stopped
        elif kind not in _STATELESS_TYPES:
            yield from _contents_of(value)
            yield from self._attributes_of(value)

    def _parts_of_class(self, kind: type) -> Iterator[Any]:
        yield from (id(kind), type(kind))
        for base in kind.__mro__:
            if not has_hidden_c_state(base):
                yield from self.variables(vars(base))
                yield from self._executed_methods_of(base)
            elif base.__module__ != "builtins" and base not in (deque, defaultdict, OrderedDict):
                raise HiddenState  # as for `datetime`, whose method `now` reads the clock

    def _executed_methods_of(self, kind: type) -> Iterator[FunctionType]:
        """Yield the methods that have run. No line names `__init__`, but its defaults are state."""
        for value in vars(kind).values():
            function = value.__func__ if type(value) in (staticmethod, classmethod) else value
            if type(function) is FunctionType and function.__code__ in self._executed_code:
                yield function

    def _parts_of_function(self, function: Any) -> Iterator[Any]:
        if type(function) is FunctionType:
            yield id(function.__code__)
            yield from (function.__closure__, function.__defaults__, function.__kwdefaults__)
            yield from self.variables(vars(function))
        elif type(function) is MethodType:
            yield from (function.__func__, function.__self__)
        else:
            owner = function.__self__
            name = function.__name__
            yield name
            if type(owner) in _TRANSPARENT_TYPES:
                yield owner
            elif owner is not math and not (owner is builtins and name in _PURE_BUILTINS):
                raise HiddenState

    def _attributes_of(self, value: Any) -> Iterator[Any]:
        kind = type(value)
        if kind in _TRANSPARENT_TYPES:
            return
        yield kind
        attributes = dict(attributes_of(value))
        for name in self._names:  # a slot may have a second name, as `Device.index` does
            slot = class_attribute(kind, name)
            if type(slot) is MemberDescriptorType:
                with suppress(AttributeError):  # it is not set
                    attributes[name] = slot.__get__(value)
        yield from self.variables(attributes)


def _contents_of(value: Any) -> Iterator[Any]:
    """Yield the items of a collection, or the plain value of a number or a text."""
    for base in type(value).__mro__:
        if base in _SEQUENCES:
            yield from base.__iter__(value)
        elif base is dict:
            for key, item in dict.items(value):
                yield from (key, item)
        elif base is defaultdict:
            yield value.default_factory
        elif base in _SCALARS:
            yield base.__repr__(value)
        elif base is not object and has_hidden_c_state(base):
            raise HiddenState
