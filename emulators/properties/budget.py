"""Allowance of time and memory for a property that nobody has asked for."""

from __future__ import annotations

import contextlib
import ctypes
import math
import sys
import threading
from collections.abc import Callable, Iterator
from time import perf_counter, process_time
from typing import Any

from emulators.simulation.memory import MAX_MEMORY_GROWTH, peak_memory

_MOST_CALLS = 97
"""Calls for which a timed one stands; a prime, so that no rhythm of a run hides the slow ones."""
_MOST_SECONDS = 0.01
"""Time that these calls may seem to take together: one that was held up counts only once."""
_LOOK = 0.1


class BudgetExhausted(BaseException):
    """Raised when an allowance is used up. No ``except Exception`` swallows it."""


class ResourceBudget:
    """Seconds of processor time for the events of a run, and as many again for its end.

    To read the clock takes longer than to judge most events, so only a sample of them is timed.
    """

    def __init__(self, seconds: float) -> None:
        self._seconds, self._spent = seconds, 0.0
        self._began, self._memory = (perf_counter(), process_time()), peak_memory()

    def run_timed(self, work: Callable[[Any], object], argument: object) -> int:
        """Do some work, and return for how many calls it stands. Raises `BudgetExhausted`."""
        began = perf_counter()
        work(argument)
        seconds = max(perf_counter() - began, 1e-9)
        calls = min(_MOST_CALLS, math.ceil(_MOST_SECONDS / seconds))
        self._spent += calls * seconds
        if self._has_grown() or (self._spent >= self._seconds and self._used() >= self._seconds):
            raise BudgetExhausted
        return calls

    def _used(self) -> float:
        """Return the processor time in the real time that was spent: a busy machine costs none."""
        real, worked = perf_counter() - self._began[0], process_time() - self._began[1]
        return worked * min(1.0, self._spent / max(real, 1e-9))

    def _has_grown(self) -> bool:
        return peak_memory() - self._memory > MAX_MEMORY_GROWTH

    @contextlib.contextmanager
    def enforced(self) -> Iterator[None]:
        """Context manager: raise `BudgetExhausted` in work that takes too much, except in a browser."""
        if sys.platform == "emscripten":
            yield
            return
        worker, until = ctypes.c_ulong(threading.get_ident()), process_time() + self._seconds
        over, self._memory = threading.Event(), peak_memory()

        def watch() -> None:
            while not over.wait(_LOOK):
                if process_time() > until or self._has_grown():
                    ctypes.pythonapi.PyThreadState_SetAsyncExc(
                        worker, ctypes.py_object(BudgetExhausted)
                    )
                    return

        thread = threading.Thread(target=watch, name="allowance", daemon=True)
        thread.start()
        try:
            yield
        finally:
            over.set()
            thread.join()  # an interrupt that is on its way arrives here at the latest
