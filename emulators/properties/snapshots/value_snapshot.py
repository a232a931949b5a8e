"""Snapshot of a value, such as a device: it can be compared, and copies can be made of it.

A copy has no way back into the run. Its medium only knows the indices of the devices, and what
belongs to the scheduler or hides its state, such as a lock or a generator, is `Unseen`.
"""

from __future__ import annotations

import io
import pickle
from collections.abc import Callable, Hashable
from enum import Enum
from functools import lru_cache
from types import BuiltinFunctionType, FunctionType, MethodType, ModuleType
from typing import Any, NamedTuple, NoReturn

from emulators.base.cannot_tell import CannotTell
from emulators.base.errors import StudentError, describe
from emulators.EmulatorStub import EmulatorStub
from emulators.inspection.attributes import (
    IMMUTABLE_TYPES,
    attributes_of,
    is_written_in_python,
    set_attributes,
    slots_of,
)

ClassTranslator = Callable[[Any], Any]
"""Returns what stands in a copy for a class, a function or a member of an enumeration."""
_ENGINE = tuple(
    f"emulators.{part}." for part in ("kernel", "simulation", "stand_ins", "processes", "explore")
)


class ValueSnapshot:
    """A value as it was at one moment; snapshots of equal values have the same `key`.

    A function with a closure could reach the original, so copies have it only `with_closures`.
    """

    __slots__ = ("_shared", "key", "summary")

    def __init__(self, value: object, with_closures: bool = False) -> None:
        file = io.BytesIO()
        writer = _Writer(file, with_closures)
        writer.dump(value)
        self._shared = writer.shared
        self.summary: tuple[object, Any] | None = None
        self.key = (file.getvalue(), *map(_identity, writer.shared))

    def is_up_to_date(self, value: object) -> bool:
        """Return False: only a new snapshot tells whether the value is still as it was."""
        return False

    def copy(self, translate: ClassTranslator | None = None) -> Any:
        """Return a new copy of the value."""
        reader = _Reader(io.BytesIO(self.key[0]))  # type: ignore[arg-type]
        reader.shared = self._shared if translate is None else [*map(translate, self._shared)]
        return reader.load()


def snapshot_of(device: object, what: str = "a device") -> ValueSnapshot:
    """Return a snapshot of a device. Raises `CannotTell` where that is not possible."""
    try:
        return ValueSnapshot(device)
    except Exception as error:
        hint = "store a long linked structure as a list"
        raise CannotTell(f"{what} cannot be copied: {describe(error)}", hint) from None


def copy_medium(medium: Any) -> Any:
    """Return a copy of a medium, as a snapshot would make it; without one, if that is enough."""
    own = {name: value for name, value in vars(medium).items() if name not in _DIRECT}
    if not own.keys() <= _OF_MEDIUM:
        return snapshot_of(medium).copy()
    made = object.__new__(type(medium))
    vars(made).update(own, _emulator=_Onlooker(medium._emulator))
    return made


_OF_MEDIUM = frozenset({"_id", "_emulator", "_in_seconds", "_clock", "_roles"})


def copy_event_subject(subject: Any, translate: ClassTranslator | None = None) -> Any:
    """Return a copy of the subject of an event, such as an envelope."""
    if type(subject) in IMMUTABLE_TYPES:
        return subject
    return snapshot_of(subject, "an event").copy(translate)


class Unseen:
    """Stands in a copy for something that cannot be copied; to use it is an error."""

    def __init__(self, what: str) -> None:
        self._what = what

    def __getattr__(self, name: str) -> Unseen:
        if name.startswith("__") or name == "_what":
            raise AttributeError(name)
        return self

    def __repr__(self) -> str:
        return f"<{self._what}>"

    def __call__(self, *arguments: object, **named: object) -> NoReturn:
        """Raise the error."""
        raise StudentError(f"a property sees copies, and a {self._what} cannot be copied")

    __bool__ = __len__ = __iter__ = __next__ = __getitem__ = __call__

    def __enter__(self) -> None:
        """Do nothing: nobody else uses a copy, so it needs no lock."""

    def __exit__(self, *error: object) -> None:
        """Do nothing."""


