"""Performs the runs of a series, and chooses a model and an adversary for each of them.

Each run has its own random number generator, seeded by the search's seed and the run's number. In
a long series, the step adversary also returns to rare states that earlier runs have reached, and
explores from there (Ecoffet and others, "First return, then explore", Nature 590, 2021).
"""

from __future__ import annotations

import gc
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from operator import attrgetter
from random import Random
from typing import NamedTuple

from emulators.engine.scenarios.attack import AttackStep
from emulators.engine.simulation.timing.own_clocks import StepTiming
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.runs.failure_model import FailureModel
from emulators.execution.runs.many_runs import optimized_for_many_runs
from emulators.search.stress.calibration import Calibration, calibrate
from emulators.search.stress.deposed_server import DeposedServerAdversary, can_depose_server
from emulators.search.stress.fault_throttle import FaultThrottle, ThrottleLevel
from emulators.search.stress.list_comparisons import ListComparisons
from emulators.search.stress.long_delay import LongDelayAdversary
from emulators.search.stress.long_outage import create_timed_adversary
from emulators.search.stress.run_features import feature_rng, uses_random_walk
from emulators.search.stress.series import (
    RUNS_BEFORE_RESUMING,
    FoundFailure,
    Series,
    SeriesResult,
    StressTally,
)
from emulators.search.stress.step_adversary import StepAdversary
from emulators.search.stress.step_adversary_variants import (
    ExtraStepFaults,
    RandomWalkAdversary,
    ThrottledStepAdversary,
)
from emulators.search.stress.timed_adversary import TimedAdversary
from emulators.search.stress.trial import Defect, Trial

_MAX_PREFIX_LENGTH = 260
"""A state that takes more steps than this to reach is not stored."""
_MAX_PREFIXES_PER_STATE = 8
_VISITS_BEFORE_RESUMING = 150
"""The share of runs that resume from a stored state grows until about this many visits."""
_MIN_FRESH_START_RATE = 0.2
_CONFLICT_WEIGHT_BASE = 3
"""Each point of its conflict score makes a state this many times as likely to be chosen."""
_LATE_DEPOSING_WEIGHT = 0.2
"""Deposing a server finds its bugs within a few attempts, so long series seldom try it."""
_RUNS_PER_MINOR_COLLECTION = 8
_RUNS_PER_FULL_COLLECTION = 128


