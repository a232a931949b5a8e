"""Watchdog: a real thread beside a run that interrupts endless loops of student code.

It looks at the progress of the run now and then. While a case is graded, it also takes the samples
for suite_time.py, and stops a suite that does not end. Where there are no threads (a browser) a
signal handler calls `check_from_this_thread` instead. Devices that wait for ever are found in deadlock.py.
"""

from __future__ import annotations

import ctypes
import faulthandler
import gc
import os
import sys
import threading
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from types import CodeType, FrameType
from typing import Protocol

from emulators.base.errors import Unresponsive
from emulators.base.source_locations import (
    SourceLocation,
    is_framework_file,
    is_library_file,
    location_of_frame,
)
from emulators.bootstrap.file_locations import IN_BROWSER
from emulators.simulation import suite_time
from emulators.simulation.memory import MAX_MEMORY_GROWTH, track_memory_growth
from emulators.simulation.suite_time import SuiteTimer, program_real_time, program_time

STALL_TIMEOUT = 7.0 if IN_BROWSER else 3.5
"""Real seconds without progress after which student code is interrupted; a browser is slower."""
_MIN_CPU_SECONDS = 1.75
"""Seconds of processor time within them: a machine under load gets more patience …"""
_MAX_STALL_TIMEOUT = 10.0
"""… up to this many seconds."""
_LOOK = 0.25
_SAMPLES_PER_LOOK = 5
"""How often the time of a suite is sampled from one look to the next."""
_NO_LOOK = 15.0
"""Real seconds after which the process ends, with a trace of where it stands, when not even this
thread gets to look: a call into C, such as ``sum(range(10**13))``, may hold the interpreter."""
MAX_INTERRUPTS = 4
"""Interrupts that a loop may catch before it counts as one that cannot be interrupted."""
_MAX_SUITE_INTERRUPTS = 100
"""The same for a suite, which is interrupted at every sample, and in each of its properties."""
_MOST_IDLE = 4
"""Looks without a run after which the thread ends."""
_ASKING = (
    *("emulators.stand_ins.built_ins", "emulators.stand_ins.loader"),
    *("pdb", "bdb", "cmd", "code", "pydevd", "_pydevd", "debugpy"),
)
"""Modules, by the beginning of their names, that wait for a person or for an import."""

on_unresponsive: Callable[[SourceLocation], object] | None = None
"""Called, beside the run, before the process ends with status 1 because code at a place cannot be
interrupted. None: the process does not end. A command line sets it."""
on_suite_time: Callable[[], object] | None = None
"""Called, beside the run, when time has been added to that of the suites. A sandbox sets it."""
_SAMPLES = 8
"""The last so many looks before an interrupt tell which lines belong to the loop."""
_Calls = tuple[tuple[CodeType, int], ...]
_endless: set[_Calls] = set()
_growth: Callable[[], int] | None = None
_on_look: Callable[[], object] | None = None


@contextmanager
def strict_watchdog(on_look: Callable[[], object] | None = None) -> Iterator[Callable[[], int]]:
    """Context manager for many runs of a program: some loops are interrupted without patience.

    These are loops that fill the memory, and those that were endless before, reached by the same
    calls. It gives a function that returns by how many bytes the process has grown.
    `on_look` is called beside a run that goes on, a few times a second.
    """
    global _growth, _on_look
    notify_run_started()
    before = _growth, _on_look
    with track_memory_growth() as growth:
        _growth, _on_look = growth, on_look
        try:
            yield growth
        finally:
            _growth, _on_look = before


def notify_run_started() -> None:
    """Tell the watchdog of a suite, if there is one, that a run begins. Raises `SuiteTooSlow`."""
    if _lookout.suite is not None:
        _lookout.suite.timer.start_run()


def forget_endless_loops() -> None:
    """Forget which loops were endless, because the program may have been edited."""
    _endless.clear()


def check_from_this_thread() -> float:
    """Let the watchdogs look from within the thread that they watch; raises `Unresponsive`.

    Returns for how many seconds the innermost run has made no progress.
    """
    seconds = 0.0
    _lookout.sample_suite()
    for watchdog in [*_lookout.watchdogs]:
        seconds = watchdog.check()
    return seconds


def _calls(frame: FrameType | None) -> _Calls:
    """Return the code and the line of each call of the student's that has led to a frame."""
    calls = []
    while frame is not None:
        file = frame.f_code.co_filename
        if not is_framework_file(file) and not is_library_file(file):
            calls.append((frame.f_code, frame.f_lineno))
        frame = frame.f_back
    return tuple(calls)


def scale_timeouts(part: float) -> None:
    """Multiply all time limits of the watchdog in this process by a factor below 1."""
    global STALL_TIMEOUT, _MIN_CPU_SECONDS, _MAX_STALL_TIMEOUT, _NO_LOOK
    STALL_TIMEOUT, _MIN_CPU_SECONDS = STALL_TIMEOUT * part, _MIN_CPU_SECONDS * part
    _MAX_STALL_TIMEOUT, _NO_LOOK = _MAX_STALL_TIMEOUT * part, _NO_LOOK * part


