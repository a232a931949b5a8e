"""The part of a search that runs in a worker process.

A worker on another machine has copies of the exercise files, under other paths. A series is
translated to those paths before it runs, and its result is translated back.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

from emulators.execution.workers.worker import current_worker
from emulators.search.stress.series import Series, SeriesResult
from emulators.search.stress.series_runner import SeriesRunner

_runner: SeriesRunner | None = None
"""The runner of this worker. A worker serves only one search, so its calibration can be reused."""


def run_series_in_worker(series: Series) -> SeriesResult:
    """Perform a series in a worker. A checkpoint before each run lets the pool stop it."""
    global _runner
    worker = current_worker()

    paths = worker.paths
    paths.prepare_lecture_data(series.models[0].config)
    models = [replace(model, config=paths.localize_config(model.config)) for model in series.models]
    has_copied_files = bool(paths.bundle.files)
    local_series = series._replace(models=models) if has_copied_files else series

    if _runner is None:
        _runner = SeriesRunner(local_series.models)
    result = _runner.run_series(local_series, worker.checkpoint)

    original_name = paths.original_check_name
    tally = result.tally
    tally.judged = Counter({original_name(name): runs for name, runs in tally.judged.items()})
    tally.unjudged = {original_name(name): reason for name, reason in tally.unjudged.items()}
    tally.undecided = {original_name(name) for name in tally.undecided}
    failure = result.failure
    if failure is not None:
        model = series.models[local_series.models.index(failure.model)]
        config = replace(
            failure.config, exercises=model.config.exercises, checks=model.config.checks
        )
        signature = tuple(original_name(part) for part in failure.signature)
        failure = failure._replace(model=model, config=config, signature=signature)
    return SeriesResult(tally, failure)
