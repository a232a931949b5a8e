"""The devices as a property sees them: copies, which are made when it asks for them."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from enum import Enum
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.kernel.thread_state import thread_state

if TYPE_CHECKING:
    from emulators.properties.snapshots.plain_snapshot import PlainSnapshot
    from emulators.properties.snapshots.value_snapshot import ClassTranslator, ValueSnapshot


class DeviceCopies(Mapping[int, Any]):
    """Copies of the devices for one call of a property, by their indices.

    `indices` returns those that have not crashed, and `snapshot` one of them as it is now.
    """

    def __init__(
        self,
        indices: Callable[[], Collection[int]],
        snapshot: Callable[[int], ValueSnapshot | PlainSnapshot],
        translate: ClassTranslator | None = None,
    ) -> None:
        self._indices, self._snapshot, self._translate = indices, snapshot, translate
        self.copies: dict[int, Any] = {}
        self._summary: tuple[int, object, Any] | None = None

    @property
    def was_used(self) -> bool:
        """Whether it holds anything of the devices, and so is of no use at a later moment."""
        return bool(self.copies or self._summary)

    def __iter__(self) -> Iterator[int]:
        self.copies = {index: self.copies.get(index) for index in sorted(self._indices())}
        return iter(self.copies)

    def __len__(self) -> int:
        return len(self._indices())

    def __getitem__(self, index: int) -> Any:
        copied = self.copies.get(index)
        if copied is None:
            if index not in self.copies and index not in self._indices():
                raise KeyError(f"device {index!r} has crashed, or does not exist")
            copied = self.copies[index] = self._snapshot(index).copy(self._translate)
        return copied

    def summary(self, index: int, function: Callable[[Any], Any]) -> Any:
        """Return what a function makes of a device. A snapshot keeps the last such result."""
        if (last := self._summary) and last[0] == index and last[1] is function:
            return last[2]
        if index not in self._indices():
            raise KeyError(f"device {index!r} has crashed, or does not exist")
        snapshot = self._snapshot(index)
        if snapshot.summary is None or snapshot.summary[0] is not function:
            snapshot.summary = function, function(snapshot.copy(self._translate))
        self._summary = index, *snapshot.summary
        return snapshot.summary[1]


def visible_devices() -> Mapping[int, Any]:
    """Return the devices for the property that is at work."""
    devices: Mapping[int, Any] = thread_state.active[2]
    return devices


def make_class_translator(modules: Iterable[ModuleType]) -> ClassTranslator:
    """Return a translation of classes into those with the same names in some modules.

    In the replay of real processes each device has loaded the files for itself.
    """
    by_name = {module.__name__: module for module in modules}

    def translate(thing: Any) -> Any:
        if isinstance(thing, Enum):
            return translate(type(thing))(thing.value)
        if not isinstance(thing, type):
            return thing
        found: Any = by_name.get(thing.__module__)
        for name in thing.__qualname__.split("."):
            found = getattr(found, name, None)
        return found if isinstance(found, type) else thing

    return translate