class ProgressSource(Protocol):
    """Interface of a run whose progress the watchdog can read from another thread."""

    def progress(self) -> int:
        """Return a number that grows whenever a device does something."""


def suspend_alarm() -> None:
    """Cancel the timer that ends the process, before Ctrl-Z stops it."""
    faulthandler.cancel_dump_traceback_later()


class Watchdog:
    """Context manager: interrupts the thread inside it if `run` makes no progress for too long."""

    def __init__(self, run: ProgressSource) -> None:
        self._run = run
        self._inside = self._interrupts = self._watched = 0
        self._progress: int | None = None
        self._since = self._cpu = 0.0
        self._suite_totals = suite_time.suite_totals.tolist()
        self._seen: deque[_Calls] = deque(maxlen=_SAMPLES)

    def __enter__(self) -> None:
        with _lookout.lock:
            self._watched, self._progress = threading.get_ident(), None
            self._inside += 1
            _lookout.add(self)

    def __exit__(self, *error: object) -> None:
        with _lookout.lock:  # an interrupt is either delivered to student code or never sent
            self._inside -= 1
            if not self._inside:
                _lookout.watchdogs.pop(self, None)

    def stop(self) -> None:
        """End the thread of the watchdogs now, unless it has a run to watch."""
        _lookout.stop()
        _lookout.go_on()

    def check(self) -> float:
        """Interrupt the run if it has made no progress for too long; return these seconds."""
        now = self._run.progress()
        if now != self._progress or _asks_a_person(frame_of_thread(self._watched)):
            self._progress, self._interrupts = now, 0
            self._since = program_real_time()
            self._cpu = program_time()
            self._suite_totals = suite_time.suite_totals.tolist()
            self._seen.clear()
            if (on_look := _on_look) is not None:
                on_look()
            return 0.0
        suite = _lookout.suite
        if suite is not None and suite.timer.is_suite_running:
            suite.timer.check_stall(self._suite_totals)
            return 0.0
        elapsed = program_real_time() - self._since
        cpu = program_time() - self._cpu
        is_late = (
            elapsed >= STALL_TIMEOUT and cpu >= _MIN_CPU_SECONDS
        ) or elapsed >= _MAX_STALL_TIMEOUT
        if (growth := _growth) is not None and (calls := _calls(frame_of_thread(self._watched))):
            self._seen.append(calls)
            if is_late := is_late or growth() > MAX_MEMORY_GROWTH:
                _endless.update(self._seen)
            is_late = is_late or (calls in _endless and cpu >= _LOOK / 2)
        if is_late:
            self._interrupt()
        return elapsed

    def _interrupt(self) -> None:
        place = location_of_frame(frame_of_thread(self._watched))
        if place is None or not self._inside or (self._interrupts and is_library_file(place.file)):
            return  # the framework itself is at work, perhaps on the report
        self._interrupts += 1
        if self._watched == threading.get_ident():
            raise Unresponsive
        if self._interrupts > MAX_INTERRUPTS:
            _give_up(place)
        with _lookout.lock:
            if self._inside and self._progress is not None:  # else another step has begun
                _raise_in_thread(self._watched)


class SuiteWatchdog:
    """Context manager for one test case: it times the suite, and stops one that does not end.

    `paths` are the suite's files and folders. If the suite passes a limit, the block raises
    `SuiteTooSlow`, no matter who has caught the interrupt and what they have made of it.
    """

    def __init__(self, paths: Iterable[str]) -> None:
        self.timer = SuiteTimer(paths)
        self._watched = threading.get_ident()
        self._outer: SuiteWatchdog | None = None
        self._interrupts = 0

    def __enter__(self) -> None:
        with _lookout.lock:
            self._outer = _lookout.suite
            _lookout.suite = self
        _lookout.go_on()

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        with _lookout.lock:
            _lookout.suite = self._outer
        if self.timer.overrun is not None and not isinstance(error, KeyboardInterrupt):
            raise self.timer.overrun from None

    def sample(self) -> None:
        """Note who is running, and interrupt the suite if it has passed a limit."""
        frame = frame_of_thread(self._watched)
        if _asks_a_person(frame):
            self.timer.discard_elapsed_time()
            return
        timer = self.timer
        timer.sample(frame, is_in_run=bool(_lookout.watchdogs))
        if timer.is_suite_running and on_suite_time is not None:
            on_suite_time()
        if timer.is_callee_stuck or (timer.overrun is not None and timer.is_suite_running):
            self._interrupt(timer.overrun.location if timer.overrun else location_of_frame(frame))

    def _interrupt(self, place: SourceLocation | None) -> None:
        self._interrupts += 1
        if self._watched == threading.get_ident():
            raise Unresponsive
        if place is not None and self._interrupts > _MAX_SUITE_INTERRUPTS:
            _give_up(place)
        with _lookout.lock:
            if _lookout.suite is self:
                _raise_in_thread(self._watched)


