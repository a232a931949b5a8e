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

from emulators.execution.processes.child_process import blocking_ctrl_c, describe_exit_status
from emulators.execution.runs.signal_handlers import handle_signals
from emulators.execution.workers import worker as worker_module
from emulators.execution.workers.pool import ThreadPool, WorkerLost
from emulators.execution.workers.process import ForkedProcess, WorkerProcess
from emulators.execution.workers.worker import (
    SHUTDOWN_GRACE_SECONDS,
    Checkpoints,
    Exit,
    JobReply,
    JobRequest,
    StopJob,
    forked_main,
)
from emulators.support.base.usage_error import UsageError

CAN_FORK = sys.platform == "linux"
"""Whether a worker may be a copy of this process. That is cheap, but safe only on Linux."""
_COST_OF_FORK = 0.05
"""The seconds that a forked worker needs to get going."""
_COST_OF_START = 0.3
"""The seconds that a worker in a new interpreter needs to get going."""
_EXIT_POLL_SECONDS = 0.001
_JOBS_PER_WORKER = 4

_Result = TypeVar("_Result")
Initializer = Callable[[], object]
"""A function that a worker calls before its first job."""


def _do_nothing() -> None:
    """The default initializer. Unlike a lambda, it can be pickled."""


class _Worker(WorkerProcess):
    """A worker process for the jobs of one `group`: a `fork`, or else a new interpreter."""

    def __init__(self, fork: ForkedProcess | None, group: Hashable) -> None:
        # Given the name of a module, the base class starts a new interpreter that runs it.
        super().__init__(worker_module.__name__ if fork is None else fork)
        self.group = group
        self.has_started = fork is not None
        """Whether it is known to be running. A new interpreter shows that by its first report."""
        self.needs_initializer = fork is None
        """Whether it is still waiting for its initializer, which must be its first order."""
        self.job: int | None = None
        """The number of the job that it is running, or None while it is idle."""


