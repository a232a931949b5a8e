"""The pool on a Dask cluster. If a machine is lost, another one repeats its jobs.

A job that runs a student's program does not run in Dask's own process. It is sent with a
`FileBundle`, and a `WorkerSupervisor` on that machine runs it in a worker process, as a local pool
would.
"""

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

from emulators.execution.runs.config import RunConfig
from emulators.execution.workers.file_bundle import BundleSender, FileBundle
from emulators.execution.workers.local import WorkerSupervisor
from emulators.execution.workers.pool import ClusterErrorText, ThreadPool
from emulators.execution.workers.worker import JobReply, JobRequest, install_bundle
from emulators.support.base.clock import POLL_SECONDS, running_time
from emulators.support.base.errors import UsageError, describe
from emulators.support.bootstrap.virtualenv import format_pip_command

NO_WORKER_TIMEOUT = 60
"""How many seconds to wait for a worker if the cluster has none."""
_MAX_JOBS = 2048
"""The limit on simultaneous jobs. For each of them, a thread of this process is waiting."""
_JOBS_PER_THREAD = 2
"""How many unfinished jobs to submit for each thread of the cluster."""

_Result = TypeVar("_Result")


class _ClusterError(UsageError):
    """Raised if a cluster is lost, or cannot run a job."""


