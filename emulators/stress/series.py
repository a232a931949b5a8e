"""Series: runs of which each may build on those before. Series are independent of each other.

So a search has the same runs, however its series are spread over processes. Within a series, walks
go on from rare states that earlier ones have reached (Ecoffet and others, "First return, then
explore", Nature 590, 2021).
"""

from __future__ import annotations

import gc
from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import count
from random import Random
from typing import NamedTuple

from emulators.check.judgement import BLOCKED, HOLDS
from emulators.network.attack import Step
from emulators.runs.config import RunConfig
from emulators.runs.failure_model import Model
from emulators.runs.many_runs import many_runs
from emulators.simulation.timing.own_clocks import StepTiming
from emulators.stdlib.loader import Program
from emulators.stress.constellations import Constellation
from emulators.stress.easing import Ease, Easing
from emulators.stress.long_outage import timed_adversary
from emulators.stress.other_walks import EasedWalk, RandomWalk
from emulators.stress.survey import Survey, survey
from emulators.stress.timed_adversary import TimedAdversary
from emulators.stress.traits import is_random_walk
from emulators.stress.trial import Flaw, Trial
from emulators.stress.walk import Walk
from emulators.stress.walk_extras import WalkExtras

_SHORT, _SHORT_ONES = 16, 12
"""Runs of a series that learns nothing, and how many of these come first."""
_LONG = (512, 512, 1024)
"""Runs of the series after them, where walks can build on each other. The last length stays."""
_DEEPEST = 260
"""Steps of the longest way that is kept."""
_ENOUGH_SEEN = 150
"""Episodes of a series after which most walks go on from earlier ones."""


class Series(NamedTuple):
    """The `runs` of a search that follow its `first` so many."""

    models: Sequence[Model]
    seed: int
    first: int
    runs: int


def all_series(models: Sequence[Model], seed: int, runs: int | None) -> Iterator[Series]:
    """Return the series of a search with so many runs, or of one without an end."""
    first, learns = 0, any(model.is_asynchronous for model in models)
    for number in count(-_SHORT_ONES):
        length = _LONG[min(number, len(_LONG) - 1)] if learns and number >= 0 else _SHORT
        if runs is not None and first >= runs:
            return
        yield Series(models, seed, first, length if runs is None else min(length, runs - first))
        first += length


class Found(NamedTuple):
    """A run with a flaw: its number in the search, its model, and what repeats it."""

    number: int
    model: Model
    config: RunConfig
    kind: tuple[str, ...]


@dataclass
class Tally:
    """What some runs have had: received `messages`, and `faults` by kind.

    `judged` counts the runs in which each property has held of something.
    `corners` counts the runs that have had each corner of the workload, `eased` those in which
    the adversary has eased off.
    `unjudged` has a reason for properties that had nothing to judge, `todos` the missing parts.
    """

    runs: int = 0
    own_clocks: int = 0
    sizes: set[int] = field(default_factory=set)
    messages: int = 0
    faults: Counter[str] = field(default_factory=Counter)
    judged: Counter[str] = field(default_factory=Counter)
    unjudged: dict[str, str] = field(default_factory=dict)
    todos: list[str] = field(default_factory=list)
    corners: Counter[str] = field(default_factory=Counter)
    eased: int = 0

    def note(self, trial: Trial, is_at_rest: bool = False) -> None:
        """Add a run that is over. One that was cut off counts for its end only if it is at rest."""
        emulator = trial.emulator
        is_cut_off = emulator.stopped_by == "moves" and not is_at_rest
        self.runs += 1
        self.own_clocks += emulator.timing.has_own_clocks
        self.sizes.add(len(emulator.ids))
        self.messages += trial.size.messages
        self.faults += trial.size.faults
        self.corners.update(emulator.run_options.mix)
        self.todos = self.todos or emulator.todos
        for guard in emulator.properties:
            if is_cut_off and guard.judge.is_of_the_end():
                continue
            judgement = guard.judgement()
            if judgement.outcome in (HOLDS, BLOCKED):
                self.judged[guard.name] += 1
            elif judgement.violation is None:
                self.unjudged.setdefault(guard.name, judgement.detail)

    def add(self, later: Tally) -> None:
        """Add the runs of a later series."""
        self.runs += later.runs
        self.own_clocks += later.own_clocks
        self.sizes |= later.sizes
        self.messages += later.messages
        self.faults += later.faults
        self.corners += later.corners
        self.eased += later.eased
        self.judged += later.judged
        self.unjudged = {**later.unjudged, **self.unjudged}
        self.todos = self.todos or later.todos


class Report(NamedTuple):
    """Result of a series, which ends at its first find."""

    first: int
    tally: Tally
    found: Found | None


