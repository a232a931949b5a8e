"""Gives the stand-ins to files that Python has imported itself, such as scripts and tests.

The globals of such a file hold the real modules, and perhaps real locks. A real lock would block
all devices forever. So `GlobalsPatch` replaces those globals when a run begins, and restores them
when it ends. Files that come from the loader do not need this.

`ActiveRun` is the context in which a program's code runs, and applies the patch.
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

from emulators.EmulatorStub import EmulatorStub, set_active_emulator
from emulators.engine.kernel.scheduler import Scheduler, set_active_scheduler
from emulators.engine.stand_ins import replaced_objects
from emulators.engine.stand_ins.clocks import EPOCH
from emulators.engine.stand_ins.from_source import import_overrides
from emulators.engine.stand_ins.loader import Loader
from emulators.engine.stand_ins.provided_programs import install_stand_ins
from emulators.support.base.source_locations import is_framework_file, is_library_file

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
"""For each type that blocks real threads: the module and class of its stand-in, and the attributes
of the real object to pass to the stand-in's constructor.
"""
_PUBLIC_MODULES = {
    "queue": "queue",
    "_queue": "queue",
    "sched": "sched",
    "concurrent.futures._base": "concurrent.futures",
    "concurrent.futures.thread": "concurrent.futures",
    "concurrent.futures.process": "concurrent.futures",
}
"""Maps the module in which a class is defined to the module from which programs import it."""


class StandInResolver:
    """Finds the replacement for each module, function, class or lock of the standard library."""

    def __init__(self) -> None:
        self._loader = Loader()
        self._locks: dict[int, tuple[Any, Any]] = {}
        """Maps the id of a real lock or queue to (its stand-in, the real object).

        The real object is kept alive so that Python cannot reuse its id.
        """

    def resolve(self, value: Any) -> Any:
        """Return the stand-in for the value of a global, or the value itself if it needs none."""
        if isinstance(value, ModuleType):
            is_real_module = value is sys.modules.get(value.__name__)
            # `logging` is never replaced, because existing loggers already use the real one.
            if not is_real_module or value.__name__.partition(".")[0] == "logging":
                return value
            return self._loader.stand_in_module(value.__name__) or value
        if type(value) in _REPLACED_TYPES:
            return self.resolve_lock(value)
        origin = _origin_of(value)
        if origin is None:
            return value
        module_name, name = origin
        return getattr(self._loader.stand_in_module(module_name), name, value)

    def resolve_lock(self, value: Any) -> Any:
        """Return the stand-in for a lock or queue, and any other value unchanged.

        An object gets the same stand-in during the whole run. A queue's items are copied into it.
        """
        if type(value) not in _REPLACED_TYPES:
            return value
        if id(value) not in self._locks:
            module_name, class_name, attributes = _REPLACED_TYPES[type(value)]
            stand_in_class = getattr(self._loader.stand_in_module(module_name), class_name)
            arguments = [getattr(value, attribute) for attribute in attributes]
            stand_in = stand_in_class(*arguments)
            for item in _queued_items(value):
                stand_in.put(item)
            self._locks[id(value)] = (stand_in, value)
        stand_in, _ = self._locks[id(value)]
        return stand_in


def _queued_items(value: Any) -> list[Any]:
    """Return the items in a queue, leaving them there. A lock has none."""
    if not isinstance(value, queue.SimpleQueue):
        return list(getattr(value, "queue", ()))
    items = [value.get() for _ in range(value.qsize())]  # the only way to see them
    for item in items:
        value.put(item)
    return items


def _origin_of(value: Any) -> tuple[str, str] | None:
    """Return where to look for the stand-in of a function or class of the standard library.

    The result is (module name, attribute name), or None if `value` cannot have a stand-in.
    """
    try:
        origin = replaced_objects().get(value)
    except TypeError:  # it is not hashable, so it is neither a function nor a class
        return None
    if origin is not None:
        return origin
    if isinstance(value, (type, FunctionType)) and value.__module__ in _PUBLIC_MODULES:
        return _PUBLIC_MODULES[value.__module__], value.__name__
    return None


class _Swap:
    """An attribute of a module or class that has one value during a run and another outside it."""

    def __init__(self, owner: object, name: str, stand_in: object) -> None:
        self._owner = owner
        self._name = name
        self._inactive_value = stand_in

    def toggle(self) -> None:
        """Exchange the attribute's current value with the inactive one."""
        new_value = self._inactive_value
        with suppress(TypeError):  # a class whose instances are laid out in C keeps its bases
            self._inactive_value = getattr(self._owner, self._name, new_value)
            setattr(self._owner, self._name, new_value)


