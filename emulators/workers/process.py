"""A worker process, to which orders go and from which reports come as pickled objects."""

from __future__ import annotations

import contextlib
import os
import pickle
import threading
from collections.abc import Callable
from typing import IO, NoReturn, Protocol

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


class Work(Protocol):
    """Interface of what a worker process does."""

    def listen(self) -> None:
        """Read orders, in a thread of its own."""

    def work(self) -> None:
        """Carry them out."""


def serve(make: Callable[[IO[bytes], IO[bytes]], Work]) -> NoReturn:
    """Be a worker process: do the work that is made for the pipes of orders and reports."""
    child_process.ignore_interrupts()
    child_process.die_with_parent()
    work = make(child_process.take_standard_input(), child_process.take_standard_output())
    threading.Thread(target=work.listen, name="orders", daemon=True).start()
    try:
        work.work()
    finally:
        os._exit(0)
