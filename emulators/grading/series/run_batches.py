"""Performs a batch of runs for a test case, and stops once further runs would show no more."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from emulators.base.cannot_tell import CannotTell
from emulators.grading.execution.case_run import FLOOD_MESSAGES
from emulators.grading.execution.graded_run import GradedRun
from emulators.grading.execution.resource_limits import check_cpu_budget
from emulators.grading.outcome import NotPassed
from emulators.grading.series.coverage import Coverage
from emulators.grading.series.long_runs import LOWER_LIMITS_NOTE, LongRuns
from emulators.properties.mistakes import PropertyMistake
from emulators.runs.config import RunConfig
from emulators.simulation.suite_time import program_time

_MAX_FLOODS = 3
"""A batch ends after this many runs have flooded the network up to their limit."""
_MAX_FAILED_WORK = 5_000
"""A batch ends once its failed runs have cost this much, although a later one might be shorter."""


class BatchRunner:
    """Performs the runs of a series with `perform_run`, and counts them in `coverage`.

    With `long_runs`, later runs get lower limits if earlier ones have wasted much work.
    """

    def __init__(
        self,
        perform_run: Callable[[RunConfig], GradedRun],
        coverage: Coverage,
        long_runs: LongRuns | None = None,
    ) -> None:
        self._perform_run = perform_run
        self._coverage = coverage
        self._long_runs = long_runs

    def iter_runs(self, configs: Sequence[RunConfig]) -> Iterator[GradedRun]:
        """Perform and yield the runs one by one. Stop early if they hang, flood or fail at length.

        If together they use too much CPU time, the last run gets a violation that says so.
        """
        start_time = program_time()
        flood_count = 0
        failed_work = 0
        for run_count, config in enumerate(configs, start=1):
            run = self._run_economically(config)
            self._coverage.add(run)
            overrun = check_cpu_budget(run_count, start_time)
            if overrun is not None:
                run.violations.append(overrun)
            yield run

            if run.hangs or overrun is not None:
                return
            if run.stopped_by == "messages" and run.statistics.sent >= FLOOD_MESSAGES:
                flood_count += 1
            if run.violations:
                failed_work += run.work
            if flood_count >= _MAX_FLOODS or failed_work > _MAX_FAILED_WORK:
                return

    def _run_economically(self, config: RunConfig) -> GradedRun:
        """Perform a run, with lower limits if earlier runs have wasted too much work.

        If the shortened run is inconclusive, the run is repeated with its full limits.
        """
        long_runs = self._long_runs
        if long_runs is None:
            return self._perform_run(config)

        run = None
        if long_runs.should_lower_limits:
            run = self._try_lower_limits(config, long_runs)
        if run is None:
            run = self._perform_run(config)
        elif run.stopped_by:
            return run  # It was cut off, so it does not show how much work a whole run takes.
        long_runs.add_run(config, run.stopped_by, run.statistics.sent, run.statistics.time)
        return run

    def _try_lower_limits(self, config: RunConfig, long_runs: LongRuns) -> GradedRun | None:
        """Perform a run with lower limits, and return it if its result can be trusted.

        A hang is trusted. So is a pass, if earlier runs have covered every check that this one left
        open. Otherwise, or if the limits cannot be lowered, return None: the caller must perform
        the full run.
        """
        short_config = long_runs.lower_limits(config)
        if short_config.limits == config.limits:
            return None
        try:
            run = self._perform_run(short_config)
        except (NotPassed, CannotTell, PropertyMistake):
            # The lower limits may be the cause, for example by cutting a scripted scenario short.
            return None
        if run.hangs:
            return run
        leaves_checks_uncovered = not self._coverage.judged.issuperset(run.unjudged)
        if run.violations or leaves_checks_uncovered:
            long_runs.require_full_limits(config)
            return None

        # Tell the student if it was a lowered limit that ended the run. `stopped_by` is the name of
        # a field of `Limits`, or is empty.
        reached_limit = getattr(short_config.limits, run.stopped_by, None)
        if reached_limit != getattr(config.limits, run.stopped_by, None):
            self._coverage.note(LOWER_LIMITS_NOTE)
        return run
