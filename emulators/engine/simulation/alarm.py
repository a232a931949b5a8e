"""The alarm that prints all call stacks and ends the process, unless it is postponed in time.

It is the watchdog's last resort against a call into C that holds the interpreter. No Python code
runs then, so the alarm cannot read `running_time`. A timer of real time would go off at the very
moment when a suspended process continues, before anybody could postpone it. Therefore:

- On Linux, where a container can be paused without notice, the timer counts CPU time.
- Windows has no such timer, and that of macOS goes off early on Apple's processors. There it counts
  real time, and Ctrl-Z cancels it before the process stops.
"""

from __future__ import annotations

import ctypes
import faulthandler
import os
import signal
import sys
import threading
from contextlib import suppress
from types import FrameType

_COUNTS_CPU_TIME = sys.platform == "linux"

# It is reentrant, because Ctrl-Z may interrupt the main thread while that holds it.
_real_timer_lock = threading.RLock()


def set_alarm(seconds: float) -> None:
    """Start or restart the timer. Any thread may call this."""
    if sys.__stderr__ is None:
        return
    if sys.platform == "win32" or not _COUNTS_CPU_TIME:
        prepare_for_ctrl_z()
        with _real_timer_lock:
            faulthandler.dump_traceback_later(seconds, exit=True, file=sys.__stderr__)
    elif signal.getsignal(signal.SIGPROF) == signal.SIG_DFL:  # or else a profiler has the timer
        signal.setitimer(signal.ITIMER_PROF, seconds)
        # After the call stacks, `faulthandler` passes the signal on, which ends the process.
        faulthandler.register(signal.SIGPROF, sys.__stderr__, chain=True)


def cancel_alarm() -> None:
    """Stop the timer."""
    if sys.platform == "win32" or not _COUNTS_CPU_TIME:
        with _real_timer_lock:
            faulthandler.cancel_dump_traceback_later()
    elif signal.getsignal(signal.SIGPROF) == signal.SIG_DFL:
        signal.setitimer(signal.ITIMER_PROF, 0)


def prepare_for_ctrl_z() -> None:
    """Let Ctrl-Z cancel a timer of real time. This has an effect only in the main thread."""
    if sys.platform == "win32" or sys.platform == "emscripten" or _COUNTS_CPU_TIME:
        return

    def suspend_process(number: int, frame: FrameType | None) -> None:
        with _real_timer_lock:  # or another thread could set the timer again before it stops
            cancel_alarm()
            os.kill(os.getpid(), signal.SIGSTOP)

    if signal.getsignal(signal.SIGTSTP) == signal.SIG_DFL:
        with suppress(ValueError):
            signal.signal(signal.SIGTSTP, suspend_process)


if sys.platform == "linux" and os.getpid() == 1:
    # The first process of a sandbox or a container ignores a signal for which it has no handler.
    ctypes.pythonapi.PyOS_setsig(signal.SIGPROF, ctypes.pythonapi._exit)
