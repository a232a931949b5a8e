"""Allowance of time and memory for a property that nobody has asked for."""

from __future__ import annotations

import contextlib
import ctypes
import sys
import threading
from collections.abc import Iterator
from time import perf_counter, process_time

_MOST_GROWTH = 300_000_000
"""Bytes by which the process may grow during a run."""
_SELDOM = 200
"""Calls between two looks at the memory."""
_LOOK = 0.1


class Exhausted(BaseException):
    """Raised inside `Allowance.watched` when it is used up. No ``except Exception`` swallows it."""


class Allowance:
    """Seconds of processor time for the events of a run, and as many again for its end."""

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self._spent, self._calls = 0.0, 0
        self._began, self._memory = (perf_counter(), process_time()), _peak_memory()

    def spend(self, real_seconds: float) -> bool:
        """Count the time of one call; return whether something is left."""
        self._spent += real_seconds
        self._calls += 1
        if self._calls % _SELDOM == 0 and self._has_grown():
            return False
        return self._spent < self._seconds or self._spent * self._share() < self._seconds

    def _share(self) -> float:
        """Return how much of the real time this process has worked: a busy machine costs none."""
        real, worked = self._began
        return min(1.0, (process_time() - worked) / max(perf_counter() - real, 1e-9))

    def _has_grown(self) -> bool:
        return _peak_memory() - self._memory > _MOST_GROWTH

    @contextlib.contextmanager
    def watched(self) -> Iterator[None]:
        """Context manager: raise `Exhausted` in work that takes too much, except in a browser."""
        if sys.platform == "emscripten":
            yield
            return
        worker, until = ctypes.c_ulong(threading.get_ident()), process_time() + self._seconds
        over, self._memory = threading.Event(), _peak_memory()

        def watch() -> None:
            while not over.wait(_LOOK):
                if process_time() > until or self._has_grown():
                    ctypes.pythonapi.PyThreadState_SetAsyncExc(worker, ctypes.py_object(Exhausted))
                    return

        thread = threading.Thread(target=watch, name="allowance", daemon=True)
        thread.start()
        try:
            yield
        finally:
            over.set()
            thread.join()  # an interrupt that is on its way arrives here at the latest


def _peak_memory() -> int:
    """Return the most bytes that this process has had so far, or 0 where that is not known."""
    if sys.platform in ("win32", "emscripten"):
        return 0
    import resource

    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak if sys.platform == "darwin" else 1024 * peak
