"""The inside of a worker process: its main loop, its protocol, and what a job can ask of it.

The parent sends pickled *orders*:

- an initializer, once and first of all, unless the worker is a fork;
- a `JobRequest`, to run a job;
- `StopJob`, to stop a job at its next checkpoint;
- `Exit`, to dismiss the worker.

The worker sends pickled *reports*:

- `Checkpoints`, first of all to say that it is running, and then as a job goes on;
- a `JobReply` for each job.

Jobs run in the main thread. A second thread reads the orders, so that they arrive during a job too.
"""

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

from emulators.execution.course.used_files import FileUse, FileUseTracker
from emulators.execution.processes import child_process
from emulators.execution.runs.stuck_code import describe_stuck_code, on_stuck_code
from emulators.execution.workers.file_bundle import BundlePaths, FileBundle
from emulators.execution.workers.pool import WorkerLost
from emulators.execution.workers.process import write_pickled
from emulators.support.base.errors import describe
from emulators.support.base.source_locations import SourceLocation

SHUTDOWN_GRACE_SECONDS = 0.5
"""How long a dismissed worker has to remove its temporary files."""
_REPORT_INTERVAL_SECONDS = 0.2
"""How often a worker reports the checkpoints that its job has reached."""
_CLUSTER_IDLE_SECONDS = 60.0
"""How long a worker on a cluster waits for a job before it exits, as its client may be gone."""
_STDERR_FD = 2


class JobRequest(NamedTuple):
    """An order to run a job."""

    number: int
    pickled_call: bytes
    """The function to call. It is pickled separately, so that an error while loading it counts as
    an error of the job.
    """


class StopJob(NamedTuple):
    """An order to make the job with this `number` return at its next checkpoint."""

    number: int


class Exit:
    """The order that dismisses a worker."""


class Checkpoints(NamedTuple):
    """A report of how many checkpoints a worker has reached since its last one."""

    number: int


@dataclass
class JobReply:
    """A worker's answer to a `JobRequest`."""

    outcome: bytes
    """The pickled result of the job, or its pickled exception if `is_error`."""
    is_error: bool = False
    is_last: bool = False
    """Whether the worker exits after this reply."""
    used_files: list[FileUse] = field(default_factory=list)
    """The files that the worker has used, if it runs with a file bundle."""
    checkpoint_count: int = 0
    """How many checkpoints the job has reached. The parent fills this in."""

    @classmethod
    def from_error(cls, error: BaseException) -> JobReply:
        """Return a reply whose `result` raises `error`.

        An exception that does not survive pickling is replaced by a `RuntimeError` describing it.
        """
        try:
            outcome = pickle.dumps(error)
            pickle.loads(outcome)  # some exceptions can be pickled, but not loaded again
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
    """A worker, as seen from inside its process. Jobs get it from `current_worker`."""

    def __init__(self, orders: IO[bytes], replies: IO[bytes]) -> None:
        self.paths = BundlePaths()
        """Where the files of its bundle are on this machine."""
        self.resources = contextlib.ExitStack()
        """Context managers that stay open until the worker ends."""
        self._orders = orders
        self._replies = replies
        self._requests: queue.SimpleQueue[JobRequest | Exit] = queue.SimpleQueue()
        self._file_tracker: FileUseTracker | None = None
        self._current_job: int | None = None
        self._stopped_jobs: set[int] = set()
        self._is_dismissed = False
        self._unreported_checkpoints = 0
        self._last_report_time = time.monotonic()

    def checkpoint(self) -> bool:
        """Count a unit of progress in the current job, and return whether the job should go on."""
        self._unreported_checkpoints += 1
        if time.monotonic() > self._last_report_time + _REPORT_INTERVAL_SECONDS:
            self._send_report()
        return self._current_job not in self._stopped_jobs

    def watch_files(self) -> None:
        """Start to track which files the jobs use, unless that is already being done."""
        if self._file_tracker is None:
            self._file_tracker = FileUseTracker()
            self._file_tracker.watch_existence()

    def used_files(self) -> list[FileUse]:
        """Return the files that the jobs have used, with their paths on the sender's machine.

        The list is empty unless `watch_files` has been called.
        """
        if self._file_tracker is None:
            return []
        return self.paths.with_original_paths(self._file_tracker.uses())

    def exit_with_error(self, error: BaseException) -> NoReturn:
        """Report `error` as the outcome of the current job, and end this process at once."""
        try:
            self._send_reply(JobReply.from_error(error), is_last=True)
        finally:
            os._exit(0)

    def serve(self, initializer: Callable[[], object] | None) -> None:
        """Call the initializer, and then run jobs until the worker is dismissed.

        If `initializer` is None, the parent sends one as its first order.
        """
        self._install_signal_handlers()
        self._send_report()  # tells the parent that this process has started
        with self.resources, on_stuck_code(self._exit_because_stuck):
            try:
                if initializer is None:
                    initializer = pickle.load(self._orders)
                threading.Thread(target=self._read_orders, name="orders", daemon=True).start()
                initializer()
            except Exception as error:
                self.exit_with_error(error)

            # A worker with a bundle of files is on a cluster. Its client may be gone, so it waits
            # for a limited time. Then `get` raises `queue.Empty`, which ends the process.
            timeout = _CLUSTER_IDLE_SECONDS if self._has_bundle else None
            while isinstance(request := self._requests.get(timeout=timeout), JobRequest):
                self._send_reply(self._run_job(request))

    @property
    def _has_bundle(self) -> bool:
        """Whether the worker runs with a bundle of files, as it does on a cluster."""
        return bool(self.paths.bundle.files)

    def _install_signal_handlers(self) -> None:
        """Ignore the user's Ctrl-C, but let SIGINT interrupt a job once the worker is dismissed."""

        def interrupt_job(number: int, frame: object) -> None:
            if self._is_dismissed and self._current_job is not None:
                self._current_job = None  # so that a second signal does not disturb the clean-up
                raise KeyboardInterrupt

        child_process.ignore_interrupts()
        child_process.die_with_parent()
        signal.signal(signal.SIGINT, interrupt_job)
        # A fork has inherited the signal handling of its parent.
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        signal.set_wakeup_fd(-1)

    def _read_orders(self) -> None:
        """Handle the parent's orders, and then end this process.

        The orders end when the parent sends `Exit`, or when the parent is gone.
        """
        with contextlib.suppress(Exception):  # reading fails if the parent is gone
            while not isinstance(order := pickle.load(self._orders), Exit):
                if isinstance(order, StopJob):
                    self._stopped_jobs.add(order.number)
                else:
                    self._requests.put(order)
        self._shut_down()

    def _shut_down(self) -> NoReturn:
        """Interrupt the main thread, give it a moment to clean up, and end the process."""
        self._is_dismissed = True
        self._requests.put(Exit())  # ends the loop in `serve`
        if sys.platform == "win32":
            _thread.interrupt_main()
        else:  # unlike `interrupt_main`, a real signal also ends a sleep
            main_thread_id = threading.main_thread().ident
            assert main_thread_id is not None
            signal.pthread_kill(main_thread_id, signal.SIGINT)
        time.sleep(SHUTDOWN_GRACE_SECONDS)
        os._exit(0)

    def _run_job(self, request: JobRequest) -> JobReply:
        """Run a job, and return a reply with its result or with whatever it has raised."""
        try:
            self._current_job = request.number
            job = pickle.loads(request.pickled_call)
            return JobReply(pickle.dumps(job()))
        except BaseException as error:
            return JobReply.from_error(error)
        finally:
            self._current_job = None

    def _exit_because_stuck(self, location: SourceLocation) -> None:
        self.exit_with_error(WorkerLost(describe_stuck_code(location), location))

    def _send_reply(self, reply: JobReply, is_last: bool = False) -> None:
        """Complete the reply to a job, and send it. `is_last` says that the worker will exit."""
        reply.is_last = is_last
        if self._has_bundle:
            reply.used_files = self.used_files()
        self._send_report(reply)

    def _send_report(self, *replies: JobReply) -> None:
        """Tell the parent about the job's progress, and then send any replies.

        The progress is the number of calls of `checkpoint` since the last report.
        """
        write_pickled(self._replies, Checkpoints(self._unreported_checkpoints), *replies)
        self._unreported_checkpoints = 0
        self._last_report_time = time.monotonic()


