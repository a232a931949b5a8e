"""Tracks the globals and class variables through which devices can communicate without messages.

In an ordinary run, all devices see the same module. A device that runs in isolation must therefore
find in it whatever the other devices have left there. So the variables that the program assigns to
are part of the global state: they are restored before each step, and captured after it.

That works for immutable values, and for a variable that still holds its initial object. A list, a
dictionary or another object that devices change in place cannot be restored. Such a change is
detected by its fingerprint, and reported as `UnsupportedSharing`.
"""

from __future__ import annotations

import builtins
import copyreg
import dis
import enum
import functools
import operator
import re
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from random import Random
from types import (
    BuiltinFunctionType,
    CodeType,
    FunctionType,
    GenericAlias,
    ModuleType,
    UnionType,
)
from typing import Any, NamedTuple

from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES, LAZY_IMPORT_TYPES
from emulators.engine.inspection.code_analysis import NotComparable
from emulators.engine.inspection.frames import walk_code
from emulators.engine.inspection.generated_messages import complete_message_classes
from emulators.search.explore.device.fingerprint import Fingerprint, fingerprint, is_logging_class
from emulators.search.explore.transition import SearchInconclusive

INITIAL_VALUES = 0
"""The number that stands for the values of the shared variables before any device has run."""

_UNCHANGING_TYPES = (
    type,
    ModuleType,
    FunctionType,
    BuiltinFunctionType,
    staticmethod,
    classmethod,
    property,
    functools._lru_cache_wrapper,
    functools.cached_property,
    enum.Enum,
    re.Pattern,
    GenericAlias,
    UnionType,
    *LAZY_IMPORT_TYPES,
)
"""Types of values that devices do not change."""
_ComparisonKey = tuple[type, Any] | None

_ASSIGNING_INSTRUCTIONS = frozenset({"STORE_GLOBAL", "STORE_ATTR", "DELETE_GLOBAL", "DELETE_ATTR"})
_NAMES_THAT_ASSIGN_ANYTHING = frozenset(
    {"setattr", "delattr", "globals", "vars", "__dict__", "exec"}
)
_WRAPPED_FUNCTION_ATTRIBUTES = ("__func__", "__wrapped__", "fget", "fset", "fdel", "func")
"""Attributes in which a property, a class method or a decorated function keeps its functions."""


class UnsupportedSharing(SearchInconclusive):
    """Raised if devices share a variable that a search cannot restore. The argument says which."""

    def __str__(self) -> str:
        return f"devices share {self.args[0]}"


class _Variable(NamedTuple):
    """A global or class variable that devices may assign to."""

    owner: Any
    """The module or class that has the variable."""
    name: str


class _WatchedObject(NamedTuple):
    """A mutable object in a global or class variable, which devices must not change."""

    qualified_name: str
    value: Any
    initial_fingerprint: Fingerprint
    initial_content: Any
    """A copy of a list, dictionary or set of immutable values. For any other object it is None."""

    @property
    def has_changed(self) -> bool:
        """Whether the object differs from what it was at first."""
        return fingerprint(self.value, ()) != self.initial_fingerprint

    def reset(self) -> None:
        """Restore the object's initial content, if it has changed and a copy of that was saved."""
        if self.initial_content is None or not self.has_changed:
            return
        self.value.clear()
        if isinstance(self.value, list):
            self.value.extend(self.initial_content)
        else:
            self.value.update(self.initial_content)