class _Onlooker:
    """Emulator of a copied device: it knows the network, and lets nothing happen."""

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
        """Return that a worker gets no new work."""
        return False

    def __getattr__(self, name: str) -> NoReturn:
        raise StudentError("a property only looks at devices: it cannot use their medium")


class _Shared(NamedTuple):
    """Something that a copy shares with its original."""

    thing: object


def _shared(number: int) -> NoReturn:
    """Stand for a shared thing in the bytes of a snapshot; `_Reader` knows the thing."""
    raise NotImplementedError


def _identity(thing: Any) -> Hashable:
    """Return what tells shared things apart; those that a function makes at each call are alike."""
    if isinstance(thing, _Onlooker):
        return 0
    if isinstance(thing, type) and "<locals>" in thing.__qualname__:
        return thing.__qualname__
    return id(thing.__code__ if isinstance(thing, FunctionType) else thing)


@lru_cache(maxsize=256)
def pure_python_slots(kind: Any) -> tuple[str, ...] | None:
    """Return the slots of a class that is all written in Python; None for any other."""
    return tuple(slots_of(kind)) if is_written_in_python(kind) else None


_BLANK = object.__new__


class _Writer(pickle.Pickler):
    """Writes a value; classes, functions and the like are not written but `shared`."""

    def __init__(self, file: io.BytesIO, with_closures: bool) -> None:
        super().__init__(file, 4)
        self.shared: list[object] = []
        self._with_closures = with_closures

    def _share(self, thing: object) -> tuple[Any, ...]:
        self.shared.append(thing)
        return _shared, (len(self.shared) - 1,)

    def reducer_override(self, value: Any) -> Any:
        """Return how to make a value that is no number, text or plain collection."""
        kind = type(value)
        if value is _shared:
            return NotImplemented
        if kind is FunctionType:
            is_safe = value.__closure__ is None or self._with_closures
            return self._share(value) if is_safe else (Unseen, ("closure",))
        if issubclass(kind, (type, Enum, ModuleType, _Onlooker)) or kind.__module__ == "logging":
            return self._share(value)
        if kind is BuiltinFunctionType and isinstance(value.__self__, (type, ModuleType)):
            is_lasting = value is _BLANK or isinstance(value.__self__, ModuleType)
            return self._share(value) if is_lasting else value.__reduce__()
        if kind is _Shared:
            return self._share(value.thing)
        if kind is MethodType:
            if type(value.__self__).__module__.startswith(_ENGINE):
                return Unseen, (f"method {value.__name__} of the run",)
            return MethodType, (_Shared(value.__func__), value.__self__)
        if issubclass(kind, EmulatorStub):
            return self._share(_Onlooker(value))
        if kind.__module__.startswith(_ENGINE):
            return Unseen, (kind.__name__,)
        return self._of_object(value)

    def _of_object(self, value: Any) -> Any:
        kind = type(value)
        if pure_python_slots(kind) is None:  # type: ignore[arg-type]
            try:
                made = value.__reduce_ex__(4)
            except Exception:
                return Unseen, (kind.__name__,)
            return self._share(value) if isinstance(made, str) else made
        attributes = attributes_of(value)
        if "_emulator" in attributes:  # a medium, whose methods lead straight to the run
            attributes = {name: found for name, found in attributes.items() if name not in _DIRECT}
        return _BLANK, (kind,), attributes, None, None, set_attributes


_DIRECT = frozenset({"send", "receive", "wait_for_next_round"})


class _Reader(pickle.Unpickler):
    """Reads what a `_Writer` of this process has written."""

    shared: list[object]

    def find_class(self, module: str, name: str) -> Any:
        """Return the function that looks up shared things: nothing else is written by name."""
        return self.shared.__getitem__
