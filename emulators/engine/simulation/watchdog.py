"""The watchdog, which interrupts endless loops in student code from a real thread.

The devices of a run take turns in one thread, so a loop that never uses its medium stalls them all.
A few times a second, the watchdog checks whether the run has made progress. If it has not for too
long, the watchdog escalates:

1. It raises `Unresponsive` in the thread of the run.
2. If the code keeps catching that, it calls `on_unresponsive` and ends the process.
3. If not even the watchdog's thread gets to run, the alarm of alarm.py ends the process.

None of its limits counts the time for which the process is suspended: see support/base/clock.py.

Most endless loops do not get that far. Between two checks, the watchdog glances at the run, and
lets loop_proof.py examine a stall of a few hundredths of a second. Only what that proves is
reported as an endless loop.

While a test case is graded, the same thread takes the samples for suite_time.py, and stops a suite
that does not end. A browser has no threads, so a signal handler calls `check_from_this_thread`
instead. Devices that wait forever are not a stall: deadlock.py finds those.
"""

from __future__ import annotations

import os
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from types import FrameType
from typing import Protocol

from emulators.engine.inspection.frames import find_running_call
from emulators.engine.simulation import suite_time
from emulators.engine.simulation.alarm import cancel_alarm, set_alarm
from emulators.engine.simulation.call_stacks import (
    CallStack,
    frame_of_thread,
    is_importing,
    is_output_blocked,
    is_student_frame,
    may_have_real_threads,
    student_call_stack,
    waits_for_user,
)
from emulators.engine.simulation.memory import MAX_MEMORY_GROWTH, track_memory_growth
from emulators.engine.simulation.suite_time import SuiteTimer, program_real_time, program_time
from emulators.engine.simulation.thread_interrupts import MainThreadCaller, raise_in_thread
from emulators.support.base.clock import running_time, time_outs, wait_up_to
from emulators.support.base.errors import Unresponsive
from emulators.support.base.source_locations import (
    SourceLocation,
    location_of_frame,
)
from emulators.support.bootstrap.file_locations import IN_BROWSER

STALL_TIMEOUT = 7.0 if IN_BROWSER else 3.5
"""Real seconds without progress after which student code is interrupted; a browser is slower."""
_MIN_CPU_SECONDS = 1.75
"""CPU seconds that the code must also have used, so that it gets more time on a busy machine."""
_MAX_STALL_TIMEOUT = 10.0
"""Real seconds without progress after which code is interrupted, however little CPU it has used."""
_CHECK_INTERVAL = 0.25
"""Real seconds between two checks of a run's progress."""
_MIN_CPU_SECONDS_OF_KNOWN_LOOP = _CHECK_INTERVAL / 2
"""CPU seconds without progress after which a loop that was endless before is interrupted again."""
_SAMPLES_PER_CHECK = 5
"""How often the time of a suite is sampled from one check to the next."""
_GLANCES_PER_SAMPLE = 5
"""How often a run is glanced at from one sample to the next, once a loop has been endless."""
_MIN_PROOF_DELAY = 0.015
"""CPU seconds without progress after which the first attempt is made to prove an endless loop."""
_MAX_PROOF_DELAY = 1.0
"""The delay doubles with each attempt that fails, so a slow program hardly pays for them."""
_ALARM_TIMEOUT = 15.0
"""Seconds without a check after which the process ends with a traceback. A call into C, such
as ``sum(range(10**13))``, may hold the interpreter, so that the watchdog's thread cannot run."""
MAX_INTERRUPTS = 4
"""Interrupts that a loop may catch before it counts as one that cannot be interrupted."""
_MAX_SUITE_INTERRUPTS = 100
"""The same for a suite, which is interrupted at every sample, and in each of its properties."""
_MAX_IDLE_CHECKS = 4
"""Checks with nothing to watch after which the watchdog's thread ends."""
_MAX_RECENT_STACKS = 48
"""How many call stacks from the looks before an interrupt are taken to belong to the loop."""

on_unresponsive: Callable[[SourceLocation], object] | None = None
"""Called in the watchdog's thread with the location of code that cannot be interrupted. Then the
process ends with status 1. If this is None, the process does not end. A command line sets it."""
on_suite_time: Callable[[], object] | None = None
"""Called in the watchdog's thread when time has been charged to a suite. A sandbox sets it."""

