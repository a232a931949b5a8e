"""A worker process, to which orders go and from which reports come as pickled objects."""

from __future__ import annotations

import contextlib
import pickle
import threading
from typing import IO

from emulators.processes import child_process


class WorkerProcess:
    """A process that calls `main` of a module, as the one who has started it sees it."""

    def __init__(self, module: str) -> None:
        self.process = child_process.start(module)
        self._lock = threading.Lock()

    def tell(self, *orders: object) -> None:
        """Send some orders, unless the process is gone."""
        with self._lock, contextlib.suppress(OSError, ValueError):  # `hear` says that it is gone
            write(self.process.stdin, *orders)

    def hear(self) -> object:
        """Return the next report, or in words that the process has ended."""
        assert self.process.stdout is not None
        try:
            return pickle.load(self.process.stdout)
        except (EOFError, OSError, ValueError, pickle.UnpicklingError):
            return f"a process has ended with status {self.process.wait()}"

    def close(self) -> None:
        """End the process."""
        self.process.kill()
        with contextlib.suppress(OSError), self.process:  # closes its pipes, and waits
            pass


def write(pipe: IO[bytes] | None, *things: object) -> None:
    """Send some objects through a pipe."""
    assert pipe is not None
    pipe.write(b"".join(map(pickle.dumps, things)))
    pipe.flush()
