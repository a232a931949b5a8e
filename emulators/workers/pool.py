"""The interface of a worker pool, and the pools whose jobs run in this process."""

from __future__ import annotations

import itertools
import time
from collections.abc import Callable, Collection, Iterable, Iterator
from concurrent import futures
from concurrent.futures import Executor, Future, ThreadPoolExecutor
from functools import partial
from typing import Any, NamedTuple, ParamSpec, TypeVar

from emulators.base.source_locations import SourceLocation

_LOOK = 0.2
"""Seconds for which `wait` waits; on Windows, so does Ctrl-C."""
_LONGEST_ABORT = 5.0
"""Seconds that the jobs of a `ThreadPool` may take to remove their files after an interruption."""

_Arguments = ParamSpec("_Arguments")
_Job = TypeVar("_Job")
_Result = TypeVar("_Result")


class WorkerLost(Exception):
    """Raised by a job that ends its worker process; the text says how.

    With a `place`, the code there could not be interrupted.
    """

    def __init__(self, how: str, place: SourceLocation | None = None) -> None:
        super().__init__(how)
        self.location = place


class Pool(Executor):
    """Executor that says how many jobs it has room for, and whose `with` block ends them all."""

    def __exit__(self, *error: object) -> None:
        self.shutdown(cancel_futures=True)

    @property
    def checkpoint_count(self) -> int:
        """How often its jobs are known to have reached a checkpoint."""
        return 0

    def capacity(self) -> int:
        """Return how many unfinished jobs keep the pool busy."""
        return 1

    def wait(self, pending: Collection[Future[_Result]]) -> set[Future[_Result]]:
        """Wait until a job is done, but only for a moment; return those that are."""
        return futures.wait(pending, _LOOK, futures.FIRST_COMPLETED).done

    def stop(self, pending: Iterable[Future[Any]]) -> None:
        """Cancel jobs. Those that run in a worker process learn it at their next checkpoint."""
        for future in pending:
            future.cancel()

    def fall_back(self, error: BaseException) -> None:
        """Report a job that has failed only on a worker: the caller does the rest itself."""
        raise error

    def run_unordered(
        self, function: Callable[[_Job], _Result], jobs: Iterable[_Job]
    ) -> Iterator[tuple[_Job, Future[_Result]]]:
        """Return each job with its future when it is done. Jobs are taken as there is room."""
        waiting = iter(jobs)
        pending: dict[Future[_Result], _Job] = {}
        while True:
            try:
                for job in itertools.islice(waiting, max(0, self.capacity() - len(pending))):
                    pending[self.submit(function, job)] = job
                if not pending:
                    return
                done = self.wait(pending)
            except KeyboardInterrupt:  # what is finished counts
                yield from [(job, future) for future, job in pending.items() if future.done()]
                raise
            yield from ((pending.pop(future), future) for future in done)


class InlinePool(Pool):
    """Pool without workers: `submit` does the job."""

    def submit(
        self,
        function: Callable[_Arguments, _Result],
        /,
        *arguments: _Arguments.args,
        **options: _Arguments.kwargs,
    ) -> Future[_Result]:
        """Do a job, and return its outcome."""
        future: Future[_Result] = Future()
        try:
            future.set_result(function(*arguments, **options))
        except Exception as error:
            future.set_exception(error)
        return future


class ThreadPool(Pool):
    """Pool of up to `size` threads, for jobs that wait for other processes.

    `abort` makes the jobs that are running return. The pools of processes build on this one.
    """

    def __init__(self, size: int, abort: Callable[[], object]) -> None:
        self._size, self._abort, self._threads = size, abort, ThreadPoolExecutor(size)
        self._numbers = itertools.count()
        self._unfinished: dict[Future[Any], int] = {}

    def capacity(self) -> int:
        """Return one more than there are threads, so that none has to wait for the caller."""
        return self._size + 1

    def submit(
        self,
        function: Callable[_Arguments, _Result],
        /,
        *arguments: _Arguments.args,
        **options: _Arguments.kwargs,
    ) -> Future[_Result]:
        """Schedule a job, and return its future."""
        number = next(self._numbers)
        future = self._threads.submit(self._task(number, partial(function, *arguments, **options)))
        self._unfinished[future] = number
        future.add_done_callback(self._unfinished.pop)
        return future

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Wait for all jobs, or with `cancel_futures` end them, also those that are running."""
        self._threads.shutdown(wait and not cancel_futures, cancel_futures=cancel_futures)
        end = time.monotonic() + _LONGEST_ABORT
        while cancel_futures and self._running() and time.monotonic() < end:
            self._abort()  # again and again: a job may start another process
            futures.wait(self._running(), 0.01)

    def _task(self, number: int, job: partial[_Result]) -> Callable[[], _Result]:
        """Return what a thread calls to get a job done."""
        return job

    def _running(self) -> list[Future[Any]]:
        return [future for future in [*self._unfinished] if future.running()]

    def _stopped(self, pending: Iterable[Future[Any]]) -> list[int]:
        """Cancel the jobs that wait, and return the numbers of those that are running."""
        numbers = [self._unfinished.get(future) for future in pending if not future.cancel()]
        return [number for number in numbers if number is not None]


class ClusterErrorText(NamedTuple):
    """Words for errors: the `verb` for the work, its page in the `manual_page`, and a `recovery_hint`."""

    verb: str = "work"
    manual_page: str = "docs/how-to/cluster.md"
    recovery_hint: str = ""