class GlobalsPatch:
    """Context manager that replaces globals in the student's files, and restores them at the end.

    `kinds` are the classes or factories of the devices, which lead to those files. The files are
    searched only once. When entered again, it continues with the values that the run left behind.
    It is false if there is nothing to replace.
    """

    def __init__(self, kinds: Iterable[Any], stand_ins: StandInResolver) -> None:
        self._swaps = list(_find_swaps(factories=kinds, stand_ins=stand_ins))
        self._depth = 0  # how many `with` blocks are open; only the outermost one swaps

    def __bool__(self) -> bool:
        return bool(self._swaps)

    def __enter__(self) -> None:
        if self._depth == 0:
            for swap in self._swaps:
                swap.toggle()
        self._depth += 1

    def __exit__(self, *error: object) -> None:
        self._depth -= 1
        if self._depth == 0:
            for swap in reversed(self._swaps):
                swap.toggle()


def _find_swaps(factories: Iterable[Any], stand_ins: StandInResolver) -> Iterator[_Swap]:
    """Yield the swaps that install the stand-ins in the student's modules.

    `factories` are the device classes or factory functions, through which these modules are found.
    A swap exchanges one attribute of a module or class for the duration of a run.
    """
    seen: set[ModuleType] = set()
    modules = [module for factory in factories for module in _student_modules_of(factory, seen)]
    for module in modules:
        yield from _swaps_in_module(module, stand_ins)
    logging = sys.modules.get("logging")
    if logging is not None and any(_has_global_from(module, logging) for module in modules):
        yield from _swaps_for_logging_clock(logging)


def _swaps_in_module(module: ModuleType, stand_ins: StandInResolver) -> Iterator[_Swap]:
    """Yield the swaps for a module's classes and globals.

    As a side effect, the provided programs that the module imports get their stand-ins at once.
    """
    module_globals = _global_items(module)
    for _, value in module_globals:
        install_stand_ins(value)
        if isinstance(value, type) and value.__module__ == module.__name__:
            yield from _swaps_in_class(value, stand_ins)
    for name, value in module_globals:
        replacement = stand_ins.resolve(value)
        if replacement is not value:
            yield _Swap(module, name, replacement)


def _has_global_from(module: ModuleType, library: ModuleType) -> bool:
    return any(_defining_module(value) is library for _, value in _global_items(module))


def _swaps_for_logging_clock(logging: Any) -> Iterator[_Swap]:
    """Yield the swaps that make the process's own ``logging`` show the virtual time."""
    virtual_time = import_overrides("logging")["time"]
    yield _Swap(logging, "time", virtual_time)
    yield _Swap(logging, "_startTime", EPOCH * 10**9)  # in nanoseconds
    if logging.Formatter.converter is time.localtime:
        yield _Swap(logging.Formatter, "converter", virtual_time.localtime)


def _swaps_in_class(cls: type, stand_ins: StandInResolver) -> Iterator[_Swap]:
    """Yield the swaps for a class's bases, and for locks and queues among its attributes."""
    bases = tuple(map(stand_ins.resolve, cls.__bases__))
    if bases != cls.__bases__:
        yield _Swap(cls, "__bases__", bases)
    for name, value in list(vars(cls).items()):
        replacement = stand_ins.resolve_lock(value)
        if replacement is not value:
            yield _Swap(cls, name, replacement)


# -- finding the files to patch