_endless_loops: set[CallStack] = set()
_proof_delay = _MIN_PROOF_DELAY
# `strict_watchdog` sets these two for the duration of its block.
_memory_growth: Callable[[], int] | None = None
_on_progress: Callable[[], object] | None = None


@contextmanager
def strict_watchdog(on_look: Callable[[], object] | None = None) -> Iterator[Callable[[], int]]:
    """Context manager for many runs of one program, in which some loops are interrupted early.

    These are loops that fill the memory, and loops whose call stack was endless in an earlier run.

    `on_look` is called from the watchdog's thread at each check that finds progress, which is a few
    times a second. Yields a function that returns by how many bytes the process has grown.
    """
    global _memory_growth, _on_progress
    notify_run_started()
    previous_growth = _memory_growth
    previous_callback = _on_progress
    with track_memory_growth() as growth:
        _memory_growth = growth
        _on_progress = on_look
        try:
            yield growth
        finally:
            _memory_growth = previous_growth
            _on_progress = previous_callback


@contextmanager
def strict_watchdog_for_search() -> Iterator[None]:
    """Like `strict_watchdog`, but only memory that is taken without any progress counts.

    A search fills the memory with its own tables, for which the program is not to blame.
    """
    global _memory_growth
    growth_at_progress = 0

    def note_progress() -> None:
        nonlocal growth_at_progress
        growth_at_progress = total_growth()

    with track_memory_growth() as total_growth, strict_watchdog(on_look=note_progress):
        _memory_growth = lambda: total_growth() - growth_at_progress  # noqa: E731
        yield


def notify_run_started() -> None:
    """Tell the watchdog of a suite, if there is one, that a run begins. Raises `SuiteTooSlow`."""
    if _monitor.suite is not None:
        _monitor.suite.timer.start_run()


def forget_endless_loops() -> None:
    """Forget which loops were endless, because the program may have been edited."""
    global _proof_delay
    _endless_loops.clear()
    _proof_delay = _MIN_PROOF_DELAY


def check_from_this_thread() -> float:
    """Run the checks from the watched thread itself. This is for a browser, which has no other.

    Return for how many seconds the innermost run has made no progress, or raise `Unresponsive`.
    """
    _monitor.sample_suite()
    stalled_seconds = 0.0
    for watchdog in list(_monitor.watchdogs):  # the innermost run is last, so its result is kept
        stalled_seconds = watchdog.check()
    return stalled_seconds


def _is_known_loop(stack: CallStack, cpu_seconds: float) -> bool:
    """Return whether a stall is in a loop that was endless before, and has lasted long enough.

    `cpu_seconds` is the CPU time since the run last made progress.
    """
    return stack in _endless_loops and cpu_seconds >= _MIN_CPU_SECONDS_OF_KNOWN_LOOP


def _first_frame_outside_signal_handler() -> FrameType | None:
    """Return the frame that was running when the signal for the current check arrived.

    The signal's handler is the caller of `check_from_this_thread`. Return None if there is no such
    call on the stack.
    """
    frame = find_running_call(check_from_this_thread)
    handler = frame.f_back if frame else None
    return handler.f_back if handler else None


def scale_timeouts(part: float) -> None:
    """Multiply all time limits of the watchdog in this process by `part`, a factor below 1."""
    global STALL_TIMEOUT, _MIN_CPU_SECONDS, _MAX_STALL_TIMEOUT, _ALARM_TIMEOUT
    STALL_TIMEOUT *= part
    _MIN_CPU_SECONDS *= part
    _MAX_STALL_TIMEOUT *= part
    _ALARM_TIMEOUT *= part


class ProgressSource(Protocol):
    """Interface of a run whose progress the watchdog can read from another thread."""

    def progress(self) -> int:
        """Return a number that grows whenever a device does something."""


