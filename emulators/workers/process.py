"""A child process to which orders go and from which reports come, as pickled objects."""

from __future__ import annotations

import contextlib
import os
import pickle
import signal
import subprocess
import threading
import warnings
from collections.abc import Callable
from typing import IO

from emulators.processes import child_process


class WorkerProcess:
    """A child process as its parent sees it: a fork, or one that calls `main` of a module."""

    def __init__(self, module: str | ForkedProcess) -> None:
        self.process: ForkedProcess | subprocess.Popen[bytes] = (
            child_process.start_process(module) if isinstance(module, str) else module
        )
        self._lock = threading.Lock()

    def send(self, *orders: object) -> None:
        """Send some orders, unless the process is gone."""
        with self._lock, contextlib.suppress(OSError, ValueError):  # `receive` says that it is gone
            write_pickled(self.process.stdin, *orders)

    def receive(self) -> object:
        """Return the next report, or in words that the process has ended."""
        assert self.process.stdout is not None
        try:
            return pickle.load(self.process.stdout)
        except (EOFError, OSError, ValueError, pickle.UnpicklingError):
            return f"a process exited with status {self.process.wait()}"

    def close(self) -> None:
        """End the process, and close its pipes."""
        self.process.kill()
        self.process.wait()
        for pipe in filter(None, (self.process.stdin, self.process.stdout)):
            with contextlib.suppress(OSError):  # orders that were not sent are lost
                pipe.close()


def write_pickled(pipe: IO[bytes] | None, *things: object) -> None:
    """Send some objects through a pipe."""
    assert pipe is not None
    pipe.write(b"".join(map(pickle.dumps, things)))
    pipe.flush()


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
