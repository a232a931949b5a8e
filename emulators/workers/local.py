"""Pools of worker processes on this machine.

No worker imports the user's script, so a script needs no ``if __name__ == "__main__"``.
"""

from __future__ import annotations

import contextlib
import pickle
import signal
import sys
import threading
import time
from collections.abc import Callable, Collection, Hashable, Iterable
from concurrent.futures import CancelledError, Future
from functools import partial
from typing import Any, TypeVar

from emulators.base.usage_error import UsageError
from emulators.processes.child_process import blocking_ctrl_c, describe_exit_status
from emulators.runs.signal_handlers import handle_signals
from emulators.workers import worker as worker_module
from emulators.workers.pool import ThreadPool, WorkerLost
from emulators.workers.process import ForkedProcess, WorkerProcess
from emulators.workers.worker import SHUTDOWN_GRACE_SECONDS, JobReply, JobRequest, forked_main

CAN_FORK = sys.platform == "linux"
"""Whether a worker may be a copy of this process. That costs little, but is safe only on Linux."""
_COST_OF_FORK, _COST_OF_START = 0.05, 0.3
"""Seconds that a worker needs to get going."""

_Result = TypeVar("_Result")
Initializer = Callable[[], object]
"""What a worker calls before its first job."""


def _nothing() -> None:
    """Leave a worker as it is."""


class _Worker(WorkerProcess):
    """A worker process for the jobs of one `group`. It `has_started` when it first reports."""

    def __init__(self, fork: ForkedProcess | None, group: Hashable) -> None:
        super().__init__(fork or worker_module.__name__)
        self.group, self.has_started, self.is_new = group, fork is not None, fork is None
        self.job: int | None = None


class WorkerSupervisor:
    """The worker processes of one pool on one machine: one for each thread that is in `run_job`."""

    def __init__(self) -> None:
        self.checkpoint_count = 0
        self._lock = threading.Lock()  # also while one starts: a fork must not get half its pipes
        self._all: list[_Worker] = []
        self._stopped: set[int] = set()
        self._is_closed = False

    def run_job(
        self, order: JobRequest, initializer: Initializer, group: Hashable = None
    ) -> JobReply:
        """Return the reply to a job, which gets a second try if its worker dies.

        Only the jobs of one `group` share a worker; they have the same `initializer`.
        """
        ending, has_started = "", False
        for is_retry in (False, True):
            try:
                worker = self._take(order.number, group, is_retry)
            except OSError as error:
                return _cannot_start(error.strerror or str(error))
            if worker is None:
                return JobReply.from_error(CancelledError())
            if reply := self._ask(worker, order, initializer):
                return reply
            ending, has_started = describe_exit_status(worker.process.wait()), worker.has_started
        return JobReply.from_error(WorkerLost(ending)) if has_started else _cannot_start(ending)

    def fork(self, count: int, initializer: Initializer) -> None:
        """Add a copy of this process as a worker, unless there are `count` workers."""
        with self._lock, blocking_ctrl_c(), contextlib.suppress(OSError):  # `run_job` will tell
            if len(self._all) < count:
                self._all.append(_Worker(ForkedProcess(partial(forked_main, initializer)), None))

    def stop(self, numbers: Collection[int]) -> None:
        """Let some jobs return at their next checkpoint, or not begin."""
        with self._lock:
            self._stopped.update(numbers)
            told = [(worker, worker.job) for worker in self._all if worker.job in numbers]
        for worker, number in told:
            if not worker.is_new:  # else `_ask` tells it
                worker.send(number)

    def resume_all(self) -> None:
        """Let the workers go on, in case one has obeyed Ctrl-Z only after the command went on."""
        if sys.platform != "win32":
            for worker in [*self._all]:
                worker.process.send_signal(signal.SIGCONT)

    def close(self) -> None:
        """Dismiss all workers, and kill those that have not ended after a moment."""
        with self._lock:
            self._is_closed, workers = True, [*self._all]
            idle = [worker for worker in workers if worker.job is None]
            self._all.clear()
        started = [worker for worker in workers if worker.has_started and not worker.is_new]
        end = time.monotonic() + SHUTDOWN_GRACE_SECONDS
        try:
            for worker in started:
                worker.send(None)
            while any(one.process.poll() is None for one in started) and time.monotonic() < end:
                time.sleep(0.001)
        finally:
            for worker in workers:
                worker.process.kill()
            for worker in workers:
                worker.process.wait()
            for worker in idle:  # the pipes of the others are being read
                worker.close()

    def _take(self, number: int, group: Hashable, wants_new: bool) -> _Worker | None:
        """Return a worker for a job, or None if the job is not wanted any more."""
        with self._lock:
            if self._is_closed or number in self._stopped:
                return None
            idle = [worker for worker in self._all if worker.job is None]
            for dead in [worker for worker in idle if worker.process.poll() is not None]:
                idle.remove(dead)
                self._all.remove(dead)
                dead.close()
            fitting = [worker for worker in idle if worker.group == group and not wants_new]
            if not fitting:
                self._all.append(_Worker(None, group))
            worker = (fitting or self._all)[-1]
            worker.job = number
            return worker

    def _ask(self, worker: _Worker, order: JobRequest, initializer: Initializer) -> JobReply | None:
        """Return the reply of a worker to a job, or None if the worker dies."""
        reply, steps = None, 0
        try:
            if worker.is_new:
                worker.send(initializer)
                worker.is_new = False
            worker.send(order, *self._stopped.intersection([order.number]))
            while isinstance(report := worker.receive(), int):
                with self._lock:
                    worker.has_started, steps = True, steps + report
                    self.checkpoint_count += report
            if isinstance(report, JobReply):
                reply, report.checkpoint_count = report, steps
            return reply
        finally:
            with self._lock:
                worker.job, is_dismissed = None, self._is_closed
                is_spent = reply is None or reply.is_last
                if is_spent and not is_dismissed:
                    self._all.remove(worker)
            if is_dismissed:
                worker.process.wait()  # `close` sees to it
            if is_spent or is_dismissed:
                worker.close()


