"""Helpers of a search: the other cores of this machine, or the workers of a Dask cluster."""

from __future__ import annotations

import contextlib
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any, Protocol

from emulators.course.used_files import Use
from emulators.runs.config import RunConfig
from emulators.stress.series import Report, Series
from emulators.stress.worker import Crew
from emulators.workers.cluster import Cluster, Purpose, connected
from emulators.workers.file_bundle import FileBundle, Sender

HEAD_START = 0.5
"""Seconds for which a search works alone: a worker needs as long to start."""
_PURPOSE = Purpose("search", "docs/stress.md#on-all-cores-or-a-cluster")

Promised = Future[Any]
"""Stands for a series that has begun; only those who have begun it can read its result."""


class Helpers(Protocol):
    """Interface of those who do series beside the process of a search, or `instead` of it."""

    instead: bool

    @property
    def runs(self) -> int:
        """How many runs they are known to have done."""

    def room(self) -> int:
        """Return how many series they should have now."""

    def begin(self, series: Series) -> Promised:
        """Give them a series."""

    def report(self, promised: Promised) -> Report | str:
        """Return the report of a series that is over, or in words why there is none."""

    def stop_from(self, first: int) -> None:
        """Let all series that follow so many runs, or more, report what they have."""

    def complain(self, problem: str) -> None:
        """Hear that a series which had a problem with them has none in this process."""


@contextlib.contextmanager
def helpers_for(config: RunConfig, jobs: int, address: str) -> Iterator[Helpers]:
    """Context manager: `jobs` - 1 processes, or the cluster at an address. Raises `UsageError`."""
    if address:
        sender = Sender(config)
        with (
            connected(address, _PURPOSE) as cluster,
            contextlib.closing(_OfCluster(cluster, sender)) as helpers,
        ):
            yield helpers
    else:
        with contextlib.closing(_OfMachine(jobs - 1)) as processes:
            yield processes


class _OfMachine:
    """Processes of this machine, each with a thread that waits for it. A lost one stays lost."""

    instead = False

    def __init__(self, count: int) -> None:
        self._count, self._start = count, time.monotonic() + HEAD_START
        self._crew, self._threads = Crew(), ThreadPoolExecutor(max(count, 1))
        self.stop_from = self._crew.stop_from

    @property
    def runs(self) -> int:
        return self._crew.runs

    def room(self) -> int:
        return self._count if time.monotonic() >= self._start else 0

    def begin(self, series: Series) -> Promised:
        return self._threads.submit(self._crew.do, series, FileBundle())

    def report(self, promised: Promised) -> Report | str:
        try:
            report: Report | str = promised.result()
        except OSError as error:  # no process can be started
            report = str(error)
        self._count -= isinstance(report, str)
        return report

    def complain(self, problem: str) -> None:
        """Let it be: the process was killed, or the machine has no room for it."""

    def close(self) -> None:
        self._crew.close()
        self._threads.shutdown()


class _OfCluster:
    """A process for each thread of a cluster."""

    instead = True

    def __init__(self, cluster: Cluster, sender: Sender) -> None:
        self._cluster, self._sender, self._search = cluster, sender, uuid.uuid4().hex
        self._parcels: dict[Promised, _Parcel] = {}
        self.room, self.runs = cluster.room, 0
        self.room()  # the time of the search begins when there is a worker

    def begin(self, series: Series) -> Promised:
        parcel = _Parcel(self._search, series, self._sender.bundle)
        promised = self._cluster.submit(_do, parcel)
        self._parcels[promised] = parcel
        return promised

    def report(self, promised: Promised) -> Report | str:
        parcel = self._parcels.pop(promised)
        report: Report | str
        report, uses = self._cluster.result(promised)
        if not self._sender.accepts(parcel.bundle, uses):
            return self.report(self.begin(parcel.series))
        self.runs += report.tally.runs if isinstance(report, Report) else 0
        return report

    def stop_from(self, first: int) -> None:
        self._cluster.tell_all(_stop_from, self._search, first)

    def complain(self, problem: str) -> None:
        raise self._cluster.inability(problem)

    def close(self) -> None:
        self._cluster.tell_all(_close, self._search)


# -- on a worker of Dask


class _Parcel:
    """A series of a search with its files. Dask would look into a tuple, and take it apart."""

    def __init__(self, search: str, series: Series, bundle: FileBundle) -> None:
        self.search, self.series, self.bundle = search, series, bundle


_crews: dict[str, dict[frozenset[Path], Crew]] = {}
"""By search: a crew for each of its bundles, which differ in the paths that were added."""


def _do(parcel: _Parcel) -> tuple[Report | str, frozenset[Use]]:
    crew = _crews.setdefault(parcel.search, {}).setdefault(parcel.bundle.added, Crew())
    return crew.do(parcel.series, parcel.bundle), crew.uses


def _crews_of(search: str) -> list[Crew]:
    return [*_crews.setdefault(search, {frozenset(): Crew()}).values()]


def _stop_from(search: str, first: int) -> None:
    for crew in _crews_of(search):
        crew.stop_from(first)


def _close(search: str) -> None:
    for crew in _crews_of(search):
        crew.close()
