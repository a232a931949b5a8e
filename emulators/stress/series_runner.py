"""Performs the runs of a series, each with the adversary that its seed selects."""

from __future__ import annotations

import gc
from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from random import Random

from emulators.runs.failure_model import FailureModel
from emulators.runs.many_runs import optimized_for_many_runs
from emulators.scenarios.attack import AttackStep
from emulators.simulation.timing.own_clocks import StepTiming
from emulators.stand_ins.loader import ProgramCode
from emulators.stress.calibration import Calibration, calibrate
from emulators.stress.fault_throttle import FaultThrottle, ThrottleLevel
from emulators.stress.list_comparisons import ListComparisons
from emulators.stress.long_outage import create_timed_adversary
from emulators.stress.run_features import uses_random_walk
from emulators.stress.series import (
    RUNS_BEFORE_RESUMING,
    FoundFailure,
    Series,
    SeriesResult,
    StressTally,
)
from emulators.stress.step_adversary import StepAdversary
from emulators.stress.step_adversary_variants import (
    ExtraStepFaults,
    RandomWalkAdversary,
    ThrottledStepAdversary,
)
from emulators.stress.timed_adversary import TimedAdversary
from emulators.stress.trial import Defect, Trial

_DEEPEST = 260
"""Steps of the longest way that is kept."""
_ENOUGH_SEEN = 150
"""Episodes of a series after which most walks go on from earlier ones."""


