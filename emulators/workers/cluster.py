"""Jobs on a Dask cluster. A job of a lost machine is done again by another one."""

from __future__ import annotations

import contextlib
import logging
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, wait
from itertools import islice
from typing import Any, NamedTuple, TypeVar

from emulators.base.errors import UsageError, describe
from emulators.start.virtualenv import pip_install

PATIENCE = 60
"""Seconds for which a cluster may be without a worker."""
_LOOK = 1.0
"""Seconds between two looks whether the cluster is still there."""

Job = TypeVar("Job")
Result = TypeVar("Result")


class Purpose(NamedTuple):
    """Words for errors: the `verb` for the work, its page in the `manual`, and a `comfort`."""

    verb: str = "work"
    manual: str = "docs/grading.md#on-a-cluster"
    comfort: str = ""


class Cluster:
    """The workers of a Dask scheduler. Methods raise `UsageError` where the cluster is lost."""

    def __init__(self, client: Any, address: str, purpose: Purpose) -> None:
        self._client, self._address, self._purpose = client, address, purpose
        self._executor = client.get_executor(pure=False)

    def room(self) -> int:
        """Return how many jobs keep the cluster busy, once it has a worker; say if it has none."""
        if threads := self._threads():
            return 2 * threads
        waiting = f"The cluster at {self._address} has no worker; waiting {PATIENCE} s for one"
        print(waiting, file=sys.stderr)
        end = time.monotonic() + PATIENCE
        while not (threads := self._threads()):
            if time.monotonic() > end:
                raise self._loss(f"no worker is left at {self._address}")
            time.sleep(_LOOK)
        return 2 * threads

    def submit(self, work: Callable[[Job], Result], job: Job) -> Future[Result]:
        """Let some worker do a job."""
        future: Future[Result] = self._executor.submit(work, job)
        return future

    def result(self, future: Future[Result]) -> Result:
        """Return the result of a job. Raises `UsageError` if the cluster could not do it."""
        try:
            return future.result()
        except Exception as error:  # what a worker cannot do is raised here, too
            self._threads()
            raise self.inability(describe(error)) from None

    def tell_all(self, function: Callable[..., object], *arguments: object) -> None:
        """Call a function on each worker that can be reached, beside its jobs."""
        with contextlib.suppress(Exception):  # the jobs tell what is wrong
            self._threads()
            self._client.run(function, *arguments, on_error="ignore")

    def inability(self, problem: str) -> UsageError:
        """Return the error for a job that the cluster cannot do."""
        verb, manual, _ = self._purpose
        return UsageError(f"the cluster at {self._address} cannot {verb}, see {manual}: {problem}")

    def _threads(self) -> int:
        with contextlib.suppress(Exception):
            if self._client.status == "running":
                return sum(self._client.nthreads().values())
        raise self._loss(f"the connection to the Dask scheduler at {self._address} is lost")

    def _loss(self, problem: str) -> UsageError:
        return UsageError("; ".join(filter(None, [problem, self._purpose.comfort])))


def on_cluster(
    work: Callable[[Job], Result],
    jobs: Iterable[Job],
    address: str,
    purpose: Purpose | None = None,
    most: int | None = None,
) -> Iterator[Result]:
    """Do jobs on the workers of a Dask scheduler; return each result when it is ready.

    With `most`, no more than so many are done at one time.
    Raises `UsageError` where the cluster cannot be reached, cannot do a job, or is lost.
    """
    with connected(address, purpose or Purpose()) as cluster:
        waiting = iter(jobs)
        pending: dict[Future[Result], list[Job]] = {}  # with the job, while it has a second try
        while True:
            room = max(0, min(cluster.room(), most or sys.maxsize) - len(pending))
            pending |= {cluster.submit(work, job): [job] for job in islice(waiting, room)}
            if not pending:
                return
            for future in wait(pending, _LOOK, FIRST_COMPLETED).done:
                again = pending.pop(future)
                if again and _is_spoilt(future):
                    pending[cluster.submit(work, again[0])] = []
                else:
                    yield cluster.result(future)


def _is_spoilt(future: Future[Any]) -> bool:
    """Return whether Dask may have lost a result: it raises so if the worker leaves just then."""
    return not future.cancelled() and isinstance(future.exception(), TypeError)


@contextlib.contextmanager
def connected(address: str, purpose: Purpose) -> Iterator[Cluster]:
    """Context manager: use the cluster at an address. Raises `UsageError` if there is none."""
    with _without_log(), _client(address) as client:
        yield Cluster(client, address, purpose)


@contextlib.contextmanager
def _client(address: str) -> Iterator[Any]:
    try:
        from distributed import Client
    except ImportError:
        raise UsageError(
            f"--cluster needs Dask here and on every worker: {pip_install('distributed')}"
        ) from None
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


@contextlib.contextmanager
def _without_log() -> Iterator[None]:
    """Context manager: keep Dask from printing its tracebacks; one line of ours says it."""
    before = logging.root.manager.disable
    logging.disable()
    try:
        yield
    finally:
        logging.disable(before)
