"""Turns a failing run into the smallest counterexample that can be found within a budget.

`shrink` removes parts of the run itself. But a sequence of steps does not carry over to fewer
devices or operations, so the smaller models are also searched from scratch for the same failure,
and what is found there is shrunk too. If the original run is too long to afford more than a few
variants, all effort goes into that search.

Effort is counted in scheduler steps and messages, so the result is the same on every machine.
Finally, the smallest run is repeated from its configuration alone. If it does not fail again, the
next larger one is reported.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from math import ceil
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.engine.kernel.scheduler import Resumable
from emulators.engine.scenarios.corners import NO_MIX
from emulators.engine.simulation.memory import MAX_BYTES
from emulators.engine.simulation.suite_time import program_time
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.corner_cases import without_corner_case
from emulators.execution.runs.failure_model import FailureModel
from emulators.execution.runs.fingerprint import RunFingerprint, strip_incidentals
from emulators.execution.runs.prepared_run import Result, Run, prepared
from emulators.execution.runs.verdict import is_deadlock, unfinished_parts, verdict_of
from emulators.search.stress.model import models_of, resolve_check_names
from emulators.search.stress.moves import cue_calls_of
from emulators.search.stress.series import FoundFailure, Series, StressTally
from emulators.search.stress.series_runner import SeriesRunner
from emulators.search.stress.shrink import (
    DEFAULT_SHRINK_EFFORT,
    FailingRun,
    FailurePredicate,
    Shrinker,
    checks_that_detect,
    trial_cost,
)
from emulators.search.stress.size import MAX_READABLE_MESSAGES, RunSize
from emulators.search.stress.trial import EFFORT_PROPERTY, MAX_CPU_SECONDS, NO_FAILURE_PROPERTY
from emulators.support.base.outcomes import BAD
from emulators.support.base.usage_error import UsageError
from emulators.views.explanation.answer import Why

if TYPE_CHECKING:
    from emulators.search.stress.narrative import RunNarrative

_SHORT_ENOUGH = 25
"""A run with at most this many messages and faults is not worth much further searching."""
_MIN_EFFORT_PER_MESSAGE = 20
"""With less effort than this per message, a run is not shrunk, and only other runs are sought."""
_MAX_SEARCH_RUNS = 150
_MAX_CANDIDATES = 10
"""A search for other failing runs ends once it has found more than this many."""
_CANDIDATES_TO_SHRINK = 2
_MAX_CANDIDATE_MESSAGES = 400
"""In a search for a violation of safety, a run is abandoned after this many messages."""
_LAST_RANK = 1 << 30
"""Ranks a model after all others with the same number of devices."""
ShouldContinue = Callable[[], bool]
"""Is called before each run. Once it returns False, the smallest run so far is the result."""


class StressCounterexample(NamedTuple):
    """A failing run that has been shrunk and replayed."""

    run: FailingRun
    original_size: RunSize
    """The size of the run before it was shrunk."""
    is_truncated: bool = False
    """Whether the run is only the beginning of one in which something is missing at the end."""
    notes: tuple[str, ...] = ()
    """What the run's own verdict adds: a deadlock, and faults that need not be survived."""

    @property
    def shrink_summary(self) -> str:
        """The text ``; shrunk from … to …``, or an empty string if the run is no smaller."""
        if not self.run.size.is_smaller_than(self.original_size):
            return ""
        return f"; shrunk from {self.original_size} to {self.run.size}"

    @property
    def checks(self) -> tuple[str, ...]:
        """The checks with which a replay shows the defect."""
        return checks_that_detect(self.run.config.checks, self.run.defect)

    @property
    def recorded_config(self) -> RunConfig:
        """The configuration that its recording has, and a replay follows."""
        return replace(self.run.config, checks=self.checks, records_checks=True)

    def narrate(self) -> RunNarrative | None:
        """Repeat the run and describe it, or return None if the program does something else."""
        from emulators.search.stress.narrative import (
            narrate_run,  # `grade` starts faster without it.
        )

        config = replace(self.run.config, checks=self.checks)
        narrative = narrate_run(config)
        defect = self.run.defect
        if defect.is_costly:  # Where such a run is stopped depends on the real clock.
            return narrative
        # For speed, a search takes no fingerprints, so one repetition is compared with another.
        if narrate_run(config).fingerprint != narrative.fingerprint:
            return None
        if defect.violation.property == NO_FAILURE_PROPERTY:
            has_defect = narrative.fingerprint.first_failure is not None
        else:
            has_defect = strip_incidentals(defect.violation.reason) in narrative.reasons
        return narrative if has_defect else None

    def explain_failure(self, original: RunFingerprint | None = None) -> Why:
        """Repeat the run, and return the chain of causes from its defect back to the program."""
        from emulators.views.explanation.queries import explain

        defect = self.run.defect
        violation = defect.violation
        if defect.is_deadlock:
            violation = replace(violation, property="deadlock")
        config = replace(self.run.config, checks=self.checks)
        return explain(config, violation, original=original, endless_line=defect.endless_line)


