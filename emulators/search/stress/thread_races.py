"""Provokes data races, by switching between the threads of a device where they need not switch.

At a switch point, a thread either yields to the threads that could run at this very time, or stalls
for about as long as a message takes. Stalls happen only a few times in a run, and only if the model
puts no bound on speeds. Most races need just one or two switches in the right place (Burckhardt and
others, ASPLOS 2010).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from random import Random

from emulators.engine.scenarios.attack import AttackStep
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.calibration import Calibration
from emulators.support.base.time_units import ticks

_RUNS_WITH_RACES = 0.6
"""The share of runs in which threads switch, if a device has several."""
_MAX_SWITCHES = 60
_MAX_STALLS = 6
_MAX_STALL_RATE = 0.3
_SWITCH_POINTS_PER_STEP = 8
"""With the step adversary, only the first so many switch points of a step may have a switch."""


class RaceInjector:
    """Chooses the thread switches of one run."""

    def __init__(self, model: FailureModel, calibration: Calibration, rng: Random) -> None:
        self._rng = rng
        self._longest_stall = ticks(2 * calibration.latency)
        self._switch_rate = rng.choice((0.05, 0.2, 0.5))
        expected_stalls = rng.choice((0, 2, 6))
        self._stall_rate = min(_MAX_STALL_RATE, expected_stalls / max(1, calibration.switch_points))
        self._switches_left = _MAX_SWITCHES

        # A stall makes a thread slow, so it needs a model that puts no bound on speeds.
        config = model.config
        is_unbounded = model.is_asynchronous or config.lecture == NO_LECTURE
        may_stall = is_unbounded and config.type == "async" and model.longest_delay is None
        self._stalls_left = _MAX_STALLS if may_stall else 0

    @classmethod
    def from_seed(
        cls, model: FailureModel, calibration: Calibration, seed: int
    ) -> RaceInjector | None:
        """Return the injector of the run with this seed, or None if that run has no switches."""
        rng = Random(f"races {seed}")
        return cls(model, calibration, rng) if rng.random() < _RUNS_WITH_RACES else None

    def choose_stall(self, device: int, has_rival: bool) -> int | None:
        """Decide what a thread does at a switch point of a timed run.

        `has_rival` says whether another thread of the device could run now. Returns the ticks for
        which the thread stalls, 0 if it only yields to its rivals, or None if it continues.

        `device` is part of the callback's signature, and does not affect the decision.
        """
        if has_rival and self._switches_left and self._rng.random() < self._switch_rate:
            self._switches_left -= 1
            return 0
        if self._stalls_left and self._rng.random() < self._stall_rate:
            self._stalls_left -= 1
            return self._rng.randint(1, self._longest_stall)
        return None

    def add_switches(self, steps: Iterable[AttackStep]) -> Iterator[AttackStep]:
        """Yield the steps of a step adversary, with random thread switches added.

        A switch point is a place where a thread may give way to another one. Only the first few of
        each step are candidates.
        """
        duration = 0  # the thread only yields, and does not stall
        for step in steps:
            switches = tuple(
                (point, duration)
                for point in range(1, _SWITCH_POINTS_PER_STEP + 1)
                if self._rng.random() < self._switch_rate
            )
            yield step._replace(switches=switches)