class ClusterPool(ThreadPool):
    """A pool that runs jobs on the workers of the Dask scheduler at `address`.

    Methods and jobs raise `UsageError` if the cluster is missing, is lost, or cannot run a job.
    """

    def __init__(
        self,
        address: str,
        purpose: ClusterErrorText,
        config_of: Callable[..., RunConfig] | None = None,
        most: int | None = None,
    ) -> None:
        """Connect to the Dask scheduler at `address`.

        - `purpose` supplies the wording of error messages.
        - `config_of` returns the run configuration of a job, given the job's arguments. With it, a
          job gets that program's files and a worker process. Without it, it runs in a Dask thread.
        - `most` limits the number of simultaneous jobs.
        """
        self._address = address
        self._error_text = purpose
        self._config_of = config_of
        self._pool_id = uuid.uuid4().hex  # several pools may share a cluster
        self._checkpoint_count = 0
        self._bundle_senders: dict[Hashable, BundleSender] = {}  # one for each program
        self._lock = threading.Lock()
        # A future rather than an event, so that a thread can wait for it and for its job at once.
        self._aborted: Future[Any] = Future()
        super().__init__(most or _MAX_JOBS, abort=self._abandon_jobs)
        self._connection = contextlib.ExitStack()
        self._client = self._connection.enter_context(_connect(address))
        self._executor = self._client.get_executor(pure=False)  # do not merge equal calls

    @property
    def checkpoint_count(self) -> int:
        """How many checkpoints its finished jobs have reached."""
        return self._checkpoint_count

    def capacity(self) -> int:
        """Return how many jobs keep the cluster busy. If it has no worker, wait for one first."""
        thread_count = self._count_threads()
        if thread_count == 0:
            thread_count = self._wait_for_worker()
        return min(_JOBS_PER_THREAD * thread_count, self._size)

    def _wait_for_worker(self) -> int:
        """Wait until the cluster has a worker, and return the number of its threads.

        Raises `UsageError` if none appears in time.
        """
        print(
            f"The cluster at {self._address} has no worker; waiting {NO_WORKER_TIMEOUT} s for one",
            file=sys.stderr,
        )
        deadline = running_time() + NO_WORKER_TIMEOUT
        while True:
            thread_count = self._count_threads()
            if thread_count > 0:
                return thread_count
            if running_time() > deadline:
                raise self._cluster_lost_error(f"no worker is left at {self._address}")
            time.sleep(POLL_SECONDS)

    def stop(self, pending: Iterable[Future[Any]]) -> None:
        """Cancel jobs. Those that are running stop at their next checkpoint."""
        running_numbers = self._cancel_waiting(pending)
        if running_numbers:
            self._broadcast(_stop_jobs, running_numbers)

    def fall_back(self, error: BaseException) -> None:
        """Raise a `UsageError` for a job that has failed only because it ran on the cluster.

        Other pools may return from this method, so that the caller does the work itself. A cluster
        pool never does.
        """
        if isinstance(error, _ClusterError):
            raise error
        raise self._job_failed_error(error)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Wait for all jobs, or end them if `cancel_futures` is set. Then leave the cluster.

        `wait` is part of the interface of an `Executor`, and is ignored: this always waits.
        """
        with self._connection:
            super().shutdown(cancel_futures=cancel_futures)
            if self._bundle_senders:  # only jobs with a bundle have started worker processes
                self._broadcast(_close_supervisor)

    def _abandon_jobs(self) -> None:
        """Make all threads stop waiting for the results of their jobs."""
        if not self._aborted.done():
            self._aborted.set_result(None)

    def _make_task(self, number: int, job: partial[_Result]) -> Callable[[], _Result]:
        """Return a function that runs a job on the cluster, with its program's files if any.

        `number` identifies the job. All jobs of the same program share one bundle of files.
        """
        if self._config_of is None:
            return partial(self._run_on_dask, job)
        config = self._config_of(*job.args, **job.keywords)
        program_key = (config.exercises, config.lecture, config.algorithm, config.checks)
        if program_key not in self._bundle_senders:
            self._bundle_senders[program_key] = BundleSender(config)
        return partial(self._run_with_bundle, number, job, program_key)

    def _run_with_bundle(self, number: int, job: partial[Any], program_key: Hashable) -> Any:
        """Run a job on the cluster with its program's bundle of files, and return the result.

        `number` identifies the job, so that it can be stopped. If the job has used a file that the
        bundle lacked, the file is added and the job repeated.
        """
        request = JobRequest(number, pickle.dumps(job))
        sender = self._bundle_senders[program_key]
        while True:
            bundle = sender.bundle
            call = partial(_run_job, self._pool_id, request, bundle, program_key)
            reply = self._run_on_dask(call)
            with self._lock:
                had_right_files = sender.verify_or_extend(bundle, reply.used_files)
                if had_right_files:
                    self._checkpoint_count += reply.checkpoint_count
                    return reply.result()

    def _run_on_dask(self, call: Callable[[], _Result], is_retry: bool = False) -> _Result:
        """Run a function in a thread of a Dask worker, and return its result.

        Raises `CancelledError` if the pool is aborted first, and `UsageError` if the call fails. A
        `TypeError` may come from Dask itself, so the call is then repeated once, with `is_retry`
        set.
        """
        try:
            future: Future[_Result] = self._executor.submit(call)
            futures.wait([future, self._aborted], return_when=futures.FIRST_COMPLETED)
            if future.done():
                return future.result()
        except Exception as error:
            # Dask itself raises a TypeError if a worker leaves at just this moment.
            if isinstance(error, TypeError) and not is_retry:
                return self._run_on_dask(call, is_retry=True)
            self._check_connection()  # if that is lost, it is the better explanation
            raise self._job_failed_error(error) from None
        raise CancelledError  # the wait has ended because the pool was aborted

    def _broadcast(self, function: Callable[..., object], *arguments: object) -> None:
        """Call `function(pool_id, *arguments)` on each reachable Dask worker, beside its jobs."""
        with contextlib.suppress(Exception):  # the jobs will report what is wrong
            self._check_connection()
            self._client.run(function, self._pool_id, *arguments, on_error="ignore")

    def _check_connection(self) -> None:
        self._count_threads()  # any question to the scheduler would do

    def _count_threads(self) -> int:
        """Return the number of threads of all Dask workers. Raises `UsageError` if disconnected."""
        with contextlib.suppress(Exception):  # any error counts as a lost connection
            if self._client.status == "running":
                return sum(self._client.nthreads().values())
        raise self._cluster_lost_error(
            f"the connection to the Dask scheduler at {self._address} was lost"
        )

    def _job_failed_error(self, cause: BaseException) -> UsageError:
        text = self._error_text
        return _ClusterError(
            f"the cluster at {self._address} cannot {text.verb}, see {text.manual_page}: "
            f"{describe(cause)}"
        )

    def _cluster_lost_error(self, problem: str) -> UsageError:
        hint = self._error_text.recovery_hint
        return _ClusterError(f"{problem}; {hint}" if hint else problem)


@contextlib.contextmanager
def _connect(address: str) -> Iterator[Any]:
    """Connect to a Dask scheduler, and yield the client. Raises `UsageError` if that fails."""
    try:
        from distributed import Client
    except ImportError:
        raise UsageError(
            f"--cluster needs Dask here and on every worker: {format_pip_command('distributed')}"
        ) from None

    client_class: Any = Client  # its constructor has no type annotations
    # Dask logs tracebacks for problems that we report in one line of our own.
    with _logging_disabled():
        try:
            client = client_class(address, timeout="10s")
        except (OSError, ValueError, TimeoutError) as error:
            raise UsageError(f"there is no Dask scheduler at {address}: {error}") from None
        try:
            yield client
        finally:
            with contextlib.suppress(Exception):  # the scheduler may be gone
                client.close()


@contextlib.contextmanager
def _logging_disabled() -> Iterator[None]:
    previous_level = logging.root.manager.disable
    logging.disable()
    try:
        yield
    finally:
        logging.disable(previous_level)


# -- these functions run on a Dask worker

_supervisors: dict[str, WorkerSupervisor] = {}
"""The supervisors of the worker processes on this machine, by the id of their pool."""


def _supervisor_of(pool_id: str) -> WorkerSupervisor:
    return _supervisors.setdefault(pool_id, WorkerSupervisor())


def _run_job(
    pool_id: str, request: JobRequest, bundle: FileBundle, program_key: Hashable
) -> JobReply:
    """Run a job in a worker process on this machine that has the files of `bundle`."""
    # A process remembers what it has imported, so it can serve only one version of one bundle.
    group = (program_key, bundle.added_paths)
    initializer = partial(install_bundle, bundle)
    return _supervisor_of(pool_id).run_job(request, initializer, group)


def _stop_jobs(pool_id: str, numbers: list[int]) -> None:
    _supervisor_of(pool_id).stop(numbers)


def _close_supervisor(pool_id: str) -> None:
    _supervisor_of(pool_id).close()
