"""Events per second in the main algorithm of each lecture, so that a slow one stands out.

    python3 benchmarks lectures

Each algorithm comes from the reference solution, or from the template if there is none. It runs in
both types of network, with a trace and statistics. Runs with the seeds 1, 2, … follow each other
until enough time has passed. Loading the file and creating the devices are not timed.

A run has 10 devices. Lecture 9 is far slower than the others, because its devices count the words
of whole books.
"""

from __future__ import annotations

import contextlib
import io
from dataclasses import dataclass, replace
from pathlib import Path
from statistics import median

from benchmarks.support.command_line import make_parser
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.paths import SOLUTIONS
from benchmarks.support.tables import print_result, print_table
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.course.declaration import Lecture
from emulators.execution.course.roles import algorithms_and_parts, default_algorithm
from emulators.execution.runs.run import EXERCISES, RunConfig, prepared

NETWORK_TYPES = ("sync", "async")
DEVICES = 10
MIN_SECONDS = 0.5
"""An algorithm is run again until its runs have taken this much CPU time."""
MAX_RUNS = 100
_MAIN_ALGORITHMS = {
    4: "RicartAgrawala",
    5: "ISISMulticast",
    6: "PAXOS",
    17: "PrimaryBackup",
    18: "Store",
}
"""The lectures in which another algorithm than the default one is the most representative."""


@dataclass
class RunTotals:
    """The sums over several runs of an algorithm, and how the last of these runs ended."""

    runs: int = 0
    events: int = 0
    seconds: float = 0.0
    last_outcome: str = ""

    @property
    def events_per_second(self) -> float:
        """The speed over all runs."""
        return self.events / self.seconds


def find_exercises_folder(lecture: Lecture) -> Path:
    """Return the folder with a lecture's reference solution, or else the one with its template."""
    has_solution = (SOLUTIONS / f"{lecture.file}.py").is_file()
    return SOLUTIONS if has_solution else EXERCISES


def list_algorithms(lecture: Lecture) -> list[str]:
    """Return the classes of a lecture that can be run. Roles and base classes are not included."""
    file = find_exercises_folder(lecture) / f"{lecture.file}.py"
    algorithms, _ = algorithms_and_parts(lecture, file)
    return algorithms


def choose_main_algorithm(lecture: Lecture) -> str:
    """Return the name of the algorithm that represents a lecture in the benchmarks."""
    if lecture.number in _MAIN_ALGORITHMS:
        return _MAIN_ALGORITHMS[lecture.number]
    return default_algorithm(lecture, list_algorithms(lecture))


def measure_lecture(
    lecture: Lecture, network_type: str, min_seconds: float = MIN_SECONDS
) -> RunTotals:
    """Run a lecture's main algorithm with one seed after another, and return the totals."""
    algorithm = choose_main_algorithm(lecture)
    folder = find_exercises_folder(lecture)
    config = RunConfig(lecture.number, algorithm, network_type, DEVICES, exercises=folder)
    totals = RunTotals()
    for seed in range(1, MAX_RUNS + 1):
        _add_run(replace(config, seed=seed), totals)
        if totals.seconds >= min_seconds:
            break
    return totals


def _add_run(config: RunConfig, totals: RunTotals) -> None:
    """Perform one run without showing its output, and add it to the totals."""
    discarded_output = io.StringIO()
    with (
        contextlib.redirect_stdout(discarded_output),
        contextlib.redirect_stderr(discarded_output),
        prepared(config, quiet=True, trace=True) as run,
        Stopwatch() as stopwatch,
    ):
        result = run.go()
    assert run.trace is not None
    totals.runs += 1
    totals.events += len(run.trace)
    totals.seconds += stopwatch.seconds
    totals.last_outcome = result.ended


def main() -> None:
    """Print the speed of each lecture in both types of network."""
    lectures = [lecture for lecture in BUILTIN_COURSE.values() if lecture.file]
    rows = []
    rates = []
    for lecture in lectures:
        for network_type in NETWORK_TYPES:
            totals = measure_lecture(lecture, network_type)
            rates.append(totals.events_per_second)
            rows.append(
                [
                    f"{lecture.number} {choose_main_algorithm(lecture)}",
                    network_type,
                    f"{totals.events_per_second:,.0f}",
                    f"{totals.events // totals.runs:,}",
                    totals.last_outcome,
                ]
            )
    headers = ["algorithm", "network", "events per second", "events per run", "outcome"]
    print_table(f"The lectures, with {DEVICES} devices", headers, rows)
    print_result(f"median {median(rates):,.0f}, slowest {min(rates):,.0f}")


if __name__ == "__main__":
    make_parser("lectures", __doc__).parse_args()
    main()