def shrink_failure(
    found: FoundFailure,
    attacker: SeriesRunner,
    effort: int = DEFAULT_SHRINK_EFFORT,
    go_on: ShouldContinue = lambda: True,
) -> StressCounterexample | None:
    """Return a small counterexample for the failure `found`, or None if it does not recur.

    `attacker` is the runner of the search. Those of its models that are smaller than the failure's
    model are searched for the same defect. `effort` is the budget, in scheduler steps. `go_on` is
    called before each run, and ends the shrinking by returning False.
    """
    model = found.model
    if found.signature == (EFFORT_PROPERTY,):  # Only its beginning is repeated and shown.
        model = _with_few_bytes(model)
    original = Shrinker(model, attacker.program).reproduce(found.config)
    if original is None:
        return None
    return _SmallestRunSearch(original, found.model, attacker, go_on).minimize(effort)


def shrink_run(
    config: RunConfig,
    effort: int = DEFAULT_SHRINK_EFFORT,
    go_on: ShouldContinue = lambda: True,
    *,
    confirms: FailurePredicate | None = None,
    **bounds: object,
) -> StressCounterexample | None:
    """Return a small counterexample for the run of a configuration, or None if it does not fail.

    `effort` is the budget, in scheduler steps. `go_on` is called before each run, and ends the
    shrinking by returning False. If `confirms` is given, a smaller run counts only if it also
    passes that test. `bounds` are passed on to `models_of`.

    The result has no kind of fault that the original run lacks, except delays if the algorithm must
    survive those. Raises `UsageError` if the program cannot be run.
    """
    config = replace(config, checks=resolve_check_names(config))
    if config.attack is not None and not config.attack.stays_open:
        # The run may have been truncated at a repetition, so let it continue to its real end.
        config = replace(config, attack=config.attack._replace(end=None), finding=None)
    model = model_of_run(config, **bounds)
    original = Shrinker(model, ProgramCode(), effort).reproduce(config)
    if original is None:
        return None
    faults = model.faults & {"delay", *original.size.faults}
    model = replace(model, faults=faults, rank=(config.devices, _LAST_RANK))
    alternatives = _alternative_models(config, model, original, bounds)
    runner = SeriesRunner([*alternatives, model])
    return _SmallestRunSearch(original, model, runner, go_on, confirms).minimize(effort)


def model_of_run(config: RunConfig, **bounds: object) -> FailureModel:
    """Return the model that has the network type, devices and constants of one run.

    `bounds` are keywords of `models_of`. Raises `UsageError` if the program cannot be run.
    """
    options: dict[str, Any] = {
        **bounds,
        "types": ["sync" if config.starts_in_rounds else "async"],
        "devices": [config.devices],
        "constants": {},
    }
    (model,) = models_of(_without_decisions(config), **options)
    return model


def _alternative_models(
    config: RunConfig, model: FailureModel, original: FailingRun, bounds: dict[str, object]
) -> list[FailureModel]:
    """Return the lecture's models in which to look for the failure of the run `config`.

    They have the faults and the network type of `model`, and at most as many devices as the run.
    There are none if the run depends on constants that the lecture does not vary, or if it already
    consists of steps in which each device has its own clock.
    """
    base_config = _without_decisions(config)
    for name in config.mix:
        base_config = without_corner_case(base_config, name)
    assumptions = config.declared_algorithm.assumes
    varied_constants = {} if assumptions is None else assumptions.constants
    has_custom_constants = any(name not in varied_constants for name in base_config.settings)
    # Cues are scripted calls of devices. The constants of such a run only keep its clients quiet.
    may_ignore_constants = original.defect.is_safety and bool(cue_calls_of(config.attack))
    needs_custom_constants = has_custom_constants and not may_ignore_constants
    if config.has_own_clocks or needs_custom_constants:
        return []

    options: dict[str, Any] = {**bounds, "types": [model.config.type], "faults": model.faults}
    try:
        models = models_of(replace(base_config, settings={}), **options)
    except UsageError:  # the run's scenario needs all its devices
        return []
    return [other for other in models if other.config.devices <= config.devices]


