"""Snapshots of arbitrary values, such as devices, which can be compared and copied.

A snapshot is a pickle that never leaves the process. Classes, functions and similar objects are not
pickled but shared: the pickle has only their positions in a list.

A copy offers no way back into the run. Its medium knows only the shape of the network. Anything
that belongs to the scheduler or hides its state, such as a lock or a generator, becomes `Unseen`.
"""

from __future__ import annotations

import io
import pickle
from collections.abc import Callable, Hashable
from enum import Enum
from functools import lru_cache
from types import BuiltinFunctionType, FunctionType, MethodType, ModuleType
from typing import Any, NamedTuple, NoReturn

from emulators.EmulatorStub import EmulatorStub
from emulators.engine.events.model import Event
from emulators.engine.inspection.attributes import (
    IMMUTABLE_TYPES,
    attributes_of,
    is_written_in_python,
    set_attributes,
    slots_of,
)
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.errors import StudentError, describe
from emulators.support.base.module_roles import ModuleRole, module_has_role

ClassTranslator = Callable[[Any], Any]
"""Maps a class, a function or an enum member to the one that a copy should use instead."""
_MEDIUM_SHORTCUTS = frozenset({"send", "receive", "wait_for_next_round"})
"""Instance attributes of a medium that lead straight into the run, and so are never copied."""
_MEDIUM_ATTRIBUTES = frozenset({"_id", "_emulator", "_in_seconds", "_clock", "_roles"})
"""The other attributes of an ordinary medium."""
_PICKLE_PROTOCOL = 4
_new_object = object.__new__


class ValueSnapshot:
    """A value as it was at one time. Snapshots of equal values have equal `key` attributes.

    A function with a closure could reach the original, so copies keep it only `with_closures`.
    """

    __slots__ = ("_pickled", "_shared", "key", "summary")

    def __init__(self, value: object, with_closures: bool = False) -> None:
        file = io.BytesIO()
        pickler = _SnapshotPickler(file, with_closures)
        pickler.dump(value)
        self._pickled = file.getvalue()
        self._shared = pickler.shared
        """The classes, functions and the like that the pickle refers to by their position."""
        self.key = (self._pickled, *map(_identity_key, pickler.shared))
        self.summary: tuple[object, Any] | None = None
        """The last function and result of `DeviceCopies.summary`."""

    def is_up_to_date(self, value: object) -> bool:
        """Return False, because only a new snapshot can show whether the value has changed."""
        return False

    def copy(self, translate: ClassTranslator | None = None) -> Any:
        """Return a new copy of the value as it was. `translate` replaces the classes in it."""
        unpickler = _SnapshotUnpickler(io.BytesIO(self._pickled))
        unpickler.shared = self._shared if translate is None else list(map(translate, self._shared))
        return unpickler.load()


def snapshot_of(device: object, what: str = "a device") -> ValueSnapshot:
    """Return a snapshot of a device or any other value.

    Raises `CannotTell` if that is not possible. `what` names the value in the error message.
    """
    try:
        return ValueSnapshot(device)
    except Exception as error:
        hint = "store a long linked structure as a list"
        raise CannotTell(f"{what} cannot be copied: {describe(error)}", hint) from None


def copy_medium(medium: Any) -> Any:
    """Return a copy of a medium that cannot affect the run.

    An ordinary medium is copied directly, which is faster. One with additional attributes needs a
    snapshot.
    """
    attributes = {
        name: value for name, value in vars(medium).items() if name not in _MEDIUM_SHORTCUTS
    }
    if not _MEDIUM_ATTRIBUTES.issuperset(attributes):
        return snapshot_of(medium).copy()
    copied = object.__new__(type(medium))
    vars(copied).update(attributes, _emulator=_ReadOnlyEmulator(medium._emulator))
    return copied


def copy_event_subject(subject: Any, translate: ClassTranslator | None = None) -> Any:
    """Return a copy of the subject of an event, such as an envelope."""
    if type(subject) in IMMUTABLE_TYPES:
        return subject
    return snapshot_of(subject, "an event").copy(translate)


class Unseen:
    """The placeholder in a copy for something that cannot be copied. Using it is an error.

    `what` describes the original in the error message, as in "a closure cannot be copied".
    """

    def __init__(self, what: str) -> None:
        self._description = what

    def __getattr__(self, name: str) -> Unseen:
        """Return the placeholder itself, so that a method call fails with the clear message."""
        if name.startswith("__") or name == "_description":  # `pickle` and `copy` probe for these.
            raise AttributeError(name)
        return self

    def __repr__(self) -> str:
        return f"<{self._description}>"

    def __call__(self, *arguments: object, **keywords: object) -> NoReturn:
        """Raise an error which explains that the original could not be copied."""
        raise StudentError(f"a property sees copies, and a {self._description} cannot be copied")

    __bool__ = __len__ = __iter__ = __next__ = __getitem__ = __call__

    def __enter__(self) -> None:
        """Allow ``with lock:`` as a no-op. Nobody else uses a copy, so it needs no lock."""

    def __exit__(self, *error: object) -> None:
        """Do nothing, because `__enter__` has acquired nothing."""


