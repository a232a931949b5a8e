"""Stand-ins for files that Python has imported itself, as in scripts and tests: only during a run.

Such a file has the real modules in its global names, and perhaps locks that it has made of them. A
real lock would block all devices for ever. So the global names of the file are replaced when a run
begins, and restored when it ends. Files that come from the loader do not need this.
"""

from __future__ import annotations

import os
import queue
import sys
import threading
import time
from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, suppress
from functools import partial
from types import FunctionType, ModuleType
from typing import Any

from emulators.base.source_locations import is_framework_file, is_library_file
from emulators.EmulatorStub import EmulatorStub, set_active_emulator
from emulators.kernel.scheduler import Scheduler, set_active_scheduler
from emulators.stand_ins import replaced_objects
from emulators.stand_ins.from_source import import_overrides
from emulators.stand_ins.loader import Loader
from emulators.stand_ins.provided_programs import install_stand_ins
from emulators.stand_ins.time_and_random_numbers import EPOCH

_REPLACED_TYPES: dict[type, tuple[str, str, tuple[str, ...]]] = {
    type(threading.Lock()): ("threading", "Lock", ()),
    type(threading.RLock()): ("threading", "RLock", ()),
    threading.Condition: ("threading", "Condition", ()),
    threading.Event: ("threading", "Event", ()),
    threading.Semaphore: ("threading", "Semaphore", ("_value",)),
    threading.BoundedSemaphore: ("threading", "BoundedSemaphore", ("_value",)),
    threading.local: ("threading", "local", ()),
    queue.Queue: ("queue", "Queue", ("maxsize",)),
    queue.LifoQueue: ("queue", "LifoQueue", ("maxsize",)),
    queue.PriorityQueue: ("queue", "PriorityQueue", ("maxsize",)),
    queue.SimpleQueue: ("queue", "SimpleQueue", ()),
}
"""By type of an object that waits for real threads: module, class and arguments of its stand-in."""
_PUBLIC_MODULES = {
    "queue": "queue",
    "_queue": "queue",
    "sched": "sched",
    "concurrent.futures._base": "concurrent.futures",
    "concurrent.futures.thread": "concurrent.futures",
    "concurrent.futures.process": "concurrent.futures",
}
"""By module in which a class is defined: the module from which it is imported."""


class StandInResolver:
    """Finds the replacement for each module, function, class or lock of the standard library."""

    def __init__(self) -> None:
        self._loader = Loader()
        self._made: dict[int, tuple[Any, Any]] = {}

    def resolve(self, value: Any) -> Any:
        """Return the replacement for the value of a global name, or the value itself."""
        if isinstance(value, ModuleType):
            real = value is sys.modules.get(value.__name__) and not _is_logging(value)
            return (self._loader.stand_in_module(value.__name__) if real else None) or value
        if type(value) in _REPLACED_TYPES:
            return self.resolve_lock(value)
        module, name = _origin_of(value)
        return (
            value if module is None else getattr(self._loader.stand_in_module(module), name, value)
        )

    def resolve_lock(self, value: Any) -> Any:
        """Return the replacement for a lock or queue, the same one during the whole run."""
        if type(value) not in _REPLACED_TYPES:
            return value
        if id(value) not in self._made:
            module, name, arguments = _REPLACED_TYPES[type(value)]
            kind = getattr(self._loader.stand_in_module(module), name)
            made = kind(*(getattr(value, argument) for argument in arguments))
            for item in _items(value):
                made.put(item)
            self._made[id(value)] = (made, value)  # keeps the value alive, and so its id unique
        return self._made[id(value)][0]


def _is_logging(module: ModuleType) -> bool:
    """Return whether a module belongs to ``logging``, with which a file has made its loggers."""
    return module.__name__.partition(".")[0] == "logging"


def _items(value: Any) -> list[Any]:
    """Return what is in a queue, and nothing for a lock."""
    if not isinstance(value, queue.SimpleQueue):
        return list(getattr(value, "queue", ()))
    items = [value.get() for _ in range(value.qsize())]  # the only way to see them
    for item in items:
        value.put(item)
    return items


def _origin_of(value: Any) -> tuple[str | None, str]:
    """Return module and name of a function or class that has a replacement, else None."""
    try:
        origin = replaced_objects().get(value)
    except TypeError:  # it has no hash, so it is neither
        return None, ""
    if origin is not None:
        return origin
    if not isinstance(value, (type, FunctionType)):
        return None, ""
    return _PUBLIC_MODULES.get(value.__module__), value.__name__


class GlobalsPatch:
    """Context manager: replaces global names in the student's files, and restores them at the end.

    The names are searched once. Entered again, it goes on with the values that the run has left.
    """

    def __init__(self, kinds: Iterable[Any], stand_ins: StandInResolver) -> None:
        self._names = list(_replacements(kinds, stand_ins))
        self._inside = 0

    def __bool__(self) -> bool:
        return bool(self._names)

    def __enter__(self) -> None:
        if not self._inside:
            self._exchange(self._names)
        self._inside += 1

    def __exit__(self, *error: object) -> None:
        self._inside -= 1
        if not self._inside:
            self._exchange(self._names[::-1])

    def _exchange(self, names: list[list[Any]]) -> None:
        for place in names:
            holder, name, other = place
            with suppress(TypeError):  # a class whose objects are built in C keeps its bases
                place[2] = getattr(holder, name, other)
                setattr(holder, name, other)


