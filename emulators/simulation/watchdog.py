"""Watchdog: a real thread beside a run that interrupts endless loops of student code.

It looks at the progress of the run now and then. Where there are no threads (a browser) nothing is
watched. Devices that wait for ever are found in deadlock.py.
"""

from __future__ import annotations

import ctypes
import faulthandler
import gc
import os
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Protocol

from emulators.errors import (
    SourceLocation,
    Unresponsive,
    is_framework_file,
    is_library_file,
    location_of_frame,
)

PATIENCE = 3.5
"""Real seconds without progress after which student code is interrupted."""
_LEAST_CPU = 1.75
"""Seconds of processor time within them: a machine under load gets more patience …"""
_MOST_PATIENCE = 10.0
"""… up to this many seconds."""
_LOOK = 0.25
_NO_LOOK = 15.0
"""Real seconds after which the process ends, with a trace of where it stands, when not even this
thread gets to look: a call into C, such as ``sum(range(10**13))``, may hold the interpreter."""
_MOST_INTERRUPTS = 4
_MOST_IDLE = 4
"""Looks between two steps of a run after which nobody watches any more."""
_ASKING = ("emulators.stdlib.loader", "pdb", "bdb", "cmd", "code", "pydevd", "_pydevd", "debugpy")
"""Modules, by the beginning of their names, that wait for a person."""

on_unresponsive: Callable[[SourceLocation], object] | None = None
"""Called, beside the run, before the process ends with status 1 because code at a place cannot be
interrupted. None: the process does not end. A command line sets it."""


def reduce_patience(part: float) -> None:
    """Multiply all time limits of the watchdog in this process by a factor below 1."""
    global PATIENCE, _LEAST_CPU, _MOST_PATIENCE, _NO_LOOK
    PATIENCE, _LEAST_CPU = PATIENCE * part, _LEAST_CPU * part
    _MOST_PATIENCE, _NO_LOOK = _MOST_PATIENCE * part, _NO_LOOK * part


class Watched(Protocol):
    """Interface of a run whose progress the watchdog can read from another thread."""

    def progress(self) -> int:
        """Return a number that grows whenever a device does something."""


def _set_alarm() -> None:
    """Start the timer that ends an unresponsive process with a traceback.

    Not beside a debugger, which may hold all threads while somebody thinks.
    """
    debugged = sys.gettrace() is not None or "pdb" in sys.modules or "debugpy" in sys.modules
    if on_unresponsive is None or sys.__stderr__ is None:
        return
    if debugged:  # perhaps only since the alarm was set
        faulthandler.cancel_dump_traceback_later()
    else:
        faulthandler.dump_traceback_later(_NO_LOOK, exit=True, file=sys.__stderr__)


def suspend_alarm() -> None:
    """Cancel the timer that ends the process, before Ctrl-Z stops it."""
    faulthandler.cancel_dump_traceback_later()


class Watchdog:
    """Context manager: interrupts the thread inside it if `run` makes no progress for too long.

    One that `lingers` is entered for each step of a run. Because starting a thread takes as long as
    ten messages, its thread waits a while for the next step before it ends.
    """

    def __init__(self, run: Watched, lingers: bool = False) -> None:
        self._run = run
        self._lingers = lingers
        self._lock = threading.Lock()
        self._thread: threading.Thread | None = None
        self._over = threading.Event()
        self._inside = self._idle = self._interrupts = 0
        self._watched = 0
        self._progress: int | None = None

    def __enter__(self) -> None:
        if sys.platform == "emscripten":
            return
        with self._lock:
            self._watched = threading.get_ident()
            self._inside += 1
            self._idle, self._progress = 0, None
            if self._thread is None:
                _set_alarm()
                self._over.clear()
                self._thread = threading.Thread(target=self._look, name="watchdog", daemon=True)
                self._thread.start()

    def __exit__(self, *error: object) -> None:
        with self._lock:  # an interrupt is either delivered to student code or never sent
            self._inside -= 1
        if not self._lingers and not self._inside:
            self.stop()

    def stop(self) -> None:
        """End the thread, if there is one."""
        thread, self._thread = self._thread, None
        if thread is not None:
            self._over.set()
            thread.join()

    def _look(self) -> None:
        """Run the watchdog's thread: interrupt the run when it makes no progress for too long."""
        since, cpu = time.monotonic(), time.process_time()
        while not self._over.wait(_LOOK) and not self._is_left():
            _set_alarm()
            now = self._run.progress()
            if now != self._progress or _asks_a_person(frame_of_thread(self._watched)):
                self._progress, since, cpu = now, time.monotonic(), time.process_time()
                self._interrupts = 0
            elif self._is_too_long(time.monotonic() - since, time.process_time() - cpu):
                self._interrupt()
        if on_unresponsive is not None:
            faulthandler.cancel_dump_traceback_later()

    def _is_left(self) -> bool:
        """Whether no step has come for a while, so that the thread ends."""
        with self._lock:
            self._idle += not self._inside
            if self._idle > _MOST_IDLE:
                self._thread = None
            return self._idle > _MOST_IDLE

    def _is_too_long(self, elapsed: float, cpu: float) -> bool:
        return (elapsed >= PATIENCE and cpu >= _LEAST_CPU) or elapsed >= _MOST_PATIENCE

    def _interrupt(self) -> None:
        place = location_of_frame(frame_of_thread(self._watched))
        if place is None or not self._inside:
            return  # the framework itself is at work
        self._interrupts += 1
        if self._interrupts > _MOST_INTERRUPTS:
            _give_up(place)
        with self._lock:
            if self._inside and self._progress is not None:  # else another step has begun
                ctypes.pythonapi.PyThreadState_SetAsyncExc(
                    ctypes.c_ulong(self._watched), ctypes.py_object(Unresponsive)
                )


def frame_of_thread(thread: int) -> FrameType | None:
    """Return the frame that a thread is running, or None if the thread has ended.

    Python 3.11 may collect garbage while it holds the lock of all threads for this, and a finalizer
    can then block the process for ever. So the collector is off for the moment.
    """
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        return sys._current_frames().get(thread)
    finally:
        if was_enabled:
            gc.enable()


def _asks_a_person(frame: FrameType | None) -> bool:
    """Return whether a thread waits for input from the keyboard or is in a debugger."""
    while frame is not None and (
        is_framework_file(file := frame.f_code.co_filename) or is_library_file(file)
    ):
        if frame.f_globals.get("__name__", "").startswith(_ASKING):
            return True
        frame = frame.f_back
    return False


def _give_up(place: SourceLocation) -> None:
    if on_unresponsive is None:
        return
    timer = threading.Timer(_MOST_PATIENCE, os._exit, (1,))
    timer.daemon = True
    timer.start()
    try:
        on_unresponsive(place)
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(1)


OBJECTS_OF_ONE_RUN = 50_000
"""New objects after which a run is interrupted for a look; Python's own number is 700."""
OBJECTS_OF_MANY_RUNS = 1_000_000
"""Where somebody else looks after each run: more than a usual one makes, some 100 MB at most."""


@contextmanager
def rare_garbage_collection(objects: int = OBJECTS_OF_ONE_RUN) -> Iterator[None]:
    """Context manager: collect garbage only after so many new objects."""
    before = gc.get_threshold()
    gc.set_threshold(max(objects, before[0]), 20, 10)
    try:
        yield
    finally:
        gc.set_threshold(*before)
