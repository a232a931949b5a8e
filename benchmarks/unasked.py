"""What the default checks cost: the CPU time of a run with them, divided by the time without them.

The main algorithm of each lecture runs in both types of network. A typical run is the whole
command, including imports and output. A large run has many devices, prints nothing and excludes
Python's startup, so the checks take their largest share there. An algorithm that fails is left out,
because its time would include explaining the failure.

A typical run has 4 to 10 devices, and a large one up to 1,000 devices and 20,000 messages.
"""

from __future__ import annotations

import gc
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from statistics import median

from benchmarks.lectures import (
    NETWORK_TYPES,
    choose_main_algorithm,
    find_exercises_folder,
    list_algorithms,
)
from benchmarks.support.command_line import make_parser, run_main
from benchmarks.support.installations import CURRENT
from benchmarks.support.measuring import Stopwatch, take_turns
from benchmarks.support.tables import print_result, print_table
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.course.declaration import Lecture
from emulators.execution.runs.config import DEFAULT_CHECKS, NO_CHECKS
from emulators.execution.runs.run import RunConfig, prepared
from emulators.execution.runs.verdict import verdict_of
from emulators.support.base.errors import UsageError

TURNS = 3
LARGE_RUN_MAX_MESSAGES = 20_000
# The numbers of devices in a typical and in a large run, and the lectures that deviate from them.
TYPICAL_DEVICES = 5
TYPICAL_DEVICES_BY_LECTURE = {8: 7, 9: 7, 10: 4, 11: 10, 12: 10, 15: 7}
LARGE_DEVICES = 40
LARGE_DEVICES_BY_LECTURE = {
    0: 1000,
    1: 100,
    2: 20,
    5: 10,
    6: 100,
    7: 200,
    8: 100,
    9: 20,
    11: 60,
    15: 15,
    17: 10,
    18: 10,
}


def generate_typical_runs(lecture: Lecture, algorithms: Sequence[str]) -> Iterator[RunConfig]:
    """Yield a typical run in each type of network, for the algorithms that have default checks."""
    devices = TYPICAL_DEVICES_BY_LECTURE.get(lecture.number, TYPICAL_DEVICES)
    folder = find_exercises_folder(lecture)
    for algorithm in algorithms:
        for network_type in NETWORK_TYPES:
            config = RunConfig(
                lecture.number, algorithm, network_type, devices, seed=1, exercises=folder
            )
            if config.promises:
                yield config


def measure_typical_run(config: RunConfig, turns: int = TURNS) -> float | None:
    """Return the factor by which the checks slow down the whole command, or None if it fails."""
    command = [
        "-m",
        "emulators",
        f"--lecture={config.lecture}",
        f"--algorithm={config.algorithm}",
        f"--type={config.type}",
        f"--devices={config.devices}",
        f"--seed={config.seed}",
        f"--exercises={config.exercises}",
    ]
    if CURRENT.run(*command).status != 0:
        return None
    candidates = {
        "checked": partial(CURRENT.measure_seconds, *command),
        "unchecked": partial(CURRENT.measure_seconds, *command, f"--check={NO_CHECKS}"),
    }
    seconds = take_turns(candidates, turns, best=min)
    return seconds["checked"] / seconds["unchecked"]


def measure_large_run(config: RunConfig, turns: int = TURNS) -> float:
    """Return the factor by which the checks slow down the same run with many more devices."""
    devices = LARGE_DEVICES_BY_LECTURE.get(config.lecture, LARGE_DEVICES)
    large_config = replace(config, devices=devices, max_messages=LARGE_RUN_MAX_MESSAGES)
    candidates = {
        "checked": partial(_time_run, replace(large_config, checks=(DEFAULT_CHECKS,))),
        "unchecked": partial(_time_run, replace(large_config, checks=(NO_CHECKS,))),
    }
    seconds = take_turns(candidates, turns, best=min)
    return seconds["checked"] / seconds["unchecked"]


def _time_run(config: RunConfig) -> float:
    """Return the CPU seconds that it takes to perform a run and to reach its verdict."""
    gc.collect()  # A run should not pay for the garbage of the previous one.
    with Stopwatch() as stopwatch, capture_output(), prepared(config, quiet=True) as run:
        verdict = verdict_of(run.go())
    # A check that gives up on a large run would look cheaper than it is.
    assert "too large" not in str(verdict), f"{config.heading}: {verdict}"
    return stopwatch.seconds


def choose_runs(lecture_numbers: Sequence[int], *, every_algorithm: bool) -> list[RunConfig]:
    """Return the typical runs of these lectures, or of all lectures if none is named."""
    configs: list[RunConfig] = []
    for lecture in BUILTIN_COURSE.values():
        is_chosen = not lecture_numbers or lecture.number in lecture_numbers
        if not lecture.file or not is_chosen:
            continue
        if every_algorithm:
            algorithms = list_algorithms(lecture)
        else:
            algorithms = [choose_main_algorithm(lecture)]
        configs.extend(generate_typical_runs(lecture, algorithms))
    return configs


def main(arguments: Sequence[str] = ()) -> None:
    """Print the cost of the default checks for each algorithm. Raises `UsageError`."""
    parser = make_parser("unasked", __doc__)
    parser.add_argument("lectures", type=int, nargs="*", help="only these lectures")
    parser.add_argument("--all", action="store_true", help="all algorithms of each lecture")
    options = parser.parse_args(arguments)
    CURRENT.write_bytecode()

    rows = []
    typical_ratios = []
    large_ratios = []
    for config in choose_runs(options.lectures, every_algorithm=options.all):
        label = f"{config.lecture} {config.algorithm}, {config.type}"
        typical_ratio = measure_typical_run(config)
        if typical_ratio is None:
            rows.append([label, "fails", ""])
            continue
        large_ratio = measure_large_run(config)
        typical_ratios.append(typical_ratio)
        large_ratios.append(large_ratio)
        rows.append([label, f"{typical_ratio:.2f}", f"{large_ratio:.2f}"])
    headers = ["algorithm", "typical run", "large run"]
    print_table("CPU time with the default checks / without them", headers, rows)
    if not typical_ratios:
        raise UsageError("none of these lectures has an algorithm that passes its default checks")
    print_result(
        f"typical runs {_summarize(typical_ratios)}, large runs {_summarize(large_ratios)}"
    )


def _summarize(ratios: Sequence[float]) -> str:
    return f"{median(ratios):.2f} (worst: {max(ratios):.2f})"


if __name__ == "__main__":
    run_main(main)