def _cannot_start(reason: str) -> JobReply:
    return JobReply.from_error(UsageError(f"no process can be started: {reason}; try --jobs 1"))


class LocalPool(ThreadPool):
    """Pool of up to `size` new interpreters. Strings have the same hashes in all of them."""

    def __init__(self, size: int, initializer: Initializer = _nothing) -> None:
        self._workers, self._initializer = WorkerSupervisor(), initializer
        super().__init__(size, self._workers.close)
        self._signals = contextlib.ExitStack()  # writing to a dead worker must not end this process
        self._signals.enter_context(handle_signals({"SIGPIPE": lambda number, frame: None}))

    @property
    def checkpoint_count(self) -> int:
        """How often its jobs are known to have reached a checkpoint."""
        return self._workers.checkpoint_count

    def capacity(self) -> int:
        """Return enough for short jobs not to wait for the caller."""
        return 4 * self._size

    def wait(self, pending: Collection[Future[_Result]]) -> set[Future[_Result]]:
        """Wait until a job is done, but only for a moment; return those that are."""
        if not (done := super().wait(pending)):
            self._workers.resume_all()
        return done

    def stop(self, pending: Iterable[Future[Any]]) -> None:
        """Cancel jobs. Those that are running learn it at their next checkpoint."""
        self._workers.stop(self._stopped(pending))

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Wait for all jobs, or with `cancel_futures` end them; then end the workers."""
        with self._signals, contextlib.closing(self._workers):
            super().shutdown(cancel_futures=cancel_futures)

    def _task(self, number: int, job: partial[_Result]) -> Callable[[], _Result]:
        def task() -> Any:
            return self._workers.run_job(
                JobRequest(number, pickle.dumps(job)), self._initializer
            ).result()

        return task


class ElasticPool(LocalPool):
    """Pool for work that may be over in a moment: its room doubles as the time pays for workers.

    They are forks where that is safe. While it has no room the caller works itself: with a `size`
    of 1, for a `head_start` of some seconds where there are no forks, and after `fall_back`.
    """

    def __init__(self, size: int, head_start: float, initializer: Initializer = _nothing) -> None:
        super().__init__(size, initializer)
        self._began, self._head_start = time.monotonic(), 0 if CAN_FORK else head_start
        self._is_used = size > 1

    def capacity(self) -> int:
        """Return how many jobs may be running now."""
        elapsed = time.monotonic() - self._began
        if not self._is_used or elapsed < self._head_start:
            return 0
        doublings = elapsed / (_COST_OF_FORK if CAN_FORK else _COST_OF_START)
        return min(self._size, 1 << min(int(doublings), self._size))

    def fall_back(self, error: BaseException) -> None:
        """Report a job that has failed only on a worker: from now on there is no room."""
        self._is_used = False

    def _task(self, number: int, job: partial[_Result]) -> Callable[[], _Result]:
        if CAN_FORK:  # in the caller's thread, which could otherwise be copied holding a lock
            unfinished = sum(not future.done() for future in [*self._unfinished])
            self._workers.fork(min(self._size, unfinished + 1), self._initializer)
        return super()._task(number, job)