class SharedVariableStore:
    """Saves and restores the global and class variables of a program's modules.

    Each combination of values gets a number, and 0 stands for the initial one. The constructor
    raises `UnsupportedSharing` if a variable holds an object whose changes it could not detect.
    """

    is_device_running = False
    """Whether a device is in the middle of a step."""
    check_modules: Callable[[], None] | None = None
    """A function that raises if devices have imported files of which this store does not know."""

    def __init__(self, modules: Iterable[ModuleType]) -> None:
        modules = list(modules)
        # The first message of a class, and the first copy of an instance, add variables to the
        # class. Add these now, so that they are not mistaken for changes that devices make.
        complete_message_classes()
        classes = [cls for module in modules for cls in _classes_defined_in(module)]
        for cls in classes:
            copyreg._slotnames(cls)  # type: ignore[attr-defined]

        self._owners: list[Any] = [*modules, *classes]
        self._variables: list[_Variable] = []
        self._watched_objects: list[_WatchedObject] = []
        self._assigned_objects: list[_WatchedObject] = []
        self.not_comparable: list[str] = []
        """The qualified names of the variables whose values cannot be inspected."""
        self._find_variables(modules)
        if self.not_comparable:
            names = ", ".join(self.not_comparable)
            raise UnsupportedSharing(f"{names}, which cannot be inspected")

        self._variable_counts = [len(vars(owner)) for owner in self._owners]
        self._initial_namespaces = [dict(vars(owner)) for owner in self._owners]
        self._initial_values = [vars(owner)[name] for owner, name in self._variables]
        self._numbers: dict[tuple[_ComparisonKey, ...], int] = {}
        self._values_by_number: list[list[Any]] = []
        self.current_number = INITIAL_VALUES
        """The number of the values that were last captured or restored."""
        self.capture()

    def _find_variables(self, modules: list[ModuleType]) -> None:
        """Collect the variables that devices may assign to, and the objects they might change."""
        assigned_names = {name for module in modules for name in _assigned_names(module)}
        for owner in self._owners:
            for name, value in list(vars(owner).items()):
                if name.startswith("__") and name.endswith("__"):
                    continue
                if name in assigned_names:
                    self._variables.append(_Variable(owner, name))
                self._watch_if_mutable(owner, name, value)

    def _watch_if_mutable(self, owner: Any, name: str, value: Any) -> None:
        """Take the fingerprint of a variable's mutable value, so that `capture` sees changes."""
        if isinstance(value, ModuleType) and isinstance(vars(value).get("_inst"), Random):
            value = value._inst  # the generator behind `random`, which has a state after `seed`
        cls = type(value)
        if cls in IMMUTABLE_TYPES or isinstance(value, _UNCHANGING_TYPES) or is_logging_class(cls):
            return
        qualified_name = f"{owner.__name__}.{name}"
        try:
            initial_fingerprint = fingerprint(value, ())
        except NotComparable:
            if not _is_harmless_opaque_type(cls):
                self.not_comparable.append(qualified_name)
        else:
            content = value.copy() if _is_flat(value) else None
            watched = _WatchedObject(qualified_name, value, initial_fingerprint, content)
            self._watched_objects.append(watched)

    def capture(self) -> int:
        """Return the number of the values that the shared variables have now.

        Raises `UnsupportedSharing` if devices have made a change that cannot be undone.
        """
        if self.check_modules is not None:
            self.check_modules()
        self._check_no_new_variables()
        for watched in self._watched_objects:
            if watched.has_changed:
                raise UnsupportedSharing(f"{watched.qualified_name}, which devices change")

        values = [vars(owner)[name] for owner, name in self._variables]
        # Most steps assign nothing, and comparing identities is the fastest way to see that.
        if self._values_by_number:
            previous_values = self._values_by_number[self.current_number]
            if all(map(operator.is_, values, previous_values, strict=False)):
                return self.current_number
        key = tuple(
            map(_comparison_key, self._variables, values, self._initial_values, strict=False)
        )
        if key not in self._numbers:
            self._numbers[key] = len(self._values_by_number)
            self._values_by_number.append(values)
        self.current_number = self._numbers[key]
        return self.current_number

    def _check_no_new_variables(self) -> None:
        """Raise `UnsupportedSharing` if a module or class has gained or lost a variable."""
        if [len(vars(owner)) for owner in self._owners] != self._variable_counts:
            raise UnsupportedSharing("a class or module gets new variables while devices run")

    def restore(self, number: int) -> None:
        """Set the shared variables to the values that a number stands for."""
        if number == self.current_number:
            return
        self.current_number = number
        values = self._values_by_number[number]
        for (owner, name), value in zip(self._variables, values, strict=True):
            if vars(owner)[name] is not value:
                setattr(owner, name, value)

    def check_resettable(self) -> None:
        """Raise `UnsupportedSharing` unless `reset` can undo what a run has done so far.

        Unlike `capture`, this accepts changes to a list, dictionary or set of immutable values. For
        example, each constructor may add the index of its device to a shared list.
        """
        self._check_no_new_variables()
        for watched in self._watched_objects:
            is_resettable = watched.initial_content is not None and _is_flat(watched.value)
            if watched.has_changed and not is_resettable:
                raise UnsupportedSharing(f"{watched.qualified_name}, which devices change")

    def remember_assigned_objects(self) -> None:
        """Start to watch the mutable objects that a run has assigned to shared variables.

        An example is a topology that the first constructor draws. Each replay of the run creates
        its own copy, which its devices may keep using after the variable is reset. `capture` would
        miss changes to such a copy, so `check_assigned_objects` looks for them.

        Raises `UnsupportedSharing` if one of the objects cannot be inspected.
        """
        for (owner, name), initial_value in zip(self._variables, self._initial_values, strict=True):
            value = vars(owner)[name]
            if value is initial_value or _is_immutable(value):
                continue
            qualified_name = f"{owner.__name__}.{name}"
            try:
                initial_fingerprint = fingerprint(value, frames=())
            except NotComparable:
                raise UnsupportedSharing(f"{qualified_name}, which cannot be inspected") from None
            self._assigned_objects.append(
                _WatchedObject(qualified_name, value, initial_fingerprint, initial_content=None)
            )

    def check_assigned_objects(self) -> None:
        """Raise `UnsupportedSharing` if an object has changed since `remember_assigned_objects`."""
        for watched in self._assigned_objects:
            if watched.has_changed:
                raise UnsupportedSharing(f"{watched.qualified_name}, which devices change")

    def reset(self) -> None:
        """Give all variables their initial values, even after changes that were not captured."""
        self.current_number = INITIAL_VALUES
        # A lecture's workload may set constants, which the program itself never assigns to.
        for owner, namespace in zip(self._owners, self._initial_namespaces, strict=True):
            for name, value in namespace.items():
                if name not in vars(owner) or vars(owner)[name] is not value:
                    setattr(owner, name, value)
        for watched in self._watched_objects:
            watched.reset()

    def variable_names(self) -> set[str]:
        """Return the names of the variables that devices may assign to."""
        return {variable.name for variable in self._variables}


