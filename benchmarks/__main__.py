"""``python3 benchmarks [NAME …]`` runs the named benchmarks with their defaults, or all of them.

A single name may be followed by options. ``python3 benchmarks NAME --help`` lists them.
"""

import importlib
import os
import runpy
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
# This folder must leave the path, or its lectures.py would hide the lectures of the course.
sys.path[0] = str(ROOT)

from emulators.support.bootstrap.dependencies import ensure

ensure("test")

BENCHMARKS = (
    "release",
    "whole_command",
    "throughput",
    "instructions",
    "scale",
    "recording",
    "start",
    "start_window",
    "site",
    "lectures",
    "stepping",
    "jump",
    "network",
    "diagram",
    "linearizable",
    "monitor",
    "unasked",
    "grading",
    "whole_class",
    "runaways",
    "why",
    "locate",
    "short_runs",
    "transports",
    "explore",
    "explore_planted",
    "spin",
    "stress_raft",
    "false_alarms",
    "laws",
    "mechanical_mutants",
    "any_style",
    "shortcuts",
)


def main() -> int:
    """Run the benchmarks that the command line names, and return the exit status."""
    if sys.argv[1:] in (["-h"], ["--help"]):
        print(f"{__doc__}\nThe benchmarks are {', '.join(BENCHMARKS)}.")
        return 0
    names = sys.argv[1:] or BENCHMARKS
    if names[0] in BENCHMARKS and any(word not in BENCHMARKS for word in names):
        del sys.argv[1]  # leaves the options, as after ``python3 -m benchmarks.NAME``
        runpy.run_module(f"benchmarks.{names[0]}", run_name="__main__", alter_sys=True)
        return 0
    for name in names:
        if name not in BENCHMARKS:
            print(f"no benchmark {name!r}; there are {', '.join(BENCHMARKS)}", file=sys.stderr)
            return 2
    os.chdir(ROOT)
    for name in names:
        benchmark = importlib.import_module(f"benchmarks.{name}")
        benchmark.main()
    return 0


if __name__ == "__main__":
    sys.exit(main())
