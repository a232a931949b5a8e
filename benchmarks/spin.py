"""`explore` compared with the model checker SPIN, from the source of the same Paxos to the answer.

Both tools check agreement on the equivalent models in data/spin/. This needs `spin` and `gcc`. SPIN
compiles a verifier for each model, and the best level of optimization depends on the size of the
search, so three levels are tried.

The model has two proposers and FIFO channels. In Promela it is one process with an atomic step for
each event, which makes the states of both tools equal, but leaves nothing to SPIN's partial-order
reduction. A time includes starting Python or compiling the verifier, unless its row says otherwise.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from benchmarks.support.command_line import make_parser, parse_positive_integer, run_main
from benchmarks.support.installations import CURRENT, RUNNER, ProcessResult, TimedProcess
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.paths import DATA
from benchmarks.support.tables import print_table
from emulators.execution.runs.config import RunConfig
from emulators.search.explore.answer import HOLDS, ExploreAnswer
from emulators.search.explore.run_search import explore
from emulators.support.base.files import temporary_folder

PYTHON_MODEL = DATA / "spin" / "paxos.py"
PROMELA_MODEL = DATA / "spin" / "paxos.pml"
PROPOSERS = 2
ACCEPTOR_COUNTS = (3, 4)
OPTIMIZATIONS = ("-O0", "-O1", "-O2")
COMPILER_FLAGS = ("-DSAFETY", "-DNOFAIR", "-DNOBOUNDCHECK", "-DNOREDUCE")
"""These omit what the check does not need. A model with one process has no order to reduce."""
VERIFIER_FLAGS = ("-E", "-n", "-w20")
"""Devices may wait forever, unreached code is not listed, and the hash table fits the model."""
COMPARISONS = (
    ("explore", "SPIN -O2"),
    ("explore", "SPIN at its best level"),
    ("explore --strategy bfs", "SPIN at its best level"),
    ("explore", "SPIN -O2, search alone"),
    ("search without reductions", "SPIN -O2, search alone"),
)
"""The pairs of candidates whose ratio is printed."""


class SpinRun(NamedTuple):
    """The number of states that SPIN stored, and its CPU time with and without compiling."""

    states: int
    total_seconds: float
    search_seconds: float


def is_installed() -> bool:
    """Return whether SPIN and the compiler that it needs are installed."""
    return all(shutil.which(program) for program in ("spin", "gcc"))


def run_spin(acceptors: int, optimization: str, folder: Path) -> SpinRun:
    """Generate, compile and run SPIN's verifier in a folder. Agreement must hold."""

    def run(*command: str | Path) -> ProcessResult:
        return TimedProcess(command, folder).wait().check()

    shutil.copy(PROMELA_MODEL, folder)
    generation = run("spin", f"-DACCEPTORS={acceptors}", "-a", PROMELA_MODEL.name)
    compilation = run("gcc", optimization, *COMPILER_FLAGS, "pan.c", "-o", "pan")
    search = run(folder / "pan", *VERIFIER_FLAGS)
    # The verifier's exit status is 0 even if an assertion fails.
    match = re.search(r"errors: 0\s+(?P<states>\d+) states, stored", search.stdout)
    assert match is not None, search.stdout
    total_seconds = generation.seconds + compilation.seconds + search.seconds
    return SpinRun(int(match["states"]), total_seconds, search.seconds)


def format_agreement_check(acceptors: int) -> str:
    """Return the condition that the Promela model asserts, as a check for `explore`."""
    majority = acceptors // 2 + 1
    return (
        f"devices[0].accepts < {majority} or devices[1].accepts < {majority} "
        "or devices[0].value == devices[1].value"
    )


def search_without_reductions(acceptors: int) -> ExploreAnswer:
    """Visit the same states as SPIN, in this process. Agreement must hold."""
    devices = PROPOSERS + acceptors
    config = RunConfig(0, "Paxos", "async", devices, exercises=PYTHON_MODEL, fifo=True)
    checks = (format_agreement_check(acceptors),)
    answer = explore(config, checks=checks, strategy="bfs", reduced=False)
    assert answer.verdict == HOLDS, answer
    return answer


def time_explore_command(acceptors: int, *options: str) -> float:
    """Return the CPU seconds of the whole command `explore`, with these additional options."""
    return CURRENT.measure_seconds(
        RUNNER,
        "explore",
        f"--file={PYTHON_MODEL}",
        "--algorithm=Paxos",
        "--type=async",
        "--fifo",
        f"--devices={PROPOSERS + acceptors}",
        f"--check={format_agreement_check(acceptors)}",
        *options,
    )


def time_candidates(acceptors: int) -> dict[str, float]:
    """Run each candidate once, and return the CPU seconds by name."""
    seconds = {
        "explore": time_explore_command(acceptors),
        "explore --strategy bfs": time_explore_command(acceptors, "--strategy=bfs"),
    }
    with Stopwatch() as stopwatch:
        states = search_without_reductions(acceptors).states
    seconds["search without reductions"] = stopwatch.seconds
    for optimization in OPTIMIZATIONS:
        with temporary_folder() as folder:
            spin = run_spin(acceptors, optimization, folder)
        assert spin.states == states, f"SPIN has {spin.states} states, and explore has {states}"
        seconds[f"SPIN {optimization}"] = spin.total_seconds
        seconds[f"SPIN {optimization}, search alone"] = spin.search_seconds
    return seconds


def find_best_times(acceptors: int, turns: int) -> dict[str, float]:
    """Let the candidates take turns, and return the best CPU seconds of each by name."""
    results = [time_candidates(acceptors) for _ in range(turns)]
    best_seconds = {name: min(result[name] for result in results) for name in results[0]}
    best_seconds["SPIN at its best level"] = min(
        best_seconds[f"SPIN {optimization}"] for optimization in OPTIMIZATIONS
    )
    return best_seconds


def print_comparison(columns: Sequence[Mapping[str, float]]) -> None:
    """Print the times and their ratios. There is a column for each of the `ACCEPTOR_COUNTS`."""
    column_headers = [f"{count} acceptors" for count in ACCEPTOR_COUNTS]
    time_rows = []
    for name in columns[0]:
        cells = [f"{seconds[name]:.2f} s" for seconds in columns]
        time_rows.append([name, *cells])
    print_table("CPU time to check Paxos", ["", *column_headers], time_rows)

    ratio_rows = []
    for candidate, baseline in COMPARISONS:
        cells = [f"{seconds[candidate] / seconds[baseline]:.2f}" for seconds in columns]
        ratio_rows.append([f"{candidate} / {baseline}", *cells])
    print_table("Ratios", ["", *column_headers], ratio_rows)


def main(arguments: Sequence[str] = ()) -> None:
    """Time both tools on both sizes of the model, and print the comparison."""
    parser = make_parser("spin", __doc__)
    parser.add_argument(
        "--turns", type=parse_positive_integer, default=3, help="runs of each candidate (3)"
    )
    options = parser.parse_args(arguments)
    if not is_installed():
        print("\nThe comparison with SPIN needs the programs spin and gcc.")
        return
    CURRENT.write_bytecode()
    print_comparison([find_best_times(count, options.turns) for count in ACCEPTOR_COUNTS])


if __name__ == "__main__":
    run_main(main)
