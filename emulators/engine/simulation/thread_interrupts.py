"""Makes another thread raise an exception or call a function, which takes CPython's C API."""

from __future__ import annotations

import ctypes
import sys
from collections.abc import Callable
from contextlib import suppress
from types import FrameType
from typing import Any

from emulators.support.base.clock import running_time
from emulators.support.base.errors import Unresponsive

_MAX_SECONDS_OF_CALL = 1.0
"""Real seconds for which a requested call counts as under way."""


def raise_in_thread(thread_id: int, error: type[BaseException] = Unresponsive) -> None:
    """Make another thread raise `error` as soon as it runs Python code."""
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread_id), ctypes.py_object(error))


class MainThreadCaller:
    """Makes the main thread call a function between two of its instructions.

    Only one call is under way at a time.
    """

    def __init__(self) -> None:
        self._function: Callable[[FrameType], object] | None = None
        self._requested_at = 0.0
        self._callback: Any = None  # kept here, because the C code does not keep it alive

    @property
    def is_busy(self) -> bool:
        """Whether a requested call is under way, so that an interrupt could get lost inside it."""
        is_recent = running_time() - self._requested_at < _MAX_SECONDS_OF_CALL
        return self._function is not None and is_recent

    def request(self, function: Callable[[FrameType], object]) -> None:
        """Make the main thread call `function` soon, with the frame that it is running then.

        The request is ignored if an earlier one has not been carried out yet.
        """
        if self._function is not None:
            return
        self._function = function
        self._requested_at = running_time()
        with suppress(MemoryError):  # some systems do not allow callbacks from C
            if self._callback is None:
                self._callback = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p)(self._call)
            ctypes.pythonapi.Py_AddPendingCall(self._callback, None)

    def _call(self, _: object) -> int:
        """Call the requested function in the main thread. This is the callback for the C API.

        `Py_AddPendingCall` passes a pointer, which is unused, and expects 0 for success.
        """
        with suppress(Exception, Unresponsive):  # an exception cannot pass through C
            if self._function is not None:
                self._function(sys._getframe(1))
        self._function = None
        return 0