_worker: PoolWorker | None = None


def current_worker() -> PoolWorker:
    """Return the worker of this process. Only jobs and initializers may call this."""
    assert _worker is not None
    return _worker


def install_bundle(bundle: FileBundle) -> None:
    """Unpack a bundle for the lifetime of this worker, and start to track the files it uses.

    Raises `UsageError` if the bundle cannot be used on this machine.
    """
    worker = current_worker()
    worker.paths = worker.resources.enter_context(bundle.unpacked())
    worker.watch_files()


def main() -> NoReturn:
    """Run a worker in a new interpreter, which talks to its parent over the standard streams."""
    orders = child_process.take_standard_input()
    replies = child_process.take_standard_output()
    _serve(orders, replies, initializer=None)  # the parent sends one as its first order


def forked_main(initializer: Callable[[], object], orders: IO[bytes], replies: IO[bytes]) -> None:
    """Run a worker in a fork, which talks to its parent over the pipes `orders` and `replies`.

    As in a new interpreter, jobs see an empty standard input, and print to standard error.
    """
    gc.freeze()  # a collection would copy the parent's memory pages, and finalize its objects
    with (
        # These two calls redirect the inherited streams. The files that they return are not needed.
        child_process.take_standard_input(),
        child_process.take_standard_output(),
        open(_STDERR_FD, "w", encoding="utf-8", errors="replace", closefd=False) as errors,
        contextlib.redirect_stdout(errors),
        contextlib.redirect_stderr(errors),
    ):
        _serve(orders, replies, initializer)


def _serve(
    orders: IO[bytes], replies: IO[bytes], initializer: Callable[[], object] | None
) -> NoReturn:
    """Make this process a worker, and exit when its work ends for any reason.

    If `initializer` is None, the parent sends one as its first order.
    """
    global _worker
    _worker = PoolWorker(orders, replies)
    try:
        _worker.serve(initializer)
    finally:
        os._exit(0)