def _student_modules_of(factory: Any, seen: set[ModuleType]) -> Iterator[ModuleType]:
    """Yield the student's modules that a device class or factory function depends on.

    These are the modules that define the factory, its base classes or the values in its closure,
    and the modules that they import. Modules in `seen` are skipped, and each module that is yielded
    is added to `seen`.
    """
    if isinstance(factory, partial):
        factory = factory.func
    definitions = list(getattr(factory, "__mro__", [factory]))
    closure = getattr(factory, "__closure__", None) or ()
    definitions += [cell.cell_contents for cell in closure]
    for definition in definitions:
        module = _defining_module(definition)
        if module is not None and module not in seen and _is_student_file(module):
            seen.add(module)
            yield module
            yield from _imported_student_modules(module, seen)


def _imported_student_modules(module: ModuleType, seen: set[ModuleType]) -> Iterator[ModuleType]:
    """Yield the student's modules that `module` imports and that are part of the same program.

    An imported module is part of the program if it is in the same folder as `module`, or if it
    provides `module` with a subclass of a framework class, such as a device. Modules in `seen` are
    skipped, and each module that is yielded is added to `seen`.
    """
    for _, value in _global_items(module):
        imported_module = _defining_module(value)
        if (
            imported_module is None
            or imported_module in seen
            or not _is_student_file(imported_module)
        ):
            continue
        bases = value.__mro__ if isinstance(value, type) else ()
        base_files = (_file_of(_defining_module(base)) for base in bases)
        is_in_same_folder = _folder_of(imported_module) == _folder_of(module)
        if is_in_same_folder or any(map(is_framework_file, base_files)):
            seen.add(imported_module)
            yield imported_module


def _global_items(module: ModuleType) -> list[tuple[str, Any]]:
    items = []
    for name in list(vars(module)):
        try:
            items.append((name, getattr(module, name)))
        except ImportError:  # a lazy import that fails
            continue
    return items


def _defining_module(value: Any) -> ModuleType | None:
    """Return the module that defines a class or function, or None if that is unknown.

    If `value` is itself a module, it is returned unchanged.
    """
    if isinstance(value, ModuleType):
        return value
    return sys.modules.get(getattr(value, "__module__", None) or "")


def _file_of(module: ModuleType | None) -> str:
    return str(getattr(module, "__file__", None) or "")


def _folder_of(module: ModuleType) -> str:
    return os.path.dirname(os.path.abspath(_file_of(module)))


def _is_student_file(module: ModuleType) -> bool:
    file = _file_of(module)
    if not file:  # what is typed at a prompt or into a notebook
        return module.__name__ == "__main__"
    return not is_framework_file(file) and not is_library_file(file)


class ActiveRun:
    """Context manager that makes a simulation this thread's active run, which student code uses.

    It also enters `names`, which patches the student's globals, `modules`, which puts the exercise
    files into ``sys.modules``, and any `sandbox`. A run in steps enters the same object again for
    each step, so that the globals are searched only once.
    """

    def __init__(
        self,
        run: EmulatorStub,
        scheduler: Scheduler,
        names: GlobalsPatch,
        modules: AbstractContextManager[None],
        sandbox: AbstractContextManager[None] | None,
    ) -> None:
        self._run = run
        self._scheduler = scheduler
        # `names` patches the student's globals, and is left out if it has nothing to replace.
        self._contexts = [context for context in (sandbox, names, modules) if context]
        # What was active before each `__enter__`. It is a stack, because entries can be nested.
        self._previous: list[tuple[EmulatorStub | None, Scheduler | None]] = []

    def __enter__(self) -> None:
        previous_emulator = set_active_emulator(self._run)
        previous_scheduler = set_active_scheduler(self._scheduler)
        self._previous.append((previous_emulator, previous_scheduler))
        for context in self._contexts:
            context.__enter__()

    def __exit__(self, *error: object) -> None:
        """Leave the contexts, hiding any exception from them, and reactivate the previous run."""
        for context in self._contexts:
            context.__exit__(None, None, None)
        emulator, scheduler = self._previous.pop()
        set_active_emulator(emulator)
        set_active_scheduler(scheduler)
