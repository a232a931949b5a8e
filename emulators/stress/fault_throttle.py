"""Easing off: what the adversary does when most runs of a series have nothing to judge.

It rests on the earlier runs of that series alone, so it is the same with any number of processes.
"""

from __future__ import annotations

from enum import IntEnum
from random import Random

from emulators.events.model import Observer, RawEvent

_UNCHECKED_RUNS_THRESHOLD = 2
"""By so many the usual runs with nothing to judge must outnumber the other usual ones."""
_USUAL = 0.1
"""The share of runs that stay as usual even then."""
_RELAPSE = 0.15
"""Degrees that a judged run takes back; one with nothing to judge adds a whole one."""


class ThrottleLevel(IntEnum):
    """How far the adversary eases off in a run. Each degree includes those before it."""

    NONE = 0
    CALM_END = 1
    """The devices have more time after the faults."""
    CALM_START = 2
    """They have some time before the faults, too."""
    FEW_FAULTS = 3


class FaultThrottle(Observer):
    """Observer of the runs of a series, which says how far to ease off in the next one."""

    def __init__(self) -> None:
        self._surplus, self._degree, self._ease = (
            0,
            ThrottleLevel.CALM_END + 0.5,
            ThrottleLevel.NONE,
        )
        self._is_asked = self._is_answered = False

    def on_invoke(self, event: RawEvent) -> None:
        """Note that the run has an operation."""
        self._is_asked = True

    def on_respond(self, event: RawEvent) -> None:
        """Note that an operation is answered."""
        self._is_answered = True

    def begin_run(self, name: str) -> ThrottleLevel:
        """Return the degree for the run with a name."""
        self._is_asked = self._is_answered = False
        is_usual = (
            self._surplus < _UNCHECKED_RUNS_THRESHOLD or Random(f"ease {name}").random() < _USUAL
        )
        self._ease = ThrottleLevel.NONE if is_usual else ThrottleLevel(int(self._degree))
        return self._ease

    def end_run(self, is_judged: bool) -> None:
        """Count the run. One whose clients got no answer says little, whatever else has held."""
        is_idle = not is_judged or (self._is_asked and not self._is_answered)
        if self._ease:
            degree = self._degree + (1 if is_idle else -_RELAPSE)
            self._degree = min(max(degree, ThrottleLevel.CALM_END), ThrottleLevel.FEW_FAULTS + 0.5)
        else:
            self._surplus += 1 if is_idle else -1
