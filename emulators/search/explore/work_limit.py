"""`WorkLimit`: bounds the cost of a search from a situation, in proportion to its limit on states.

There, a single state can be very expensive. Each branch of a device may need another run up to the
situation, and a device that polls has a branch for every order of its inbox and every value of its
counters. The work is counted rather than timed, so the verdict is the same on every machine.
"""

from __future__ import annotations

from math import inf

from emulators.search.explore.transition import SearchStopped

# What things cost, roughly in proportion to the time that they take.
LOOKUP_COST = 1
"""A transition is taken from a table."""
STEP_COST = 20
"""A device executes a step."""
REPLAY_COST = 500
"""The run that leads to the situation is repeated."""

_WORK_PER_STATE = 4 * STEP_COST
_MIN_WORK = 40 * REPLAY_COST
"""Is granted in addition, because the first states of a search find nothing in the tables."""


class WorkLimit:
    """Counts the work of a search that may visit `states` states. None means no limit."""

    def __init__(self, states: int | None = None) -> None:
        self._work_left = inf if states is None else _MIN_WORK + _WORK_PER_STATE * states
        self.is_enforced = False
        """Whether the search is running. Shrinking its counterexample may exceed the limit."""

    def spend(self, cost: int) -> None:
        """Count work that is about to be done.

        Raises `SearchStopped` if the work exceeds the limit while the limit `is_enforced`.
        """
        self._work_left -= cost
        if self._work_left < 0 and self.is_enforced:
            raise SearchStopped("work")
