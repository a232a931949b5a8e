"""A series of runs as the job of a worker pool."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

from emulators.stress.series import Series, SeriesResult
from emulators.stress.series_runner import SeriesRunner
from emulators.workers.file_bundle import BundlePaths
from emulators.workers.worker import current_worker

_attacker: SeriesRunner | None = None
"""That of this worker, which serves one search."""


def run_series_in_worker(series: Series) -> SeriesResult:
    """Do a series in a worker, with a checkpoint before each run."""
    global _attacker
    worker = current_worker()
    own = _with_copies(series, worker.paths)
    _attacker = _attacker or SeriesRunner(own.models)
    return _as_asked(_attacker.run_series(own, worker.checkpoint), own, series, worker.paths)


def _with_copies(series: Series, here: BundlePaths) -> Series:
    """Return a series that uses the copies of the files; the data of its lecture is made."""
    here.prepare_lecture_data(series.models[0].config)
    models = [replace(model, config=here.localize_config(model.config)) for model in series.models]
    return series._replace(models=models) if here.bundle.files else series


def _as_asked(report: SeriesResult, done: Series, asked: Series, here: BundlePaths) -> SeriesResult:
    """Return the report of a series that was `done` as that of the one that was `asked` for."""
    _, tally, found = report
    judged = Counter({here.original_check_name(name): runs for name, runs in tally.judged.items()})
    unjudged = {here.original_check_name(name): why for name, why in tally.unjudged.items()}
    if found is not None:
        model = asked.models[done.models.index(found.model)]
        exercises, checks = model.config.exercises, model.config.checks
        found = found._replace(
            model=model,
            config=replace(found.config, exercises=exercises, checks=checks),
            signature=tuple(map(here.original_check_name, found.signature)),
        )
    return report._replace(tally=replace(tally, judged=judged, unjudged=unjudged), failure=found)