def _replacements(kinds: Iterable[Any], stand_ins: StandInResolver) -> Iterator[list[Any]]:
    """Return the names to patch in the devices' modules, each as owner, name and stand-in."""
    seen: set[ModuleType] = set()
    for module in [module for kind in kinds for module in _modules_of(kind, seen)]:
        names = _contents(module)
        for _, value in names:
            install_stand_ins(value)
            if isinstance(value, type) and value.__module__ == module.__name__:
                yield from _in_class(value, stand_ins)
        for name, value in names:
            replacement = stand_ins.resolve(value)
            if replacement is not value:
                yield [module, name, replacement]
    logging = sys.modules.get("logging")
    if logging and any(
        _source_of(value) is logging for module in seen for _, value in _contents(module)
    ):
        yield from _clock_of(logging)


def _clock_of(logging: Any) -> Iterator[list[Any]]:
    """Return the names by which the logging of the process shows the time of the run."""
    stamps = import_overrides("logging")["time"]
    yield [logging, "time", stamps]
    yield [logging, "_startTime", EPOCH * (10**9 if isinstance(logging._startTime, int) else 1.0)]
    if logging.Formatter.converter is time.localtime:
        yield [logging.Formatter, "converter", stamps.localtime]


def _in_class(cls: type, stand_ins: StandInResolver) -> Iterator[list[Any]]:
    bases = tuple(map(stand_ins.resolve, cls.__bases__))
    if bases != cls.__bases__:
        yield [cls, "__bases__", bases]
    for name, value in list(vars(cls).items()):
        replacement = stand_ins.resolve_lock(value)
        if replacement is not value:
            yield [cls, name, replacement]


# -- which files


def _modules_of(kind: Any, seen: set[ModuleType]) -> Iterator[ModuleType]:
    if isinstance(kind, partial):
        kind = kind.func
    cells = getattr(kind, "__closure__", None) or ()
    parts = [*getattr(kind, "__mro__", (kind,)), *(cell.cell_contents for cell in cells)]
    for module in map(_source_of, parts):
        if module is not None and module not in seen and _is_student_file(module):
            seen.add(module)
            yield module
            yield from _imports_of(module, seen)


def _imports_of(module: ModuleType, seen: set[ModuleType]) -> Iterator[ModuleType]:
    """Return the student's files that a file imports: from its folder, or with a device."""
    for _, value in _contents(module):
        other = _source_of(value)
        if other is None or other in seen or not _is_student_file(other):
            continue
        if _folder(other) == _folder(module) or _is_device(value):
            seen.add(other)
            yield other


def _contents(module: ModuleType) -> list[tuple[str, Any]]:
    """Return the global names of a module with their values."""
    found = []
    for name in list(vars(module)):
        try:
            found.append((name, getattr(module, name)))
        except ImportError:  # of a lazy import
            continue
    return found


def _is_device(value: Any) -> bool:
    return any(is_framework_file(_file(_source_of(base))) for base in getattr(value, "__mro__", ()))


def _source_of(value: Any) -> ModuleType | None:
    """Return the module in which a class or function is defined, or the value if it is a module."""
    if isinstance(value, ModuleType):
        return value
    return sys.modules.get(getattr(value, "__module__", None) or "")


def _file(module: ModuleType | None) -> str:
    return str(getattr(module, "__file__", None) or "")


def _folder(module: ModuleType) -> str:
    return os.path.dirname(os.path.abspath(_file(module)))


def _is_student_file(module: ModuleType) -> bool:
    file = _file(module)
    if not file:  # what is typed at a prompt or into a notebook
        return module.__name__ == "__main__"
    return not is_framework_file(file) and not is_library_file(file)


class ActiveRun:
    """Context manager: makes a simulation the active run of this thread, which student code uses.

    A run in steps enters it anew for each step. The names to replace are searched only once.
    """

    def __init__(
        self,
        run: EmulatorStub,
        scheduler: Scheduler,
        names: GlobalsPatch,
        modules: AbstractContextManager[None],
    ) -> None:
        self._run, self._scheduler = run, scheduler
        self._parts = (names, modules) if names else (modules,)
        self._before: list[tuple[EmulatorStub | None, Scheduler | None]] = []

    def __enter__(self) -> None:
        run = self._run
        self._before.append((set_active_emulator(run), set_active_scheduler(self._scheduler)))
        for part in self._parts:
            part.__enter__()

    def __exit__(self, *error: object) -> None:
        for part in self._parts:
            part.__exit__(None, None, None)
        emulator, scheduler = self._before.pop()
        set_active_emulator(emulator)
        set_active_scheduler(scheduler)