class SeriesRunner:
    """Makes the runs of series. It keeps the program's code, and a survey for each network.

    With `full_length`, no run is cut short because it only repeats itself.
    """

    def __init__(self, models: Sequence[FailureModel], full_length: bool = False) -> None:
        self.models, self.program, self._full_length = models, ProgramCode(), full_length
        self._surveys: dict[str, Calibration] = {}

    def calibration_for(self, model: FailureModel) -> Calibration:
        """Return the survey for a model: that of a middling one with the same type of network."""
        kind = model.config.type
        if kind not in self._surveys:
            alike = [other for other in self.models if other.config.type == kind] or [model]
            self._surveys[kind] = calibrate(alike[len(alike) // 2], self.program)
        return self._surveys[kind]

    def run_series(self, series: Series, go_on: Callable[[], bool] = lambda: True) -> SeriesResult:
        """Do the runs of a series, as long as `go_on`, which is called before each."""
        tally = StressTally()
        with optimized_for_many_runs():
            for number, model, trial, flaw in self.iter_trials(series, tally, go_on):
                if flaw is not None:
                    return SeriesResult(
                        series.offset,
                        tally,
                        FoundFailure(number, model, trial.config, flaw.signature),
                    )
                if tally.todos:
                    break
                del trial
        return SeriesResult(series.offset, tally, None)

    def iter_trials(
        self, series: Series, tally: StressTally, go_on: Callable[[], bool] = lambda: True
    ) -> Iterator[tuple[int, FailureModel, Trial, Defect | None]]:
        """Do the runs of a series one by one; return each with its number, from 1 on."""
        models = series.models
        ways: dict[int, _Ways] = defaultdict(_Ways)
        easing = FaultThrottle()
        for number in range(series.offset + 1, series.offset + series.runs + 1):
            if not go_on():
                return
            luck, place = _luck_of(series, number)
            model = models[place]
            known = self.calibration_for(model)
            ease = easing.begin_run(f"{series.seed} {number}")
            adversary = None
            if is_walk := number > 1 and luck.random() < _step_adversary_probability(model, known):
                kept = ways[place] if series.offset >= RUNS_BEFORE_RESUMING else None
                model, trial = self._walk(model, luck, kept, ease, easing)
            else:
                seed = luck.getrandbits(32)
                model = model.with_drawn_mix(seed) if number > 1 else model
                adversary = create_timed_adversary(
                    model, known, seed, known.checks_liveness, number == 1, ease
                )
                if number > 1 and not self._full_length:
                    adversary.stop_when_idle()
                trial = Trial(adversary.config, self.program, None, adversary, [easing]).build()
            flaw, before = trial.run(), tally.judged.total()
            tally.add_trial(trial, adversary is not None and adversary.has_come_to_rest)
            tally.eased += bool(ease)
            if trial.emulator.properties and (known.checks_safety or not is_walk):
                easing.end_run(tally.judged.total() > before)
            yield number, model, trial, flaw
            trial.emulator.observers.clear()
            del trial, adversary  # or the last run would outlive the collection
            if not number % 8:
                gc.collect(0 if number % 128 else 2)  # what was in use then has become old

    def timed_adversaries(self, series: Series) -> Iterator[Callable[[], TimedAdversary]]:
        """Return for each run of a series what makes its adversary.

        The run is not cut off, and has no early timeout: whatever judges it may read the clock.
        """
        for number in range(series.offset + 1, series.offset + series.runs + 1):
            luck, place = _luck_of(series, number)
            model, seed = series.models[place], luck.getrandbits(32)
            known = replace(self.calibration_for(model), tolerates_early_timeouts=False)
            yield partial(create_timed_adversary, model.with_drawn_mix(seed), known, seed, True)

    storms = timed_adversaries  # its name in earlier releases

    def _walk(
        self,
        model: FailureModel,
        luck: Random,
        ways: _Ways | None,
        ease: ThrottleLevel,
        easing: FaultThrottle,
    ) -> tuple[FailureModel, Trial]:
        seed, first = (ways and ways.choose(luck)) or (luck.getrandbits(32), ())
        model = model.with_drawn_mix(seed)

        def reached(state: ListComparisons, steps: int) -> None:
            assert ways is not None
            ways.note(state, seed, walk.steps_taken, steps)

        known = self.calibration_for(model)
        extras = ExtraStepFaults() if first else ExtraStepFaults.from_seed(model, known, seed)
        is_kept = ways and not extras  # a way has only the steps of the walk itself
        make: Callable[..., StepAdversary] = (
            partial(ThrottledStepAdversary, ease) if ease else StepAdversary
        )
        if not (ease or first) and uses_random_walk(model, known, seed):
            make = RandomWalkAdversary
        walk = make(
            extras.remaining_model(model), known, seed, luck, first, reached if is_kept else None
        )
        trial = Trial(
            walk.config, self.program, observers=[walk, easing, *extras.observers]
        ).build()
        assert isinstance(trial.emulator.timing, StepTiming)
        trial.emulator.timing.steps = extras.apply_to(walk.steps(trial.emulator), trial.emulator)
        return model, trial


def _luck_of(series: Series, number: int) -> tuple[Random, int]:
    """Return the generator of a run, and the place of its model: more often an early one."""
    luck = Random(f"{series.seed} {number}")
    return luck, min(luck.randrange(len(series.models)) for _ in range(luck.choice((1, 1, 2))))


def _step_adversary_probability(model: FailureModel, known: Calibration) -> float:
    """Return how many runs are walks, which judge safety only."""
    if not model.is_asynchronous:
        return 0.0
    if "byzantine" in model.faults and model.most_liars and known.checks_liveness:
        return 0.15  # liars get further where all devices hear each other
    return 0.15 if not known.checks_safety else 0.5 if known.checks_liveness else 0.85


class _Ways:
    """Short ways to each state that walks have reached, and how common the state is."""

    def __init__(self) -> None:
        self._ways: dict[ListComparisons, list[tuple[int, int, list[AttackStep]]]] = defaultdict(
            list
        )
        self._visits: Counter[Hashable] = Counter()

    def note(self, state: ListComparisons, seed: int, steps: list[AttackStep], length: int) -> None:
        """Note that the first `length` of some steps lead to a state."""
        self._visits[state] += 1
        if length <= _DEEPEST:
            ways = sorted([*self._ways[state], (length, seed, steps)], key=lambda way: way[0])
            shortest = {way[1]: way for way in reversed(ways)}  # of each first run, for variety
            self._ways[state] = sorted(shortest.values(), key=lambda way: way[0])[:8]

    def choose(self, luck: Random) -> tuple[int, list[AttackStep]] | None:
        """Return the seed and the steps that lead to a rare state, or None to begin anew."""
        is_new = max(0.2, 1 - self._visits.total() / _ENOUGH_SEEN)
        if len(self._ways) < 2 or luck.random() < is_new:
            return None
        states = [*self._ways]
        (state,) = luck.choices(
            states, [3**state.conflict_score / self._visits[state] for state in states]
        )
        self._visits[state] += 1
        length, seed, steps = luck.choice(self._ways[state])
        return seed, steps[:length]
