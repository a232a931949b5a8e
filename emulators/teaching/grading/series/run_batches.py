"""Performs a batch of runs for a test case, and stops once further runs would show no more.

`run_batch` decides when to stop. `EconomicalRunner` can make each single run cheaper.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from emulators.engine.simulation.suite_time import program_time
from emulators.execution.properties.mistakes import PropertyMistake
from emulators.execution.runs.config import RunConfig
from emulators.support.base.cannot_tell import CannotTell
from emulators.teaching.grading.execution.case_run import FLOOD_MESSAGES
from emulators.teaching.grading.execution.graded_run import GradedRun
from emulators.teaching.grading.execution.resource_limits import check_cpu_budget
from emulators.teaching.grading.outcome import NotPassed
from emulators.teaching.grading.series.coverage import Coverage
from emulators.teaching.grading.series.long_runs import LOWER_LIMITS_NOTE, LongRuns

_MAX_FLOODS = 3
"""A batch ends after this many runs have flooded the network up to their limit."""
_MAX_FAILED_WORK = 5_000
"""A batch ends once its failed runs have cost this much, although a later one might be shorter."""

_PerformRun = Callable[[RunConfig], GradedRun]


def run_batch(
    configs: Sequence[RunConfig], perform_run: _PerformRun, coverage: Coverage
) -> Iterator[GradedRun]:
    """Perform, count and yield the runs. Stop early if they hang, flood or fail at length.

    If together they use too much CPU time, the last run gets a violation that says so.
    """
    start_time = program_time()
    flood_count = 0
    failed_work = 0
    for run_count, config in enumerate(configs, start=1):
        run = perform_run(config)
        coverage.add(run)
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


class EconomicalRunner:
    """Performs the runs of a series, with lower limits once the earlier ones have wasted much work.

    `LongRuns` says when the limits are lowered, and how far.
    """

    def __init__(self, perform_run: _PerformRun, coverage: Coverage, run_count: int) -> None:
        self._perform_run = perform_run
        self._coverage = coverage
        self._long_runs = LongRuns(run_count)

    def run(self, config: RunConfig) -> GradedRun:
        """Perform a run with lower limits if they are due, and in full if that is inconclusive."""
        run = None
        if self._long_runs.should_lower_limits:
            run = self._try_lower_limits(config)
        if run is None:
            run = self._perform_run(config)
        elif run.stopped_by:
            return run  # It was cut off, so it does not show how much work a whole run takes.
        self._long_runs.add_run(config, run.stopped_by, run.statistics.sent, run.statistics.time)
        return run

    def _try_lower_limits(self, config: RunConfig) -> GradedRun | None:
        """Perform a run with lower limits. Return it, or None if the full run is needed.

        A hang is trusted. So is a pass, if earlier runs have covered each check that it left open.
        """
        short_config = self._long_runs.lower_limits(config)
        if short_config.limits == config.limits:
            return None
        try:
            run = self._perform_run(short_config)
        except NotPassed, CannotTell, PropertyMistake:
            # The lower limits may be the cause, for example by cutting a scripted scenario short.
            return None
        if run.hangs:
            return run
        leaves_checks_uncovered = not self._coverage.judged.issuperset(run.unjudged)
        if run.violations or leaves_checks_uncovered:
            self._long_runs.require_full_limits(config)
            return None

        # Tell the student if it was a lowered limit that ended the run. `stopped_by` is the name of
        # a field of `Limits`, or is empty.
        reached_limit = getattr(short_config.limits, run.stopped_by, None)
        if reached_limit != getattr(config.limits, run.stopped_by, None):
            self._coverage.note(LOWER_LIMITS_NOTE)
        return run
