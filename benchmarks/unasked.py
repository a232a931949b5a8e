"""The cost of the default checks: processor time with them, divided by the time without them.

    python3 benchmarks unasked
    python3 -m benchmarks.unasked 4 5      # only these lectures

Each algorithm runs in both types of network, with the reference solution if there is one. A usual
run is the whole command, including imports and output. A large run has many devices, prints nothing
and excludes Python's startup, so the checks take their largest share there.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial

from benchmarks.lectures import TYPES, exercises_of
from benchmarks.measuring import in_process, rates, report
from emulators.course.catalog import BUILTIN_COURSE
from emulators.course.declaration import Lecture
from emulators.inspection.device_classes import find_algorithms
from emulators.runs.config import DEFAULT_CHECKS, NO_CHECKS
from emulators.runs.run import RunConfig, prepared
from emulators.runs.verdict import verdict_of
from emulators.stand_ins.output_capture import capture_output

BAR = 1.2
GOES = 3
MESSAGES = 50_000
"""Where a large run is stopped."""
_USUAL = {8: 7, 9: 7, 10: 4, 11: 10, 12: 10, 13: 5, 15: 7}
_LARGE = {0: 1000, 1: 100, 2: 20, 5: 10, 6: 100, 7: 200, 8: 100, 9: 20, 11: 60, 15: 15}
"""Devices by lecture, if not 5 and 40."""


def algorithms(lecture: Lecture) -> Iterator[RunConfig]:
    """Return a usual run of each algorithm of a lecture that promises something."""
    folder = exercises_of(lecture)
    roles = {role for known in lecture.algorithms.values() for role in known.roles}
    for name in lecture.fixed_size_algorithms or find_algorithms(folder / f"{lecture.file}.py"):
        config = RunConfig(lecture.number, name, "sync", _USUAL.get(lecture.number, 5), 1, folder)
        if config.promises and not config.declared_algorithm.only_extended and name not in roles:
            yield config


def of_command(config: RunConfig, goes: int = GOES) -> float:
    """Return how many times as long the whole command takes with judging."""
    command = (
        *("emulators", "--lecture", config.lecture, "--algorithm", config.algorithm),
        *("--type", config.type, "--devices", config.devices, "--seed", config.seed),
        *("--exercises", config.exercises),
    )
    turns = [
        (in_process(*command).seconds, in_process(*command, "--check", NO_CHECKS).seconds)
        for _ in range(goes)
    ]
    judged, plain = map(min, zip(*turns, strict=True))
    return float(judged / plain)


def of_large_run(config: RunConfig, goes: int = GOES) -> float:
    """Return how many times as long a run with many devices takes with judging."""
    large = replace(config, devices=_LARGE.get(config.lecture, 40), max_messages=MESSAGES)
    runs = {
        check: partial(_run, replace(large, checks=(check,)))
        for check in (DEFAULT_CHECKS, NO_CHECKS)
    }
    speeds = rates(runs, goes)
    return speeds[NO_CHECKS] / speeds[DEFAULT_CHECKS]


def _run(config: RunConfig) -> int:
    with capture_output(), prepared(config, quiet=True) as run:
        verdict = verdict_of(run.go())
    assert "too large" not in str(verdict), f"{config.heading}: {verdict}"
    return 1


def _cells(measure: Callable[[RunConfig], float], config: RunConfig) -> Iterator[str]:
    for network in TYPES:
        ratio = measure(replace(config, type=network))
        yield f"**{ratio:.2f}**" if ratio > BAR else f"{ratio:.2f}"


def main(*numbers: int) -> None:
    """Measure some lectures, or all, and print."""
    rows = [
        [config.heading, *_cells(of_command, config), *_cells(of_large_run, config)]
        for lecture in BUILTIN_COURSE.values()
        if lecture.file and (lecture.number in numbers or not numbers)
        for config in algorithms(lecture)
    ]
    heads = [f"{size}, {network}" for size in ("usual", "large") for network in TYPES]
    report(f"Time with the default checks / without them; the goal is {BAR}", ["", *heads], rows)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
