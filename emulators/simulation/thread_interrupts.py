"""Makes another thread raise an exception or call a function, which takes CPython's C API."""

from __future__ import annotations

import ctypes
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from types import FrameType
from typing import Any

from emulators.base.errors import Unresponsive

_MAX_SECONDS_OF_CALL = 1.0
"""Real seconds for which a requested call counts as under way."""


def raise_in_thread(thread_id: int) -> None:
    """Make another thread raise `Unresponsive` as soon as it runs Python code."""
    ctypes.pythonapi.PyThreadState_SetAsyncExc(
        ctypes.c_ulong(thread_id), ctypes.py_object(Unresponsive)
    )


class MainThreadCaller:
    """Makes the main thread call a function between two of its instructions.

    Only one call is under way at a time. Python 3.11 hangs if a second one is requested while the
    first is running with a trace function.
    """

    def __init__(self) -> None:
        self._function: Callable[[FrameType], object] | None = None
        self._requested_at = 0.0
        self._callback: Any = None  # C code holds no reference to it

    @property
    def is_busy(self) -> bool:
        """Whether a call is under way. An interrupt would land in it, and be lost."""
        is_recent = time.monotonic() - self._requested_at < _MAX_SECONDS_OF_CALL
        return self._function is not None and is_recent

    def request(self, function: Callable[[FrameType], object]) -> None:
        """Have a function called with the main thread's frame, unless another is still due."""
        if self._function is not None:
            return
        self._function = function
        self._requested_at = time.monotonic()
        with suppress(MemoryError):  # some systems do not allow callbacks from C
            if self._callback is None:
                self._callback = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p)(self._call)
            ctypes.pythonapi.Py_AddPendingCall(self._callback, None)

    def _call(self, _: object) -> int:
        with suppress(Exception, Unresponsive):  # an exception cannot pass through C
            if self._function is not None:
                self._function(sys._getframe(1))
        self._function = None
        return 0
