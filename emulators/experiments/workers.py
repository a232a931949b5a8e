"""Workers: the processes that do the runs of an experiment, on this machine or on a Dask cluster.

Each has fixed hashes of texts, so a run is the same in any of them. A run that ends its process
has failed, and the next one gets a new process.
"""

from __future__ import annotations

import contextlib
import pickle
import queue
import threading
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from dataclasses import dataclass
from itertools import islice
from typing import IO

from emulators.blame import FrameworkFault, fault
from emulators.course.mistakes import mistake_in_course
from emulators.errors import Failure
from emulators.experiments.sampler import Sample, Sampler
from emulators.processes.cluster import Purpose, on_cluster
from emulators.processes.worker_process import WorkerProcess, serve, write
from emulators.runs.config import RunConfig
from emulators.runs.luggage import Luggage, Places
from emulators.simulation import watchdog
from emulators.usage_error import UsageError

_LONGEST_IDLE = 20.0
"""Seconds without a job after which a worker ends: on a cluster, nobody else ends it."""
_LOOK = 0.25
"""Seconds between two looks for finished runs; on Windows, Ctrl-C waits for the next."""
_PURPOSE = Purpose("measure", "docs/experiments.md#long-experiments", "the same command goes on")


class Job:
    """One run, and the number of its point. Dask would look into a tuple, and take it apart."""

    def __init__(self, point: int, config: RunConfig, measures: Sequence[str]) -> None:
        self.point, self.config, self.measures = point, config, measures
        self.luggage = Luggage()


@dataclass(frozen=True)
class _Report:
    """What has become of a job: a sample, a mistake in the input, or a fault of the framework."""

    point: int
    seed: int
    outcome: Sample | UsageError | Failure

    def opened(self) -> Done:
        if isinstance(self.outcome, Sample):
            return self.point, self.seed, self.outcome
        raise FrameworkFault(self.outcome) if isinstance(self.outcome, Failure) else self.outcome


Done = tuple[int, int, Sample]
"""A finished run: the number of its point, its seed, and its sample."""


class InThisProcess:
    """Does runs without a worker: in a browser, and for classes that no file has."""

    def __init__(self) -> None:
        self._sampler = Sampler()

    def do(self, jobs: Iterable[Job]) -> Iterator[Done]:
        """Return the samples of some jobs."""
        for job in jobs:
            yield job.point, job.config.seed or 0, self._sampler.sample(job.config, job.measures)

    def close(self) -> None:
        """Do nothing."""


class OnThisMachine:
    """Does runs in up to `count` processes."""

    def __init__(self, count: int) -> None:
        self._count, self._crew, self._threads = count, _Crew(), ThreadPoolExecutor(count)

    def do(self, jobs: Iterable[Job]) -> Iterator[Done]:
        """Return the sample of each job when it is ready. Raises `UsageError`."""
        waiting = iter(jobs)
        pending: set[Future[_Report]] = set()
        while True:
            more = islice(waiting, 4 * self._count - len(pending))
            pending |= {self._threads.submit(self._crew.do, job) for job in more}
            if not pending:
                return
            done, pending = wait(pending, _LOOK, FIRST_COMPLETED)
            yield from (future.result().opened() for future in done)

    def close(self) -> None:
        """End all processes."""
        self._crew.close()
        self._threads.shutdown(cancel_futures=True)


class OnCluster:
    """Does runs on the workers of the Dask scheduler at an address; `in_turn`, one at a time."""

    def __init__(self, address: str, in_turn: bool) -> None:
        self._address, self._in_turn = address, in_turn
        self._luggage: dict[object, Luggage] = {}

    def do(self, jobs: Iterable[Job]) -> Iterator[Done]:
        """Return the sample of each job when it is ready. Raises `UsageError`."""
        most = 1 if self._in_turn else None
        reports = on_cluster(_do_on_cluster, map(self._packed, jobs), self._address, _PURPOSE, most)
        return (report.opened() for report in reports)

    def close(self) -> None:
        """Let the processes on the cluster end by themselves."""

    def _packed(self, job: Job) -> Job:
        config = job.config
        program = config.exercises, config.lecture, config.algorithm, config.checks
        if program not in self._luggage:
            self._luggage[program] = Luggage.packed(config)
        job.luggage = self._luggage[program]
        return job