class _ReadOnlyEmulator:
    """The emulator of a copied device. It answers questions about the network, and nothing else."""

    def __init__(self, emulator: EmulatorStub) -> None:
        self._emulator = emulator

    @property
    def ids(self) -> list[int]:
        """The indices of all devices."""
        return self._emulator.ids

    def neighbors(self, index: int) -> list[int]:
        """Return the devices to which a device has a channel."""
        return self._emulator.neighbors(index)

    def finds_work(self) -> bool:
        """Return False, because a copy of a worker never gets new work."""
        return False

    def __getattr__(self, name: str) -> NoReturn:
        raise StudentError("a property only looks at devices: it cannot use their medium")


_SHARED_TYPES = (type, Enum, ModuleType, _ReadOnlyEmulator)
"""A copy shares the instances of these types with its original."""


class _AlwaysShared(NamedTuple):
    """Marks an object that a copy must share with its original, even if it is a closure."""

    target: object


def _load_shared(position: int) -> NoReturn:
    """Stand for a shared object in a pickle.

    This is never called: `_SnapshotUnpickler` replaces it with a lookup in the shared objects.
    """
    raise NotImplementedError


def _identity_key(shared: Any) -> Hashable:
    """Return a key for comparing the shared objects of two snapshots.

    Objects that are created anew each time, such as local classes and functions, get equal keys.
    """
    if isinstance(shared, _ReadOnlyEmulator):
        return 0  # Any constant will do: each snapshot has new ones, and they are all alike.
    if isinstance(shared, type) and "<locals>" in shared.__qualname__:
        return shared.__qualname__
    if isinstance(shared, FunctionType):
        return id(shared.__code__)
    return id(shared)


@lru_cache(maxsize=256)
def pure_python_slots(kind: Any) -> tuple[str, ...] | None:
    """Return the slot names of the class `kind`, or None unless it is written wholly in Python."""
    return tuple(slots_of(kind)) if is_written_in_python(kind) else None


class _SnapshotPickler(pickle.Pickler):
    """Pickles a value, but collects classes, functions and the like in `shared` instead."""

    def __init__(self, file: io.BytesIO, with_closures: bool) -> None:
        super().__init__(file, _PICKLE_PROTOCOL)
        self.shared: list[object] = []
        self._with_closures = with_closures
        """Whether functions with closures are shared too. Otherwise they become `Unseen`."""

    def _share(self, value: object) -> tuple[Any, ...]:
        """Add a value to the shared objects, and return a reduce tuple that looks it up."""
        self.shared.append(value)
        return _load_shared, (len(self.shared) - 1,)

    def reducer_override(self, value: Any) -> Any:
        """Return the reduce tuple for a value, which says how to rebuild it.

        `pickle` calls this for everything but numbers, strings and the built-in collections.
        Classes, functions and the like are *shared*: the copy refers to the same object. Anything
        through which a copy could affect the run is replaced with an `Unseen` placeholder.
        """
        cls = type(value)
        if value is _load_shared:
            return NotImplemented  # This is the only object that is pickled by name.
        if cls is FunctionType:
            if value.__closure__ is None or self._with_closures:
                return self._share(value)
            return Unseen, ("closure",)
        if issubclass(cls, _SHARED_TYPES) or cls.__module__ == "logging":
            return self._share(value)
        if cls is BuiltinFunctionType and isinstance(value.__self__, (type, ModuleType)):
            if value is _new_object or isinstance(value.__self__, ModuleType):
                return self._share(value)
            # A class method in C is a new object at each access, so its id is of no use as a key.
            return value.__reduce__()
        if cls is _AlwaysShared:
            return self._share(value.target)
        if cls is MethodType:
            if module_has_role(type(value.__self__).__module__, ModuleRole.HOLDS_RUN):
                return Unseen, (f"method {value.__name__} of the run",)
            return MethodType, (_AlwaysShared(value.__func__), value.__self__)
        if issubclass(cls, EmulatorStub):
            return self._share(_ReadOnlyEmulator(value))
        if module_has_role(cls.__module__, ModuleRole.HOLDS_RUN):
            if issubclass(cls, Event):  # A search has its own kind, and a property may store one.
                attributes = {name: _AlwaysShared(item) for name, item in vars(value).items()}
                return tuple.__new__, (cls, tuple(value)), attributes
            return Unseen, (cls.__name__,)
        return self._reduce_object(value)

    def _reduce_object(self, value: Any) -> Any:
        """Return the reduce tuple for an ordinary object.

        An object of a pure Python class is rebuilt from its attributes, without running its code.
        Any other object has to support pickling, or else it becomes `Unseen`.
        """
        cls: Any = type(value)
        if pure_python_slots(cls) is None:
            try:
                reduced = value.__reduce_ex__(_PICKLE_PROTOCOL)
            except Exception:
                return Unseen, (cls.__name__,)
            # A string is the name of a global object, such as a singleton.
            return self._share(value) if isinstance(reduced, str) else reduced
        attributes = attributes_of(value)
        if "_emulator" in attributes:  # It is a medium.
            attributes = {
                name: item for name, item in attributes.items() if name not in _MEDIUM_SHORTCUTS
            }
        # The constructor and its arguments, the state, no list or dict items, and the state setter.
        return _new_object, (cls,), attributes, None, None, set_attributes


class _SnapshotUnpickler(pickle.Unpickler):
    """Reads a pickle that a `_SnapshotPickler` of this process has written."""

    shared: list[object]

    def find_class(self, module: str, name: str) -> Any:
        """Return the replacement for `_load_shared`, which is the only name in the pickle."""
        return self.shared.__getitem__