def _raise_in_thread(thread: int) -> None:
    ctypes.pythonapi.PyThreadState_SetAsyncExc(
        ctypes.c_ulong(thread), ctypes.py_object(Unresponsive)
    )


class _Lookout:
    """The one thread of a process in which all watchdogs look, with the alarm that backs it up.

    To start it takes as long as ten messages, so it waits a while for the next step or run.
    """

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.watchdogs: dict[Watchdog, None] = {}
        self.suite: SuiteWatchdog | None = None
        self._thread: threading.Thread | None = None
        self._over = threading.Event()
        self._idle = 0
        self._has_alarm = False

    def add(self, watchdog: Watchdog) -> None:
        """Let a watchdog look from now on. The caller has the lock."""
        self.watchdogs[watchdog] = None
        self._start()

    def _start(self) -> None:
        if IN_BROWSER:
            return
        self._idle = 0
        if not self._has_alarm and on_unresponsive is not None:
            self._set_alarm()
        if self._thread is None:
            self._over = over = threading.Event()
            thread = threading.Thread(target=self._work, args=[over], name="watchdog", daemon=True)
            thread.start()
            self._thread = thread

    def stop(self) -> None:
        """End the thread, if there is one."""
        with self.lock:
            thread, self._thread = self._thread, None
            self._over.set()
            self._cancel_alarm()
        if thread is not None and thread is not threading.current_thread():
            thread.join()

    def go_on(self) -> None:
        """Start the thread again, if it has something to watch."""
        with self.lock:
            if self.watchdogs or self.suite:
                self._start()

    def _work(self, over: threading.Event) -> None:
        while self._wait_for_next_look(over):
            for watchdog in self._at_work(over):
                watchdog.check()

    def _wait_for_next_look(self, over: threading.Event) -> bool:
        """Wait, and sample the suite in the meantime. Return False if the thread has to end."""
        samples = 1 if self.suite is None else _SAMPLES_PER_LOOK
        for _ in range(samples):
            if over.wait(_LOOK / samples):
                return False
            self.sample_suite()
        return True

    def sample_suite(self) -> None:
        """Let the watchdog of the current test case take a sample, if there is one."""
        if (suite := self.suite) is not None:
            suite.sample()

    def _at_work(self, over: threading.Event) -> list[Watchdog]:
        """Return the watchdogs that shall look; if there were none for a while, it is `over`."""
        with self.lock:
            if over.is_set():
                return []
            if self.watchdogs or self.suite:
                self._set_alarm()
            else:
                self._cancel_alarm()
                self._idle += 1
                if self._idle > _MOST_IDLE:
                    self._thread = None
                    over.set()
            return [*self.watchdogs]

    def _set_alarm(self) -> None:
        """Start the timer that ends an unresponsive process with a traceback.

        Not beside a debugger, which may hold all threads while somebody thinks.
        """
        debugged = sys.gettrace() is not None or "pdb" in sys.modules or "debugpy" in sys.modules
        if on_unresponsive is None or debugged or sys.__stderr__ is None:
            self._cancel_alarm()
        else:
            faulthandler.dump_traceback_later(_NO_LOOK, exit=True, file=sys.__stderr__)
            self._has_alarm = True

    def _cancel_alarm(self) -> None:
        if self._has_alarm:
            faulthandler.cancel_dump_traceback_later()
            self._has_alarm = False


def _begin_anew() -> None:
    global _lookout
    _lookout = _Lookout()


_lookout = _Lookout()
if hasattr(os, "register_at_fork"):  # a process with threads cannot be copied safely
    os.register_at_fork(
        before=lambda: _lookout.stop(),  # noqa: PLW0108  (a child has another one)
        after_in_parent=lambda: _lookout.go_on(),  # noqa: PLW0108
        after_in_child=_begin_anew,
    )


def frame_of_thread(thread: int) -> FrameType | None:
    """Return the frame that a thread is running, or None if the thread has ended.

    Python 3.11 may collect garbage while it holds the lock of all threads for this, and a finalizer
    can then block the process for ever. So the collector is off for the moment.
    """
    if thread == threading.get_ident():  # in a browser each stack of it counts as a thread
        return sys._getframe(1)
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
    timer = threading.Timer(_MAX_STALL_TIMEOUT, os._exit, (1,))
    timer.daemon = True
    timer.start()
    try:
        on_unresponsive(place)
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(1)


GC_THRESHOLD_ONE_RUN = 50_000
"""New objects after which a run is interrupted for a look; Python's own number is 700."""
GC_THRESHOLD_MANY_RUNS = 1_000_000
"""Where somebody else looks after each run: more than a usual one makes, some 100 MB at most."""


@contextmanager
def rare_garbage_collection(objects: int = GC_THRESHOLD_ONE_RUN) -> Iterator[None]:
    """Context manager: collect garbage only after so many new objects."""
    before = gc.get_threshold()
    gc.set_threshold(max(objects, before[0]), 20, 10)
    try:
        yield
    finally:
        gc.set_threshold(*before)