class WorkerSupervisor:
    """Manages the worker processes of one pool on one machine.

    Each thread that is inside `run_job` has one worker to itself. Workers are started as they are
    needed, and reused afterward.
    """

    def __init__(self) -> None:
        self.checkpoint_count = 0
        # Also held while a worker starts, so that a fork cannot inherit half of another's pipes.
        self._lock = threading.Lock()
        self._workers: list[_Worker] = []
        self._stopped_jobs: set[int] = set()
        self._is_closed = False

    def run_job(
        self, order: JobRequest, initializer: Initializer, group: Hashable = None
    ) -> JobReply:
        """Run a job on a worker and return the reply. If the worker dies, retry once on a new one.

        Only jobs of the same `group` share a worker, so they must have the same `initializer`.
        """
        for is_retry in (False, True):
            try:
                worker = self._acquire_worker(order.number, group, must_be_new=is_retry)
            except OSError as error:
                return _cannot_start_reply(error.strerror or str(error))
            if worker is None:
                return JobReply.from_error(CancelledError())
            reply = self._run_on_worker(worker, order, initializer)
            if reply is not None:  # None means that the worker has died
                return reply

        # Both workers have died. The job is to blame only if the last one got as far as starting.
        assert worker is not None
        how_it_ended = describe_exit_status(worker.process.wait())
        if not worker.has_started:
            return _cannot_start_reply(how_it_ended)
        return JobReply.from_error(WorkerLost(how_it_ended))

    def fork(self, count: int, initializer: Initializer) -> None:
        """Add a copy of this process as a worker, unless there are `count` workers already.

        A failure is ignored, because `run_job` will then try to start a worker and report it.
        """
        with self._lock, blocking_ctrl_c(), contextlib.suppress(OSError):
            if len(self._workers) < count:
                process = ForkedProcess(partial(forked_main, initializer))
                self._workers.append(_Worker(process, group=None))

    def stop(self, numbers: Collection[int]) -> None:
        """Make the jobs with these numbers return at their next checkpoint, or not start at all."""
        with self._lock:
            self._stopped_jobs.update(numbers)
            running_jobs = [
                (worker, worker.job)
                for worker in self._workers
                if worker.job is not None and worker.job in numbers
            ]
        for worker, number in running_jobs:
            # The initializer must be a worker's first order. If it has not been sent yet,
            # `_send_job` will send the order to stop along with the job.
            if not worker.needs_initializer:
                worker.send(StopJob(number))

    def resume_all(self) -> None:
        """Wake all workers, in case one reacted to Ctrl-Z only after the command was resumed."""
        if sys.platform != "win32":
            for worker in list(self._workers):  # a copy, because other threads change the list
                worker.process.send_signal(signal.SIGCONT)

    def close(self) -> None:
        """Dismiss all workers, and kill those that have not ended after a grace period."""
        with self._lock:
            self._is_closed = True
            workers = list(self._workers)
            idle_workers = [worker for worker in workers if worker.job is None]
            self._workers.clear()
        try:
            _dismiss_workers(workers)
        finally:
            for worker in workers:
                worker.process.kill()
            for worker in workers:
                worker.process.wait()
            # The pipes of a busy worker are still being read by a thread, which will close them.
            for worker in idle_workers:
                worker.close()

    def _acquire_worker(self, number: int, group: Hashable, must_be_new: bool) -> _Worker | None:
        """Reserve a worker of `group` for the job with this number, starting one if none is idle.

        With `must_be_new`, a worker is started in any case. Returns None if the job has been
        stopped, or the pool has been closed.
        """
        with self._lock:
            if self._is_closed or number in self._stopped_jobs:
                return None
            self._discard_dead_workers()
            idle_workers = [worker for worker in self._workers if worker.job is None]
            reusable_workers = [worker for worker in idle_workers if worker.group == group]
            if reusable_workers and not must_be_new:
                worker = reusable_workers[-1]
            else:
                worker = _Worker(fork=None, group=group)
                self._workers.append(worker)
            worker.job = number
            return worker

    def _discard_dead_workers(self) -> None:
        """Remove the workers that have died while they were idle. The caller holds the lock."""
        for worker in list(self._workers):
            if worker.job is None and worker.process.poll() is not None:
                self._workers.remove(worker)
                worker.close()

    def _run_on_worker(
        self, worker: _Worker, request: JobRequest, initializer: Initializer
    ) -> JobReply | None:
        """Run a job on a reserved worker and release it. Returns None if the worker dies."""
        reply = None
        try:
            self._send_job(worker, request, initializer)
            reply = self._receive_reply(worker)
        finally:
            # After its last reply, a worker exits.
            is_reusable = reply is not None and not reply.is_last
            self._release_worker(worker, is_reusable)
        return reply

    def _send_job(self, worker: _Worker, request: JobRequest, initializer: Initializer) -> None:
        if worker.needs_initializer:
            worker.send(initializer)
            worker.needs_initializer = False
        if request.number in self._stopped_jobs:  # it was stopped while the worker was starting
            worker.send(request, StopJob(request.number))
        else:
            worker.send(request)

    def _receive_reply(self, worker: _Worker) -> JobReply | None:
        """Wait for a worker's reply, counting its checkpoints. Returns None if the worker dies."""
        job_checkpoints = 0
        report = worker.receive()
        while isinstance(report, Checkpoints):
            job_checkpoints += report.number
            with self._lock:
                worker.has_started = True
                self.checkpoint_count += report.number
            report = worker.receive()

        if not isinstance(report, JobReply):
            return None
        report.checkpoint_count = job_checkpoints
        return report

    def _release_worker(self, worker: _Worker, is_reusable: bool) -> None:
        """Mark a worker as idle after its job.

        The worker is ended instead if it is not reusable, or if the pool has been closed.
        """
        with self._lock:
            worker.job = None
            pool_is_closed = self._is_closed
            if not is_reusable and not pool_is_closed:
                self._workers.remove(worker)
        if pool_is_closed:
            worker.process.wait()  # our `close` ends it, after it has had time to clean up
        if pool_is_closed or not is_reusable:
            worker.close()


def _dismiss_workers(workers: list[_Worker]) -> None:
    """Order the workers to exit, and wait until they have done so or the grace period is over.

    A worker that is still starting cannot take orders yet, and is skipped.
    """
    ready_workers = [
        worker for worker in workers if worker.has_started and not worker.needs_initializer
    ]
    deadline = time.monotonic() + SHUTDOWN_GRACE_SECONDS
    for worker in ready_workers:
        worker.send(Exit())
    while time.monotonic() < deadline:
        if all(worker.process.poll() is not None for worker in ready_workers):
            return
        time.sleep(_EXIT_POLL_SECONDS)


def _cannot_start_reply(reason: str) -> JobReply:
    return JobReply.from_error(UsageError(f"no process can be started: {reason}; try --jobs 1"))