class Watchdog:
    """Context manager that interrupts the thread inside it if `run` makes no progress for too long.

    It can be entered repeatedly, and also while it is already active.
    """

    def __init__(self, run: ProgressSource) -> None:
        self._run = run
        self._depth = 0  # how many `with` blocks are active
        self._thread_id = 0
        self._entered_from: FrameType | None = None  # the frame of the outermost `with` block
        self._interrupt_count = 0
        self._recent_stacks: deque[CallStack] = deque(maxlen=_MAX_RECENT_STACKS)
        # The readings from the last check that saw progress.
        self._last_progress: int | None = None
        self._last_real_time = 0.0
        self._last_cpu_time = 0.0
        self._last_suite_totals = suite_time.suite_totals.tolist()
        self._seconds_until_unblocked = 0.0  # from then until the output was last found blocked
        self._last_proof_time = 0.0  # the CPU time of the last attempt, or of the last progress

    def __enter__(self) -> None:
        with _monitor.lock:
            self._thread_id = threading.get_ident()
            self._last_progress = None  # so the next check starts to measure anew
            if self._depth == 0:
                self._entered_from = sys._getframe(1)
            self._depth += 1
            _monitor.add(self)

    def __exit__(self, *error: object) -> None:
        # Interrupts are sent under the same lock, so none is sent once the last block is left.
        with _monitor.lock:
            self._depth -= 1
            if self._depth == 0:
                self._entered_from = None
                _monitor.watchdogs.pop(self, None)

    def stop(self) -> None:
        """End the watchdogs' thread now. It is started again if it still has something to watch."""
        _monitor.stop()
        _monitor.start_if_needed()

    def check(self) -> float:
        """Interrupt the run if it has stalled for too long. Return the stall's length in seconds.

        Time that goes to the user or to a test suite does not count as a stall of the run.
        """
        progress = self._run.progress()
        if progress != self._last_progress or waits_for_user(frame_of_thread(self._thread_id)):
            self._record_progress(progress)
            return 0.0
        suite = _monitor.suite
        if suite is not None and suite.timer.is_suite_running:
            suite.timer.check_stall(self._last_suite_totals)
            return 0.0

        real_seconds = program_real_time() - self._last_real_time
        cpu_seconds = program_time() - self._last_cpu_time
        if self._detect_endless_loop(real_seconds, cpu_seconds):
            self._interrupt()
        elif self._thread_id == threading.get_ident() and self._is_proof_due():
            self._start_proof(progress, _first_frame_outside_signal_handler())
        return real_seconds

    def glance(self, is_after_sample: bool) -> None:
        """Look for an endless loop that can be recognized long before the time limit.

        A loop that was endless in an earlier run is interrupted. Otherwise, the run's thread may be
        asked to prove that its loop is endless.

        `is_after_sample` says that the suite's time has just been sampled. Only then is it known
        whether a new loop is the program's or the suite's.
        """
        progress = self._run.progress()
        if progress != self._last_progress:
            self._record_progress(progress)
            return
        suite = _monitor.suite
        if self._interrupt_count > 0 or (suite is not None and suite.timer.is_suite_running):
            return
        frame = frame_of_thread(self._thread_id)
        stack = student_call_stack(frame)
        if not stack or waits_for_user(frame):
            return

        if _memory_growth is not None:  # inside `strict_watchdog`
            if is_after_sample:
                self._recent_stacks.append(stack)
            if _is_known_loop(stack, program_time() - self._last_cpu_time):
                self._interrupt()
                return
        # The proof has to run in the stalled thread, and only the main thread can be made to.
        is_main_thread = self._thread_id == threading.main_thread().ident
        is_loop_of_program = is_after_sample or stack in _endless_loops
        if is_main_thread and is_loop_of_program and self._is_proof_due():
            _main_thread.request(partial(self._start_proof, progress))

    def _is_proof_due(self) -> bool:
        """Return whether the run has stalled for long enough to attempt a proof of an endless loop.

        No attempt is made once the stall has been interrupted.
        """
        return self._interrupt_count == 0 and program_time() - self._last_proof_time >= _proof_delay

    def _start_proof(self, progress: int, frame: FrameType | None) -> None:
        """Try to prove that the run is in an endless loop. Call this in the thread of the run.

        `progress` is the value at which the run has stalled, and `frame` is the running frame. No
        attempt is made under a debugger, during an import, or if another thread could end the loop.
        """
        global _proof_delay

        def is_stalled() -> bool:
            return self._depth > 0 and self._run.progress() == progress

        if frame is None or not is_stalled():
            return
        # A refusal counts as an attempt. No interrupt is sent while a proof is requested, so a
        # request before every check would let the loop run forever.
        self._last_proof_time = program_time()
        _proof_delay = min(2 * _proof_delay, _MAX_PROOF_DELAY)
        if sys.gettrace() is not None or not self._is_in_student_code():
            return
        if is_importing(frame) or may_have_real_threads():
            return
        from emulators.engine.simulation.loop_proof import LoopProof

        LoopProof(is_stalled, self._note_proven_loop).start(frame)

    def _note_proven_loop(self) -> None:
        """Remember a loop that is proven to be endless, and count the interrupt that follows."""
        global _proof_delay
        _proof_delay = _MIN_PROOF_DELAY
        stacks = list(self._recent_stacks)  # a copy, because the watchdog's thread may clear them
        if stacks:
            _endless_loops.add(stacks[-1])
        self._interrupt_count += 1

    def _record_progress(self, progress: int) -> None:
        """Measure the next stall from now, and report the progress to any `strict_watchdog`."""
        self._last_progress = progress
        self._last_real_time = program_real_time()
        self._last_cpu_time = self._last_proof_time = program_time()
        self._last_suite_totals = suite_time.suite_totals.tolist()
        self._seconds_until_unblocked = 0.0
        self._interrupt_count = 0
        self._recent_stacks.clear()
        callback = _on_progress  # read once, because the run's thread may reset it
        if callback is not None:
            callback()

    def _detect_endless_loop(self, real_seconds: float, cpu_seconds: float) -> bool:
        """Return whether a stall of this duration is to be treated as an endless loop.

        A stall counts as endless once it exceeds a time limit. Inside `strict_watchdog`, it also
        counts if the loop fills the memory, or if the same call stack was an endless loop before.
        For that purpose, this records the call stacks of each loop that it detects.
        """
        has_computed_too_long = real_seconds >= STALL_TIMEOUT and cpu_seconds >= _MIN_CPU_SECONDS
        if is_output_blocked():  # A `print` waits for its reader, however long that takes.
            self._seconds_until_unblocked = real_seconds
        unblocked_seconds = real_seconds - self._seconds_until_unblocked
        has_timed_out = has_computed_too_long or unblocked_seconds >= _MAX_STALL_TIMEOUT
        if has_timed_out and not has_computed_too_long:
            time_outs.append(_MAX_STALL_TIMEOUT)

        memory_growth = _memory_growth  # read once, because the run's thread may reset it
        if memory_growth is None:  # outside `strict_watchdog`
            return has_timed_out
        stack = student_call_stack(frame_of_thread(self._thread_id))
        if not stack:
            return has_timed_out

        self._recent_stacks.append(stack)
        if has_timed_out or memory_growth() > MAX_MEMORY_GROWTH:
            _endless_loops.update(self._recent_stacks)
            return True
        return _is_known_loop(stack, cpu_seconds)

    def _interrupt(self) -> None:
        """Raise `Unresponsive` in the student's code, or give up if that has failed too often."""
        location = location_of_frame(frame_of_thread(self._thread_id))
        is_watching = self._depth != 0
        if location is None or not is_watching:
            return  # no student code is running
        if _main_thread.is_busy:
            return
        if self._interrupt_count > 0 and not self._is_in_student_code():
            return  # the framework itself is at work, perhaps on the report of the last interrupt

        self._interrupt_count += 1
        if self._thread_id == threading.get_ident():  # called by `check_from_this_thread`
            raise Unresponsive
        if self._interrupt_count > MAX_INTERRUPTS:
            _give_up(location)
        with _monitor.lock:
            # Since the check, the run may have left the `with` block, or entered it for another
            # step. Entering it resets `_last_progress`.
            if self._depth > 0 and self._last_progress is not None:
                raise_in_thread(self._thread_id)

    def _is_in_student_code(self) -> bool:
        """Return whether the run is in a student's call. The script that started it is not one."""
        frame = frame_of_thread(self._thread_id)
        while frame is not None and frame is not self._entered_from:
            if is_student_frame(frame):
                return True
            frame = frame.f_back
        return False


