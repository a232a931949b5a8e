"""``python3 benchmarks [NAME …]`` runs the named benchmarks with their defaults, or all of them.

To pass options to a benchmark, run it as ``python3 -m benchmarks.NAME``.
"""

import importlib
import os
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
# This folder must leave the path, or its lectures.py would hide the lectures of the course.
sys.path[0] = str(ROOT)

from emulators.bootstrap.dependencies import ensure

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
    names = sys.argv[1:] or BENCHMARKS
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
