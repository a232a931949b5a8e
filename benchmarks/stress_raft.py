"""How long `stress` takes to find each mistake planted in Raft, and to shrink its counterexample.

The implementation is data/raft.py, and the mistakes are in data/raft_bugs.toml. Each mistake is
searched for with several seeds, in one process.

There are three servers and two clients. The adversary injects loss, duplicates, delay, partitions
and restarts, and the checks are linearizability and the safety properties of the Raft paper.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from statistics import mean

from benchmarks.support.command_line import make_parser, parse_positive_integer, run_main
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.paths import DATA
from benchmarks.support.submissions import replace_once
from benchmarks.support.tables import print_table
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.counterexamples import shrink_failure
from emulators.search.stress.model import models_of
from emulators.search.stress.search import stress
from emulators.search.stress.series_runner import SeriesRunner
from emulators.support.base.files import temporary_folder
from emulators.support.base.input_limits import read_toml

MISTAKES = read_toml(DATA / "raft_bugs.toml", "file of mistakes")
"""By group and then by name, the `old` and the `new` text of each mistake."""
FAULTS = ("loss", "duplicate", "delay", "partition", "restart")
SERVERS = (0, 1, 2)
CLIENT_COUNT = 2
MAX_RUNS = 3_000
FIRST_SEED = 101
HEADERS = ("mistake", "found", "runs", "CPU time", "messages", "after shrinking", "time to shrink")


@dataclass
class SearchTotals:
    """The totals of the searches for one mistake, and the messages of each counterexample."""

    searches: int = 0
    runs: int = 0
    search_seconds: float = 0.0
    shrink_seconds: float = 0.0
    original_lengths: list[int] = field(default_factory=list)
    shrunk_lengths: list[int] = field(default_factory=list)

    def format_cells(self) -> list[str]:
        """Return the table cells. Runs and times are means per counterexample, if there is one."""
        successes = len(self.shrunk_lengths)
        success_cell = f"{successes} of {self.searches}"
        if successes == 0:
            return [success_cell, f"none in {self.runs:,}", f"{self.search_seconds:.0f} s"]
        return [
            success_cell,
            f"{self.runs / successes:.0f}",
            f"{self.search_seconds / successes:.1f} s",
            f"{mean(self.original_lengths):.0f}",
            f"{min(self.shrunk_lengths)} to {max(self.shrunk_lengths)}",
            f"{self.shrink_seconds / successes:.0f} s",
        ]


def build_raft_models(folder: Path, old: str = "", new: str = "") -> list[FailureModel]:
    """Write Raft into a folder, and return the failure models under which `stress` attacks it.

    To plant a mistake, pass an `old` text and the `new` text that replaces it.
    """
    source = (DATA / "raft.py").read_text(encoding="utf-8")
    if old:
        source = replace_once(source, old, new)
    file = folder / "raft.py"
    file.write_text(source, encoding="utf-8")
    checks = ("linearizable", f"{DATA / 'raft_safety.py'}:RaftSafety")
    config = RunConfig(NO_LECTURE, "Raft", exercises=file, max_time=10, checks=checks)
    devices = len(SERVERS) + CLIENT_COUNT
    return models_of(config, faults=FAULTS, victims=SERVERS, devices=(devices,))


def search_with_seeds(models: list[FailureModel], seeds: Sequence[int]) -> SearchTotals:
    """Search for a counterexample with each seed, shrink it, and return the totals."""
    totals = SearchTotals(searches=len(seeds))
    for seed in seeds:
        # `effort=0` turns off shrinking, so that it can be timed separately.
        with Stopwatch() as search_stopwatch:
            answer = stress(models, seed=seed, runs=MAX_RUNS, effort=0)
        totals.search_seconds += search_stopwatch.seconds
        totals.runs += answer.tally.runs
        if answer.found is None:
            continue
        with Stopwatch() as shrink_stopwatch:
            counterexample = shrink_failure(answer.found, SeriesRunner(models))
        if counterexample is not None:
            totals.shrink_seconds += shrink_stopwatch.seconds
            totals.original_lengths.append(counterexample.original_size.messages)
            totals.shrunk_lengths.append(counterexample.run.size.messages)
    return totals


def report_group(group: str, chosen_names: Sequence[str], seeds: Sequence[int]) -> None:
    """Print a row for each chosen mistake of a group, or for all if none is chosen."""
    rows = []
    for name, mistake in MISTAKES[group].items():
        if chosen_names and name not in chosen_names:
            continue
        with temporary_folder() as folder:
            models = build_raft_models(folder, mistake["old"], mistake["new"])
            totals = search_with_seeds(models, seeds)
        rows.append([name, *totals.format_cells()])
    if rows:
        print_table(f"Mistakes in Raft ({group}): means per counterexample", HEADERS, rows)


def main(arguments: Sequence[str] = ()) -> None:
    """Print a table for each group of mistakes that the arguments select."""
    parser = make_parser("stress_raft", __doc__)
    parser.add_argument("--group", choices=list(MISTAKES), help="only this group of mistakes")
    parser.add_argument("--mistake", action="append", default=[], help="only this mistake")
    parser.add_argument(
        "--seeds", type=parse_positive_integer, default=4, help="searches per mistake (4)"
    )
    options = parser.parse_args(arguments)
    seeds = range(FIRST_SEED, FIRST_SEED + options.seeds)
    groups = [options.group] if options.group else list(MISTAKES)
    for group in groups:
        report_group(group, options.mistake, seeds)


if __name__ == "__main__":
    run_main(main)