def _comparison_key(variable: _Variable, value: Any, initial_value: Any) -> _ComparisonKey:
    """Return a key for the value of a variable, or raise `UnsupportedSharing` if it is mutable.

    The variable's initial value is allowed to be mutable, because `capture` notices a change inside
    it. Its key is None.
    """
    if _is_immutable(value):
        return type(value), value
    if value is initial_value:
        return None
    name = f"{variable.owner.__name__}.{variable.name}"
    raise UnsupportedSharing(f"{name}, which holds {format_value(value, 60)}")


def _is_immutable(value: Any) -> bool:
    """Return whether a value can be saved without copying it. Classes and functions can."""
    if isinstance(value, (tuple, frozenset)):
        return all(_is_immutable(item) for item in value)
    return type(value) in IMMUTABLE_TYPES or isinstance(value, (enum.Enum, type, FunctionType))


def _is_flat(value: Any) -> bool:
    """Return whether a value is a list, dictionary or set that holds only immutable values."""
    if type(value) is dict:
        return all(map(_is_immutable, value.items()))
    return type(value) in (list, set) and all(map(_is_immutable, value))


def _is_harmless_opaque_type(cls: type) -> bool:
    """Return whether instances of a class may be shared although they cannot be inspected.

    These are sentinels, descriptors, and the objects of modules such as `typing`.
    """
    has_no_fields = cls.__basicsize__ == object.__basicsize__
    is_builtin_sentinel = cls is getattr(builtins, "sentinel", None)  # new in Python 3.15
    is_descriptor = hasattr(cls, "__get__")
    if has_no_fields or is_builtin_sentinel or is_descriptor:
        return True
    return cls.__module__ in ("typing", "types", "typing_extensions", "_thread")


def _classes_defined_in(module: ModuleType) -> Iterator[type]:
    """Yield the classes that a module defines, including nested ones but no enums."""
    pending = list(vars(module).values())
    seen: set[type] = set()
    while pending:
        value = pending.pop()
        is_defined_here = isinstance(value, type) and value.__module__ == module.__name__
        if not is_defined_here or value in seen:
            continue
        seen.add(value)
        pending.extend(vars(value).values())
        if not issubclass(value, enum.Enum):
            yield value


def _assigned_names(module: ModuleType) -> set[str]:
    """Return the names of the globals and attributes that a module's functions may assign to.

    If a function uses `setattr` or the like, that is every name in the module and its classes.
    """
    names: set[str] = set()
    codes = {code for function in _functions_in(module) for code in walk_code(function.__code__)}
    for code in codes:
        names |= _names_assigned_in(code)
        if not _NAMES_THAT_ASSIGN_ANYTHING.isdisjoint(code.co_names):
            names.update(vars(module))
            for cls in _classes_defined_in(module):
                names.update(vars(cls))
    return names


@lru_cache(maxsize=4096)  # Disassembling is slow, and each search of a suite needs it again.
def _names_assigned_in(code: CodeType) -> frozenset[str]:
    """Return the names of the globals and attributes that some code assigns to or deletes."""
    return frozenset(
        instruction.argval
        for instruction in dis.get_instructions(code)
        if instruction.opname in _ASSIGNING_INSTRUCTIONS
    )


def _functions_in(module: ModuleType) -> Iterator[FunctionType]:
    """Yield the functions of a module and its classes, also from inside decorators."""
    for owner in [module, *_classes_defined_in(module)]:
        for value in list(vars(owner).values()):
            if isinstance(value, type):
                continue
            wrapped = [getattr(value, name, None) for name in _WRAPPED_FUNCTION_ATTRIBUTES]
            for candidate in [value, *wrapped]:
                if isinstance(candidate, FunctionType):
                    yield candidate
