"""Divides a search into series of runs, and defines the results that a series produces.

A run may build on the earlier runs of its series, but different series are independent. A search
therefore has the same runs however its series are spread over processes.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import chain, repeat
from typing import NamedTuple

from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.trial import Trial
from emulators.support.base.outcomes import BLOCKED, HOLDS

_SHORT_LENGTH = 16
"""The number of runs in a short series, in which no run resumes from an earlier one."""
_SHORT_SERIES_COUNT = 12
"""How many short series a search begins with."""
RUNS_BEFORE_RESUMING = _SHORT_LENGTH * _SHORT_SERIES_COUNT
"""After this many runs, the step adversary may resume from states that earlier runs reached."""
_LONG_LENGTHS = (512, 512, 1024)
"""The lengths of the series from then on. The last one is used for all remaining series."""


class Series(NamedTuple):
    """A batch of consecutive runs of a search."""

    models: Sequence[FailureModel]
    seed: int
    """The seed of the whole search."""
    offset: int
    """How many runs of the search come before this series."""
    runs: int
    """How many runs this series has."""

    @property
    def run_numbers(self) -> range:
        """The numbers of its runs. The first run of a search has the number 1."""
        return range(self.offset + 1, self.offset + self.runs + 1)


def split_into_series(
    models: Sequence[FailureModel], seed: int, runs: int | None
) -> Iterator[Series]:
    """Yield the series of a search with a total of `runs` runs, or without end if that is None."""
    lengths: Iterator[int]
    if any(model.is_asynchronous for model in models):
        short_lengths = repeat(_SHORT_LENGTH, _SHORT_SERIES_COUNT)
        lengths = chain(short_lengths, _LONG_LENGTHS, repeat(_LONG_LENGTHS[-1]))
    else:  # only the step adversary benefits from long series
        lengths = repeat(_SHORT_LENGTH)

    offset = 0
    while runs is None or offset < runs:
        length = next(lengths)
        if runs is not None:
            length = min(length, runs - offset)
        yield Series(models, seed, offset, length)
        offset += length


class FoundFailure(NamedTuple):
    """A failing run as the search found it, before any shrinking."""

    run_number: int
    model: FailureModel
    config: RunConfig
    """The configuration that repeats the run."""
    signature: tuple[str, ...]
    """The signature of its `Defect`."""


class Extremes(NamedTuple):
    """How far the faults of some runs have gone: the longest `delay` and `outage` in ticks, the
    most devices `down` at a time, and the most `liars` and `losses` in one run.
    """

    delay: int = 0
    outage: int = 0
    down: int = 0
    liars: int = 0
    losses: int = 0

    @classmethod
    def of(cls, trial: Trial) -> Extremes:
        """Return the extremes of a finished run."""
        injector = trial.emulator.attack_injector
        durations = {} if injector is None else injector.longest_durations
        return cls(
            delay=durations.get("hold", 0),
            outage=max(durations.get("cut", 0), durations.get("crash", 0)),
            down=trial.size_observer.max_devices_down,
            liars=len(trial.emulator.liars),
            losses=trial.size.faults["loss"],
        )

    def combine(self, other: Extremes) -> Extremes:
        """Return the greater value of each field."""
        return Extremes(*map(max, self, other, strict=False))


@dataclass
class StressTally:
    """The totals of some runs."""

    runs: int = 0
    own_clocks: int = 0
    """The number of runs in which each device had its own clock."""
    sizes: set[int] = field(default_factory=set)
    """The numbers of devices that were tried."""
    messages: int = 0
    """The number of messages that were received."""
    faults: Counter[str] = field(default_factory=Counter)
    """The number of faults of each kind."""
    extremes: Extremes = field(default_factory=Extremes)
    """How far the faults have gone."""
    judged: Counter[str] = field(default_factory=Counter)
    """For each property, the number of runs in which it had something to check, and held."""
    unjudged: dict[str, str] = field(default_factory=dict)
    """For each property that had nothing to check in some run, the first reason for that."""
    undecided: set[str] = field(default_factory=set)
    """Those of the `unjudged` properties that failed or could not tell in some run."""
    deadlock_doubt: str | None = None
    """Why deadlock was not checked, from the first run in which it was not."""
    todos: list[str] = field(default_factory=list)
    """The unfinished parts of the exercise, from the first run that reached any."""
    corners: Counter[str] = field(default_factory=Counter)
    """For each edge case of the workload, the number of runs that had it."""
    eased: int = 0
    """The number of runs in which the adversary was throttled."""

    def add_trial(self, trial: Trial, is_at_rest: bool = False) -> None:
        """Add a finished run to the totals.

        If the adversary has cut the run off, the properties that are checked only at the end are
        not counted. The exception is a run that `is_at_rest`: its devices only repeated themselves,
        so it had in effect reached its end.
        """
        emulator = trial.emulator
        self.runs += 1
        if emulator.timing.has_own_clocks:
            self.own_clocks += 1
        self.sizes.add(len(emulator.ids))
        self.messages += trial.size.messages
        self.faults += trial.size.faults
        self.extremes = self.extremes.combine(Extremes.of(trial))
        self.corners.update(emulator.run_options.mix)
        if not self.todos:
            self.todos = emulator.todos
        self.deadlock_doubt = self.deadlock_doubt or trial.deadlock_doubt

        is_cut_off = emulator.stopped_by == "moves" and not is_at_rest
        for guard in emulator.properties:
            if is_cut_off and guard.checker.is_checked_only_at_end():
                continue
            verdict = guard.verdict()
            if verdict.outcome in (HOLDS, BLOCKED):
                self.judged[guard.name] += 1
            elif verdict.violation is None:
                self.unjudged.setdefault(guard.name, verdict.detail)
                if not verdict.had_nothing_to_check:
                    self.undecided.add(guard.name)

    def add(self, later: StressTally) -> None:
        """Add the totals of a later series. The earlier reasons and to-dos take precedence."""
        self.runs += later.runs
        self.own_clocks += later.own_clocks
        self.sizes |= later.sizes
        self.messages += later.messages
        self.faults += later.faults
        self.extremes = self.extremes.combine(later.extremes)
        self.corners += later.corners
        self.eased += later.eased
        self.judged += later.judged
        self.unjudged = {**later.unjudged, **self.unjudged}
        self.undecided |= later.undecided
        self.deadlock_doubt = self.deadlock_doubt or later.deadlock_doubt
        if not self.todos:
            self.todos = later.todos


class SeriesResult(NamedTuple):
    """The result of a series, which ends at its first `failure`."""

    tally: StressTally
    failure: FoundFailure | None
