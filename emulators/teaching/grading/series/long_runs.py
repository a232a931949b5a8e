"""Lowers the limits of later runs, once floods and endless runs have wasted enough work.

A case about safety can pass although no run ends, and would then perform each run up to a limit
that is meant to be generous. A run with lower limits is trusted only if it passes. If it fails, the
caller repeats it in full, so a lower limit never costs a point.

Work is counted as in `estimate_work`, so the decisions are the same on every machine.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from math import ceil, inf

from emulators.execution.runs.config import RunConfig
from emulators.support.base.time_units import ROUND, seconds
from emulators.teaching.grading.execution.graded_run import DEVICE_ROUNDS_PER_MESSAGE, estimate_work

TOLERATED_WASTE = 5_000
"""The work that floods and endless runs may waste before any limit is lowered."""
SHARED_BUDGET = 12_000
"""From then on, the runs of the series get equal shares of this much work."""
MIN_RUN_BUDGET = 200
"""The work that each run gets, however many runs there are."""
LOWER_LIMITS_NOTE = "some runs with lower limits, after others were very long"
_LIMIT_HEADROOM = 3
"""A suite's limit on messages is assumed to be at least this many times what a run needs."""


class LongRuns:
    """Tracks the wasted work in a series with a number of `runs`, and lowers their limits."""

    def __init__(self, runs: int) -> None:
        self._run_budget = max(MIN_RUN_BUDGET, SHARED_BUDGET // runs)
        self._wasted_work = 0
        self._max_ordinary_work: Counter[str] = Counter()
        """For each type of network, the work of the longest run that was not a waste."""
        self._needs_full_limits: set[tuple[str, int]] = set()
        """The pairs of network type and number of devices for which lower limits were of no use."""

    def add_run(self, config: RunConfig, stopped_by: str, messages: int, time: int) -> None:
        """Count the work of a finished run, either as wasted or as ordinary.

        The run has sent `messages` and lasted `time` ticks. `stopped_by` names the limit that ended
        it, if any. Its work is wasted if it flooded the network, or if it reached a time limit
        although the algorithm promises to terminate.
        """
        work = estimate_work(messages, config.devices, time)
        message_limit = config.limits.messages or inf
        is_flood = bool(stopped_by) and messages * _LIMIT_HEADROOM > message_limit
        is_endless = stopped_by in ("rounds", "time") and "termination" in config.promises
        if is_flood or is_endless:
            self._wasted_work += work
        else:
            self._max_ordinary_work[config.type] = max(self._max_ordinary_work[config.type], work)

    def require_full_limits(self, config: RunConfig) -> None:
        """Stop lowering the limits of runs with this configuration's network type and size.

        Call this when such a run had to be repeated in full, since similar runs would be repeated
        too.
        """
        self._needs_full_limits.add((config.type, config.devices))

    @property
    def should_lower_limits(self) -> bool:
        """Whether so much work has been wasted that the next runs get lower limits."""
        return self._wasted_work > TOLERATED_WASTE

    def lower_limits(self, config: RunConfig) -> RunConfig:
        """Return a configuration with limits that fit its share of the budget.

        The run still gets twice the work of the longest ordinary run so far. Its time is limited
        only if the algorithm promises to terminate.
        """
        if (config.type, config.devices) in self._needs_full_limits:
            return config
        limits = config.limits
        work = max(self._run_budget, 2 * self._max_ordinary_work[config.type])
        max_messages = work
        if limits.messages:
            max_messages = min(work, ceil(limits.messages / _LIMIT_HEADROOM))
        if "termination" not in config.promises:
            return replace(config, max_messages=max_messages)

        rounds = max(1, work * DEVICE_ROUNDS_PER_MESSAGE // config.devices)
        max_rounds = limits.rounds
        if max_rounds:
            max_rounds = min(max_rounds, rounds)
        max_time = limits.time
        if max_time:
            max_time = min(max_time, seconds(rounds * ROUND))
        return replace(config, max_messages=max_messages, max_rounds=max_rounds, max_time=max_time)
