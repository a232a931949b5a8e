"""How long short commands take, compared with a Python that does nothing.

    python3 benchmarks start

The figures are wall-clock times. The table also lists the slow imports that each command triggers.
"""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Sequence
from functools import partial

from benchmarks.support.command_line import make_parser
from benchmarks.support.installations import CURRENT, RUNNER, TimedProcess
from benchmarks.support.measuring import Stopwatch, take_turns
from benchmarks.support.paths import ROOT
from benchmarks.support.tables import print_result, print_table

TURNS = 30
BASELINE = "bare Python"
SHORT_RUN = "a run of PingPong"
COMMANDS = {
    BASELINE: ["-c", "pass"],
    "argparse, json, random": ["-c", "import argparse, json, random"],
    "--list": [RUNNER, "--list"],
    "--list --lecture 4": [RUNNER, "--list", "--lecture", "4"],
    "--help": [RUNNER, "--help"],
    SHORT_RUN: [RUNNER, "--lecture", "0", "--algorithm", "PingPong", "--seed", "1", "--quiet"],
}
"""The arguments for Python, by the label of their row."""
SLOW_IMPORTS = {
    "PyQt6",
    "asyncio",
    "cryptography",
    "greenlet",
    "msgspec",
    "pynput",
    "pytest",
    "tqdm",
}


def time_command(arguments: Sequence[str]) -> float:
    """Run Python with these arguments, and return the wall-clock seconds."""
    # A user's command restarts Python to fix the hash seed, and that restart has to be timed too.
    environment = dict(os.environ)
    environment.pop("PYTHONHASHSEED", None)
    with Stopwatch(time.perf_counter) as stopwatch:
        TimedProcess([sys.executable, *arguments], ROOT, environment).wait().check()
    return stopwatch.seconds


def list_slow_imports(arguments: Sequence[str]) -> list[str]:
    """Return those of the `SLOW_IMPORTS` that Python imports when it runs with these arguments."""
    log = CURRENT.run("-X", "importtime", *arguments).check().stderr
    # Each line of this log ends with the name of a module.
    return sorted(SLOW_IMPORTS.intersection(log.split()))


def main() -> None:
    """Print the time of each command."""
    CURRENT.write_bytecode()
    candidates = {name: partial(time_command, arguments) for name, arguments in COMMANDS.items()}
    best_seconds = take_turns(candidates, TURNS, best=min)
    ratios = {name: seconds / best_seconds[BASELINE] for name, seconds in best_seconds.items()}

    rows = []
    for name, arguments in COMMANDS.items():
        slow_imports = ", ".join(list_slow_imports(arguments))
        rows.append(
            [name, f"{best_seconds[name] * 1e3:.1f} ms", f"{ratios[name]:.2f}", slow_imports]
        )
    print_table("Short commands", ["command", "time", f"/ {BASELINE}", "slow imports"], rows)
    print_result(f"{ratios[SHORT_RUN]:.1f} ({best_seconds[SHORT_RUN] * 1e3:.0f} ms)")


if __name__ == "__main__":
    make_parser("start", __doc__).parse_args()
    main()
