"""Limit of real time for a piece of work that has no place at which it could look at a clock."""

from __future__ import annotations

import contextlib
import ctypes
import sys
import threading
from collections.abc import Iterator


class OutOfTime(BaseException):
    """Raised inside `time_limit` when the time is over. No ``except Exception`` swallows it."""


@contextlib.contextmanager
def time_limit(seconds: float) -> Iterator[None]:
    """Context manager: raise `OutOfTime` after some seconds, except in a browser."""
    if sys.platform == "emscripten":
        yield
        return
    thread, turn = ctypes.c_ulong(threading.get_ident()), threading.Lock()

    def interrupt() -> None:
        if turn.acquire(blocking=False):
            ctypes.pythonapi.PyThreadState_SetAsyncExc(thread, ctypes.py_object(OutOfTime))

    timer = threading.Timer(seconds, interrupt)
    timer.daemon = True
    timer.start()
    try:
        yield
    finally:
        turn.acquire(blocking=False)
        timer.cancel()
        timer.join()  # an interrupt that is on its way arrives here at the latest
