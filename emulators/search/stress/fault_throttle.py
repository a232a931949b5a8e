"""Makes the adversary back off when most runs of a series leave the properties nothing to check.

The level of a run depends only on the earlier runs of the same series, so it is the same for any
number of processes.
"""

from __future__ import annotations

from enum import IntEnum
from random import Random

from emulators.engine.events.model import Observer, RawEvent

_UNCHECKED_RUNS_THRESHOLD = 2
"""Throttling starts once the unthrottled runs have this many more unchecked than checked ones."""
_UNTHROTTLED_SHARE = 0.1
"""The share of runs that stay at full strength even then."""
_LEVEL_DECAY = 0.15
"""How far a checked run lowers the level. An unchecked run raises it by 1."""
_HALF_LEVEL = 0.5
"""Puts a fractional level in the middle of its range, so that one checked run does not lower it."""


class ThrottleLevel(IntEnum):
    """How far the adversary backs off in a run. Each level includes the ones before it."""

    NONE = 0
    CALM_END = 1
    """The devices get more time after the faults."""
    CALM_START = 2
    """They also get some time before the faults."""
    FEW_FAULTS = 3
    """There are fewer faults."""


class FaultThrottle(Observer):
    """An observer of all runs of a series, which chooses the throttle level of the next one."""

    def __init__(self) -> None:
        self._unchecked_surplus = 0
        """Among the unthrottled runs, how many more had nothing to check than had something."""
        # The level for throttled runs. It is fractional so that it can decay in small steps.
        self._fractional_level = ThrottleLevel.CALM_END + _HALF_LEVEL
        self._current_level = ThrottleLevel.NONE
        self._has_invocation = False
        self._has_response = False

    def on_invoke(self, event: RawEvent) -> None:
        """Record that a client has started an operation in this run."""
        self._has_invocation = True

    def on_respond(self, event: RawEvent) -> None:
        """Record that an operation has completed in this run."""
        self._has_response = True

    def begin_run(self, run_name: str) -> ThrottleLevel:
        """Start observing a run, and return how strongly its faults are to be throttled.

        Throttling begins once too many runs have given the properties nothing to check. Even then,
        a random share of the runs stays at full strength. `run_name` seeds that choice.
        """
        self._has_invocation = False
        self._has_response = False
        is_throttled = (
            self._unchecked_surplus >= _UNCHECKED_RUNS_THRESHOLD
            and Random(f"ease {run_name}").random() >= _UNTHROTTLED_SHARE
        )
        if is_throttled:
            self._current_level = ThrottleLevel(int(self._fractional_level))
        else:
            self._current_level = ThrottleLevel.NONE
        return self._current_level

    def end_run(self, is_checked: bool) -> None:
        """Adapt to a finished run. `is_checked` says whether a property had something to check.

        An unthrottled run counts toward whether to throttle at all. A throttled run adjusts the
        level: slightly down if it was useful, and a whole level up if it was not.
        """
        # A run in which no client got an answer says little, whatever else has held.
        is_unanswered = self._has_invocation and not self._has_response
        is_useful = is_checked and not is_unanswered
        if self._current_level == ThrottleLevel.NONE:
            self._unchecked_surplus += -1 if is_useful else 1
        elif is_useful:
            lowered = self._fractional_level - _LEVEL_DECAY
            self._fractional_level = max(lowered, ThrottleLevel.CALM_END)
        else:
            raised = self._fractional_level + 1
            self._fractional_level = min(raised, ThrottleLevel.FEW_FAULTS + _HALF_LEVEL)
