"""``python3 benchmarks [NAME …]``: runs the named benchmarks, or all of them."""

import importlib
import os
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
# This folder must leave the path, or its lectures.py would hide the lectures of the course.
sys.path[0] = str(ROOT)

from emulators.bootstrap.dependencies import ensure

ensure("test")

NAMES = (
    "release",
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
    "wrong_solutions",
    "runaways",
    "why",
    "locate",
    "short_runs",
    "large_class",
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
    """Run what the command line names."""
    names = sys.argv[1:] or NAMES
    unknown = [name for name in names if name not in NAMES]
    if unknown:
        print(f"no benchmark {unknown[0]!r}; there are {', '.join(NAMES)}", file=sys.stderr)
        return 2
    os.chdir(ROOT)
    for name in names:
        importlib.import_module(f"benchmarks.{name}").main()
    return 0


if __name__ == "__main__":
    sys.exit(main())
