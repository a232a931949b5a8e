"""Workers: the processes that do the runs of an experiment, on this machine or on a Dask cluster.

Each has fixed hashes of texts, so a run is the same in any of them. A run that ends its process
has failed, and the next one gets a new process.
"""

from __future__ import annotations

import contextlib
import pickle
import queue
import threading
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from dataclasses import dataclass
from itertools import islice
from typing import IO

from emulators.base.blame import FrameworkFault, fault
from emulators.base.errors import Failure
from emulators.base.usage_error import UsageError
from emulators.course.mistakes import mistake_in_course
from emulators.course.used_files import Use, UsedFiles
from emulators.experiments.sampler import Sample, Sampler
from emulators.runs.config import RunConfig
from emulators.simulation import watchdog
from emulators.workers.cluster import Purpose, on_cluster
from emulators.workers.file_bundle import FileBundle, Places, Sender
from emulators.workers.process import WorkerProcess, serve, write

_LONGEST_IDLE = 20.0
"""Seconds without a job after which a worker ends: on a cluster, nobody else ends it."""
_LOOK = 0.25
"""Seconds between two looks for finished runs; on Windows, Ctrl-C waits for the next."""
_PURPOSE = Purpose("measure", "docs/experiments.md#long-experiments", "the same command goes on")


class Job:
    """One run, and the number of its point. Dask would look into a tuple, and take it apart."""

    def __init__(self, point: int, config: RunConfig, measures: Sequence[str]) -> None:
        self.point, self.config, self.measures = point, config, measures
        self.bundle = FileBundle()


_Outcome = Sample | UsageError | Failure
"""What has become of a job: a sample, a mistake in the input, or a fault of the framework."""


@dataclass(frozen=True)
class _Report:
    """The outcome of a job, and the files that its process has used so far."""

    point: int
    seed: int
    outcome: _Outcome
    uses: list[Use]

    def opened(self) -> Done:
        if isinstance(self.outcome, Sample):
            self.outcome.uses = self.uses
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
        self._senders: dict[object, Sender] = {}

    def do(self, jobs: Iterable[Job]) -> Iterator[Done]:
        """Return the sample of each job when it is ready. Raises `UsageError`."""
        most, waiting = 1 if self._in_turn else None, _Queue(jobs, self._packed)
        for report in on_cluster(_do_on_cluster, waiting, self._address, _PURPOSE, most):
            job = waiting.begun.pop((report.point, report.seed))
            if self._sender(job.config).accepts(job.bundle, report.uses):
                yield report.opened()
            else:
                waiting.again.append(job)

    def close(self) -> None:
        """Let the processes on the cluster end by themselves."""

    def _packed(self, job: Job) -> Job:
        packed = Job(job.point, job.config, job.measures)
        packed.bundle = self._sender(job.config).bundle
        return packed

    def _sender(self, config: RunConfig) -> Sender:
        program = config.exercises, config.lecture, config.algorithm, config.checks
        if program not in self._senders:
            self._senders[program] = Sender(config)
        return self._senders[program]


class _Queue(Iterator[Job]):
    """The jobs for a cluster, with their files. One that must be done `again` comes next."""

    def __init__(self, jobs: Iterable[Job], packed: Callable[[Job], Job]) -> None:
        self._jobs, self._packed = iter(jobs), packed
        self.again: deque[Job] = deque()
        self.begun: dict[tuple[int, int], Job] = {}

    def __next__(self) -> Job:
        job = self._packed(self.again.popleft() if self.again else next(self._jobs))
        self.begun[job.point, job.config.seed or 0] = job
        return job


Workers = InThisProcess | OnThisMachine | OnCluster


class _Crew:
    """Worker processes: as many as there are threads that call `do` at one time.

    A process keeps to one bundle, since it remembers the modules that it has imported.
    """

    def __init__(self) -> None:
        self._lock, self._is_closed = threading.Lock(), False
        self._busy: set[WorkerProcess] = set()
        self._idle: dict[WorkerProcess, FileBundle] = {}

    def do(self, job: Job) -> _Report:
        """Return the report of a job. It has a second try if its process ends without a word."""
        answer = self._try(job, is_fresh=False)
        if isinstance(answer, str):
            answer = self._try(job, is_fresh=True)
        if isinstance(answer, str):
            answer = Sample(failure=f"Failed: {answer}"), []
        return _Report(job.point, job.config.seed or 0, *answer)

    def close(self) -> None:
        with self._lock:
            self._is_closed = True
            workers = [*self._idle, *self._busy]
        for worker in workers:
            worker.close()

    def _try(self, job: Job, is_fresh: bool) -> tuple[_Outcome, list[Use]] | str:
        with self._lock:
            if self._is_closed:
                return "the experiment is over"
            try:
                worker = (None if is_fresh else self._take(job.bundle)) or WorkerProcess(__name__)
            except OSError as error:
                return UsageError(f"no process can be started: {error.strerror}; try --jobs 1"), []
            self._busy.add(worker)
        worker.tell(job)
        answer = worker.hear()
        assert isinstance(answer, (tuple, str))
        with self._lock:
            self._busy.remove(worker)
            if not isinstance(answer, str):
                self._idle[worker] = job.bundle
                return answer
        worker.close()
        return answer

    def _take(self, bundle: FileBundle) -> WorkerProcess | None:
        """Return an idle process that has a bundle, and close those that have ended meanwhile."""
        for worker, its_bundle in [*self._idle.items()]:
            if worker.process.poll() is not None:
                del self._idle[worker]
                worker.close()
            elif its_bundle == bundle:
                del self._idle[worker]
                return worker
        return None


_crew_on_cluster = _Crew()


def _do_on_cluster(job: Job) -> _Report:
    return _crew_on_cluster.do(job)


# -- in a worker process


class _Work:
    """What a worker process does: it answers each job with a sample, or with what is wrong."""

    def __init__(self, orders: IO[bytes], reports: IO[bytes]) -> None:
        self._orders, self._reports = orders, reports
        self._waiting: queue.SimpleQueue[Job | None] = queue.SimpleQueue()
        self._places, self._sampler, self._used = Places(), Sampler(), UsedFiles()
        self._used.watch_existence()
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
                self._answer(self._outcome(job))

    def _give_up(self, place: object) -> None:
        problem = f"Failed: the code at {place} does not end and cannot be interrupted"
        self._answer(Sample(failure=problem))

    def _answer(self, outcome: _Outcome) -> None:
        write(self._reports, (outcome, self._places.uses_at_home(self._used.uses())))

    def _outcome(self, job: Job) -> _Outcome:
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
        if job.bundle != self._places.bundle:
            self._places = self._unpacked.enter_context(job.bundle.unpacked())
            if self._places.copies is not None:
                self._used.forget()  # that it has compared and written them
        places = self._places
        places.prepare(job.config)
        sample = self._sampler.sample(places.config(job.config), job.measures)
        sample.votes = [vote._replace(name=places.name_at_home(vote.name)) for vote in sample.votes]
        return sample


def main() -> None:
    """Be a worker, until there are no more jobs."""
    serve(_Work)
