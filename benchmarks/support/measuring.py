"""Timing: the candidates of a comparison take turns, and the best result of each counts.

They take turns because a machine's speed changes from second to second. The best result counts
because noise only adds time. The default clock is CPU time, so that other programs matter little.
Work that waits for threads or other processes needs the wall clock, `time.perf_counter`.
"""

from __future__ import annotations

import gc
import time
from collections.abc import Callable, Mapping
from functools import partial
from typing import final

Clock = Callable[[], float]
Workload = Callable[[], int]
"""A function that does the work to be timed, and returns its size, such as a count of messages."""


@final
class Stopwatch:
    """A context manager that stores in `seconds` how long its block took."""

    def __init__(self, clock: Clock = time.process_time) -> None:
        self._clock = clock
        self._start = 0.0
        self.seconds = 0.0

    def __enter__(self) -> Stopwatch:
        self._start = self._clock()
        return self

    def __exit__(self, *exception_info: object) -> None:
        self.seconds = self._clock() - self._start


def time_call(function: Callable[[], object], clock: Clock = time.process_time) -> float:
    """Call a function, and return how many seconds it took."""
    with Stopwatch(clock) as stopwatch:
        function()
    return stopwatch.seconds


def take_turns(
    candidates: Mapping[str, Callable[[], float]],
    turns: int,
    best: Callable[[list[float]], float],
) -> dict[str, float]:
    """Call the candidates in rotation, `turns` times each, and return the best result of each.

    `best` is `min` if the candidates return times, and `max` if they return rates.
    """
    results: dict[str, list[float]] = {name: [] for name in candidates}
    for _ in range(turns):
        for name, candidate in candidates.items():
            results[name].append(candidate())
    return {name: best(values) for name, values in results.items()}


def measure_rates(
    workloads: Mapping[str, Workload], turns: int, clock: Clock = time.process_time
) -> dict[str, float]:
    """Let the workloads take turns, and return the best rate of each, in units per second."""

    def measure_rate(workload: Workload) -> float:
        gc.collect()  # A workload should not pay for the garbage of the previous one.
        with Stopwatch(clock) as stopwatch:
            units = workload()
        return units / stopwatch.seconds

    candidates = {name: partial(measure_rate, workload) for name, workload in workloads.items()}
    return take_turns(candidates, turns, best=max)
