"""Main loop of an experiment: runs every point with every seed, and collects the samples."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from emulators.base.usage_error import UsageError, closest_match
from emulators.bootstrap.progress import Progress
from emulators.experiments.jobs import SampleJob, collect_samples
from emulators.experiments.journal import ExperimentJournal
from emulators.experiments.measures import BUILTIN_MEASURES, MESSAGES_BY_CLASS
from emulators.experiments.plan import DEVICES, ExperimentPlan, SweepPoint, first_point_per_program
from emulators.experiments.results import ExperimentResults, PointResults
from emulators.experiments.sampler import Sample
from emulators.processes.child_process import available_cores
from emulators.workers.cluster import ClusterPool
from emulators.workers.local import LocalPool
from emulators.workers.pool import ClusterErrorText, InlinePool, Pool

_PURPOSE = ClusterErrorText("measure", "docs/how-to/cluster.md", "the same command resumes")


class ExecutionOptions(NamedTuple):
    """What an experiment works with: so many `processes`, or a `cluster`, or only this process.

    By default it has a process for each core. With `start_over` it forgets runs that were interrupted.
    """

    processes: int | None = None
    cluster: str = ""
    in_process: bool = False
    start_over: bool = False


def run_experiment(plan: ExperimentPlan, means: ExecutionOptions) -> ExperimentResults:
    """Do all runs of a plan; after Ctrl-C, return the rows that are finished.

    Raises `UsageError` for a measure that no program has.
    """
    journal = None if means.in_process else ExperimentJournal(plan)
    experiment = _Experiment(plan, journal)
    try:
        with contextlib.suppress(KeyboardInterrupt):
            if journal is not None:
                experiment.resume(journal.begin(means.start_over))
            with _pool(plan, means) as pool:
                experiment.run(pool)
    finally:
        rows = experiment.rows()
        if journal is not None:
            journal.end(is_needed=len(rows) < len(plan.points))
    return ExperimentResults(plan, rows, journal is not None and journal.is_saved)


def _pool(plan: ExperimentPlan, means: ExecutionOptions) -> Pool:
    if means.in_process:
        return InlinePool()
    in_turn = any(
        point.declared.assumes.shares_files for point in plan.points if point.declared.assumes
    )
    if means.cluster:
        return ClusterPool(means.cluster, _PURPOSE, lambda job: job.config, 1 if in_turn else None)
    return LocalPool(1 if in_turn else min(means.processes or available_cores(), plan.run_count))


class _Experiment:
    """The samples of a plan so far, by the number of the point and by seed."""

    def __init__(self, plan: ExperimentPlan, journal: ExperimentJournal | None) -> None:
        self._plan, self._journal = plan, journal
        self._samples: list[dict[int, Sample]] = [{} for _ in plan.points]
        self._progress = Progress("Measuring", plan.run_count, "runs")

    def resume(self, finished: Iterable[tuple[int, int, Sample]]) -> None:
        for point, seed, sample in finished:
            if 0 <= point < len(self._samples) and seed in self._plan.seeds:
                self._samples[point][seed] = sample
        if count := sum(map(len, self._samples)):
            words = (
                f"Resuming after {count:,} of {self._plan.run_count:,} runs; --again starts over"
            )
            print(words, file=sys.stderr)
            self._progress.total = self._plan.run_count - count

    def run(self, pool: Pool) -> None:
        with self._progress:
            if any(
                name not in (*BUILTIN_MEASURES, MESSAGES_BY_CLASS) for name in self._plan.measures
            ):
                self._try_measures(pool)
            self._do(pool, range(len(self._samples)), self._plan.seeds)

    def rows(self) -> list[PointResults]:
        seeds = self._plan.seeds
        return [
            PointResults(point, {seed: samples[seed] for seed in seeds}, self._options_of(point))
            for point, samples in zip(self._plan.points, self._samples, strict=True)
            if len(samples) == len(seeds)
        ]

    def _try_measures(self, pool: Pool) -> None:
        """Raise `UsageError` for a measure that no program has in its first or its last row."""
        points, seeds = self._plan.points, self._plan.seeds[:1]
        tried = [*first_point_per_program(points)]
        self._do(pool, tried, seeds)
        if all(self._samples[point][seeds[0]].unknown for point in tried):
            tried += [len(points) - 1 - place for place in first_point_per_program(points[::-1])]
            self._do(pool, tried, seeds)
        samples = [self._samples[point][seeds[0]] for point in tried]
        for name in samples[0].unknown:
            if all(name in run.unknown and not run.failure and not run.todos for run in samples):
                if self._journal is not None:
                    self._journal.end(is_needed=False)
                offers = [*dict.fromkeys(offer for run in samples for offer in run.offers)]
                hint = closest_match(name.rpartition(":")[2], offers)
                raise UsageError(
                    f"there is no measure {name!r}; choose from {', '.join(offers)}"
                    + (f"; did you mean {hint}?" if hint else "")
                )

    def _do(self, pool: Pool, points: Iterable[int], seeds: Sequence[int]) -> None:
        for done in collect_samples(pool, self._jobs(points, seeds)):
            point, seed, sample = done
            self._samples[point][seed] = sample
            if self._journal is not None:
                self._journal.add(done)
            sample.uses = []
            self._progress.update()

    def _jobs(self, points: Iterable[int], seeds: Sequence[int]) -> Iterator[SampleJob]:
        for point in points:
            for seed in seeds:
                if seed not in self._samples[point]:
                    yield SampleJob(
                        point, self._plan.points[point].with_seed(seed), self._plan.measures
                    )

    def _options_of(self, point: SweepPoint) -> list[str]:
        """Return the options that set the runs of a point apart from the others."""
        names = dict.fromkeys([*self._plan.varied_options, DEVICES, *self._plan.constants])
        return [word for name in names for word in point.options.get(name, ())]
