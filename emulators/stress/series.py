"""Series: runs of which each may build on those before. Series are independent of each other.

So a search has the same runs, however its series are spread over processes. Within a series, walks
go on from rare states that earlier ones have reached (Ecoffet and others, "First return, then
explore", Nature 590, 2021).
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import count
from typing import NamedTuple

from emulators.properties.property_verdict import BLOCKED, HOLDS
from emulators.runs.config import RunConfig
from emulators.runs.failure_model import FailureModel
from emulators.stress.trial import Trial

_SHORT, _SHORT_ONES = 16, 12
"""Runs of a series that learns nothing, and how many of these come first."""
RUNS_BEFORE_RESUMING = _SHORT * _SHORT_ONES
_LONG = (512, 512, 1024)
"""Runs of the series after them, where walks can build on each other. The last length stays."""


class Series(NamedTuple):
    """The `runs` of a search that follow its `offset` so many."""

    models: Sequence[FailureModel]
    seed: int
    offset: int
    runs: int


def split_into_series(
    models: Sequence[FailureModel], seed: int, runs: int | None
) -> Iterator[Series]:
    """Return the series of a search with so many runs, or of one without an end."""
    first, learns = 0, any(model.is_asynchronous for model in models)
    for number in count(-_SHORT_ONES):
        length = _LONG[min(number, len(_LONG) - 1)] if learns and number >= 0 else _SHORT
        if runs is not None and first >= runs:
            return
        yield Series(models, seed, first, length if runs is None else min(length, runs - first))
        first += length


class FoundFailure(NamedTuple):
    """A run with a flaw: its number in the search, its model, and what repeats it."""

    run_number: int
    model: FailureModel
    config: RunConfig
    signature: tuple[str, ...]


@dataclass
class StressTally:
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

    def add_trial(self, trial: Trial, is_at_rest: bool = False) -> None:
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
            if is_cut_off and guard.checker.is_checked_only_at_end():
                continue
            judgement = guard.verdict()
            if judgement.outcome in (HOLDS, BLOCKED):
                self.judged[guard.name] += 1
            elif judgement.violation is None:
                self.unjudged.setdefault(guard.name, judgement.detail)

    def add(self, later: StressTally) -> None:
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


class SeriesResult(NamedTuple):
    """Result of a series, which ends at its first find."""

    offset: int
    tally: StressTally
    failure: FoundFailure | None