class LocalPool(ThreadPool):
    """A pool of up to `size` new interpreters. Strings have the same hashes in all of them."""

    def __init__(self, size: int, initializer: Initializer = _do_nothing) -> None:
        self._supervisor = WorkerSupervisor()
        self._initializer = initializer
        super().__init__(size, abort=self._supervisor.close)
        # Writing to the pipe of a dead worker raises SIGPIPE, which must not end this process.
        # The handler that ignores it stays installed until `shutdown`.
        self._signal_handlers = contextlib.ExitStack()
        self._signal_handlers.enter_context(handle_signals({"SIGPIPE": lambda number, frame: None}))

    @property
    def checkpoint_count(self) -> int:
        """How many checkpoints its jobs are known to have reached."""
        return self._supervisor.checkpoint_count

    def capacity(self) -> int:
        """Return how many unfinished jobs it takes to keep the pool busy.

        That is several jobs for each worker, so that short jobs do not leave workers idle.
        """
        return _JOBS_PER_WORKER * self._size

    def wait(self, pending: Collection[Future[_Result]]) -> set[Future[_Result]]:
        """Wait briefly for one of the jobs to finish, and return those that have, if any."""
        done = super().wait(pending)
        if not done:
            self._supervisor.resume_all()  # a worker may still be suspended by Ctrl-Z
        return done

    def stop(self, pending: Iterable[Future[Any]]) -> None:
        """Cancel jobs. Those that are running stop at their next checkpoint."""
        running_numbers = self._cancel_waiting(pending)
        self._supervisor.stop(running_numbers)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Wait for all jobs, or end them if `cancel_futures` is set. Then end the workers.

        `wait` is ignored, because the jobs cannot go on without the workers.
        """
        # Leaving this block ends the workers, and then restores the previous signal handlers.
        with self._signal_handlers, contextlib.closing(self._supervisor):
            super().shutdown(cancel_futures=cancel_futures)

    def _make_task(self, number: int, job: partial[_Result]) -> Callable[[], _Result]:

        def run_in_worker() -> Any:
            request = JobRequest(number, pickle.dumps(job))
            reply = self._supervisor.run_job(request, self._initializer)
            return reply.result()

        return run_in_worker


class FixedHashPool(LocalPool):
    """A pool for a process with random hashes: it takes all the work, and never forks."""

    _uses_workers = True

    def capacity(self) -> int:
        """Return how many jobs may run now. With 0, the caller must do the work itself."""
        return self._size if self._uses_workers else 0

    def fall_back(self, error: BaseException) -> None:
        """Leave the remaining jobs to the caller, whatever the error is."""
        self._uses_workers = False


class ElasticPool(LocalPool):
    """A pool for work that may be over in a moment, which adds workers as the work goes on.

    Its capacity doubles each time the start-up time of a worker has passed. Workers are forks where
    that is safe. While the capacity is 0, the caller does the work itself. That is the case:

    - always, if `size` is 1;
    - for the first `head_start` seconds, on systems where it cannot fork;
    - after `fall_back`.
    """

    def __init__(
        self, size: int, head_start: float, initializer: Initializer = _do_nothing
    ) -> None:
        super().__init__(size, initializer)
        self._start_time = time.monotonic()
        # The seconds for which the caller works alone. Forks are cheap enough to start at once.
        self._head_start = 0 if CAN_FORK else head_start
        self._uses_workers = size > 1

    def capacity(self) -> int:
        """Return how many jobs may run now. With 0, the caller must do the work itself.

        The number doubles whenever the start-up time of one worker has passed, up to the size of
        the pool. So work that is over quickly starts only a few processes.
        """
        elapsed = time.monotonic() - self._start_time
        if not self._uses_workers or elapsed < self._head_start:
            return 0
        startup_seconds = _COST_OF_FORK if CAN_FORK else _COST_OF_START
        doublings = min(int(elapsed / startup_seconds), self._size)  # keeps the power small
        return min(self._size, 1 << doublings)

    def fall_back(self, error: BaseException) -> None:
        """Stop using workers, because a job has failed only for running on a worker.

        The caller does the remaining work itself, so `error` is ignored.
        """
        self._uses_workers = False

    def _make_task(self, number: int, job: partial[_Result]) -> Callable[[], _Result]:
        """Fork a worker for a job if one is needed, and return the function that runs the job."""
        # Fork here, in the caller's thread. A fork from one of the pool's threads could copy a lock
        # while the caller holds it.
        if CAN_FORK:
            unfinished = [future for future in list(self._unfinished) if not future.done()]
            workers_needed = min(self._size, len(unfinished) + 1)
            self._supervisor.fork(workers_needed, self._initializer)
        return super()._make_task(number, job)
