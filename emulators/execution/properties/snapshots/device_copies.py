"""The devices as a property sees them: copies, each of which is made when it is first requested."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from enum import Enum
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.engine.kernel.thread_state import thread_state

if TYPE_CHECKING:
    from emulators.execution.properties.snapshots.plain_snapshot import PlainSnapshot
    from emulators.execution.properties.snapshots.value_snapshot import (
        ClassTranslator,
        ValueSnapshot,
    )


class DeviceCopies(Mapping[int, Any]):
    """Copies of the devices by index, valid for one call of a property.

    - `indices` returns the indices of the devices that have not crashed.
    - `snapshot` returns the current snapshot of one of them.
    - `translate`, if given, replaces the classes in each copy.
    - `original`, if given, returns a device itself, or None if it has crashed.
    """

    def __init__(
        self,
        indices: Callable[[], Collection[int]],
        snapshot: Callable[[int], ValueSnapshot | PlainSnapshot],
        translate: ClassTranslator | None = None,
        original: Callable[[int], Any] | None = None,
    ) -> None:
        self._original = original
        self._indices = indices
        self._snapshot = snapshot
        self._translate = translate
        self.copies: dict[int, Any] = {}
        """The copies so far. None marks a device that is known to exist, but not yet copied."""
        self._last_summary: tuple[int, object, Any] | None = None
        """The index, the function and the result of the last call of `summary`."""

    @property
    def was_used(self) -> bool:
        """Whether it has cached anything about the devices, and so cannot serve a later call."""
        return bool(self.copies or self._last_summary)

    def __iter__(self) -> Iterator[int]:
        # Listing the indices in `copies` spares `__getitem__` from asking for them again.
        self.copies = {index: self.copies.get(index) for index in sorted(self._indices())}
        return iter(self.copies)

    def __len__(self) -> int:
        return len(self._indices())

    def __getitem__(self, index: int) -> Any:
        copied = self.copies.get(index)
        if copied is None:
            # `__iter__` enters each existing device as None, which saves asking for the indices.
            if index not in self.copies and index not in self._indices():
                raise KeyError(f"device {index!r} has crashed, or does not exist")
            copied = self._snapshot(index).copy(self._translate)
            self.copies[index] = copied
        return copied

    def peek(self, index: int) -> Any:
        """Return a device itself where that is allowed, and otherwise its copy."""
        device = None if self._original is None else self._original(index)
        return self[index] if device is None else device

    def summary(self, index: int, function: Callable[[Any], Any]) -> Any:
        """Return the result of `function` for a copy of a device.

        The snapshot caches the last result, so it is reused until the device changes.
        """
        if self._last_summary is not None:
            last_index, last_function, result = self._last_summary
            if last_index == index and last_function is function:
                return result
        if index not in self._indices():
            raise KeyError(f"device {index!r} has crashed, or does not exist")
        snapshot = self._snapshot(index)
        cached_function, result = snapshot.summary or (None, None)
        if cached_function is not function:
            result = function(snapshot.copy(self._translate))
            snapshot.summary = (function, result)
        self._last_summary = (index, function, result)
        return result


def visible_devices() -> Mapping[int, Any]:
    """Return the devices, by index, that the currently running property may inspect.

    The code that calls a property stores them in `thread_state` for the duration of that call.
    At any other time, the mapping is empty.
    """
    devices: Mapping[int, Any] = thread_state.active[2]
    return devices


def make_class_translator(modules: Iterable[ModuleType]) -> ClassTranslator:
    """Return a function that maps classes and enum members to their namesakes in `modules`.

    When a run of real processes is replayed, each device has loaded the files for itself, so its
    classes are not the ones that the property knows.
    """
    modules_by_name = {module.__name__: module for module in modules}

    def translate(value: Any) -> Any:
        """Return the namesake of a class or an enum member, or else the value itself."""
        if isinstance(value, Enum):
            enum_class = translate(type(value))
            return enum_class(value.value)
        if not isinstance(value, type):
            return value
        namesake: Any = modules_by_name.get(value.__module__)
        for name in value.__qualname__.split("."):
            namesake = getattr(namesake, name, None)
        return namesake if isinstance(namesake, type) else value

    return translate
