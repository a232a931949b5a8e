"""Fork: a copy of this process that calls one function, with pipes to and from it."""

from __future__ import annotations

import contextlib
import os
import signal
import threading
import warnings
from collections.abc import Callable
from typing import IO


class ForkedProcess:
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

    def poll(self) -> int | None:
        """Return the exit status of the process, or None while it runs."""
        if self._waiting.acquire(blocking=False):
            try:
                self._reap(os.WNOHANG)
            finally:
                self._waiting.release()
        return self._status

    def wait(self) -> int:
        """Wait for the end of the process, and return its exit status."""
        with self._waiting:
            self._reap(0)
        return self._status or 0

    def _reap(self, options: int) -> None:
        if self._status is None:
            try:
                pid, status = os.waitpid(self._pid, options)
                self._status = os.waitstatus_to_exitcode(status) if pid else None
            except ChildProcessError:  # where SIGCHLD is ignored, the system keeps none
                self._status = 0


def _pipe() -> tuple[IO[bytes], IO[bytes]]:
    reading, writing = os.pipe()
    return os.fdopen(reading, "rb"), os.fdopen(writing, "wb")
