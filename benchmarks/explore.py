"""Breadth-first model checking: states per second, the gain from a second process, and memory.

    python3 benchmarks explore

The transition tables are filled by running the devices, so the first few thousand states are slow.
The benchmark `spin` compares the search with another model checker.
"""

from __future__ import annotations

import os
import time
import tracemalloc
from dataclasses import replace
from pathlib import Path
from typing import Any

from benchmarks.support.command_line import make_parser
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.paths import SOLUTIONS
from benchmarks.support.tables import print_table
from emulators.execution.runs.run import EXERCISES, RunConfig
from emulators.search.explore.explorer import Explorer
from emulators.search.explore.search_options import SearchOptions
from emulators.support.base.files import temporary_folder
from tests.framework.search.explore import programs

PROPOSERS = 2
STATES_FOR_MEMORY = 200_000
STATES_FOR_PARALLEL_SEARCH = 3_000_000


def make_search(
    lecture: int, algorithm: str, devices: int, folder: Path = EXERCISES, **options: Any
) -> SearchOptions:
    """Return a breadth-first search of an algorithm in an asynchronous network."""
    config = RunConfig(lecture, algorithm, "async", devices, seed=1, exercises=folder)
    return SearchOptions(config, strategy="bfs", **options)


def make_paxos_search(folder: Path, acceptors: int) -> SearchOptions:
    """Write Paxos into a folder, and return a search that checks agreement."""
    programs.paxos(folder)
    return make_search(6, "OneShot", PROPOSERS + acceptors, folder, checks=("agreement",))


def make_searches(folder: Path) -> dict[str, SearchOptions]:
    """Write the programs to be searched into a folder, and return their searches by label."""
    small_paxos = make_paxos_search(folder, acceptors=3)
    large_paxos = make_paxos_search(folder, acceptors=4)
    ricart_agrawala = make_search(4, "RicartAgrawala", 3)
    programs.talkers(folder)
    programs.extended(folder, 13, "three_nodes.py", home=SOLUTIONS)
    programs.extended(folder, 16, "sanders_once.py")
    return {
        "Paxos, 3 acceptors": small_paxos,
        "Paxos, 3 acceptors, no reductions": replace(small_paxos, reduced=False),
        "Paxos, 4 acceptors": large_paxos,
        "Paxos, 4 symmetric acceptors": replace(large_paxos, symmetric=(2, 3, 4, 5)),
        "Ricart-Agrawala, 3 devices": ricart_agrawala,
        "Ricart-Agrawala, 3 devices, no reductions": replace(ricart_agrawala, reduced=False),
        "Suzuki-Kasami, 3 devices": make_search(4, "SuzukiKasami", 3),
        "Centralised, 3 devices": make_search(4, "Centralised", 3),
        "Chang-Roberts, 5 devices": make_search(4, "ChangRoberts", 5, checks=("termination",)),
        "Sequencer, 3 devices": make_search(
            5, "TalkingTOSEQ", 3, folder, checks=("total_order", "fifo")
        ),
        "Snapshot, 3 devices": make_search(13, "Handing", 3, folder, checks=("consistent_cut",)),
        "Sanders, 4 devices": make_search(16, "OnceSanders", 4, folder),
    }


def report_searches(folder: Path) -> None:
    """Print the size and the CPU time of each search."""
    rows = []
    for label, search in make_searches(folder).items():
        with Stopwatch() as stopwatch:
            answer = Explorer(search).search()
        sizes = [f"{answer.states:,}", str(answer.depth), f"{answer.steps:,}"]
        speed = [f"{stopwatch.seconds:.2f} s", f"{answer.states / stopwatch.seconds:,.0f}"]
        rows.append([label, answer.verdict, *sizes, *speed])
    headers = ["program", "verdict", "states", "depth", "steps", "CPU time", "states per second"]
    print_table("Breadth-first search", headers, rows)


def _read_cpu_time_of_children() -> float:
    """Return the CPU seconds of all child processes that have ended so far."""
    times = os.times()
    return times.children_user + times.children_system


def report_parallel_search(folder: Path) -> None:
    """Print the times of a large search with one process, and with two workers."""
    paxos = make_paxos_search(folder, acceptors=4)
    search = replace(paxos, reduced=False, states=STATES_FOR_PARALLEL_SEARCH, seconds=300)
    rows = []
    for jobs in (1, 2):
        with (
            Stopwatch(time.perf_counter) as wall_clock,
            Stopwatch() as main_process,
            Stopwatch(_read_cpu_time_of_children) as workers,
        ):
            answer = Explorer(replace(search, jobs=jobs)).search()
        times = [f"{stopwatch.seconds:.1f} s" for stopwatch in (wall_clock, main_process, workers)]
        rows.append([str(jobs), f"{answer.states:,}", *times])
    headers = ["jobs", "states", "wall-clock time", "CPU time, main process", "CPU time, workers"]
    print_table("Paxos with 4 acceptors and no reductions, in parallel", headers, rows)


def measure_bytes_per_state(folder: Path) -> float:
    """Return how much the memory of a search of Paxos grows with each state."""
    paxos = make_paxos_search(folder, acceptors=3)
    search = replace(paxos, reduced=False, states=STATES_FOR_MEMORY)
    memory_samples = []

    def sample_memory(states: int, depth: int, frontier: int) -> None:
        allocated_bytes, _ = tracemalloc.get_traced_memory()
        memory_samples.append(allocated_bytes)

    tracemalloc.start()
    answer = Explorer(search, progress=sample_memory).search()
    tracemalloc.stop()
    growth = max(memory_samples) - memory_samples[0]
    return growth / answer.states


def main() -> None:
    """Print the speed and the memory of the search."""
    with temporary_folder() as folder:
        report_searches(folder)
        report_parallel_search(folder)
        print(f"\nA state of Paxos takes {measure_bytes_per_state(folder):.0f} bytes.")


if __name__ == "__main__":
    make_parser("explore", __doc__).parse_args()
    main()
