"""Drops the limits that have not mattered to a run, so that the command to repeat it is short."""

from __future__ import annotations

from dataclasses import replace

from emulators.base.time_units import seconds
from emulators.grading.execution.graded_run import GradedRun
from emulators.runs.config import RunConfig


def without_idle_limits(run: GradedRun) -> RunConfig:
    """Return the configuration of a run, with the lecture's limits if it has reached no limit.

    That is so if it has ended by itself, or in an endless loop, and within the lecture's limits.
    """
    config = replace(run.config, max_rounds=None, max_time=None, max_messages=None)
    has_reached_limit = run.ended.startswith("limit") or not _is_within_limits(run, run.config)
    return config if _is_within_limits(run, config) and not has_reached_limit else run.config


def _is_within_limits(run: GradedRun, config: RunConfig) -> bool:
    limits = config.limits
    statistics = run.statistics
    amounts_and_limits = [
        (statistics.rounds, limits.rounds),
        (seconds(statistics.time), limits.time),
        (statistics.sent, limits.messages),
    ]
    return all(limit is None or amount < limit for amount, limit in amounts_and_limits)
