"""Main loop of an experiment: runs every point with every seed, and collects the samples."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from emulators.execution.processes.child_process import available_cores
from emulators.execution.workers.cluster import ClusterPool
from emulators.execution.workers.local import LocalPool
from emulators.execution.workers.pool import ClusterErrorText, InlinePool, Pool
from emulators.search.experiments.jobs import CompletedSample, SampleJob, collect_samples
from emulators.search.experiments.journal import ExperimentJournal
from emulators.search.experiments.measures import BUILTIN_MEASURES, MESSAGES_BY_CLASS
from emulators.search.experiments.plan import (
    DEVICES,
    ExperimentPlan,
    distinct,
    first_point_per_program,
)
from emulators.search.experiments.results import ExperimentResults, PointResults
from emulators.search.experiments.sampler import Sample
from emulators.support.base.usage_error import UsageError, format_suggestion
from emulators.support.bootstrap.progress import Progress


class ExecutionOptions(NamedTuple):
    """Where and how the runs of an experiment are performed.

    - `processes`: The number of local worker processes. The default is one per core.
    - `cluster`: The cluster to use instead of local processes, if any.
    - `in_process`: Whether to perform all runs in this process, without a journal.
    - `start_over`: Whether to discard the runs of an earlier, interrupted attempt.
    """

    processes: int | None = None
    cluster: str = ""
    in_process: bool = False
    start_over: bool = False


def run_experiment(plan: ExperimentPlan, means: ExecutionOptions) -> ExperimentResults:
    """Perform all runs of a plan. After Ctrl-C, return only the rows that are finished.

    `means` says where the runs are performed. Raises `UsageError` for a measure that no program
    has.
    """
    journal = None if means.in_process else ExperimentJournal(plan)
    collector = _SampleCollector(plan, journal)
    try:
        with contextlib.suppress(KeyboardInterrupt):
            if journal is not None:
                collector.resume(journal.begin(means.start_over))
            with _create_pool(plan, means) as pool:
                collector.run(pool)
    finally:
        rows = collector.finished_rows()
        if journal is not None:
            journal.end(is_needed=len(rows) < len(plan.points))
    return ExperimentResults(plan, rows, is_resumable=journal is not None and journal.is_saved)


def _create_pool(plan: ExperimentPlan, options: ExecutionOptions) -> Pool:
    """Create the worker pool. Runs that write to the same files get a single worker."""
    if options.in_process:
        return InlinePool()
    shares_files = any(
        point.declared.assumes.shares_files for point in plan.points if point.declared.assumes
    )
    if options.cluster:
        max_workers = 1 if shares_files else None
        error_text = ClusterErrorText(
            "measure", "docs/how-to/real-networks.md", "the same command resumes"
        )
        return ClusterPool(
            options.cluster, error_text, config_of=lambda job: job.config, most=max_workers
        )
    if shares_files:
        return LocalPool(1)
    return LocalPool(min(options.processes or available_cores(), plan.run_count))


class _SampleCollector:
    """Performs the runs of a plan that are still missing, and holds their samples."""

    def __init__(self, plan: ExperimentPlan, journal: ExperimentJournal | None) -> None:
        self._plan = plan
        self._journal = journal
        self._samples: list[dict[int, Sample]] = [{} for _ in plan.points]  # by point, then seed
        self._progress = Progress("Measuring", plan.run_count, "runs")

    def resume(self, finished: Iterable[CompletedSample]) -> None:
        """Adopt the runs of an interrupted attempt, so that they are not repeated."""
        for index, seed, sample in finished:
            if 0 <= index < len(self._samples) and seed in self._plan.seeds:
                self._samples[index][seed] = sample
        count = sum(len(samples) for samples in self._samples)
        if count:
            total = self._plan.run_count
            print(
                f"Resuming after {count:,} of {total:,} runs; --again starts over", file=sys.stderr
            )
            self._progress.total = total - count

    def run(self, pool: Pool) -> None:
        """Perform all missing runs.

        If some measure is not built in, a few runs go first, so that a misspelled name fails early.
        """
        builtin_names = {*BUILTIN_MEASURES, MESSAGES_BY_CLASS}
        with self._progress:
            if not builtin_names.issuperset(self._plan.measures):
                self._check_measures_exist(pool)
            self._collect(pool, range(len(self._samples)), self._plan.seeds)

    def finished_rows(self) -> list[PointResults]:
        """Return a row for each point that has a sample for every seed."""
        seeds = self._plan.seeds
        # These options tell a point's command from those of the others.
        names = dict.fromkeys([*self._plan.varied_options, DEVICES, *self._plan.constants])
        rows = []
        for point, samples in zip(self._plan.points, self._samples, strict=True):
            if len(samples) == len(seeds):
                in_seed_order = {seed: samples[seed] for seed in seeds}
                options = [argument for name in names for argument in point.options.get(name, ())]
                rows.append(PointResults(point, in_seed_order, options))
        return rows

    def _check_measures_exist(self, pool: Pool) -> None:
        """Raise `UsageError` if a requested measure is unknown in all of a few trial runs."""
        samples = self._run_probes(pool)
        if any(sample.failure or sample.todos for sample in samples):
            return  # Such a run may have ended before it set the measure.
        for name in samples[0].unknown:
            if not all(name in sample.unknown for sample in samples):
                continue
            if self._journal is not None:
                self._journal.end(is_needed=False)
            available = distinct(measure for sample in samples for measure in sample.offers)
            message = f"there is no measure {name!r}; choose from {', '.join(available)}"
            without_aggregate = name.rpartition(":")[2]  # "max:term" becomes "term"
            raise UsageError(message + format_suggestion(without_aggregate, available))

    def _run_probes(self, pool: Pool) -> list[Sample]:
        """Perform a few trial runs that show which measures exist, and return their samples.

        Each program's first point is run once. If each of these runs has an unknown measure, each
        program's last point is run as well.
        """
        points = self._plan.points
        seed = self._plan.seeds[0]
        indices = list(first_point_per_program(points))
        self._collect(pool, indices, [seed])
        if all(self._samples[index][seed].unknown for index in indices):
            offsets_from_end = first_point_per_program(points[::-1])
            indices += [len(points) - 1 - offset for offset in offsets_from_end]
            self._collect(pool, indices, [seed])
        return [self._samples[index][seed] for index in indices]

    def _collect(self, pool: Pool, point_indices: Iterable[int], seeds: Sequence[int]) -> None:
        """Run these points with these seeds, except for the runs that already have a sample."""
        plan = self._plan
        jobs = (
            SampleJob(index, plan.points[index].with_seed(seed), plan.measures)
            for index in point_indices
            for seed in seeds
            if seed not in self._samples[index]
        )
        for completed in collect_samples(pool, jobs):
            index, seed, sample = completed
            self._samples[index][seed] = sample
            if self._journal is not None:
                self._journal.add(completed)
            sample.uses = []  # Only the journal needs the list of used files.
            self._progress.update()
