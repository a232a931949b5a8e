"""The runs of an experiment as jobs of a worker pool."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import cache

from emulators.base.blame import FrameworkFault, framework_failure
from emulators.base.errors import Failure
from emulators.base.usage_error import UsageError
from emulators.course.course_errors import describe_course_error
from emulators.experiments.sampler import Sample, Sampler
from emulators.runs.config import RunConfig
from emulators.simulation import watchdog
from emulators.workers.pool import InlinePool, Pool, WorkerLost
from emulators.workers.worker import current_worker

CompletedSample = tuple[int, int, Sample]
"""A finished run: the number of its point, its seed, and its sample."""


class SampleJob:
    """One run, the number of its point, and what is measured."""

    def __init__(self, point: int, config: RunConfig, measures: Sequence[str]) -> None:
        self.point_index, self.config, self.measures = point, config, measures


def collect_samples(pool: Pool, jobs: Iterable[SampleJob]) -> Iterator[CompletedSample]:
    """Return the sample of each job when it is ready. Raises `UsageError`."""
    sampler = Sampler()

    def in_this_process(job: SampleJob) -> Sample | Failure:
        return sampler.sample(job.config, job.measures)

    function = in_this_process if isinstance(pool, InlinePool) else _in_worker
    for job, future in pool.run_unordered(function, jobs):
        try:
            outcome = future.result()
        except WorkerLost as loss:
            outcome = Sample(failure=f"Failed: {loss}")
        if isinstance(outcome, Failure):
            raise FrameworkFault(outcome)
        yield job.point_index, job.config.seed or 0, outcome


def _in_worker(job: SampleJob) -> Sample | Failure:
    """Return the sample of a run, or a fault of the framework. Raises `UsageError`."""
    try:
        sample = _sample(job)
    except UsageError as error:
        raise UsageError(str(error)) from None
    except KeyboardInterrupt:
        sample = Sample(failure="Failed: the program raised KeyboardInterrupt")
    except MemoryError:
        sample = Sample(failure="Failed: there is not enough memory for this run")
    except Exception as error:
        if mistake := describe_course_error(error):
            run = f"with --devices {job.config.devices} --seed {job.config.seed}"
            raise UsageError(f"{mistake} ({run})") from None
        return framework_failure(error)
    sample.uses = current_worker().used_files()
    return sample


def _sample(job: SampleJob) -> Sample:
    sampler, places = _sampler_of_worker(), current_worker().paths
    places.prepare_lecture_data(job.config)
    sample = sampler.sample(places.localize_config(job.config), job.measures)
    sample.votes = [
        vote._replace(name=places.original_check_name(vote.name)) for vote in sample.votes
    ]
    return sample


@cache
def _sampler_of_worker() -> Sampler:
    current_worker().watch_files()
    current_worker().resources.enter_context(watchdog.strict_watchdog())
    return Sampler()
