"""The entry point of stress testing: runs series until one run fails, and collects the outcome."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from dataclasses import dataclass, field

from emulators.execution.runs.failure_model import FailureModel
from emulators.execution.workers.local import ElasticPool
from emulators.execution.workers.pool import ClusterErrorText, Pool, WorkerLost
from emulators.search.stress.counterexamples import StressCounterexample, shrink_failure
from emulators.search.stress.jobs import run_series_in_worker
from emulators.search.stress.series import (
    FoundFailure,
    Series,
    SeriesResult,
    StressTally,
    split_into_series,
)
from emulators.search.stress.series_runner import SeriesRunner
from emulators.search.stress.shrink import DEFAULT_SHRINK_EFFORT
from emulators.support.base.clock import running_time
from emulators.support.base.usage_error import UsageError

WORKER_DELAY_SECONDS = 0.5
"""How long a search works alone first, on systems where a worker takes about as long to start."""
_CLUSTER_ERROR_TEXT = ClusterErrorText("search", "docs/how-to/real-networks.md")


@dataclass
class StressOutcome:
    """What a search has tried, and the first run that failed, if any."""

    models: Sequence[FailureModel]
    """The failure models that were searched."""
    seed: int
    """The seed that repeats the search."""
    tally: StressTally = field(default_factory=StressTally)
    """The totals of all runs."""
    found: FoundFailure | None = None
    """The first run that failed."""
    find: StressCounterexample | None = None
    """That run after shrinking. It is None if the run did not fail again, or was not shrunk."""
    lost_worker: WorkerLost | None = None
    """How a run after those in the `tally` has ended its worker process, if one has."""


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
    """Attack an algorithm until a run fails, for at most so many `runs` or real `seconds`.

    `effort` limits the work of shrinking a failing run; with 0, it is not shrunk. The runs are
    performed by `jobs` processes, or by the Dask `cluster` at the given address, with the same
    outcome. `go_on` is called now and then with the number of runs so far, and can end the search
    by returning False. Raises `UsageError` if the program or a property cannot be run.
    """
    outcome = StressOutcome(models, seed)
    runner = SeriesRunner(models)
    with _create_pool(models[0], jobs, cluster) as pool:
        pool.capacity()  # waits for a cluster's first worker, before the search's time starts
        all_series = split_into_series(models, seed, runs)
        _Search(outcome, runner, pool, all_series, seconds, go_on).run()
    if outcome.found is not None and effort:
        outcome.find = shrink_failure(outcome.found, runner, effort)
    return outcome


def _create_pool(model: FailureModel, jobs: int, cluster: str) -> Pool:
    """Return the pool for a search. Runs that write to the same files get a single process."""
    assumptions = model.config.declared_algorithm.assumes
    if assumptions is not None and assumptions.shares_files:
        return ElasticPool(1, WORKER_DELAY_SECONDS)
    if cluster:
        from emulators.execution.workers.cluster import ClusterPool

        return ClusterPool(cluster, _CLUSTER_ERROR_TEXT, lambda series: model.config)
    return ElasticPool(jobs, WORKER_DELAY_SECONDS)


class _Search:
    """Spreads series over a pool, and adds their results to the outcome in the order of the series.

    A series is *decisive* if it ends the search: with a failing run, an unfinished part of the
    exercise, or an error. It makes all later series irrelevant. Earlier ones are still finished,
    even after the deadline, because one of them may be decisive too. That keeps the outcome
    independent of the number of processes.

    This process performs a series itself while the pool has no capacity, and also repeats any
    series that has raised an error in a worker.
    """

    def __init__(
        self,
        outcome: StressOutcome,
        runner: SeriesRunner,
        pool: Pool,
        all_series: Iterator[Series],
        seconds: float | None,
        should_continue: Callable[[int], bool],
    ) -> None:
        self._outcome = outcome
        self._runner = runner
        self._pool = pool
        self._unstarted = all_series
        self._should_continue = should_continue
        self._deadline = float("inf") if seconds is None else running_time() + seconds
        self._pending: dict[Future[SeriesResult], Series] = {}
        self._failed_in_worker: list[tuple[Series, BaseException]] = []
        self._unmerged_tallies: dict[int, StressTally] = {}  # by the offset of their series
        self._decisive_result: SeriesResult | Exception | None = None
        self._decisive_offset = sys.maxsize
        self._is_stopped = False
        self._local_runs = 0

    def run(self) -> None:
        """Perform the search, and fill in the outcome.

        Each iteration does the most urgent thing: it repeats a series that has raised an error in a
        worker, waits for series that can still affect the outcome, or performs a new series in this
        process. The search ends when none of these is left to do.
        """
        while True:
            self._poll()
            if self._failed_in_worker:
                # The entry stays in the list meanwhile, which keeps new series from the pool.
                series, error = self._failed_in_worker[0]
                self._retry_locally(series, error)
                del self._failed_in_worker[0]
            elif any(series.offset < self._decisive_offset for series in self._pending.values()):
                self._pool.wait(self._pending)
            elif (next_series := self._take_series()) is not None:
                self._run_locally(next_series)
            else:
                break

        result = self._decisive_result
        if isinstance(result, WorkerLost):
            self._outcome.lost_worker = result
        elif isinstance(result, Exception):
            raise result
        elif result is not None:
            self._outcome.tally.add(result.tally)
            self._outcome.found = result.failure

    def _take_series(self) -> Series | None:
        if self._is_stopped or self._decisive_result is not None:
            return None
        return next(self._unstarted, None)

    def _poll(self) -> None:
        """Collect the results of the workers, decide whether to stop, and hand out new series."""
        self._collect_results()
        self._stop_if_due()
        for _ in range(self._pool.capacity() - len(self._pending)):
            if self._failed_in_worker:  # such a series is first repeated in this process
                break
            series = self._take_series()
            if series is None:
                break
            self._pending[self._pool.submit(run_series_in_worker, series)] = series

    def _collect_results(self) -> None:
        """Record the series that the workers have finished, and queue those that have raised."""
        finished = [future for future in self._pending if future.done()]
        for future in finished:
            series = self._pending.pop(future)
            if future.cancelled():
                continue
            error = future.exception()
            if error is None:
                self._record_result(series, future.result())
            elif isinstance(error, WorkerLost):
                self._record_result(series, error)
            else:
                self._failed_in_worker.append((series, error))

    def _stop_if_due(self) -> None:
        """Stop the search if the caller asks for that, or if the deadline has passed.

        The deadline no longer applies once some series has ended the search, because the earlier
        series must still finish.
        """
        if self._is_stopped:
            return
        is_overdue = running_time() >= self._deadline and self._decisive_result is None
        runs = self._local_runs + self._pool.checkpoint_count
        if not self._should_continue(runs) or is_overdue:
            self._is_stopped = True
            self._pool.stop(self._pending)

    def _is_relevant(self, series: Series) -> bool:
        """Return whether the result of a series can still affect the outcome."""
        return not self._is_stopped and series.offset < self._decisive_offset

    def _run_locally(self, series: Series) -> SeriesResult | Exception:
        """Perform a series in this process, and keep serving the pool between its runs.

        The result is recorded, and also returned. A `UsageError` is returned rather than raised.
        """

        def before_each_run() -> bool:
            """Serve the pool, and return whether the series should continue."""
            self._poll()
            self._local_runs += 1
            return self._is_relevant(series)

        result: SeriesResult | Exception
        try:
            result = self._runner.run_series(series, before_each_run)
        except UsageError as error:
            result = error
        self._record_result(series, result)
        return result

    def _retry_locally(self, series: Series, worker_error: BaseException) -> None:
        """Repeat a series that has raised an error in a worker.

        If the program is at fault, the error occurs again and is reported from this process. If it
        does not occur again, the worker was at fault, and the pool is told so.
        """
        if not self._is_relevant(series):
            return
        result = self._run_locally(series)
        if isinstance(result, SeriesResult):
            self._pool.fall_back(worker_error)

    def _record_result(self, series: Series, result: SeriesResult | Exception) -> None:
        """Add the result of a series to the outcome, unless an earlier series has ended the search.

        An error, a failing run or an unfinished exercise is decisive: it ends the search, so all
        later series are cancelled.
        """
        if series.offset >= self._decisive_offset:
            return
        if isinstance(result, Exception) or result.failure is not None or result.tally.todos:
            self._decisive_result = result
            self._decisive_offset = series.offset
            self._pool.stop(
                future for future, other in self._pending.items() if other.offset > series.offset
            )
            return
        # Tallies are merged in order. The next one is that whose offset equals the runs so far.
        self._unmerged_tallies[series.offset] = result.tally
        total = self._outcome.tally
        while total.runs in self._unmerged_tallies:
            total.add(self._unmerged_tallies.pop(total.runs))