class SuiteWatchdog:
    """Context manager for one test case: it times the suite, and stops one that does not end.

    `paths` are the suite's files and folders. If the suite passes a limit, the block raises
    `SuiteTooSlow`, no matter who has caught the interrupt and what they have made of it.
    """

    def __init__(self, paths: Iterable[str]) -> None:
        self.timer = SuiteTimer(paths)
        self._thread_id = threading.get_ident()
        self._outer: SuiteWatchdog | None = None  # the one that was active before this one
        self._interrupt_count = 0

    def __enter__(self) -> None:
        with _monitor.lock:
            self._outer = _monitor.suite  # `__exit__` restores it, so these blocks can be nested
            _monitor.suite = self
        _monitor.start_if_needed()

    def __exit__(self, error_type: object, error: BaseException | None, traceback: object) -> None:
        with _monitor.lock:
            _monitor.suite = self._outer
        # A suite that has passed a limit fails, even if somebody has caught the interrupt.
        if self.timer.overrun is not None and not isinstance(error, KeyboardInterrupt):
            raise self.timer.overrun from None

    def sample(self) -> None:
        """Charge the elapsed time to whoever runs, and interrupt a suite that has passed a limit.

        It is also interrupted if it has called a function of the program that does not return.
        """
        frame = frame_of_thread(self._thread_id)
        if waits_for_user(frame):
            self.timer.discard_elapsed_time()
            return
        timer = self.timer
        timer.sample(frame, is_in_run=bool(_monitor.watchdogs))
        if timer.is_suite_running and on_suite_time is not None:
            on_suite_time()
        suite_has_overrun = timer.overrun is not None and timer.is_suite_running
        if (timer.is_callee_stuck or suite_has_overrun) and not _main_thread.is_busy:
            location = timer.overrun.location if timer.overrun else location_of_frame(frame)
            self._interrupt(location)

    def _interrupt(self, location: SourceLocation | None) -> None:
        """Raise `Unresponsive` in the test case, or give up if that has failed too often."""
        self._interrupt_count += 1
        if self._thread_id == threading.get_ident():  # called by `check_from_this_thread`
            raise Unresponsive
        if location is not None and self._interrupt_count > _MAX_SUITE_INTERRUPTS:
            _give_up(location)
        with _monitor.lock:
            if _monitor.suite is self:  # the test case may have ended since the sample
                raise_in_thread(self._thread_id)


