"""A child process to which orders go and from which reports come, as pickled objects."""

from __future__ import annotations

import contextlib
import pickle
import subprocess
import threading
from typing import IO

from emulators.processes import child_process
from emulators.workers.fork import ForkedProcess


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
