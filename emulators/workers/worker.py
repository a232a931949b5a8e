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

from emulators.base.errors import describe
from emulators.base.source_locations import SourceLocation
from emulators.course.used_files import FileUse, FileUseTracker
from emulators.processes import child_process
from emulators.runs.signal_handlers import handle_signals, suspend_process
from emulators.runs.stuck_code import describe_stuck_code, on_stuck_code
from emulators.workers.file_bundle import BundlePaths, FileBundle
from emulators.workers.pool import WorkerLost
from emulators.workers.process import write_pickled

SHUTDOWN_GRACE_SECONDS = 0.5
"""Seconds that a dismissed worker has to remove its temporary files."""
_REPORT_EVERY = 0.2
"""Seconds after which a worker reports the steps of its job."""
_LONGEST_IDLE = 60.0
"""Seconds without a job after which a worker on a cluster ends: its client may be gone."""


class JobRequest(NamedTuple):
    """A job with its number. The `pickled_call` is pickled, so that a failure to load it is the job's.

    Besides these a worker gets the number of a job that shall stop, and None when it is dismissed.
    """

    number: int
    pickled_call: bytes


@dataclass
class JobReply:
    """The pickled result of a job, or its exception, and the files that the worker has used.

    Before it a worker sends numbers of steps; the first, 0, says that it has started.
    """

    outcome: bytes
    is_error: bool = False
    is_last: bool = False
    used_files: list[FileUse] = field(default_factory=list)
    checkpoint_count: int = 0

    @classmethod
    def from_error(cls, error: BaseException) -> JobReply:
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


class PoolWorker:
    """A worker, as seen from inside its process.

    `paths` says where the files of its bundle are. What is entered in `resources` lasts until the
    worker ends.
    """

    def __init__(self, orders: IO[bytes], replies: IO[bytes]) -> None:
        self.paths, self.resources = BundlePaths(), contextlib.ExitStack()
        self._orders, self._replies = orders, replies
        self._waiting: queue.SimpleQueue[JobRequest | None] = queue.SimpleQueue()
        self._used: FileUseTracker | None = None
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
            self._used = FileUseTracker()
            self._used.watch_existence()

    def used_files(self) -> list[FileUse]:
        """Return the files that were used so far, by the paths that they have for the sender."""
        return self.paths.with_original_paths(self._used.uses()) if self._used else []

    def exit_with_error(self, error: BaseException) -> NoReturn:
        """End this process at once, and let the present job raise an exception."""
        try:
            self._reply(JobReply.from_error(error), is_last=True)
        finally:
            os._exit(0)

    def serve(self, initializer: Callable[[], object] | None) -> None:
        """Do jobs until the worker is dismissed. Without an `initializer`, one is sent first."""
        self._take_signals()
        self._report()
        with (
            self.resources,
            handle_signals({"SIGTSTP": suspend_process}),
            on_stuck_code(self._give_up),
        ):
            try:
                initializer = initializer or pickle.load(self._orders)
                threading.Thread(target=self._listen, name="orders", daemon=True).start()
                initializer()
            except Exception as error:
                self.exit_with_error(error)
            patience = _LONGEST_IDLE if self.paths.bundle.files else None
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
                if isinstance(order, JobRequest):
                    self._waiting.put(order)
                else:
                    self._stopped.add(order)
        self._is_dismissed = True
        self._waiting.put(None)
        if sys.platform == "win32":
            _thread.interrupt_main()
        else:  # this also ends a sleep
            signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGINT)
        time.sleep(SHUTDOWN_GRACE_SECONDS)
        os._exit(0)

    def _done(self, order: JobRequest) -> JobReply:
        try:
            self._job = order.number
            return JobReply(pickle.dumps(pickle.loads(order.pickled_call)()))
        except BaseException as error:
            return JobReply.from_error(error)
        finally:
            self._job = None

    def _give_up(self, place: SourceLocation) -> None:
        self.exit_with_error(WorkerLost(describe_stuck_code(place), place))

    def _reply(self, reply: JobReply, is_last: bool = False) -> None:
        reply.is_last, reply.used_files = (
            is_last,
            self.used_files() if self.paths.bundle.files else [],
        )
        self._report(reply)

    def _report(self, *replies: JobReply) -> None:
        write_pickled(self._replies, self._steps, *replies)
        self._steps, self._reported = 0, time.monotonic()


_worker: PoolWorker | None = None


def current_worker() -> PoolWorker:
    """Return the worker in which a job is running."""
    assert _worker is not None
    return _worker


def install_bundle(bundle: FileBundle) -> None:
    """Let this worker use the files of a bundle. Raises `UsageError`."""
    worker = current_worker()
    worker.paths = worker.resources.enter_context(bundle.unpacked())
    worker.watch_files()


def main() -> NoReturn:
    """Be a worker in a new interpreter."""
    _serve(child_process.take_standard_input(), child_process.take_standard_output(), None)


def forked_main(initializer: Callable[[], object], orders: IO[bytes], replies: IO[bytes]) -> None:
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
    _worker = PoolWorker(orders, replies)
    try:
        _worker.serve(initializer)
    finally:
        os._exit(0)
