"""Support for the standard modules that are executed afresh for each run, on top of the stand-ins.

Modules such as ``queue`` and ``logging`` need no stand-in: their own source is deterministic once
it imports our ``threading`` and ``time``. Executing them for each run also resets their state, such
as the handlers of loggers. The loader does that. This module finds their code, overrides the few
imports that must differ from a program's, and adjusts the modules after they have been executed.
"""

from __future__ import annotations

import atexit
import os
import threading
import time
from functools import cache
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path
from types import CodeType, ModuleType, SimpleNamespace
from typing import Any, cast
from weakref import WeakSet

from emulators.engine.kernel.coroutines import Killed
from emulators.engine.kernel.scheduler import active_scheduler
from emulators.engine.stand_ins import overlay_module, threads
from emulators.engine.stand_ins.catch_all import compile_program
from emulators.engine.stand_ins.clocks import logging_time_replacements

RELOADED_MODULES = ("queue", "sched", "concurrent", "logging")
"""Modules and packages whose own source works when it is executed with the stand-ins."""
_CPU_COUNT = 28
"""The count that gives a thread pool its largest default size, 32, on every computer."""


def is_reloaded_per_run(name: str) -> bool:
    """Return whether the standard module with this name is executed afresh for each run.

    Such a module, for example ``queue``, then imports the simulated threads and clocks.
    """
    package = name.partition(".")[0]
    return package in RELOADED_MODULES and not name.startswith("concurrent.interpreters")


@cache
def find_module_code(name: str) -> tuple[Path, CodeType, bool] | None:
    """Return (path, compiled code, is_package) for a standard module.

    Return None if the module does not exist or is not written in Python.
    """
    try:
        spec = find_spec(name)
    except ModuleNotFoundError:  # its parent is not a package
        return None
    if spec is None or spec.origin is None or not spec.origin.endswith(".py"):
        return None
    path = Path(spec.origin)
    loader = cast("Any", spec.loader)
    if name == "concurrent.futures.thread" and path.is_file():
        # Its workers catch every exception, so they need the checks that let a run end them.
        code = compile_program(path.read_bytes(), str(path))
    else:
        code = loader.get_code(name)  # from Python's cache, or from an archive as in a browser
    is_package = spec.submodule_search_locations is not None
    return path, code, is_package


@cache
def import_overrides(name: str) -> dict[str, ModuleType]:
    """Return the modules that the standard module `name` imports instead of the usual stand-ins.

    These overrides keep the module from leaving fork and exit hooks behind in the process. They
    also keep logging from waiting or advancing the clock, so that adding a log line does not change
    a run.
    """

    def cpu_count() -> int:
        return _CPU_COUNT

    os_names = {"register_at_fork": _ignore, "cpu_count": cpu_count, "process_cpu_count": cpu_count}
    overrides = {"os": overlay_module(os, os_names)}
    if name.partition(".")[0] == "logging":
        overrides["time"] = overlay_module(time, logging_time_replacements())
    if name == "logging":
        threading_names = {
            "get_ident": threads.get_ident,
            "current_thread": _current_thread_for_logging,
        }
        overrides["threading"] = overlay_module(threading, threading_names)
        overrides["atexit"] = overlay_module(atexit, {"register": _ignore})
    return overrides


def _ignore(*arguments: Any, **options: Any) -> None:
    """Do nothing."""


def _current_thread_for_logging() -> SimpleNamespace:
    """Return an object with the current thread's name, which is all that logging reads."""
    return SimpleNamespace(name=threads.current_thread_name())


def adjust_module(module: ModuleType) -> None:
    """Apply our adjustments, if there are any, to a standard module that was just executed."""
    if module.__name__ == "concurrent.futures._base":
        _adjust_futures(module)
    elif module.__name__ == "logging":
        _adjust_logging(module)


# -- futures


def _adjust_futures(base: Any) -> None:
    """Adjust `base`, a fresh copy of ``concurrent.futures._base``.

    Sets of futures get the same order in every run, and workers that end with the run log no error.
    """
    base.Future.__new__ = staticmethod(threads.SerialHashMixin.__new__)
    base.Future.__hash__ = threads.SerialHashMixin.__hash__
    base.LOGGER.addFilter(_is_worth_logging)


def _is_worth_logging(record: Any) -> bool:
    """Log filter that drops the reports of tasks that the scheduler has killed."""
    return not (record.exc_info and isinstance(record.exc_info[1], Killed))


# -- logging


def _adjust_logging(logging: Any) -> None:
    """Make a run's fresh copy of ``logging`` fall back on the real ``logging`` module.

    A script may have configured the real module. Its level and its handlers then apply, unless the
    program configures logging itself.
    """
    process_logging = import_module("logging")

    def forward_to_process(record: Any) -> None:
        process_logging.getLogger(record.name).handle(record)

    logging.root.setLevel(process_logging.root.level)
    logging.lastResort = logging.Handler()
    logging.lastResort.emit = forward_to_process
    _forget_handlers_of_earlier_devices(logging.Logger)
    _live_logging_modules().add(logging)


def _forget_handlers_of_earlier_devices(logger_class: Any) -> None:
    """Patch ``Logger.addHandler`` so that handlers do not pile up during a search.

    A search constructs devices again and again within one loaded program, each under a scheduler
    of its own. So a handler that was added under another scheduler is a leftover.
    """
    original_add_handler = logger_class.addHandler

    def addHandler(self: Any, hdlr: Any) -> None:  # noqa: N802
        """Add a handler, and drop those that devices have added under other schedulers."""
        scheduler = active_scheduler()
        if scheduler is not None and scheduler.current_owner() is not None:
            # `_added_in` is the scheduler under which a device added the handler. A handler
            # without this attribute was not added by a device, and is kept.
            self.handlers[:] = [
                handler
                for handler in self.handlers
                if getattr(handler, "_added_in", scheduler) is scheduler
            ]
            hdlr._added_in = scheduler
        original_add_handler(self, hdlr)

    logger_class.addHandler = addHandler


@cache
def _live_logging_modules() -> WeakSet[Any]:
    """Return the set of the copies of ``logging`` that are still in use.

    The first call creates the set, and registers a hook that shuts down each copy when Python
    exits. That flushes their handlers.
    """
    copies: WeakSet[Any] = WeakSet()

    def shut_down_copies() -> None:
        for logging in list(copies):
            logging.shutdown()

    atexit.register(shut_down_copies)
    return copies
