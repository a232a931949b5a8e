"""`explore` beside the model checker SPIN, from the source of the same Paxos to the answer.

    python3 -m benchmarks.spin [--turns N]

Both tools check agreement on the twins in benchmarks/data/spin/. This needs `spin` and `gcc`. The
candidates take turns, and the best processor time of each counts. The framework has its bytecode,
as an installed program has. SPIN compiles a verifier for each model, and the best level of
optimization depends on the size of the search, so it gets three.
"""

from __future__ import annotations

import argparse
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from benchmarks.measuring import ROOT, report
from benchmarks.release import Side, seconds_of
from emulators.explore.answer import HOLDS, ExploreAnswer
from emulators.explore.run_search import explore
from emulators.runs.config import RunConfig

MODELS = ROOT / "benchmarks" / "data" / "spin"
PROPOSERS = 2
ACCEPTOR_COUNTS = (3, 4)
OPTIMIZATIONS = ("-O0", "-O1", "-O2")
COMPILER_FLAGS = ("-DSAFETY", "-DNOFAIR", "-DNOBOUNDCHECK", "-DNOREDUCE")
"""These omit what the check does not need. A model with one process has no order to reduce."""
VERIFIER_FLAGS = ("-E", "-n", "-w20")
"""Devices may wait forever, unreached code is not listed, and the hash table fits the model."""


class SpinRun(NamedTuple):
    """How many states SPIN has stored, and its processor seconds."""

    states: int
    total_seconds: float
    search_seconds: float


def is_installed() -> bool:
    """Return whether SPIN is there, with the compiler that it calls."""
    return all(shutil.which(program) for program in ("spin", "gcc"))


def run_spin(acceptors: int, optimization: str, folder: Path) -> SpinRun:
    """Generate, compile and run the verifier in `folder`. Agreement must hold."""
    shutil.copy(MODELS / "paxos.pml", folder)
    log = folder / "output.txt"

    def run(*command: str | Path) -> float:
        with log.open("wb") as output:
            return seconds_of(subprocess.Popen(command, cwd=folder, stdout=output, text=True))

    generation_seconds = run("spin", f"-DACCEPTORS={acceptors}", "-a", "paxos.pml")
    compilation_seconds = run("gcc", optimization, *COMPILER_FLAGS, "pan.c", "-o", "pan")
    search_seconds = run(folder / "pan", *VERIFIER_FLAGS)
    # The verifier's exit status is 0 even if an assertion fails.
    summary = log.read_text(encoding="utf-8")
    stored = re.search(r"errors: 0\s+(\d+) states, stored", summary)
    assert stored is not None, summary
    total_seconds = generation_seconds + compilation_seconds + search_seconds
    return SpinRun(int(stored[1]), total_seconds, search_seconds)


def agreement(acceptors: int) -> str:
    """Return the condition that paxos.pml asserts, as a check for `explore`."""
    majority = acceptors // 2 + 1
    return (
        f"devices[0].accepts < {majority} or devices[1].accepts < {majority} "
        "or devices[0].value == devices[1].value"
    )


def search_without_reductions(acceptors: int) -> ExploreAnswer:
    """Visit the same states as SPIN, in this process. Agreement must hold."""
    config = RunConfig(
        0, "Paxos", "async", PROPOSERS + acceptors, exercises=MODELS / "paxos.py", fifo=True
    )
    answer = explore(config, checks=(agreement(acceptors),), strategy="bfs", reduced=False)
    assert answer.verdict == HOLDS, answer
    return answer


def time_command(framework: Side, acceptors: int, *options: str) -> float:
    """Return the processor seconds of the whole command `explore`."""
    return framework.seconds(
        *("exercise_runner.py", "explore", "--file", MODELS / "paxos.py", "--algorithm", "Paxos"),
        *("--type", "async", "--fifo", "--devices", PROPOSERS + acceptors),
        *("--check", agreement(acceptors), *options),
    )


def measure_turn(framework: Side, acceptors: int, folder: Path) -> dict[str, float]:
    """Run each candidate once, and return the processor seconds by name."""
    seconds = {
        "explore": time_command(framework, acceptors),
        "explore --strategy bfs": time_command(framework, acceptors, "--strategy", "bfs"),
    }
    start = time.process_time()
    states = search_without_reductions(acceptors).states
    seconds["search without reductions"] = time.process_time() - start
    for optimization in OPTIMIZATIONS:
        spin = run_spin(acceptors, optimization, folder)
        assert spin.states == states, f"SPIN has {spin.states} states, and explore has {states}"
        seconds[f"SPIN {optimization}"] = spin.total_seconds
        seconds[f"SPIN {optimization}, search alone"] = spin.search_seconds
    return seconds


def measure(framework: Side, acceptors: int, turns: int, folder: Path) -> dict[str, float]:
    """Return the best processor seconds of each candidate."""
    all_turns = [measure_turn(framework, acceptors, folder) for _ in range(turns)]
    best = {name: min(turn[name] for turn in all_turns) for name in all_turns[0]}
    best["SPIN at its best level"] = min(best[f"SPIN {level}"] for level in OPTIMIZATIONS)
    return best


COMPARISONS = (
    ("explore", "SPIN -O2"),
    ("explore", "SPIN at its best level"),
    ("explore --strategy bfs", "SPIN at its best level"),
    ("explore", "SPIN -O2, search alone"),
    ("search without reductions", "SPIN -O2, search alone"),
)


def main(arguments: Sequence[str] = ()) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--turns", type=int, default=3, help="how often each candidate runs")
    turns = parser.parse_args(arguments).turns
    if turns < 1:
        parser.error("--turns must be at least 1")
    if not is_installed():
        print("\nThe comparison with SPIN needs the programs spin and gcc.")
        return
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        framework = Side(ROOT, folder)
        time_command(framework, min(ACCEPTOR_COUNTS))  # writes the bytecode
        columns = [measure(framework, count, turns, folder) for count in ACCEPTOR_COUNTS]

    heads = ["", *(f"{count} acceptors" for count in ACCEPTOR_COUNTS)]
    times = [[name, *(f"{column[name]:.2f} s" for column in columns)] for name in columns[0]]
    report("Paxos in explore and in SPIN: processor time", heads, times)
    ratios = [
        [f"{ours} / {theirs}", *(f"{column[ours] / column[theirs]:.2f}" for column in columns)]
        for ours, theirs in COMPARISONS
    ]
    report("Ratios (goal for the first: below 1)", heads, ratios)


if __name__ == "__main__":
    main(sys.argv[1:])