_main_thread = MainThreadCaller()


class _WatchdogMonitor:
    """Owns the one thread in which all watchdogs of a process check, and the alarm behind it.

    Starting the thread takes as long as ten messages, so it lingers for the next step or run.
    """

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.watchdogs: dict[Watchdog, None] = {}  # an ordered set, with the innermost run last
        self.suite: SuiteWatchdog | None = None
        self._thread: threading.Thread | None = None
        self._stop_event = threading.Event()
        self._idle_checks = 0
        self._has_alarm = False

    def add(self, watchdog: Watchdog) -> None:
        """Include a watchdog in the checks from now on. The caller must hold the lock."""
        self.watchdogs[watchdog] = None
        self._start()

    def _start(self) -> None:
        """Start the alarm and the thread, unless they are running.

        The alarm is a timer that ends the process if the thread cannot run. The caller must hold
        the lock.
        """
        if IN_BROWSER:  # it has no threads
            return
        self._idle_checks = 0
        if not self._has_alarm and on_unresponsive is not None:
            self._set_alarm()
        if self._thread is None:
            # Each thread has its own event, so that starting a new one cannot revive an old one.
            self._stop_event = threading.Event()
            thread = threading.Thread(
                target=self._run_checks, args=[self._stop_event], name="watchdog", daemon=True
            )
            thread.start()
            self._thread = thread

    def stop(self) -> None:
        """Cancel the timer that ends an unresponsive process, and end the thread, if any."""
        with self.lock:
            thread = self._thread
            self._thread = None
            self._stop_event.set()
            self._cancel_alarm()
        if thread is not None and thread is not threading.current_thread():
            thread.join()

    def start_if_needed(self) -> None:
        """Start the thread if there is a run or a suite to watch."""
        with self.lock:
            if self.watchdogs or self.suite:
                self._start()

    def _run_checks(self, stop_event: threading.Event) -> None:
        """Check all watchdogs regularly until `stop_event` is set. This is the thread's target."""
        while self._wait_for_next_check(stop_event):
            for watchdog in self._prepare_check(stop_event):
                watchdog.check()

    def _wait_for_next_check(self, stop_event: threading.Event) -> bool:
        """Wait for one `_CHECK_INTERVAL`. Return False if the thread has to end instead.

        Meanwhile, sample the suite's time and glance at the run several times. Once a loop has been
        endless, there are further glances between the samples.
        """
        for _ in range(_SAMPLES_PER_CHECK):
            glances = _GLANCES_PER_SAMPLE if _endless_loops else 1
            sample_time = running_time() + _CHECK_INTERVAL / _SAMPLES_PER_CHECK
            for number in range(1, glances + 1):
                if stop_event.wait(_CHECK_INTERVAL / _SAMPLES_PER_CHECK / glances):
                    return False
                # A busy program makes each wait last longer, which must not delay the checks.
                is_sample_due = number == glances or running_time() >= sample_time
                if is_sample_due:
                    self.sample_suite()
                self._glance_at_innermost_run(is_after_sample=is_sample_due)
                if is_sample_due:
                    break
        return True

    def _glance_at_innermost_run(self, *, is_after_sample: bool) -> None:
        """Let the watchdog of the innermost run look for an endless loop, if there is a run."""
        watchdogs = list(self.watchdogs)  # a copy, because a run may end at any time
        if watchdogs:
            watchdogs[-1].glance(is_after_sample=is_after_sample)

    def sample_suite(self) -> None:
        """Let the watchdog of the current test case take a sample, if there is one."""
        suite = self.suite  # read once, because the test case may end at any time
        if suite is not None:
            suite.sample()

    def _prepare_check(self, stop_event: threading.Event) -> list[Watchdog]:
        """Postpone the alarm, and return the watchdogs to check.

        If there has been nothing to watch for a while, set `stop_event` to end the thread.
        """
        with self.lock:
            if stop_event.is_set():
                return []
            if self.watchdogs or self.suite:
                self._set_alarm()
            else:
                self._cancel_alarm()
                self._idle_checks += 1
                if self._idle_checks > _MAX_IDLE_CHECKS:
                    self._thread = None
                    stop_event.set()
            return list(self.watchdogs)

    def _set_alarm(self) -> None:
        """Start or restart the timer that ends an unresponsive process with a traceback.

        There is no alarm under a debugger, which may hold all threads while its user thinks.
        """
        has_debugger = (
            sys.gettrace() is not None or "pdb" in sys.modules or "debugpy" in sys.modules
        )
        if on_unresponsive is None or has_debugger:
            self._cancel_alarm()
        else:
            set_alarm(_ALARM_TIMEOUT)
            self._has_alarm = True

    def _cancel_alarm(self) -> None:
        """Cancel the timer that ends an unresponsive process, if it is set."""
        if self._has_alarm:
            cancel_alarm()
            self._has_alarm = False


def _reset_after_fork() -> None:
    """Give a child process a new monitor, which does not watch the runs of its parent."""
    global _monitor
    _monitor = _WatchdogMonitor()


_monitor = _WatchdogMonitor()
if hasattr(os, "register_at_fork"):
    # A process with threads cannot be forked safely, so the thread ends before a fork. The lambdas
    # look up `_monitor` when they are called, because a child process replaces it.
    os.register_at_fork(
        before=lambda: _monitor.stop(),  # noqa: PLW0108
        after_in_parent=lambda: _monitor.start_if_needed(),  # noqa: PLW0108
        after_in_child=_reset_after_fork,
    )


def _give_up(location: SourceLocation) -> None:
    """Report code that cannot be interrupted and end the process, if `on_unresponsive` is set."""
    if on_unresponsive is None:
        return

    def exit_if_report_gets_stuck() -> None:
        wait_up_to(_MAX_STALL_TIMEOUT, time.sleep)
        os._exit(1)

    threading.Thread(target=exit_if_report_gets_stuck, daemon=True).start()
    try:
        on_unresponsive(location)
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(1)
