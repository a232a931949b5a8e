"""A series of runs as the job of a worker pool."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

from emulators.stress.series import Attacker, Report, Series
from emulators.workers.file_bundle import Places
from emulators.workers.worker import this_worker

_attacker: Attacker | None = None
"""That of this worker, which serves one search."""


def do_series(series: Series) -> Report:
    """Do a series in a worker, with a checkpoint before each run."""
    global _attacker
    worker = this_worker()
    own = _with_copies(series, worker.places)
    _attacker = _attacker or Attacker(own.models)
    return _as_asked(_attacker.do(own, worker.checkpoint), own, series, worker.places)


def _with_copies(series: Series, here: Places) -> Series:
    """Return a series that uses the copies of the files; the data of its lecture is made."""
    here.prepare(series.models[0].config)
    models = [replace(model, config=here.config(model.config)) for model in series.models]
    return series._replace(models=models) if here.bundle.files else series


def _as_asked(report: Report, done: Series, asked: Series, here: Places) -> Report:
    """Return the report of a series that was `done` as that of the one that was `asked` for."""
    _, tally, found = report
    judged = Counter({here.name_at_home(name): runs for name, runs in tally.judged.items()})
    unjudged = {here.name_at_home(name): why for name, why in tally.unjudged.items()}
    if found is not None:
        model = asked.models[done.models.index(found.model)]
        exercises, checks = model.config.exercises, model.config.checks
        found = found._replace(
            model=model,
            config=replace(found.config, exercises=exercises, checks=checks),
            kind=tuple(map(here.name_at_home, found.kind)),
        )
    return report._replace(tally=replace(tally, judged=judged, unjudged=unjudged), found=found)
