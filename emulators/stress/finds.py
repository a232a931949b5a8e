"""Finds: a failing run that is shrunk, also to fewer devices and operations, and replayed."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from emulators.base.errors import DEADLOCK
from emulators.base.usage_error import UsageError
from emulators.runs.config import RunConfig
from emulators.runs.failure_model import Model
from emulators.stress.model import models_of, named_checks
from emulators.stress.series import Attacker, Found, Series, Tally
from emulators.stress.shrink import EFFORT, FailingRun, Shrinker, only
from emulators.stress.size import Size
from emulators.stress.trial import NO_FAILURE
from emulators.why.answer import Why

_READABLE = 25
"""Messages and faults of a run that is short enough: no other one is looked for."""
_MOST_OTHERS = 2
GoOn = Callable[[], bool]
"""Is asked before each run; once it says no, the shortest run so far is taken."""


class Find(NamedTuple):
    """A failing `run` that was replayed, and the size of the one that it was made from."""

    run: FailingRun
    before: Size

    @property
    def shortening(self) -> str:
        """``; made shorter from … to …``, or nothing if it was not."""
        is_shorter = self.run.size.is_below(self.before)
        return f"; made shorter from {self.before} to {self.run.size}" if is_shorter else ""

    @property
    def checks(self) -> tuple[str, ...]:
        """What a replay is to be judged by."""
        return only(self.run.config.checks, self.run.flaw)

    def trace(self) -> Why:
        """Repeat the run, and return the chain from its flaw back to the program."""
        from emulators.why.questions import explain

        flaw = self.run.flaw
        is_deadlock = flaw.kind == (NO_FAILURE, DEADLOCK)
        violation = replace(flaw.violation, property="deadlock") if is_deadlock else flaw.violation
        return explain(replace(self.run.config, checks=self.checks), violation)


def shrink_find(
    found: Found, attacker: Attacker, effort: int = EFFORT, go_on: GoOn = lambda: True
) -> Find | None:
    """Return a short run that fails as a found one does; None if that does not fail again.

    Other runs that fail in the same way are looked for, in the models that come before its own.
    """
    shrinker = Shrinker(found.model, attacker.program, effort, go_on)
    first = shrinker.measured(found.config)
    if first is None:
        return None
    if first.flaw.is_costly:
        return Find(first, first.size)
    runs = [shrinker.shrunk(first)]
    smaller = [model for model in attacker.models if _is_smaller(model, found.model)]
    looks = (smaller[: (len(smaller) + 2) // 3], smaller or [found.model])
    for number, models in enumerate(looks):
        is_small = runs[-1].size.total <= _READABLE
        if models and not (is_small and (not smaller or len(runs) > 1)):
            runs += _others(first, models, attacker, number, effort, go_on)
            runs.sort(key=lambda run: (run.size.weight, run.size.devices), reverse=True)
    replays = (_replayed(run, shrinker) for run in (*reversed(runs), first))
    return next((Find(run, first.size) for run in replays if run is not None), None)


def _is_smaller(model: Model, other: Model) -> bool:
    return model.rank < other.rank and model.config.type == other.config.type


def _others(
    first: FailingRun,
    models: Sequence[Model],
    attacker: Attacker,
    seed: int,
    effort: int,
    go_on: GoOn,
) -> Iterator[FailingRun]:
    """Return the shortest of the runs that fail as the first one does, after shrinking."""
    finds: list[tuple[int, Model, RunConfig]] = []
    left = effort // 2
    for _, model, trial, flaw in attacker.runs(Series(models, -1 - seed, 0, 150), Tally(), go_on):
        if flaw is not None and flaw.kind == first.flaw.kind:
            finds.append((trial.emulator.sent, model, trial.config))
        left -= 40 + trial.scheduler.steps
        if left < 0 or len(finds) > 5 * _MOST_OTHERS:
            break
    for _, model, config in sorted(finds, key=lambda find: find[0])[:_MOST_OTHERS]:
        shrinker = Shrinker(model, attacker.program, effort // 3, go_on)
        if (failing := shrinker.measured(config)) and failing.flaw.kind == first.flaw.kind:
            yield shrinker.shrunk(failing)


def _replayed(run: FailingRun, shrinker: Shrinker) -> FailingRun | None:
    """Return a run as its configuration repeats it, if it fails in the same way again."""
    again = shrinker.measured(replace(run.config, checks=only(run.config.checks, run.flaw)))
    if again is None or again.flaw.kind != run.flaw.kind:
        return None
    return again._replace(config=replace(again.config, checks=run.config.checks))


def shrink_run(
    config: RunConfig, effort: int = EFFORT, go_on: GoOn = lambda: True, **bounds: object
) -> Find | None:
    """Return a short run that fails as that of a configuration does; None if it does not fail.

    `bounds` are as for `models_of`. The short run has no kind of fault that the long one has not
    had, but for delays that the algorithm is to survive. Raises `UsageError`.
    """
    config = replace(config, checks=named_checks(config))
    in_rounds = config.type == "sync" or (config.type == "stepping" and config.synchronous)
    plain = replace(
        config, attack=None, decisions=(), actions=(), steps=None, plan=None, real_run=None
    )
    options: dict = {**bounds, "types": ["sync" if in_rounds else "async"]}  # type: ignore[type-arg]
    (model,) = models_of(plain, **{**options, "devices": [config.devices], "constants": {}})
    first = Shrinker(model, {}, effort).measured(config)
    if first is None:
        return None
    faults = model.faults & {"delay", *first.size.faults}
    models = [replace(model, faults=faults, rank=(config.devices, 1 << 30))]
    constants = config.declared.assumes.constants if config.declared.assumes else {}
    if config.settings.keys() <= constants.keys() and not config.has_own_clocks:
        try:
            others = models_of(replace(plain, settings={}), **{**options, "faults": faults})
        except UsageError:  # its scenario needs all its devices
            others = []
        models[:0] = [other for other in others if other.config.devices <= config.devices]
    return shrink_find(
        Found(0, models[-1], config, first.flaw.kind), Attacker(models), effort, go_on
    )
