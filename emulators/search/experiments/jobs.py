"""Performs the runs of an experiment as jobs in a worker pool."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import cache

from emulators.engine.simulation import watchdog
from emulators.execution.course.course_errors import describe_course_error
from emulators.execution.runs.config import RunConfig
from emulators.execution.workers.pool import InlinePool, Pool, WorkerLost
from emulators.execution.workers.worker import current_worker
from emulators.search.experiments.sampler import Sample, Sampler
from emulators.support.base.blame import FrameworkFault, framework_failure
from emulators.support.base.errors import Failure
from emulators.support.base.usage_error import UsageError

CompletedSample = tuple[int, int, Sample]
"""A finished run: the index of its point in the plan, its seed, and its sample."""


class SampleJob:
    """One run to perform: the index of its point, its configuration, and the measures to take."""

    def __init__(self, point: int, config: RunConfig, measures: Sequence[str]) -> None:
        self.point_index = point
        self.config = config
        self.measures = measures


def collect_samples(pool: Pool, jobs: Iterable[SampleJob]) -> Iterator[CompletedSample]:
    """Run jobs in a pool, and yield the point index, seed and sample of each as it finishes.

    A lost worker counts as a failed run. Raises `UsageError` for a mistake in the options or the
    course, and `FrameworkFault` for a bug in the framework.
    """
    sampler = Sampler()

    def run_inline(job: SampleJob) -> Sample | Failure:
        return sampler.sample(job.config, job.measures)

    run_job = run_inline if isinstance(pool, InlinePool) else _run_in_worker
    for job, future in pool.run_unordered(run_job, jobs):
        try:
            outcome = future.result()
        except WorkerLost as loss:
            outcome = Sample(failure=f"Failed: {loss}")
        if isinstance(outcome, Failure):
            raise FrameworkFault(outcome)
        yield job.point_index, job.config.seed or 0, outcome


def _run_in_worker(job: SampleJob) -> Sample | Failure:
    """Run a job in a worker process, and return its sample.

    A bug in the framework is returned as a `Failure`. A mistake in the options or in the course's
    code raises `UsageError`.
    """
    try:
        sample = _sample_with_worker_paths(job)
    except UsageError as error:  # Only its message is passed on to the main process.
        raise UsageError(str(error)) from None
    except KeyboardInterrupt:
        sample = Sample(failure="Failed: the program raised KeyboardInterrupt")
    except MemoryError:
        sample = Sample(failure="Failed: there is not enough memory for this run")
    except Exception as error:
        if mistake := describe_course_error(error):
            options = f"--devices {job.config.devices} --seed {job.config.seed}"
            raise UsageError(f"{mistake} (with {options})") from None
        return framework_failure(error)
    sample.uses = current_worker().used_files()
    return sample


def _sample_with_worker_paths(job: SampleJob) -> Sample:
    """Run a job with paths translated to the worker's, and translate property names back."""
    sampler = _worker_sampler()
    paths = current_worker().paths
    paths.prepare_lecture_data(job.config)
    sample = sampler.sample(paths.localize_config(job.config), job.measures)
    sample.votes = [
        vote._replace(name=paths.original_check_name(vote.name)) for vote in sample.votes
    ]
    return sample


@cache
def _worker_sampler() -> Sampler:
    """Return this worker's sampler. The first call also starts file tracking and the watchdog."""
    worker = current_worker()
    worker.watch_files()
    worker.resources.enter_context(watchdog.strict_watchdog())
    return Sampler()
