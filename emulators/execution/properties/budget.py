"""Limits the time and memory of a default check, which the user has not asked for."""

from __future__ import annotations

import contextlib
import math
import sys
import threading
from collections.abc import Callable, Iterator
from time import process_time
from typing import Any

from emulators.engine.simulation.memory import MAX_MEMORY_GROWTH, peak_memory
from emulators.engine.simulation.thread_interrupts import raise_in_thread
from emulators.support.base.clock import running_time

_MAX_CALLS_PER_SAMPLE = 97
"""How many calls one timed call may represent. It is a prime, so that the samples do not fall into
step with a periodic run and miss the slow calls."""
_MAX_SECONDS_PER_SAMPLE = 0.01
"""The limit on the estimated time of those calls together. A call that happened to be delayed is
therefore charged only once."""
_POLL_SECONDS = 0.1
_MIN_SECONDS = 1e-9
"""A lower bound for measured times, which avoids a division by zero."""


class BudgetExhausted(BaseException):
    """Raised when a budget is used up. ``except Exception`` in a property does not catch it."""


class ResourceBudget:
    """Allows a property `seconds` of CPU time for the events of a run, and as much for its end.

    Reading the clock takes longer than checking most events, so only a sample of them is timed.
    """

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self._real_seconds_spent = 0.0
        self._real_start = running_time()
        self._cpu_start = process_time()
        self._memory_at_start = peak_memory()

    def run_timed(self, work: Callable[[Any], object], argument: object) -> int:
        """Time one call of `work(argument)`, and charge the budget for a batch of such calls.

        Return the size of the batch, which is smaller for slow calls. The caller should time
        another call after that many. Raises `BudgetExhausted` if the time or the memory is used up.
        """
        start = running_time()
        work(argument)
        seconds = max(running_time() - start, _MIN_SECONDS)
        calls = min(_MAX_CALLS_PER_SAMPLE, math.ceil(_MAX_SECONDS_PER_SAMPLE / seconds))
        self._real_seconds_spent += calls * seconds
        if self._is_out_of_memory():
            raise BudgetExhausted
        if self._real_seconds_spent >= self._seconds and self._cpu_seconds_spent() >= self._seconds:
            raise BudgetExhausted
        return calls

    def _cpu_seconds_spent(self) -> float:
        """Estimate the property's CPU time from its share of the real time so far.

        Real time alone would charge the property for the delays of a busy machine.
        """
        real_elapsed = running_time() - self._real_start
        cpu_elapsed = process_time() - self._cpu_start
        share = min(1.0, self._real_seconds_spent / max(real_elapsed, _MIN_SECONDS))
        return cpu_elapsed * share

    def _is_out_of_memory(self) -> bool:
        return peak_memory() - self._memory_at_start > MAX_MEMORY_GROWTH

    @contextlib.contextmanager
    def enforced(self) -> Iterator[None]:
        """Interrupt the `with` block with `BudgetExhausted` if it takes too much time or memory.

        The block gets a fresh budget. In a browser, which has no threads, nothing is enforced.
        """
        if sys.platform == "emscripten":
            yield
            return
        thread_id = threading.get_ident()
        deadline = process_time() + self._seconds
        self._memory_at_start = peak_memory()
        finished = threading.Event()

        def interrupt_when_exhausted() -> None:
            while not finished.wait(_POLL_SECONDS):
                if process_time() > deadline or self._is_out_of_memory():
                    raise_in_thread(thread_id, BudgetExhausted)
                    return

        monitor = threading.Thread(target=interrupt_when_exhausted, name="budget", daemon=True)
        monitor.start()
        try:
            yield
        finally:
            finished.set()
            monitor.join()  # An interrupt that is already on its way arrives here at the latest.
