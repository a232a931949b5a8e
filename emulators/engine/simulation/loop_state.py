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

from emulators.engine.inspection.attributes import (
    IMMUTABLE_TYPES,
    attributes_of,
    class_attribute,
    has_hidden_c_state,
)


class HiddenState(Exception):
    """Raised if the code can reach a state that a fingerprint would not show."""


class _Pair(NamedTuple):
    """A named tuple that exists only to obtain the type of the descriptors of its fields."""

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
    """Takes fingerprints of the state that some lines of code can reach.

    `names` are the variables and attributes that the lines use, and `executed_code` has the
    functions that contain the lines. `tallies` name the counters, strings and lists that cannot
    affect the lines, so their values are left out. After visiting `budget` values, the reader
    raises `HiddenState`.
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
        """Return some variables of a namespace, as a flat list of alternating names and values.

        By default, `names` are all names that the lines use. A tally, whose value is irrelevant, is
        represented by its type.
        """
        entries: list[Any] = []
        sorted_names = self._names if names is None else sorted(names)
        for name in sorted_names:
            if name in namespace:
                value = namespace[name]
                is_tally = name in self._tallies and type(value) in _TALLY_TYPES
                entries += [name, type(value) if is_tally else value]
        return entries

    def fingerprint(self, roots: list[Any]) -> Hashable:
        """Return a summary of all that `roots` reach, which is equal only for equal states.

        Raises `HiddenState` if a value cannot be read completely, or if the budget is used up.
        """
        tokens: list[Any] = []
        # An object that is met again is written as its position, so sharing is part of the state.
        position_by_id: dict[int, int] = {}
        visited: list[Any] = []  # keeps the objects alive, so that no `id` is used twice
        pending = list(roots)
        while pending:
            value = pending.pop()
            if type(value) in IMMUTABLE_TYPES or type(value) is range:
                tokens.append((type(value), value))
            elif id(value) in position_by_id:
                tokens.append(position_by_id[id(value)])
            else:
                position_by_id[id(value)] = len(visited)
                visited.append(value)
                parts = list(self._charge_budget(self._parts_of(value)))
                pending += parts
                tokens.append((id(type(value)), len(parts)))
        return tuple(tokens)

    def _charge_budget(self, parts: Iterator[Any]) -> Iterator[Any]:
        """Yield the parts, charging each to the budget. Raises `HiddenState` if it runs out."""
        for part in parts:
            self.budget -= 1
            if self.budget < 0:
                raise HiddenState
            yield part

    def _parts_of(self, value: Any) -> Iterator[Any]:
        """Yield the values that make up the state of an object.

        Raises `HiddenState` if the object has further state that Python does not show.
        """
        cls = type(value)
        if issubclass(cls, type):
            yield from self._parts_of_class(value)
        elif issubclass(cls, ModuleType):
            yield from self.variables(vars(value))
        elif cls in (FunctionType, BuiltinFunctionType, MethodType):
            yield from self._parts_of_function(value)
        elif cls is CellType:
            with suppress(ValueError):  # it is empty
                yield value.cell_contents
        elif cls is property:
            yield from (value.fget, value.fset, value.fdel)
        elif cls in (staticmethod, classmethod):
            yield value.__func__
        elif issubclass(cls, set) and "pop" in self._names:
            raise HiddenState  # a set remembers where `pop` has stopped
        elif cls not in _STATELESS_TYPES:
            yield from _contents_of(value)
            yield from self._attributes_of(value)

    def _parts_of_class(self, cls: type) -> Iterator[Any]:
        """Yield the state of a class: its identity, its metaclass, and the attributes in use.

        The attributes of its bases are included. Raises `HiddenState` if a base is written in C and
        may have state that cannot be read.
        """
        yield from (id(cls), type(cls))
        for base in cls.__mro__:
            if not has_hidden_c_state(base):
                yield from self.variables(vars(base))
                yield from self._executed_methods_of(base)
            elif base.__module__ != "builtins" and base not in (deque, defaultdict, OrderedDict):
                raise HiddenState  # as for `datetime`, whose method `now` reads the clock

    def _executed_methods_of(self, cls: type) -> Iterator[FunctionType]:
        """Yield the methods of a class that have run.

        The default arguments of a method are state, even if no line names it, as for `__init__`.
        """
        for value in vars(cls).values():
            function = value.__func__ if type(value) in (staticmethod, classmethod) else value
            if type(function) is FunctionType and function.__code__ in self._executed_code:
                yield function

    def _parts_of_function(self, function: Any) -> Iterator[Any]:
        """Yield the state of a function, a bound method or a built-in function.

        Raises `HiddenState` for a built-in function whose result may depend on more than its
        arguments and the object to which it is bound.
        """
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
                return
            is_pure = owner is math or (owner is builtins and name in _PURE_BUILTINS)
            if not is_pure:
                raise HiddenState

    def _attributes_of(self, value: Any) -> Iterator[Any]:
        """Yield the class of an object, and the names and values of the attributes in use.

        A plain built-in value, such as a list, has no attributes, so nothing is yielded for it.
        """
        cls = type(value)
        if cls in _TRANSPARENT_TYPES:
            return
        yield cls
        attributes = dict(attributes_of(value))
        for name in self._names:  # a slot may have a second name, as `Device.index` does
            slot = class_attribute(cls, name)
            if type(slot) is MemberDescriptorType:
                with suppress(AttributeError):  # it is not set
                    attributes[name] = slot.__get__(value)
        yield from self.variables(attributes)


def _contents_of(value: Any) -> Iterator[Any]:
    """Yield the items of a collection, or the `repr` of a number or a string.

    The methods of the built-in base class are called, so that no override of the program runs.
    Raises `HiddenState` if another base class is written in C and hides its state.
    """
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
