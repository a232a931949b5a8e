"""The pool on a Dask cluster. A job of a lost machine is done again by another one."""

from __future__ import annotations

import contextlib
import logging
import pickle
import sys
import threading
import time
import uuid
from collections.abc import Callable, Hashable, Iterable, Iterator
from concurrent import futures
from concurrent.futures import CancelledError, Future
from functools import partial
from typing import Any, TypeVar

from emulators.base.errors import UsageError, describe
from emulators.bootstrap.virtualenv import format_pip_command
from emulators.runs.config import RunConfig
from emulators.workers.file_bundle import BundleSender, FileBundle
from emulators.workers.local import WorkerSupervisor
from emulators.workers.pool import ClusterErrorText, ThreadPool
from emulators.workers.worker import JobReply, JobRequest, install_bundle

NO_WORKER_TIMEOUT = 60
"""Seconds for which a cluster may be without a worker."""
_LOOK = 1.0
"""Seconds between two looks whether it has one."""
_MOST_JOBS = 2048
"""At one time: a thread of this process waits for each."""

_Result = TypeVar("_Result")


class _ClusterError(UsageError):
    """Error for a cluster that is lost, or cannot do a job."""


class ClusterPool(ThreadPool):
    """Pool on the workers of the Dask scheduler at an address, with at `most` so many jobs.

    `config_of` gives the run configuration for the arguments of a job. Then the job gets that
    program's files and a worker process; otherwise it runs in a thread of Dask.
    Methods and jobs raise `UsageError` where the cluster is not there, lost, or cannot do a job.
    """

    def __init__(
        self,
        address: str,
        purpose: ClusterErrorText,
        config_of: Callable[..., RunConfig] | None = None,
        most: int | None = None,
    ) -> None:
        self._address, self._purpose, self._config_of = address, purpose, config_of
        self._name, self._steps = uuid.uuid4().hex, 0
        self._senders: dict[Hashable, BundleSender] = {}
        self._lock = threading.Lock()
        self._aborted: Future[Any] = Future()
        super().__init__(most or _MOST_JOBS, self._abandon)
        self._connection = contextlib.ExitStack()
        self._client = self._connection.enter_context(_client(address))
        self._executor = self._client.get_executor(pure=False)

    @property
    def checkpoint_count(self) -> int:
        """How often its finished jobs have reached a checkpoint."""
        return self._steps

    def capacity(self) -> int:
        """Return how many jobs keep the cluster busy, once it has a worker; say if it has none."""
        if not (threads := self._count_threads()):
            waiting = f"The cluster at {self._address} has no worker; waiting {NO_WORKER_TIMEOUT} s for one"
            print(waiting, file=sys.stderr)
            end = time.monotonic() + NO_WORKER_TIMEOUT
            while not (threads := self._count_threads()):
                if time.monotonic() > end:
                    raise self._loss(f"no worker is left at {self._address}")
                time.sleep(_LOOK)
        return min(2 * threads, self._size)

    def stop(self, pending: Iterable[Future[Any]]) -> None:
        """Cancel jobs. Those that are running learn it at their next checkpoint."""
        if numbers := self._stopped(pending):
            self._tell_all(_stop, numbers)

    def fall_back(self, error: BaseException) -> None:
        """Raise the error for a job that has failed only on the cluster."""
        raise error if isinstance(error, _ClusterError) else self._inability(error)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Wait for all jobs, or with `cancel_futures` end them; then leave the cluster."""
        with self._connection:
            super().shutdown(cancel_futures=cancel_futures)
            if self._senders:
                self._tell_all(_close)

    def _abandon(self) -> None:
        if not self._aborted.done():
            self._aborted.set_result(None)

    def _task(self, number: int, job: partial[_Result]) -> Callable[[], _Result]:
        if self._config_of is None:
            return partial(self._result, job)
        config = self._config_of(*job.args, **job.keywords)
        program = config.exercises, config.lecture, config.algorithm, config.checks
        if program not in self._senders:
            self._senders[program] = BundleSender(config)
        return partial(self._result_with_files, number, job, program)

    def _result_with_files(self, number: int, job: partial[Any], program: Hashable) -> Any:
        """Return the result of a job, which is repeated until it has had the right files."""
        order, sender = JobRequest(number, pickle.dumps(job)), self._senders[program]
        while True:
            bundle = sender.bundle
            reply = self._result(partial(_do, self._name, order, bundle, program))
            with self._lock:
                if sender.verify_or_extend(bundle, reply.used_files):
                    self._steps += reply.checkpoint_count
                    return reply.result()

    def _result(self, call: Callable[[], _Result], is_retry: bool = False) -> _Result:
        """Return what a call gives in a thread of Dask."""
        try:
            future: Future[_Result] = self._executor.submit(call)
            futures.wait([future, self._aborted], return_when=futures.FIRST_COMPLETED)
            if future.done():
                return future.result()
        except Exception as error:
            if isinstance(error, TypeError) and not is_retry:  # Dask's, if a worker leaves just now
                return self._result(call, is_retry=True)
            self._count_threads()
            raise self._inability(error) from None
        raise CancelledError

    def _tell_all(self, function: Callable[..., object], *arguments: object) -> None:
        """Call a function on each Dask worker that can be reached, beside its jobs."""
        with contextlib.suppress(Exception):  # the jobs tell what is wrong
            self._count_threads()
            self._client.run(function, self._name, *arguments, on_error="ignore")

    def _count_threads(self) -> int:
        with contextlib.suppress(Exception):
            if self._client.status == "running":
                return sum(self._client.nthreads().values())
        raise self._loss(f"the connection to the Dask scheduler at {self._address} was lost")

    def _inability(self, error: BaseException) -> UsageError:
        verb, manual, _ = self._purpose
        cluster = f"the cluster at {self._address}"
        return _ClusterError(f"{cluster} cannot {verb}, see {manual}: {describe(error)}")

    def _loss(self, problem: str) -> UsageError:
        return _ClusterError("; ".join(filter(None, [problem, self._purpose.recovery_hint])))


@contextlib.contextmanager
def _client(address: str) -> Iterator[Any]:
    """Context manager: a client of Dask that prints no tracebacks; one line of ours says it."""
    try:
        from distributed import Client
    except ImportError:
        raise UsageError(
            f"--cluster needs Dask here and on every worker: {format_pip_command('distributed')}"
        ) from None
    with contextlib.ExitStack() as stack:
        stack.callback(logging.disable, logging.root.manager.disable)
        logging.disable()
        try:
            make: Any = Client
            client = make(address, timeout="10s")
        except (OSError, ValueError, TimeoutError) as error:
            raise UsageError(f"there is no Dask scheduler at {address}: {error}") from None
        try:
            yield client
        finally:
            with contextlib.suppress(Exception):  # its scheduler is gone
                client.close()


# -- on a worker of Dask

_pools: dict[str, WorkerSupervisor] = {}
"""The worker processes on this machine, by the name of their pool."""


def _workers(pool: str) -> WorkerSupervisor:
    return _pools.setdefault(pool, WorkerSupervisor())


def _do(pool: str, order: JobRequest, bundle: FileBundle, program: Hashable) -> JobReply:
    """Do a job. A process keeps to one bundle, since it remembers what it has imported."""
    return _workers(pool).run_job(
        order, partial(install_bundle, bundle), (program, bundle.added_paths)
    )


def _stop(pool: str, numbers: list[int]) -> None:
    _workers(pool).stop(numbers)


def _close(pool: str) -> None:
    _workers(pool).close()
