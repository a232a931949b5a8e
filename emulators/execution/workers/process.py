"""A worker process as its parent sees it: a child that exchanges pickled objects over pipes."""

from __future__ import annotations

import contextlib
import os
import pickle
import signal
import subprocess
import threading
import warnings
from collections.abc import Callable
from typing import IO, NamedTuple

from emulators.execution.processes import child_process


class ProcessExited(NamedTuple):
    """Takes the place of a report if the process has ended, with this exit `status`."""

    status: int


class WorkerProcess:
    """A child process that gets orders on standard input and sends reports on standard output.

    `module` is either the name of a module, whose `main` a new interpreter runs, or a process that
    has already been forked.
    """

    def __init__(self, module: str | ForkedProcess) -> None:
        """Run the module with this name in a new interpreter, or adopt a forked process."""
        self.process: ForkedProcess | subprocess.Popen[bytes]
        if isinstance(module, str):
            self.process = child_process.start_process(module)
        else:
            self.process = module
        self._send_lock = threading.Lock()

    def send(self, *orders: object) -> None:
        """Send orders to the process. If it is gone, do nothing: `receive` will report that."""
        with self._send_lock, contextlib.suppress(OSError, ValueError):
            write_pickled(self.process.stdin, *orders)

    def receive(self) -> object:
        """Wait for the next report and return it, or `ProcessExited` if the process ends first."""
        assert self.process.stdout is not None
        try:
            return pickle.load(self.process.stdout)
        except EOFError, OSError, ValueError, pickle.UnpicklingError:
            return ProcessExited(self.process.wait())

    def close(self) -> None:
        """Kill the process, and close its pipes."""
        self.process.kill()
        self.process.wait()
        for pipe in (self.process.stdin, self.process.stdout):
            if pipe is not None:
                with contextlib.suppress(OSError):  # buffered orders can no longer be flushed
                    pipe.close()


def write_pickled(pipe: IO[bytes] | None, *things: object) -> None:
    """Pickle each object, and send them all through a pipe in a single write."""
    assert pipe is not None  # callers pass `Popen.stdin`, which is typed as optional
    pipe.write(b"".join(map(pickle.dumps, things)))
    pipe.flush()


class ForkedProcess:
    """A copy of this process, with the parts of the `subprocess.Popen` interface that we need.

    The child calls `work` with its ends of the pipes `stdin` and `stdout`, and then exits without
    running `atexit` handlers. It has none of the parent's other threads, so it must not need any
    lock that they may hold.
    """

    def __init__(self, work: Callable[[IO[bytes], IO[bytes]], None]) -> None:
        child_input, self.stdin = _open_pipe()
        self.stdout, child_output = _open_pipe()
        self._status: int | None = None
        self._wait_lock = threading.Lock()
        with child_input, child_output:  # the parent closes the child's ends
            with warnings.catch_warnings():
                # Python warns about forking a process that has several threads.
                warnings.simplefilter("ignore", DeprecationWarning)
                self._pid = os.fork()
            if self._pid == 0:  # this is the child, which must never return to the caller
                try:
                    self.stdin.close()
                    self.stdout.close()
                    work(child_input, child_output)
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
        # If another thread holds the lock, that thread is already waiting for the status.
        if self._wait_lock.acquire(blocking=False):
            try:
                self._reap(os.WNOHANG)
            finally:
                self._wait_lock.release()
        return self._status

    def wait(self) -> int:
        """Wait for the process to end, and return its exit status."""
        with self._wait_lock:
            self._reap(options=0)  # without WNOHANG, this blocks
        assert self._status is not None
        return self._status

    def _reap(self, options: int) -> None:
        """Store the exit status if the process has ended. `options` are those of `os.waitpid`."""
        if self._status is not None:
            return
        try:
            pid, wait_status = os.waitpid(self._pid, options)
        except ChildProcessError:  # the system keeps no status if SIGCHLD is ignored
            self._status = 0
            return
        if pid != 0:  # 0 means that it is still running
            self._status = os.waitstatus_to_exitcode(wait_status)


def _open_pipe() -> tuple[IO[bytes], IO[bytes]]:
    read_fd, write_fd = os.pipe()
    return os.fdopen(read_fd, "rb"), os.fdopen(write_fd, "wb")
