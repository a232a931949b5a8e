"""Modules of the standard library whose own source is executed for each run, with the stand-ins.

So their state, such as the handlers of loggers, is new in each run. This file has what else they
need: the few modules that they see differently than a program does, and some adjustments.
"""

from __future__ import annotations

import atexit
import os
import threading
import time
from collections.abc import Callable
from functools import cache, partial
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path
from types import CodeType, ModuleType, SimpleNamespace
from typing import Any, cast
from weakref import WeakSet

from emulators.kernel.coroutines import Killed
from emulators.kernel.scheduler import active_scheduler
from emulators.stand_ins import overlay_module, threads
from emulators.stand_ins.catch_all import compile_program
from emulators.stand_ins.time_and_random_numbers import logging_time_replacements

RELOADED_MODULES = ("queue", "sched", "concurrent", "logging")
"""Modules and packages whose own source works when it is executed with the stand-ins."""
_PROCESSORS = 28
"""With so many, a pool of threads has its largest default size, 32, and that on every computer."""


def is_reloaded_per_run(name: str) -> bool:
    """Return whether a module is executed for each run."""
    return name.partition(".")[0] in RELOADED_MODULES and not name.startswith(
        "concurrent.interpreters"
    )


@cache
def find_module_code(name: str) -> tuple[Path, CodeType, bool] | None:
    """Return the file and the code of such a module, and whether it is a package; or None."""
    try:
        spec = find_spec(name)
    except ModuleNotFoundError:  # what it would be a part of is no package
        return None
    if spec is None or spec.origin is None or not spec.origin.endswith(".py"):
        return None
    path, loader = Path(spec.origin), cast("Any", spec.loader)
    if name == "concurrent.futures.thread" and path.is_file():  # a worker catches everything
        code = compile_program(path.read_bytes(), str(path))
    else:
        code = loader.get_code(name)  # from Python's cache, or from an archive as in a browser
    return path, code, spec.submodule_search_locations is not None


@cache
def import_overrides(name: str) -> dict[str, ModuleType]:
    """Return, by name, the modules that a library imports in place of a program's stand-ins.

    It leaves nothing behind in the process. Logging neither waits nor lets time pass: a line more
    or less does not change a run.
    """
    processors = partial(int, _PROCESSORS)
    of_os = {"register_at_fork": _ignore, "cpu_count": processors, "process_cpu_count": processors}
    found = {"os": overlay_module(os, of_os)}
    if name.partition(".")[0] == "logging":
        found["time"] = overlay_module(time, logging_time_replacements())
    if name == "logging":
        of_threading = {"get_ident": threads.get_ident, "current_thread": _named_thread}
        found["threading"] = overlay_module(threading, of_threading)
        found["atexit"] = overlay_module(atexit, {"register": _ignore})
    return found


def _ignore(*arguments: Any, **options: Any) -> None:
    """Do nothing."""


def _named_thread() -> SimpleNamespace:
    return SimpleNamespace(name=threads.current_thread_name())


def adjust_module(module: ModuleType) -> None:
    """Complete a module that has just been executed."""
    if module.__name__ in _ADJUSTMENTS:
        _ADJUSTMENTS[module.__name__](module)


# -- futures


def _adjust_futures(base: Any) -> None:
    """Let sets of futures have the same order in every run; ignore threads that end with it."""
    base.Future.__new__ = staticmethod(threads.SerialHashMixin.__new__)
    base.Future.__hash__ = threads.SerialHashMixin.__hash__
    base.LOGGER.addFilter(_is_worth_logging)


def _is_worth_logging(record: Any) -> bool:
    return not (record.exc_info and isinstance(record.exc_info[1], Killed))


# -- logging


def _adjust_logging(logging: Any) -> None:
    """Leave to the logging of the process, as a script may set it up, what a program does not."""
    of_process = import_module("logging")

    def hand_on(record: Any) -> None:
        of_process.getLogger(record.name).handle(record)

    logging.root.setLevel(of_process.root.level)
    logging.lastResort = logging.Handler()
    logging.lastResort.emit = hand_on
    _forget_handlers_of_earlier_devices(logging.Logger)
    _in_use().add(logging)


def _forget_handlers_of_earlier_devices(logger: Any) -> None:
    """Let no handlers pile up in a search, which constructs devices again and again in one program.

    There each device has a scheduler of its own.
    """
    add = logger.addHandler

    def addHandler(self: Any, hdlr: Any) -> None:  # noqa: N802
        scheduler = active_scheduler()
        if scheduler is not None and scheduler.current_owner() is not None:
            self.handlers[:] = [
                one for one in self.handlers if getattr(one, "_added_in", scheduler) is scheduler
            ]
            hdlr._added_in = scheduler
        add(self, hdlr)

    logger.addHandler = addHandler


@cache
def _in_use() -> WeakSet[Any]:
    """Return the living copies of ``logging``, whose handlers are flushed when Python ends."""
    copies: WeakSet[Any] = WeakSet()
    atexit.register(lambda: [logging.shutdown() for logging in list(copies)])
    return copies


_ADJUSTMENTS: dict[str, Callable[[Any], None]] = {
    "concurrent.futures._base": _adjust_futures,
    "logging": _adjust_logging,
}
