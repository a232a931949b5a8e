"""Races: the adversary lets the threads of a device switch where they need not.

A thread either lets those run first that could run at this very time, or stands still for as long
as a message takes. The second happens only a few times in a run, and only where speeds have no
bound. Most races need one or two switches in the right place (Burckhardt and others, ASPLOS 2010).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from random import Random

from emulators.course.declaration import NO_LECTURE
from emulators.kernel.time_units import ticks
from emulators.runs.failure_model import FailureModel
from emulators.scenarios.attack import AttackStep
from emulators.stress.calibration import Calibration

_SHARE = 0.6
"""The share of runs in which threads switch, if a device has several."""
_MOST_SWITCHES, _MOST_STALLS = 60, 6


class RaceInjector:
    """The thread switches of one run."""

    def __init__(self, model: FailureModel, survey: Calibration, luck: Random) -> None:
        self._luck, self._longest = luck, ticks(2 * survey.latency)
        config = model.config
        is_unbounded = model.is_asynchronous or config.lecture == NO_LECTURE
        may_stall = is_unbounded and config.type == "async" and model.longest_delay is None
        self._rate = luck.choice((0.05, 0.2, 0.5))
        self._stall_rate = min(0.3, luck.choice((0, 2, 6)) / max(1, survey.switch_points))
        self._switches, self._stalls = _MOST_SWITCHES, _MOST_STALLS * may_stall

    @classmethod
    def from_seed(cls, model: FailureModel, survey: Calibration, seed: int) -> RaceInjector | None:
        """Return the switches of the run with a seed, unless it has none."""
        luck = Random(f"races {seed}")
        return cls(model, survey, luck) if luck.random() < _SHARE else None

    def choose_stall(self, device: int, has_rival: bool) -> int | None:
        """Return for how many ticks a thread stands still at a switch point, or None."""
        luck = self._luck
        if has_rival and self._switches and luck.random() < self._rate:
            self._switches -= 1
            return 0
        if self._stalls and luck.random() < self._stall_rate:
            self._stalls -= 1
            return luck.randint(1, self._longest)
        return None

    def add_switches(self, steps: Iterable[AttackStep]) -> Iterator[AttackStep]:
        """Return the steps of a walk with switches at some of the first points of each."""
        for step in steps:
            points = (point for point in range(1, 9) if self._luck.random() < self._rate)
            yield step._replace(switches=tuple((point, 0) for point in points))
