"""Fork: a copy of this process that calls one function, with pipes to and from it."""

from __future__ import annotations

import contextlib
import os
import signal
import threading
import warnings
from collections.abc import Callable
from typing import IO


class Fork:
    """Copy of this process, with as much of the interface of `subprocess.Popen` as a worker needs.

    `work` gets the other ends of `stdin` and `stdout`. The copy has none of the other threads, so
    it must not need their locks. It ends without a call of what is registered with `atexit`.
    """

    def __init__(self, work: Callable[[IO[bytes], IO[bytes]], None]) -> None:
        (orders, self.stdin), (self.stdout, replies) = _pipe(), _pipe()
        self._status: int | None = None
        self._waiting = threading.Lock()
        with orders, replies:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore", DeprecationWarning)  # about those threads
                self._pid = os.fork()
            if self._pid == 0:
                try:
                    self.stdin.close()
                    self.stdout.close()
                    work(orders, replies)
                finally:
                    os._exit(0)

    def send_signal(self, number: int) -> None:
        """Send a signal to the process, unless it has ended."""
        if self._status is None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self._pid, number)

    def kill(self) -> None:
        """End the process at once."""
        self.send_signal(signal.SIGKILL)

    def wait(self) -> int:
        """Wait for the end of the process, and return its exit status."""
        with self._waiting:
            if self._status is None:
                try:
                    self._status = os.waitstatus_to_exitcode(os.waitpid(self._pid, 0)[1])
                except ChildProcessError:  # where SIGCHLD is ignored, the system keeps none
                    self._status = 0
            return self._status


def _pipe() -> tuple[IO[bytes], IO[bytes]]:
    reading, writing = os.pipe()
    return os.fdopen(reading, "rb"), os.fdopen(writing, "wb")
