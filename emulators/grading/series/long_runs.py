"""Runs that flood or do not end: once they have cost enough, the next ones are cut short.

A case about safety passes although no run ends, and would do each of them up to a limit that is
meant to be generous. What a run that was cut short seems to do wrong proves nothing: whoever cuts
one does it again in full then. So a cut never costs a point.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from math import ceil, inf

from emulators.base.time_units import ROUND, seconds
from emulators.runs.config import RunConfig

FREE = 5_000
"""Work of such runs before the first one is cut."""
SHARED = 12_000
"""Work that the runs share from then on …"""
LEAST = 200
"""… and what each of them gets at least."""
CUT_SHORT = "some runs with lower limits, after others were very long"
_GENEROUS = 3
"""A limit of messages is at least so many times what a run is expected to need."""
_WAITS = 5
"""Rounds of a device that cost as much as a message."""


def work_of(messages: int, devices: int, time: int) -> int:
    """Return what a run of so many ticks costs, in messages. It is the same on every machine."""
    return messages + devices * (time // ROUND) // _WAITS


class LongRuns:
    """The work of floods and endless runs among so many `runs`, and the limits of the next."""

    def __init__(self, runs: int) -> None:
        self._share = max(LEAST, SHARED // runs)
        self._in_vain = 0
        self._longest: Counter[str] = Counter()
        self._needs_full_limits: set[tuple[str, int]] = set()  # by type and number of devices

    def note(self, config: RunConfig, stopped_by: str, messages: int, time: int) -> None:
        """Count a run of so many ticks. One that need not end is to reach its limit of time."""
        work = work_of(messages, config.devices, time)
        floods = bool(stopped_by) and messages * _GENEROUS > (config.limits.messages or inf)
        if floods or (stopped_by in ("rounds", "time") and "termination" in config.promises):
            self._in_vain += work
        else:
            self._longest[config.type] = max(self._longest[config.type], work)

    def note_futile_cut(self, config: RunConfig) -> None:
        """Note that a run had to be done again in full. Others of its kind would be, too."""
        self._needs_full_limits.add((config.type, config.devices))

    @property
    def cuts(self) -> bool:
        """Whether the next runs are to be cut short."""
        return self._in_vain > FREE

    def cut(self, config: RunConfig) -> RunConfig:
        """Return a run with its share as the limit, or twice the longest usual one; no flood."""
        if (config.type, config.devices) in self._needs_full_limits:
            return config
        work, limits = max(self._share, 2 * self._longest[config.type]), config.limits
        most = min(work, ceil(limits.messages / _GENEROUS)) if limits.messages else work
        config = replace(config, max_messages=most)
        if "termination" not in config.promises:
            return config
        rounds = max(1, work * _WAITS // config.devices)
        return replace(
            config,
            max_rounds=limits.rounds and min(limits.rounds, rounds),
            max_time=limits.time and min(limits.time, seconds(rounds * ROUND)),
        )
