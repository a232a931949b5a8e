"""The interface of a worker pool, and the pools whose jobs run in this process."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Collection, Iterable, Iterator
from concurrent import futures
from concurrent.futures import Executor, Future, ThreadPoolExecutor
from functools import partial
from typing import Any, NamedTuple, ParamSpec, TypeVar

from emulators.support.base.clock import running_time
from emulators.support.base.source_locations import SourceLocation

_WAIT_SECONDS = 0.2
"""The longest time for which `Pool.wait` blocks. On Windows, Ctrl-C has to wait that long too."""
_ABORT_TIMEOUT_SECONDS = 5.0
"""How long the jobs of a `ThreadPool` may take to remove their files after an interruption."""
_ABORT_INTERVAL_SECONDS = 0.01

_Arguments = ParamSpec("_Arguments")
_Job = TypeVar("_Job")
_Result = TypeVar("_Result")


class WorkerLost(Exception):
    """Raised for a job that has ended its worker process. The text says how the process ended.

    If the job was stuck in code that could not be interrupted, `location` says where.
    """

    def __init__(self, how: str, place: SourceLocation | None = None) -> None:
        """`how` says how the process ended. `place` is the line at which it was stuck, if known."""
        super().__init__(how)
        self.location = place


class Pool(Executor):
    """An executor that tells its caller how many jobs to submit.

    Unlike with the standard executors, leaving its `with` block ends all unfinished jobs.
    """

    def __exit__(self, *error: object) -> None:
        self.shutdown(cancel_futures=True)

    @property
    def checkpoint_count(self) -> int:
        """How many checkpoints its jobs are known to have reached, as a measure of progress."""
        return 0

    def capacity(self) -> int:
        """Return how many unfinished jobs it takes to keep the pool busy."""
        return 1

    def wait(self, pending: Collection[Future[_Result]]) -> set[Future[_Result]]:
        """Wait briefly for one of the jobs to finish, and return those that have, if any."""
        return futures.wait(pending, _WAIT_SECONDS, futures.FIRST_COMPLETED).done

    def stop(self, pending: Iterable[Future[Any]]) -> None:
        """Cancel jobs. A job that is running in a worker process stops at its next checkpoint."""
        for future in pending:
            future.cancel()

    def fall_back(self, error: BaseException) -> None:
        """Handle the error of a job that has failed only because it ran on a worker.

        If this returns, the caller does the remaining work itself. By default it raises the error.
        """
        raise error

    def run_unordered(
        self, function: Callable[[_Job], _Result], jobs: Iterable[_Job]
    ) -> Iterator[tuple[_Job, Future[_Result]]]:
        """Call `function` on each job, and yield the job with its future as soon as it is done.

        `jobs` is consumed lazily, as the pool has capacity for more.
        """
        unsubmitted = iter(jobs)
        pending: dict[Future[_Result], _Job] = {}
        while True:
            try:
                free_slots = max(0, self.capacity() - len(pending))
                for job in itertools.islice(unsubmitted, free_slots):
                    future = self.submit(function, job)
                    pending[future] = job
                if not pending:
                    return
                done = self.wait(pending)
            except KeyboardInterrupt:
                # Hand over the results that are ready, so that their work is not lost.
                yield from [(job, future) for future, job in pending.items() if future.done()]
                raise
            for future in done:
                yield pending.pop(future), future


class InlinePool(Pool):
    """A pool without workers, which runs each job in the caller's thread."""

    def submit(
        self,
        function: Callable[_Arguments, _Result],
        /,
        *arguments: _Arguments.args,
        **options: _Arguments.kwargs,
    ) -> Future[_Result]:
        """Run a job right away, and return a finished future with its result or exception."""
        future: Future[_Result] = Future()
        try:
            result = function(*arguments, **options)
        except Exception as error:
            future.set_exception(error)
        else:
            future.set_result(result)
        return future


class ThreadPool(Pool):
    """A pool of up to `size` threads, for jobs that spend their time waiting for other processes.

    `abort` is a function that makes the running jobs return. The pools of processes extend this
    class, with one thread that waits for each running job.
    """

    def __init__(self, size: int, abort: Callable[[], object]) -> None:
        self._size = size
        self._abort = abort
        self._threads = ThreadPoolExecutor(size)
        self._job_numbers = itertools.count()
        self._unfinished: dict[Future[Any], int] = {}  # the number of each unfinished job

    def capacity(self) -> int:
        """Return how many unfinished jobs it takes to keep the pool busy.

        That is one job for each thread, and one more that is ready for the next free thread.
        """
        return self._size + 1

    def submit(
        self,
        function: Callable[_Arguments, _Result],
        /,
        *arguments: _Arguments.args,
        **options: _Arguments.kwargs,
    ) -> Future[_Result]:
        """Schedule a job, and return its future."""
        number = next(self._job_numbers)
        job = partial(function, *arguments, **options)
        future = self._threads.submit(self._make_task(number, job))
        self._unfinished[future] = number
        future.add_done_callback(self._unfinished.pop)
        return future

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Wait for all jobs. With `cancel_futures`, end them instead, even the running ones."""
        if not cancel_futures:
            self._threads.shutdown(wait)
            return
        self._threads.shutdown(wait=False, cancel_futures=True)
        deadline = running_time() + _ABORT_TIMEOUT_SECONDS
        while self._running_futures() and running_time() < deadline:
            self._abort()  # repeatedly, because a job may go on to start another process
            futures.wait(self._running_futures(), _ABORT_INTERVAL_SECONDS)

    def _make_task(self, number: int, job: partial[_Result]) -> Callable[[], _Result]:
        """Return the function that a thread calls to run a job, which here is the job itself.

        Subclasses override this to send the job to another process, where `number` identifies it.
        """
        return job

    def _running_futures(self) -> list[Future[Any]]:
        # Iterate over a copy, because other threads remove jobs as they finish.
        return [future for future in list(self._unfinished) if future.running()]

    def _cancel_waiting(self, pending: Iterable[Future[Any]]) -> list[int]:
        """Cancel the jobs that have not started, and return the numbers of those still running."""
        running_numbers = []
        for future in pending:
            if future.cancel():
                continue
            number = self._unfinished.get(future)
            if number is not None:
                running_numbers.append(number)
        return running_numbers


class ClusterErrorText(NamedTuple):
    """The words with which a command's errors describe its work on a cluster."""

    verb: str = "work"
    """What the cluster is to do, as in "the cluster cannot measure"."""
    manual_page: str = "docs/how-to/real-networks.md"
    recovery_hint: str = ""
    """What the user can do after the cluster is lost."""