class Attacker:
    """Makes the runs of series. It keeps the program's code, and a survey for each network.

    With `full_length`, no run is cut short because it only repeats itself.
    """

    def __init__(self, models: Sequence[Model], full_length: bool = False) -> None:
        self.models, self.program, self._full_length = models, Program(), full_length
        self._surveys: dict[str, Survey] = {}

    def survey_of(self, model: Model) -> Survey:
        """Return the survey for a model: that of a middling one with the same type of network."""
        kind = model.config.type
        if kind not in self._surveys:
            alike = [other for other in self.models if other.config.type == kind] or [model]
            self._surveys[kind] = survey(alike[len(alike) // 2], self.program)
        return self._surveys[kind]

    def do(self, series: Series, go_on: Callable[[], bool] = lambda: True) -> Report:
        """Do the runs of a series, as long as `go_on`, which is called before each."""
        tally = Tally()
        with many_runs():
            for number, model, trial, flaw in self.runs(series, tally, go_on):
                if flaw is not None:
                    return Report(
                        series.first, tally, Found(number, model, trial.config, flaw.kind)
                    )
                if tally.todos:
                    break
                del trial
        return Report(series.first, tally, None)

    def runs(
        self, series: Series, tally: Tally, go_on: Callable[[], bool] = lambda: True
    ) -> Iterator[tuple[int, Model, Trial, Flaw | None]]:
        """Do the runs of a series one by one; return each with its number, from 1 on."""
        models = series.models
        ways: dict[int, _Ways] = defaultdict(_Ways)
        easing = Easing()
        for number in range(series.first + 1, series.first + series.runs + 1):
            if not go_on():
                return
            luck, place = _luck_of(series, number)
            model = models[place]
            known = self.survey_of(model)
            ease = easing.begin_run(f"{series.seed} {number}")
            adversary = None
            if is_walk := number > 1 and luck.random() < _share_of_walks(model, known):
                kept = ways[place] if series.first >= _SHORT * _SHORT_ONES else None
                model, trial = self._walk(model, luck, kept, ease, easing)
            else:
                seed = luck.getrandbits(32)
                model = model.mixed(seed) if number > 1 else model
                adversary = timed_adversary(
                    model, known, seed, known.judges_progress, number == 1, ease
                )
                if number > 1 and not self._full_length:
                    adversary.skip_idling()
                trial = Trial(adversary.config, self.program, None, adversary, [easing]).build()
            flaw, before = trial.run(), tally.judged.total()
            tally.note(trial, adversary is not None and adversary.has_come_to_rest)
            tally.eased += bool(ease)
            if trial.emulator.properties and (known.judges_safety or not is_walk):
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
        for number in range(series.first + 1, series.first + series.runs + 1):
            luck, place = _luck_of(series, number)
            model, seed = series.models[place], luck.getrandbits(32)
            known = replace(self.survey_of(model), bears_early_timeouts=False)
            yield partial(timed_adversary, model.mixed(seed), known, seed, True)

    storms = timed_adversaries  # its name in earlier releases

    def _walk(
        self, model: Model, luck: Random, ways: _Ways | None, ease: Ease, easing: Easing
    ) -> tuple[Model, Trial]:
        seed, first = (ways and ways.choose(luck)) or (luck.getrandbits(32), ())
        model = model.mixed(seed)

        def reached(state: Constellation, steps: int) -> None:
            assert ways is not None
            ways.note(state, seed, walk.taken, steps)

        known = self.survey_of(model)
        extras = WalkExtras() if first else WalkExtras.drawn(model, known, seed)
        is_kept = ways and not extras  # a way has only the steps of the walk itself
        make: Callable[..., Walk] = partial(EasedWalk, ease) if ease else Walk
        if not (ease or first) and is_random_walk(model, known, seed):
            make = RandomWalk
        walk = make(extras.model_of(model), known, seed, luck, first, reached if is_kept else None)
        trial = Trial(
            walk.config, self.program, observers=[walk, easing, *extras.observers]
        ).build()
        assert isinstance(trial.emulator.timing, StepTiming)
        trial.emulator.timing.steps = extras.steps(walk.steps(trial.emulator), trial.emulator)
        return model, trial


def _luck_of(series: Series, number: int) -> tuple[Random, int]:
    """Return the generator of a run, and the place of its model: more often an early one."""
    luck = Random(f"{series.seed} {number}")
    return luck, min(luck.randrange(len(series.models)) for _ in range(luck.choice((1, 1, 2))))


def _share_of_walks(model: Model, known: Survey) -> float:
    """Return how many runs are walks, which judge safety only."""
    if not model.is_asynchronous:
        return 0.0
    if "byzantine" in model.faults and model.most_liars and known.judges_progress:
        return 0.15  # liars get further where all devices hear each other
    return 0.15 if not known.judges_safety else 0.5 if known.judges_progress else 0.85


class _Ways:
    """Short ways to each state that walks have reached, and how common the state is."""

    def __init__(self) -> None:
        self._ways: dict[Constellation, list[tuple[int, int, list[Step]]]] = defaultdict(list)
        self._visits: Counter[Hashable] = Counter()

    def note(self, state: Constellation, seed: int, steps: list[Step], length: int) -> None:
        """Note that the first `length` of some steps lead to a state."""
        self._visits[state] += 1
        if length <= _DEEPEST:
            ways = sorted([*self._ways[state], (length, seed, steps)], key=lambda way: way[0])
            shortest = {way[1]: way for way in reversed(ways)}  # of each first run, for variety
            self._ways[state] = sorted(shortest.values(), key=lambda way: way[0])[:8]

    def choose(self, luck: Random) -> tuple[int, list[Step]] | None:
        """Return the seed and the steps that lead to a rare state, or None to begin anew."""
        is_new = max(0.2, 1 - self._visits.total() / _ENOUGH_SEEN)
        if len(self._ways) < 2 or luck.random() < is_new:
            return None
        states = [*self._ways]
        (state,) = luck.choices(
            states, [3**state.discord / self._visits[state] for state in states]
        )
        self._visits[state] += 1
        length, seed, steps = luck.choice(self._ways[state])
        return seed, steps[:length]
