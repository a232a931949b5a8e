"""Jobs on a Dask cluster. A job of a lost machine is done again by another one."""

from __future__ import annotations

import contextlib
import logging
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, wait
from itertools import islice
from typing import Any, TypeVar

from emulators.errors import UsageError, describe
from emulators.start.virtualenv import pip_install

PATIENCE = 60
"""Seconds for which a cluster may be without a worker."""
_LOOK = 1.0
"""Seconds between two looks whether the cluster is still there."""
_GO_ON = "what is graded is kept, and the same command goes on from it"

Job = TypeVar("Job")
Result = TypeVar("Result")


def on_cluster(
    work: Callable[[Job], Result], jobs: Iterable[Job], address: str
) -> Iterator[Result]:
    """Do jobs on the workers of a Dask scheduler; return each result when it is ready.

    Raises `UsageError` where the cluster cannot be reached, cannot do a job, or is lost.
    """
    with _without_log(), _connected(address) as client:
        executor = client.get_executor(pure=False)
        waiting = iter(jobs)
        pending: set[Future[Result]] = set()
        while True:
            room = max(0, 2 * _threads_when_there(client, address) - len(pending))
            pending |= {executor.submit(work, job) for job in islice(waiting, room)}
            if not pending:
                return
            done, pending = wait(pending, _LOOK, FIRST_COMPLETED)
            for future in done:
                try:
                    result = future.result()
                except Exception as error:  # what a worker cannot do is raised here, too
                    _threads(client, address)
                    raise UsageError(
                        f"the cluster at {address} cannot grade, see "
                        f"docs/grading.md#on-a-cluster: {describe(error)}"
                    ) from None
                yield result


@contextlib.contextmanager
def _connected(address: str) -> Iterator[Any]:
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


def _threads(client: Any, address: str) -> int:
    """Return how many threads all workers have. Raises `UsageError` if the scheduler is gone."""
    with contextlib.suppress(Exception):
        if client.status == "running":
            return sum(client.nthreads().values())
    raise UsageError(f"the connection to the Dask scheduler at {address} is lost; {_GO_ON}")


def _threads_when_there(client: Any, address: str) -> int:
    """Return the number of threads as soon as the cluster has a worker; say so if it has none."""
    if threads := _threads(client, address):
        return threads
    print(f"The cluster at {address} has no worker; waiting {PATIENCE} s for one", file=sys.stderr)
    end = time.monotonic() + PATIENCE
    while not (threads := _threads(client, address)):
        if time.monotonic() > end:
            raise UsageError(f"no worker is left at {address}; {_GO_ON}")
        time.sleep(_LOOK)
    return threads
