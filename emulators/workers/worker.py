"""A worker process: its main loop, its messages, and what a job can ask of it."""

from __future__ import annotations

import _thread
import contextlib
import gc
import os
import pickle
import queue
import signal
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import IO, Any, NamedTuple, NoReturn

from emulators.base.errors import SourceLocation, describe
from emulators.course.used_files import Use, UsedFiles
from emulators.processes import child_process
from emulators.runs.signal_handlers import handling, suspend
from emulators.runs.stuck_code import does_not_end, last_words
from emulators.workers.file_bundle import FileBundle, Places
from emulators.workers.pool import WorkerLost
from emulators.workers.process import write

GRACE = 0.5
"""Seconds that a dismissed worker has to remove its temporary files."""
_REPORT_EVERY = 0.2
"""Seconds after which a worker reports the steps of its job."""
_LONGEST_IDLE = 60.0
"""Seconds without a job after which a worker on a cluster ends: its client may be gone."""


class Order(NamedTuple):
    """A job with its number. The `call` is pickled, so that a failure to load it is the job's.

    Besides these a worker gets the number of a job that shall stop, and None when it is dismissed.
    """

    number: int
    call: bytes


@dataclass
class Reply:
    """The pickled result of a job, or its exception, and the files that the worker has used.

    Before it a worker sends numbers of steps; the first, 0, says that it has started.
    """

    outcome: bytes
    is_error: bool = False
    is_last: bool = False
    uses: list[Use] = field(default_factory=list)
    steps: int = 0

    @classmethod
    def of_error(cls, error: BaseException) -> Reply:
        """Return the reply that raises an exception, or tells of one that cannot be sent."""
        try:
            pickle.loads(outcome := pickle.dumps(error))
        except Exception:
            outcome = pickle.dumps(RuntimeError(describe(error)))
        return cls(outcome, is_error=True)

    def result(self) -> Any:
        """Return the result of the job, or raise its exception."""
        outcome = pickle.loads(self.outcome)
        if self.is_error:
            raise outcome
        return outcome


class Worker:
    """A worker, as seen from inside its process.

    `places` says where the files of its bundle are. What is entered in `resources` lasts until the
    worker ends.
    """

    def __init__(self, orders: IO[bytes], replies: IO[bytes]) -> None:
        self.places, self.resources = Places(), contextlib.ExitStack()
        self._orders, self._replies = orders, replies
        self._waiting: queue.SimpleQueue[Order | None] = queue.SimpleQueue()
        self._used: UsedFiles | None = None
        self._job: int | None = None
        self._stopped: set[int] = set()
        self._is_dismissed = False
        self._steps, self._reported = 0, time.monotonic()

    def checkpoint(self) -> bool:
        """Count a step of the present job, and return whether it shall go on."""
        self._steps += 1
        if time.monotonic() > self._reported + _REPORT_EVERY:
            self._report()
        return self._job not in self._stopped

    def watch_files(self) -> None:
        """Note from now on which files the jobs use."""
        if self._used is None:
            self._used = UsedFiles()
            self._used.watch_existence()

    def uses(self) -> list[Use]:
        """Return the files that were used so far, by the paths that they have for the sender."""
        return self.places.uses_at_home(self._used.uses()) if self._used else []

    def leave(self, error: BaseException) -> NoReturn:
        """End this process at once, and let the present job raise an exception."""
        try:
            self._reply(Reply.of_error(error), is_last=True)
        finally:
            os._exit(0)

    def serve(self, initializer: Callable[[], object] | None) -> None:
        """Do jobs until the worker is dismissed. Without an `initializer`, one is sent first."""
        self._take_signals()
        self._report()
        with self.resources, handling({"SIGTSTP": suspend}), last_words(self._give_up):
            try:
                initializer = initializer or pickle.load(self._orders)
                threading.Thread(target=self._listen, name="orders", daemon=True).start()
                initializer()
            except Exception as error:
                self.leave(error)
            patience = _LONGEST_IDLE if self.places.bundle.files else None
            while order := self._waiting.get(timeout=patience):
                self._reply(self._done(order))

    def _take_signals(self) -> None:
        def interrupt(number: int, frame: object) -> None:
            if self._is_dismissed and self._job is not None:
                self._job = None
                raise KeyboardInterrupt

        child_process.ignore_interrupts()
        child_process.die_with_parent()
        signal.signal(signal.SIGINT, interrupt)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)  # a fork has the handlers of its parent
        signal.set_wakeup_fd(-1)

    def _listen(self) -> None:
        with contextlib.suppress(Exception):  # the parent is gone
            while (order := pickle.load(self._orders)) is not None:
                if isinstance(order, Order):
                    self._waiting.put(order)
                else:
                    self._stopped.add(order)
        self._is_dismissed = True
        self._waiting.put(None)
        if sys.platform == "win32":
            _thread.interrupt_main()
        else:  # this also ends a sleep
            signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGINT)
        time.sleep(GRACE)
        os._exit(0)

    def _done(self, order: Order) -> Reply:
        try:
            self._job = order.number
            return Reply(pickle.dumps(pickle.loads(order.call)()))
        except BaseException as error:
            return Reply.of_error(error)
        finally:
            self._job = None

    def _give_up(self, place: SourceLocation) -> None:
        self.leave(WorkerLost(does_not_end(place), place))

    def _reply(self, reply: Reply, is_last: bool = False) -> None:
        reply.is_last, reply.uses = is_last, self.uses() if self.places.bundle.files else []
        self._report(reply)

    def _report(self, *replies: Reply) -> None:
        write(self._replies, self._steps, *replies)
        self._steps, self._reported = 0, time.monotonic()


_worker: Worker | None = None


def this_worker() -> Worker:
    """Return the worker in which a job is running."""
    assert _worker is not None
    return _worker


def unpack(bundle: FileBundle) -> None:
    """Let this worker use the files of a bundle. Raises `UsageError`."""
    worker = this_worker()
    worker.places = worker.resources.enter_context(bundle.unpacked())
    worker.watch_files()


def main() -> NoReturn:
    """Be a worker in a new interpreter."""
    _serve(child_process.take_standard_input(), child_process.take_standard_output(), None)


def main_of_fork(initializer: Callable[[], object], orders: IO[bytes], replies: IO[bytes]) -> None:
    """Be a worker in a fork, with the standard streams that a new interpreter would have."""
    gc.freeze()  # a collection would copy the parent's memory, and finalize its objects
    with (
        child_process.take_standard_input(),
        child_process.take_standard_output(),
        open(2, "w", encoding="utf-8", errors="replace", closefd=False) as errors,
        contextlib.redirect_stdout(errors),
        contextlib.redirect_stderr(errors),
    ):
        _serve(orders, replies, initializer)


def _serve(
    orders: IO[bytes], replies: IO[bytes], initializer: Callable[[], object] | None
) -> NoReturn:
    global _worker
    _worker = Worker(orders, replies)
    try:
        _worker.serve(initializer)
    finally:
        os._exit(0)