class SeriesRunner:
    """Performs series of runs, and caches the compiled program and its calibrations between them.

    With `full_length`, no run is cut short just because it only repeats itself. Without
    `long_delays`, no run has a `LongDelayAdversary`.
    """

    def __init__(
        self, models: Sequence[FailureModel], full_length: bool = False, long_delays: bool = True
    ) -> None:
        self.models = models
        self.program = ProgramCode()
        self._full_length = full_length
        self._has_long_delays = long_delays
        self._calibrations: dict[str, Calibration] = {}

    def calibration_for(self, model: FailureModel) -> Calibration:
        """Return the calibration for a model, and measure it on first use.

        All models with the same type of network share a calibration. It is measured on the one in
        the middle of their list, which usually has a medium size.
        """
        network_type = model.config.type
        if network_type not in self._calibrations:
            similar_models = [other for other in self.models if other.config.type == network_type]
            median_model = similar_models[len(similar_models) // 2] if similar_models else model
            self._calibrations[network_type] = calibrate(median_model, self.program)
        return self._calibrations[network_type]

    def run_series(self, series: Series, go_on: Callable[[], bool] = lambda: True) -> SeriesResult:
        """Perform a series until a run fails or reaches an unfinished part of the exercise.

        `go_on` is called before each run, and can end the series by returning False.
        """
        tally = StressTally()
        with optimized_for_many_runs():
            for number, model, trial, defect in self.iter_trials(series, tally, go_on):
                if defect is not None:
                    failure = FoundFailure(number, model, trial.config, defect.signature)
                    return SeriesResult(tally, failure)
                if tally.todos:
                    break
                del trial  # so that the garbage collection between runs can free it
        return SeriesResult(tally, failure=None)

    def iter_trials(
        self, series: Series, tally: StressTally, go_on: Callable[[], bool] = lambda: True
    ) -> Iterator[tuple[int, FailureModel, Trial, Defect | None]]:
        """Perform the runs of a series one by one, and add each to `tally`.

        Yields the number of each run, its model, the finished trial, and its defect if it has one.
        `go_on` is called before each run, and can end the series by returning False.
        """
        archives: dict[int, _StateArchive] = defaultdict(_StateArchive)  # by the model's index
        throttle = FaultThrottle()
        for number in series.run_numbers:
            if not go_on():
                return
            run_seed = f"{series.seed} {number}"
            rng = Random(run_seed)
            model_index = _draw_model_index(rng, len(series.models))
            model = series.models[model_index]
            calibration = self.calibration_for(model)
            is_first = number == 1
            deposes_server = _deposes_server(model, calibration, series.seed, number)
            # Such a run is calm but for one attack, so it says nothing about the need to throttle.
            level = ThrottleLevel.NONE if deposes_server else throttle.begin_run(run_seed)

            timed_adversary = None
            must_be_timed = is_first or deposes_server
            if not must_be_timed and rng.random() < _step_adversary_probability(model, calibration):
                archive = archives[model_index] if series.offset >= RUNS_BEFORE_RESUMING else None
                model, trial = self._build_step_trial(model, rng, archive, level, throttle)
            else:
                model, timed_adversary = self._draw_timed_adversary(
                    model, rng, level, is_first, deposes_server
                )
                trial = Trial(
                    timed_adversary.config,
                    self.program,
                    adversary=timed_adversary,
                    observers=[throttle],
                    max_bytes=model.max_bytes,
                ).build()
            defect = trial.run()

            checks_before = tally.judged.total()
            is_at_rest = timed_adversary is not None and timed_adversary.has_come_to_rest
            tally.add_trial(trial, is_at_rest=is_at_rest)
            if level != ThrottleLevel.NONE:
                tally.eased += 1
            # A step adversary checks only safety. If there is none, throttling would not help.
            could_check = timed_adversary is not None or calibration.checks_safety
            if trial.emulator.properties and could_check and not deposes_server:
                throttle.end_run(is_checked=tally.judged.total() > checks_before)

            yield number, model, trial, defect
            trial.emulator.observers.clear()
            del trial, timed_adversary  # or the last run would outlive the collection
            _collect_garbage(number)

    def timed_adversaries(self, series: Series) -> Iterator[Callable[[], TimedAdversary]]:
        """Yield a function for each run of a series, which creates a timed adversary for that run.

        These adversaries never cut a run off and cause no early timeouts, because the caller's
        checks may read the clock.
        """
        for number in series.run_numbers:
            rng = Random(f"{series.seed} {number}")
            model = series.models[_draw_model_index(rng, len(series.models))]
            seed = rng.getrandbits(32)
            calibration = replace(self.calibration_for(model), tolerates_early_timeouts=False)
            model = model.with_drawn_mix(seed)
            if _deposes_server(model, calibration, series.seed, number):
                yield partial(DeposedServerAdversary, model, calibration, seed, to_the_end=True)
            else:
                yield partial(create_timed_adversary, model, calibration, seed, to_the_end=True)

    def _draw_timed_adversary(
        self,
        model: FailureModel,
        rng: Random,
        level: ThrottleLevel,
        is_first_run: bool,
        deposes_server: bool,
    ) -> tuple[FailureModel, TimedAdversary]:
        """Return the model with a random workload, and a timed adversary for it.

        The first run of a search is a plain one: no faults, no edge cases, and its full length.
        """
        calibration = self.calibration_for(model)
        seed = rng.getrandbits(32)
        if not is_first_run:
            model = model.with_drawn_mix(seed)
        to_the_end = calibration.checks_liveness
        adversary: TimedAdversary | None = None
        if deposes_server:
            adversary = DeposedServerAdversary(model, calibration, seed, to_the_end)
        elif self._has_long_delays and not is_first_run and level == ThrottleLevel.NONE:
            adversary = LongDelayAdversary.from_seed(model, calibration, seed, to_the_end)
        if adversary is None:
            adversary = create_timed_adversary(
                model, calibration, seed, to_the_end, calm=is_first_run, throttle_level=level
            )
        if not is_first_run and not self._full_length:
            adversary.stop_when_idle()
        return model, adversary

    def _build_step_trial(
        self,
        model: FailureModel,
        rng: Random,
        archive: _StateArchive | None,
        level: ThrottleLevel,
        throttle: FaultThrottle,
    ) -> tuple[FailureModel, Trial]:
        """Return the model with a random workload, and a trial that a step adversary will drive.

        With an `archive`, the run may resume from an archived state, and it archives the states
        that it reaches. `level` says how far the adversary backs off, and `throttle` observes the
        run to choose later levels.
        """
        archived_prefix = None if archive is None else archive.choose_prefix(rng)
        if archived_prefix is None:
            seed = rng.getrandbits(32)
            prefix = []
        else:
            seed = archived_prefix.seed
            prefix = archived_prefix.steps[: archived_prefix.length]
        model = model.with_drawn_mix(seed)
        calibration = self.calibration_for(model)
        if prefix:
            extra_faults = ExtraStepFaults()
        else:
            extra_faults = ExtraStepFaults.from_seed(model, calibration, seed)

        def store_state(state: ListComparisons, length: int) -> None:
            """Archive a state that the adversary, created below, reached after `length` steps."""
            assert archive is not None
            archive.add(state, _Prefix(seed, adversary.steps_taken, length))

        create_adversary: Callable[..., StepAdversary]
        if level != ThrottleLevel.NONE:
            create_adversary = partial(ThrottledStepAdversary, level)
        elif not prefix and uses_random_walk(model, calibration, seed):
            create_adversary = RandomWalkAdversary
        else:
            create_adversary = StepAdversary
        # A prefix holds only the adversary's own steps, so it could not repeat the extra faults.
        after_episode = store_state if archive is not None and extra_faults.is_empty else None
        adversary = create_adversary(
            extra_faults.remaining_model(model), calibration, seed, rng, prefix, after_episode
        )

        observers = [adversary, throttle, *extra_faults.observers]
        trial = Trial(
            adversary.config, self.program, observers=observers, max_bytes=model.max_bytes
        )
        run = trial.build().emulator
        assert isinstance(run.timing, StepTiming)
        run.timing.steps = extra_faults.apply_to(adversary.steps(run), run)
        return model, trial


def _draw_model_index(rng: Random, model_count: int) -> int:
    """Draw the index of a run's model, with a bias toward the first ones, whose runs are short."""
    # A third of the runs take the smaller of two indices.
    draw_count = rng.choice((1, 1, 2))
    return min(rng.randrange(model_count) for _ in range(draw_count))


def _deposes_server(model: FailureModel, calibration: Calibration, seed: int, number: int) -> bool:
    """Return whether run `number` of the search with this `seed` uses `DeposedServerAdversary`.

    The first run never does, because it has no faults.
    """
    if number == 1 or not can_depose_server(model, calibration):
        return False
    weight = 1 if number <= RUNS_BEFORE_RESUMING else _LATE_DEPOSING_WEIGHT
    return feature_rng("deposed server", f"{seed} {number}", weight) is not None


def _step_adversary_probability(model: FailureModel, calibration: Calibration) -> float:
    """Return the share of runs that use the step adversary, which can check only safety."""
    if not model.is_asynchronous:
        return 0.0
    if not calibration.checks_safety:
        return 0.15
    if not calibration.checks_liveness:
        return 0.85
    if "byzantine" in model.faults and model.most_liars:
        return 0.15  # Byzantine devices achieve more where all devices hear each other
    return 0.5


def _collect_garbage(run_number: int) -> None:
    """Free finished runs now and then, since automatic collection is tuned down in a series."""
    if run_number % _RUNS_PER_FULL_COLLECTION == 0:
        gc.collect()  # whatever was in use during a minor collection has left the young generation
    elif run_number % _RUNS_PER_MINOR_COLLECTION == 0:
        gc.collect(0)


class _Prefix(NamedTuple):
    """A way to reach a state: start a run with `seed`, and take the first `length` of `steps`."""

    seed: int
    steps: list[AttackStep]
    length: int


class _StateArchive:
    """The states that the step adversary has reached, with short prefixes that lead to each."""

    def __init__(self) -> None:
        self._prefixes: dict[ListComparisons, list[_Prefix]] = defaultdict(list)
        self._visits: Counter[ListComparisons] = Counter()

    def add(self, state: ListComparisons, prefix: _Prefix) -> None:
        """Count a visit to a state, and keep the prefix if it is among the shortest ones.

        A prefix is the beginning of a run that leads to the state. Later runs can resume from it.
        """
        self._visits[state] += 1
        if prefix.length > _MAX_PREFIX_LENGTH:
            return
        by_length = attrgetter("length")
        candidates = sorted([*self._prefixes[state], prefix], key=by_length)
        # For variety, each seed keeps only its shortest prefix, which overwrites the longer ones.
        shortest_by_seed = {candidate.seed: candidate for candidate in reversed(candidates)}
        distinct_prefixes = sorted(shortest_by_seed.values(), key=by_length)
        self._prefixes[state] = distinct_prefixes[:_MAX_PREFIXES_PER_STATE]

    def choose_prefix(self, rng: Random) -> _Prefix | None:
        """Choose a prefix to resume from, or return None to start from the beginning.

        A state is preferred if the devices' lists contradict each other strongly in it, and if it
        has had few visits. Choosing it counts as a visit.
        """
        progress = self._visits.total() / _VISITS_BEFORE_RESUMING
        fresh_start_rate = max(_MIN_FRESH_START_RATE, 1 - progress)
        if len(self._prefixes) < 2 or rng.random() < fresh_start_rate:
            return None
        states = list(self._prefixes)
        weights = [
            _CONFLICT_WEIGHT_BASE**state.conflict_score / self._visits[state] for state in states
        ]
        (state,) = rng.choices(states, weights)
        self._visits[state] += 1
        return rng.choice(self._prefixes[state])