def _without_decisions(config: RunConfig) -> RunConfig:
    """Return the configuration without the faults and decisions of one particular run.

    The edge cases of the workload stay the same.
    """
    return replace(
        config,
        attack=None,
        decisions=(),
        actions=(),
        steps=None,
        plan=None,
        real_run=None,
        mix=config.mix or (NO_MIX,),  # with an empty mix, each run would draw a new one
    )


class _SmallestRunSearch:
    """Looks for the smallest run that fails as the `original` one does in its `model`.

    The other models to search are those of `runner`. `should_continue` and `confirms` are passed on
    to each `Shrinker`.
    """

    def __init__(
        self,
        original: FailingRun,
        model: FailureModel,
        runner: SeriesRunner,
        should_continue: ShouldContinue,
        confirms: FailurePredicate | None = None,
    ) -> None:
        self._original = original
        self._model = model
        self._runner = runner
        self._should_continue = should_continue
        self._confirms = confirms

    def minimize(self, effort: int) -> StressCounterexample:
        """Shrink the original run, search for smaller ones, and return the best that replays.

        A run whose defect is too costly to repeat is returned as it is.
        """
        original = self._original
        if original.defect.is_costly:
            return StressCounterexample(original, original.size)
        shrinker = self._create_shrinker(_with_few_bytes(self._model), effort)
        is_too_long = _MIN_EFFORT_PER_MESSAGE * original.size.messages > effort
        if original.defect.is_safety and is_too_long:
            # Too few variants would be affordable, so the effort for shrinking goes to the search.
            runs = self._with_smaller_runs(original, 2 * effort)
        else:
            runs = self._with_smaller_runs(shrinker.shrink(original), effort)

        # The easiest run comes last. The original run was just reproduced, so it needs no replay.
        for run in reversed(runs):
            if run is original:
                break
            replayed = _replay(run, shrinker)
            if replayed is not None:
                return StressCounterexample(replayed, original.size)
        return StressCounterexample(original, original.size)

    def _create_shrinker(self, model: FailureModel, effort: int) -> Shrinker:
        return Shrinker(model, self._runner.program, effort, self._should_continue, self._confirms)

    def _with_smaller_runs(self, best_so_far: FailingRun, effort: int) -> list[FailingRun]:
        """Search for other runs with the same defect, and return them with `best_so_far`.

        The result is sorted so that the run that is easiest to read comes last. There are up to two
        searches: in the smallest third of the smaller models, and then in all of them, or in the
        run's own model if none is smaller. A search is skipped if the best run is short already,
        unless smaller models exist and no search has found a run yet.
        """
        smaller_models = [
            model
            for model in self._runner.models
            if model.rank < self._model.rank and model.config.type == self._model.config.type
        ]
        smallest_third = smaller_models[: ceil(len(smaller_models) / 3)]
        runs = [best_so_far]
        # The seeds are negative so that these runs differ from those of the original search.
        models_by_seed = {-1: smallest_third, -2: smaller_models or [self._model]}
        for seed, models in models_by_seed.items():
            is_short = runs[-1].size.total <= _SHORT_ENOUGH
            may_find_smaller_model = bool(smaller_models) and len(runs) == 1
            if models and (not is_short or may_find_smaller_model):
                runs += self._search_and_shrink(models, seed, effort)
                runs.sort(key=_difficulty, reverse=True)
        return runs

    def _search_and_shrink(
        self, models: Sequence[FailureModel], seed: int, effort: int
    ) -> list[FailingRun]:
        """Search some models for the original defect, and shrink the shortest runs that have it.

        The search may spend half of `effort`, and the shrinking of each run a third.
        """
        candidates = self._search(models, seed, budget=effort // 2)
        candidates.sort(key=lambda candidate: candidate.messages)
        shrunk_runs = []
        for candidate in candidates[:_CANDIDATES_TO_SHRINK]:
            shrinker = self._create_shrinker(candidate.model, effort // 3)
            failing_run = shrinker.reproduce(candidate.config)
            if (
                failing_run is not None
                and failing_run.defect.signature == self._original.defect.signature
            ):
                shrunk_runs.append(shrinker.shrink(failing_run))
        return shrunk_runs

    def _search(self, models: Sequence[FailureModel], seed: int, budget: int) -> list[_Candidate]:
        """Search `models` briefly, and return the runs that have the original defect.

        The search ends once it has spent `budget` scheduler steps, has met a run that is too
        costly, or has enough candidates.
        """
        original = self._original.defect
        models = [_with_few_bytes(model) for model in models]
        if original.is_safety:
            models = [_with_few_messages(model) for model in models]
        series = Series(models, seed, offset=0, runs=_MAX_SEARCH_RUNS)
        trials = self._runner.iter_trials(series, StressTally(), self._should_continue)
        candidates = []
        for _, model, trial, defect in trials:
            budget -= trial_cost(trial)
            if defect is not None:
                # A violation of safety is the same bug only as another violation of safety.
                is_as_severe = defect.is_safety or not original.is_safety
                if defect.signature == original.signature and is_as_severe:
                    candidates.append(_Candidate(model, trial.config, trial.emulator.sent))
                if defect.is_costly:
                    break
            if budget < 0 or len(candidates) > _MAX_CANDIDATES:
                break
        return candidates


class _Candidate(NamedTuple):
    """A run that has the right defect and is not shrunk yet, with the `messages` it has sent."""

    model: FailureModel
    config: RunConfig
    messages: int


def _difficulty(run: FailingRun) -> tuple[int, ...]:
    """Return a sort key that is lower for runs that are easier to read."""
    is_too_long_to_step = run.size.messages > MAX_READABLE_MESSAGES
    return (is_too_long_to_step, run.size.weight, run.size.devices)


def _with_few_messages(model: FailureModel) -> FailureModel:
    limit = min(_MAX_CANDIDATE_MESSAGES, model.config.limits.messages or _MAX_CANDIDATE_MESSAGES)
    return replace(model, config=replace(model.config, max_messages=limit))


def _with_few_bytes(model: FailureModel) -> FailureModel:
    """Return a model in which growing messages end a run, since steps do not show their cost."""
    return replace(model, max_bytes=MAX_BYTES)


def _replay(run: FailingRun, shrinker: Shrinker) -> FailingRun | None:
    """Repeat a run from its configuration alone, and return the result.

    The result is None unless the repetition has the same defect. Only the checks that detect the
    defect are performed, but the returned configuration has all checks again.
    """
    all_checks = run.config.checks
    config = replace(run.config, checks=checks_that_detect(all_checks, run.defect))
    replayed = shrinker.reproduce(config)
    if replayed is None or replayed.defect.signature != run.defect.signature:
        return None
    return replayed._replace(config=replace(replayed.config, checks=all_checks))


def confirm(example: StressCounterexample) -> StressCounterexample | None:
    """Return a counterexample with notes from the verdict of its replay, or None if that passes.

    A run whose defect is its cost is not repeated once more.
    """
    if example.run.defect.is_costly:
        return example
    result = replay_quietly(example.recorded_config)
    with capture_output():
        verdict = verdict_of(result)
    if verdict.tone != BAD or unfinished_parts(result):
        return None
    notes = [verdict.excuse] if verdict.excuse else []
    defect = example.run.defect
    if is_deadlock(result) and not defect.is_deadlock and defect.violation.property != "deadlock":
        notes.insert(0, "the run ends in a deadlock")
    return example._replace(notes=tuple(notes))


def replay_quietly(config: RunConfig) -> Result:
    """Perform a run as ``--replay`` does, or only its beginning if it takes too long."""
    with _prepared_with_deadline(config) as run:
        return run.go_in_series()


def record_to_file(config: RunConfig, path: Path) -> None:
    """Perform a run and save its recording, or only the beginning if the run takes too long.

    Raises `UsageError` if the program cannot be run or the file cannot be written.
    """
    with _prepared_with_deadline(config, path) as run:
        run.run_and_record()


@contextmanager
def _prepared_with_deadline(config: RunConfig, path: Path | None = None) -> Iterator[Run]:
    with capture_output(), prepared(config, quiet=True, record=path) as run:
        scheduler = run.emulator.scheduler
        deadline = program_time() + 2 * MAX_CPU_SECONDS

        def stop_after_deadline(item: Resumable | None) -> None:
            """Stop a run that is overdue. The scheduler passes what has just run as `item`."""
            if program_time() > deadline:
                scheduler.stop("interrupted")

        scheduler.after_step.append(stop_after_deadline)
        yield run
