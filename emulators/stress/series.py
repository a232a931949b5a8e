"""Series: runs of which each may build on those before. Series are independent of each other.

So a search has the same runs, however its series are spread over processes. Within a series, walks
go on from rare states that earlier ones have reached (Ecoffet and others, "First return, then
explore", Nature 590, 2021).
"""

from __future__ import annotations

import gc
from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import count
from random import Random
from typing import NamedTuple

from emulators.check.judgement import HOLDS
from emulators.network.attack import Step
from emulators.runs.config import RunConfig
from emulators.simulation.own_clocks import StepTiming
from emulators.simulation.watchdog import OBJECTS_OF_MANY_RUNS, rare_garbage_collection
from emulators.stdlib.loader import Program
from emulators.stress.model import Model
from emulators.stress.storm import Storm
from emulators.stress.survey import Survey, survey
from emulators.stress.trial import Flaw, Trial
from emulators.stress.walk import P, Walk
from emulators.trace.events import Observer, RawEvent

_SHORTEST, _LONGEST = 16, 2048
"""Runs of a series: the first two are the shortest, and each next two are twice as long."""


class Series(NamedTuple):
    """The `runs` of a search that follow its `first` so many."""

    models: Sequence[Model]
    seed: int
    first: int
    runs: int


def all_series(models: Sequence[Model], seed: int, runs: int | None) -> Iterator[Series]:
    """Return the series of a search with so many runs, or of one without an end."""
    first = 0
    for number in count():
        length = min(_SHORTEST << 2 * min(number // 2, 20), _LONGEST)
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
class Tally(Observer):
    """What some runs have had: `events` by kind, and in how many each property was `judged`.

    `unjudged` has a reason for properties that had nothing to judge, `todos` the missing parts.
    """

    runs: int = 0
    own_clocks: int = 0
    sizes: set[int] = field(default_factory=set)
    events: Counter[str] = field(default_factory=Counter)
    judged: Counter[str] = field(default_factory=Counter)
    unjudged: dict[str, str] = field(default_factory=dict)
    todos: list[str] = field(default_factory=list)

    def _count(self, event: RawEvent) -> None:
        self.events[event[0]] += 1

    on_lose = on_duplicate = on_corrupt = on_partition = on_crash = on_restart = _count

    def note(self, trial: Trial) -> None:
        """Add a run that is over, whose events this observer has heard."""
        emulator = trial.emulator
        self.runs += 1
        self.own_clocks += emulator.timing.has_own_clocks
        self.sizes.add(len(emulator.ids))
        self.events["send"] += emulator.sent
        if emulator.attack_injector is not None:
            faults = emulator.attack_injector.attack.faults
            self.events["delay"] += sum(fault.kind == "hold" for fault in faults)
        self.todos = self.todos or emulator.todos
        for guard in emulator.properties:
            if emulator.stopped_by == "moves" and guard.judge.is_of_the_end():
                continue
            judgement = guard.judgement()
            if judgement.outcome == HOLDS:
                self.judged[guard.name] += 1
            elif judgement.violation is None:
                self.unjudged.setdefault(guard.name, judgement.detail)

    def add(self, later: Tally) -> None:
        """Add the runs of a later series."""
        self.runs += later.runs
        self.own_clocks += later.own_clocks
        self.sizes |= later.sizes
        self.events += later.events
        self.judged += later.judged
        self.unjudged = {**later.unjudged, **self.unjudged}
        self.todos = self.todos or later.todos


class Report(NamedTuple):
    """Result of a series, which ends at its first find."""

    first: int
    tally: Tally
    found: Found | None


class Attacker:
    """Makes the runs of series. It keeps the program's code, and its survey for each network type."""

    def __init__(self, models: Sequence[Model]) -> None:
        self.models, self.program = models, Program()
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
        with rare_garbage_collection(OBJECTS_OF_MANY_RUNS):
            for number, model, trial, flaw in self.runs(series, tally, go_on):
                if flaw is not None:
                    return Report(series.first, tally, Found(number, model, trial.config, flaw.kind))
                if tally.todos:
                    break
        return Report(series.first, tally, None)

    def runs(
        self, series: Series, tally: Tally, go_on: Callable[[], bool] = lambda: True
    ) -> Iterator[tuple[int, Model, Trial, Flaw | None]]:
        """Do the runs of a series one by one; return each with its number, from 1 on."""
        models, ways = series.models, defaultdict(_Ways)
        for number in range(series.first + 1, series.first + series.runs + 1):
            if not go_on():
                return
            luck = Random(f"{series.seed} {number}")
            place = min(luck.randrange(len(models)) for _ in range(luck.choice((1, 1, 2))))
            model = models[place]
            known = self.survey_of(model)
            if number > 1 and luck.random() < _share_of_walks(model, known):
                trial = self._walk(model, luck, ways[place], tally)
            else:
                seed = luck.getrandbits(32)
                storm = Storm(model, known, seed, known.judges_progress, calm=number == 1)
                trial = Trial(storm.config, self.program, None, storm, [tally]).build()
            flaw = trial.run()
            tally.note(trial)
            yield number, model, trial, flaw
            trial.emulator.observers.clear()
            if not number % 8:
                gc.collect(0)

    def _walk(self, model: Model, luck: Random, ways: _Ways, tally: Tally) -> Trial:
        seed, first = ways.choose(luck) or (luck.getrandbits(32), ())

        def reached(state: Hashable, steps: int) -> None:
            ways.note(state, seed, walk.taken, steps)

        walk = Walk(model, self.survey_of(model), seed, luck, first, reached)
        trial = Trial(walk.config, self.program, observers=[walk, tally]).build()
        assert isinstance(trial.emulator.timing, StepTiming)
        trial.emulator.timing.steps = walk.steps(trial.emulator)
        return trial


def _share_of_walks(model: Model, known: Survey) -> float:
    """Return how many runs are walks, which judge safety only."""
    if not model.is_asynchronous:
        return 0.0
    return 0.15 if not known.judges_safety else 0.5 if known.judges_progress else P.get("walks", 0.9)


class _Ways:
    """Short ways to each state that walks have reached, and how common the state is."""

    def __init__(self) -> None:
        self._ways: dict[Hashable, list[tuple[int, int, list[Step]]]] = defaultdict(list)
        self._visits: Counter[Hashable] = Counter()

    def note(self, state: Hashable, seed: int, steps: list[Step], length: int) -> None:
        """Note that the first `length` of some steps lead to a state."""
        self._visits[state] += 1
        if length <= P.get("deepest", 200):
            ways = [*self._ways[state], (length, seed, steps)]
            self._ways[state] = sorted(ways, key=lambda way: way[0])[: P.get("ways", 4)]

    def choose(self, luck: Random) -> tuple[int, list[Step]] | None:
        """Return the seed and the steps that lead to a rare state, or None to begin anew."""
        if len(self._ways) < 3 or luck.random() < max(P.get("anew", 0.3), 1 - self._visits.total() / P.get("warm", 400)):
            return None
        states = [*self._ways]
        (state,) = luck.choices(states, [P.get("base", 6) ** state.discord / self._visits[state] ** P.get("power", 1) for state in states])
        self._visits[state] += 1
        length, seed, steps = luck.choice(self._ways[state])
        return seed, steps[:length]
