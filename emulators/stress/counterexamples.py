"""Finds: a failing run that is shrunk, also to fewer devices and operations, and replayed.

If a run is too long for more than a few variants, all effort goes into searching the smaller
models. Effort is counted in scheduler steps and messages, so the result is the same on every
machine. The shrunk run is repeated from its configuration alone; if it does not fail again, the
next longer one is shown.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import reduce
from pathlib import Path
from typing import Any, NamedTuple

from emulators.base.errors import DEADLOCK_PROBLEM
from emulators.base.usage_error import UsageError
from emulators.explanation.answer import Why
from emulators.kernel.scheduler import Resumable
from emulators.runs.config import RunConfig
from emulators.runs.edge_cases import without_edge_case
from emulators.runs.failure_model import FailureModel
from emulators.runs.prepared_run import prepared
from emulators.scenarios.corners import NO_MIX
from emulators.simulation.suite_time import program_time
from emulators.stand_ins.output_capture import capture_output
from emulators.stress.model import models_of, resolve_check_names
from emulators.stress.moves import cue_calls_of
from emulators.stress.series import FoundFailure, Series, StressTally
from emulators.stress.series_runner import SeriesRunner
from emulators.stress.shrink import (
    DEFAULT_SHRINK_EFFORT,
    FailingRun,
    FailurePredicate,
    Shrinker,
    checks_that_detect,
    trial_cost,
)
from emulators.stress.size import MAX_READABLE_MESSAGES, RunSize
from emulators.stress.trial import MAX_CPU_SECONDS, NO_FAILURE_PROPERTY

_SHORT = 25
"""Messages and faults of a run that is short enough: no other one is looked for."""
_MOST_OTHERS = 2
_VARIANTS = 20
"""Effort for each message of a run. With less, it all goes into the search for another one."""
_LONGEST_OTHER = 400
"""Messages after which another run that has not violated safety yet is given up."""
ShouldContinue = Callable[[], bool]
"""Is asked before each run; once it says no, the shortest run so far is taken."""


class StressCounterexample(NamedTuple):
    """A failing `run` that was replayed, and the size of the one that it was made from.

    If it `is_truncated`, it is the beginning of a run in which something is missing in the end.
    """

    run: FailingRun
    original_size: RunSize
    is_truncated: bool = False

    @property
    def shrink_summary(self) -> str:
        """``; made shorter from … to …``, or nothing if it was not."""
        is_shorter = self.run.size.is_smaller_than(self.original_size)
        return f"; shrunk from {self.original_size} to {self.run.size}" if is_shorter else ""

    @property
    def checks(self) -> tuple[str, ...]:
        """What a replay is to be judged by."""
        return checks_that_detect(self.run.config.checks, self.run.defect)

    def explain_failure(self) -> Why:
        """Repeat the run, and return the chain from its flaw back to the program."""
        from emulators.explanation.queries import explain

        flaw = self.run.defect
        is_deadlock = flaw.signature == (NO_FAILURE_PROPERTY, DEADLOCK_PROBLEM)
        violation = replace(flaw.violation, property="deadlock") if is_deadlock else flaw.violation
        return explain(replace(self.run.config, checks=self.checks), violation)


def shrink_failure(
    found: FoundFailure,
    attacker: SeriesRunner,
    effort: int = DEFAULT_SHRINK_EFFORT,
    go_on: ShouldContinue = lambda: True,
) -> StressCounterexample | None:
    """Return a short run that fails as a found one does; None if that does not fail again.

    Other runs that fail in the same way are looked for, in the models that come before its own.
    """
    first = Shrinker(found.model, attacker.program).reproduce(found.config)
    return first and _shortest(first, found.model, attacker, effort, go_on, None)


def _shortest(
    first: FailingRun,
    own: FailureModel,
    attacker: SeriesRunner,
    effort: int,
    go_on: ShouldContinue,
    confirms: FailurePredicate | None,
) -> StressCounterexample:
    """Return the shortest run that is found to fail as the `first` one does in its `own` model."""
    shrinker = Shrinker(own, attacker.program, effort, go_on, confirms)
    if first.defect.is_costly:
        return StressCounterexample(first, first.size)
    is_too_long = first.defect.is_safety and _VARIANTS * first.size.messages > effort
    runs = [first if is_too_long else shrinker.shrink(first)]
    effort *= 2 if is_too_long else 1
    smaller = [model for model in attacker.models if _is_smaller(model, own)]
    looks = (smaller[: (len(smaller) + 2) // 3], smaller or [own])
    for number, models in enumerate(looks):
        is_small = runs[-1].size.total <= _SHORT
        if models and not (is_small and (not smaller or len(runs) > 1)):
            runs += _others(first, models, attacker, number, effort, go_on, confirms)
            runs.sort(key=_difficulty, reverse=True)
    replays = (run if run is first else _replayed(run, shrinker) for run in reversed(runs))
    return StressCounterexample(next(filter(None, replays), first), first.size)


def _difficulty(run: FailingRun) -> tuple[int, ...]:
    return run.size.messages > MAX_READABLE_MESSAGES, run.size.weight, run.size.devices


def _is_smaller(model: FailureModel, other: FailureModel) -> bool:
    return model.rank < other.rank and model.config.type == other.config.type


def _others(
    first: FailingRun,
    models: Sequence[FailureModel],
    attacker: SeriesRunner,
    seed: int,
    effort: int,
    go_on: ShouldContinue,
    confirms: FailurePredicate | None,
) -> Iterator[FailingRun]:
    """Return the shortest of the runs that fail as the first one does, after shrinking."""
    finds: list[tuple[int, FailureModel, RunConfig]] = []
    left = effort // 2
    if first.defect.is_safety:
        models = [_brief(model) for model in models]
    for _, model, trial, flaw in attacker.iter_trials(
        Series(models, -1 - seed, 0, 150), StressTally(), go_on
    ):
        is_alike = flaw is not None and flaw.signature == first.defect.signature
        if flaw is not None and is_alike and flaw.is_safety >= first.defect.is_safety:
            finds.append((trial.emulator.sent, model, trial.config))
        left -= trial_cost(trial)
        if left < 0 or len(finds) > 5 * _MOST_OTHERS:
            break
    for _, model, config in sorted(finds, key=lambda find: find[0])[:_MOST_OTHERS]:
        shrinker = Shrinker(model, attacker.program, effort // 3, go_on, confirms)
        if (
            failing := shrinker.reproduce(config)
        ) and failing.defect.signature == first.defect.signature:
            yield shrinker.shrink(failing)


def _brief(model: FailureModel) -> FailureModel:
    most = min(_LONGEST_OTHER, model.config.limits.messages or _LONGEST_OTHER)
    return replace(model, config=replace(model.config, max_messages=most))


def _replayed(run: FailingRun, shrinker: Shrinker) -> FailingRun | None:
    """Return a run as its configuration repeats it, if it fails in the same way again."""
    again = shrinker.reproduce(
        replace(run.config, checks=checks_that_detect(run.config.checks, run.defect))
    )
    if again is None or again.defect.signature != run.defect.signature:
        return None
    return again._replace(config=replace(again.config, checks=run.config.checks))


def shrink_run(
    config: RunConfig,
    effort: int = DEFAULT_SHRINK_EFFORT,
    go_on: ShouldContinue = lambda: True,
    *,
    confirms: FailurePredicate | None = None,
    **bounds: object,
) -> StressCounterexample | None:
    """Return a short run that fails as that of a configuration does; None if it does not fail.

    `bounds` are as for `models_of`. The short run has no kind of fault that the long one has not
    had, but for delays that the algorithm is to survive. Raises `UsageError`.
    """
    config = replace(config, checks=resolve_check_names(config))
    if config.attack is not None and not config.attack.stays_open:  # it may end at a repetition
        config = replace(config, attack=config.attack._replace(end=None), finding=None)
    model = model_of_run(config, **bounds)
    first = Shrinker(model, {}, effort).reproduce(config)
    if first is None:
        return None
    faults = model.faults & {"delay", *first.size.faults}
    models = [replace(model, faults=faults, rank=(config.devices, 1 << 30))]
    constants = (
        config.declared_algorithm.assumes.constants if config.declared_algorithm.assumes else {}
    )
    plain = reduce(without_edge_case, config.mix, _undecided(config))
    # The constants of a run with cues only keep its clients quiet.
    is_cued = first.defect.is_safety and bool(cue_calls_of(config.attack))
    if (is_cued or plain.settings.keys() <= constants.keys()) and not config.has_own_clocks:
        options: dict[str, Any] = {**bounds, "types": [model.config.type], "faults": faults}
        try:
            others = models_of(replace(plain, settings={}), **options)
        except UsageError:  # its scenario needs all its devices
            others = []
        models[:0] = [other for other in others if other.config.devices <= config.devices]
    return _shortest(first, models[-1], SeriesRunner(models), effort, go_on, confirms)


def model_of_run(config: RunConfig, **bounds: object) -> FailureModel:
    """Return the model with the network, devices and constants of a run. Raises `UsageError`."""
    in_rounds = config.type == "sync" or (config.type == "stepping" and config.synchronous)
    own = {"types": ["sync" if in_rounds else "async"], "devices": [config.devices]}
    options: dict[str, Any] = {**bounds, **own, "constants": {}}
    (model,) = models_of(_undecided(config), **options)
    return model


def _undecided(config: RunConfig) -> RunConfig:
    """Return a configuration without what makes it one particular run; it draws no new mix."""
    config = replace(config, attack=None, decisions=(), actions=(), steps=None, plan=None)
    return replace(config, real_run=None, mix=config.mix or (NO_MIX,))


def record_to_file(config: RunConfig, path: Path) -> None:
    """Write a run to a file; of one that takes too long, the beginning. Raises `UsageError`."""
    with capture_output(), prepared(config, quiet=True, record=path) as run:
        scheduler = run.emulator.scheduler
        end = program_time() + 2 * MAX_CPU_SECONDS

        def stop_in_time(item: Resumable | None) -> None:
            if program_time() > end:
                scheduler.stop("interrupted")

        scheduler.after_step.append(stop_in_time)
        run.run_and_record()