Workers = InThisProcess | OnThisMachine | OnCluster


class _Crew:
    """Worker processes: as many as there are threads that call `do` at one time."""

    def __init__(self) -> None:
        self._lock, self._is_closed = threading.Lock(), False
        self._busy: set[WorkerProcess] = set()
        self._idle: list[WorkerProcess] = []

    def do(self, job: Job) -> _Report:
        """Return the report of a job. It has a second try if its process ends without a word."""
        outcome = self._try(job, self._idle)
        if isinstance(outcome, str):
            outcome = self._try(job, [])
        if isinstance(outcome, str):
            outcome = Sample(failure=f"Failed: {outcome}")
        return _Report(job.point, job.config.seed or 0, outcome)

    def close(self) -> None:
        with self._lock:
            self._is_closed = True
            workers = [*self._idle, *self._busy]
        for worker in workers:
            worker.close()

    def _try(self, job: Job, idle: list[WorkerProcess]) -> Sample | UsageError | Failure | str:
        with self._lock:
            if self._is_closed:
                return "the experiment is over"
            try:
                worker = idle.pop() if idle else WorkerProcess(__name__)
            except OSError as error:
                return UsageError(f"no process can be started: {error.strerror}; try --jobs 1")
            self._busy.add(worker)
        worker.tell(job)
        outcome = worker.hear()
        assert isinstance(outcome, (Sample, UsageError, Failure, str))
        with self._lock:
            self._busy.remove(worker)
            if not isinstance(outcome, str):
                self._idle.append(worker)
                return outcome
        worker.close()
        return outcome


_crew_on_cluster = _Crew()


def _do_on_cluster(job: Job) -> _Report:
    return _crew_on_cluster.do(job)


# -- in a worker process


class _Work:
    """What a worker process does: it answers each job with a sample, or with what is wrong."""

    def __init__(self, orders: IO[bytes], reports: IO[bytes]) -> None:
        self._orders, self._reports = orders, reports
        self._waiting: queue.SimpleQueue[Job | None] = queue.SimpleQueue()
        self._luggage, self._places, self._sampler = Luggage(), Places(), Sampler()
        self._unpacked = contextlib.ExitStack()

    def listen(self) -> None:
        """Read jobs for as long as they come."""
        with contextlib.suppress(Exception):
            while True:
                self._waiting.put(pickle.load(self._orders))
        self._waiting.put(None)

    def work(self) -> None:
        """Do one job after the other."""
        watchdog.on_unresponsive = self._give_up
        with self._unpacked, watchdog.strictly(), contextlib.suppress(queue.Empty):
            while job := self._waiting.get(timeout=_LONGEST_IDLE):
                write(self._reports, self._outcome(job))

    def _give_up(self, place: object) -> None:
        problem = f"Failed: the code at {place} does not end and cannot be interrupted"
        write(self._reports, Sample(failure=problem))

    def _outcome(self, job: Job) -> Sample | UsageError | Failure:
        try:
            return self._sample(job)
        except UsageError as error:
            return UsageError(str(error))
        except KeyboardInterrupt:
            return Sample(failure="Failed: the program has raised KeyboardInterrupt")
        except MemoryError:
            return Sample(failure="Failed: there is not enough memory for this run")
        except Exception as error:
            mistake = mistake_in_course(error)
            run = f"with --devices {job.config.devices} --seed {job.config.seed}"
            return UsageError(f"{mistake} ({run})") if mistake else fault(error)

    def _sample(self, job: Job) -> Sample:
        if job.luggage != self._luggage:
            self._luggage, self._places, self._sampler = Luggage(), Places(), Sampler()
            self._unpacked.close()
            self._places = self._unpacked.enter_context(job.luggage.unpacked())
            self._luggage = job.luggage
        places = self._places
        places.prepare(job.config)
        sample = self._sampler.sample(places.config(job.config), job.measures)
        sample.votes = [vote._replace(name=places.name_at_home(vote.name)) for vote in sample.votes]
        return sample


def main() -> None:
    """Be a worker, until there are no more jobs."""
    serve(_Work)
