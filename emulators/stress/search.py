"""Search: series of runs, up to the first that fails, and what they have shown."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from dataclasses import dataclass, field

from emulators.base.usage_error import UsageError
from emulators.runs.failure_model import FailureModel
from emulators.stress.counterexamples import StressCounterexample, shrink_failure
from emulators.stress.jobs import run_series_in_worker
from emulators.stress.series import (
    FoundFailure,
    Series,
    SeriesResult,
    StressTally,
    split_into_series,
)
from emulators.stress.series_runner import SeriesRunner
from emulators.stress.shrink import DEFAULT_SHRINK_EFFORT
from emulators.workers.local import ElasticPool
from emulators.workers.pool import ClusterErrorText, Pool, WorkerLost

WORKER_DELAY_SECONDS = 0.5
"""Seconds for which a search works alone, where a worker needs as long to start."""
_PURPOSE = ClusterErrorText("search", "docs/how-to/cluster.md")


@dataclass
class StressOutcome:
    """What a search in some `models` has tried, and the first run that has failed, if any.

    `find` is that run after shrinking. It is None if the run has not failed again. `lost_worker` says
    how the runs after those of the `tally` have ended their worker process, if they have.
    """

    models: Sequence[FailureModel]
    seed: int
    tally: StressTally = field(default_factory=StressTally)
    found: FoundFailure | None = None
    find: StressCounterexample | None = None
    lost_worker: WorkerLost | None = None


def stress(
    models: Sequence[FailureModel],
    *,
    seed: int = 0,
    runs: int | None = None,
    seconds: float | None = None,
    effort: int = DEFAULT_SHRINK_EFFORT,
    jobs: int = 1,
    cluster: str = "",
    go_on: Callable[[int], bool] = lambda runs: True,
) -> StressOutcome:
    """Attack an algorithm, in so many `runs` or real `seconds`. Raises `UsageError`.

    `effort` is what it may cost to shrink a find; with 0 that is not tried. The runs are done
    by `jobs` processes, or on the Dask `cluster` at an address; the answer is the same. `go_on` is
    told now and then how many runs there have been, and ends the search by returning False.
    """
    answer, attacker = StressOutcome(models, seed), SeriesRunner(models)
    with _pool(models[0], jobs, cluster) as pool:
        pool.capacity()  # the time of the search begins when a cluster has a worker
        _Search(answer, attacker, pool, split_into_series(models, seed, runs), seconds, go_on).do()
    if answer.found is not None and effort:
        answer.find = shrink_failure(answer.found, attacker, effort)
    return answer


def _pool(model: FailureModel, jobs: int, cluster: str) -> Pool:
    assumes = model.config.declared_algorithm.assumes
    if assumes and assumes.shares_files:
        return ElasticPool(1, WORKER_DELAY_SECONDS)
    if cluster:
        from emulators.workers.cluster import ClusterPool

        return ClusterPool(cluster, _PURPOSE, lambda series: model.config)
    return ElasticPool(jobs, WORKER_DELAY_SECONDS)


class _Search:
    """Spreads series over a pool, and adds up their reports in order.

    A series that ends the search, with a find, a missing part or an error, makes all later ones
    superfluous. The earlier ones are finished, even after the time: they may end it sooner.
    This process does series while the pool has no room, and those that have raised an error there.
    """

    def __init__(
        self,
        answer: StressOutcome,
        attacker: SeriesRunner,
        pool: Pool,
        series: Iterator[Series],
        seconds: float | None,
        go_on: Callable[[int], bool],
    ) -> None:
        self._answer, self._attacker, self._pool = answer, attacker, pool
        self._series, self._go_on = series, go_on
        self._end = float("inf") if seconds is None else time.monotonic() + seconds
        self._pending: dict[Future[SeriesResult], Series] = {}
        self._failed: list[tuple[Series, BaseException]] = []
        self._early: dict[int, StressTally] = {}
        self._last: SeriesResult | Exception | None = None
        self._limit = sys.maxsize
        self._is_stopped = False
        self._runs = 0

    def do(self) -> None:
        """Search, and complete the answer."""
        while True:
            self._look()
            if self._failed:
                self._redo(*self._failed[0])
                del self._failed[0]
            elif any(series.offset < self._limit for series in self._pending.values()):
                self._pool.wait(self._pending)
            elif series := self._next():
                self._do_here(series)
            else:
                break
        if isinstance(self._last, WorkerLost):
            self._answer.lost_worker = self._last
        elif isinstance(self._last, Exception):
            raise self._last
        elif self._last is not None:
            self._answer.tally.add(self._last.tally)
            self._answer.found = self._last.failure

    def _next(self) -> Series | None:
        return None if self._is_stopped or self._last else next(self._series, None)

    def _look(self) -> None:
        """Take the reports of the workers, look whether to stop, and give them new series."""
        pool = self._pool
        for future in [future for future in self._pending if future.done()]:
            series = self._pending.pop(future)
            if future.cancelled():
                continue
            if (error := future.exception()) is None or isinstance(error, WorkerLost):
                self._note(series, error or future.result())
            else:
                self._failed.append((series, error))
        is_late = time.monotonic() >= self._end and self._last is None
        if not self._is_stopped and (
            not self._go_on(self._runs + pool.checkpoint_count) or is_late
        ):
            self._is_stopped = True
            pool.stop(self._pending)
        for _ in range(pool.capacity() - len(self._pending)):
            if not self._failed and (following := self._next()):
                self._pending[pool.submit(run_series_in_worker, following)] = following

    def _is_wanted(self, series: Series) -> bool:
        return not self._is_stopped and series.offset < self._limit

    def _do_here(self, series: Series) -> SeriesResult | Exception:
        def go_on() -> bool:
            self._look()
            self._runs += 1
            return self._is_wanted(series)

        outcome: SeriesResult | Exception
        try:
            outcome = self._attacker.run_series(series, go_on)
        except UsageError as error:
            outcome = error
        self._note(series, outcome)
        return outcome

    def _redo(self, series: Series, error: BaseException) -> None:
        """Do a series that a worker could not do: an error of the program is told from here."""
        if self._is_wanted(series) and isinstance(self._do_here(series), SeriesResult):
            self._pool.fall_back(error)

    def _note(self, series: Series, outcome: SeriesResult | Exception) -> None:
        if series.offset >= self._limit:
            return
        if isinstance(outcome, Exception) or outcome.failure or outcome.tally.todos:
            self._last, self._limit = outcome, series.offset
            pending = self._pending.items()
            self._pool.stop(future for future, later in pending if later.offset > series.offset)
            return
        self._early[series.offset] = outcome.tally
        tally = self._answer.tally
        while tally.runs in self._early:
            tally.add(self._early.pop(tally.runs))
