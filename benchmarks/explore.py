"""Model checking: distinct states per second, and bytes per state.

    python3 benchmarks explore

The transition tables are filled by running the devices, so the first few thousand states are slow.
The benchmark `spin` compares the search with another model checker.
"""

from __future__ import annotations

import os
import time
import tracemalloc
from pathlib import Path
from tempfile import TemporaryDirectory

from benchmarks.measuring import report
from emulators.explore.answer import ExploreAnswer
from emulators.explore.explorer import Explorer
from emulators.explore.search_options import SearchOptions
from emulators.runs.run import EXERCISES, RunConfig
from tests.framework.explore.programs import SOLUTIONS, extended, paxos, talkers


def asked(
    lecture: int, algorithm: str, devices: int, exercises: Path = EXERCISES, **more: object
) -> tuple[ExploreAnswer, float]:
    """Return an answer and the processor time it took."""
    config = RunConfig(lecture, algorithm, "async", devices, seed=1, exercises=exercises)
    began = time.process_time()
    answer = Explorer(SearchOptions(config, **{"strategy": "bfs", **more})).search()  # type: ignore[arg-type]
    return answer, time.process_time() - began


def row(name: str, answer: ExploreAnswer, seconds: float, bar: str = "") -> list[str]:
    """Return a line of the table."""
    return [
        name,
        answer.verdict,
        f"{answer.states:,}",
        f"{answer.depth}",
        f"{seconds:.2f} s",
        f"{answer.states / seconds:,.0f}",
        f"{answer.steps:,}",
        bar,
    ]


def bytes_a_state(exercises: Path) -> float:
    """Return the memory that a search takes, for each state."""
    tracemalloc.start()
    config = RunConfig(6, "OneShot", "async", 5, seed=1, exercises=exercises)
    explorer = Explorer(SearchOptions(config, ("agreement",), "bfs", reduced=False, states=200_000))
    peak = 0
    kept: list[int] = []

    def look(states: int, depth: int, frontier: int) -> None:
        kept.append(tracemalloc.get_traced_memory()[0])

    explorer.on_progress = look
    answer = explorer.search()
    peak = max(kept) - kept[0]
    tracemalloc.stop()
    return peak / answer.states


def of_processes(jobs: int, exercises: Path) -> list[str]:
    """Return a line about a large search with so many processes: real and processor time."""
    config = RunConfig(6, "OneShot", "async", 6, seed=1, exercises=exercises)
    question = SearchOptions(
        config, ("agreement",), "bfs", reduced=False, states=3_000_000, seconds=300, jobs=jobs
    )
    began, before = time.perf_counter(), os.times()
    answer = Explorer(question).search()
    real, after = time.perf_counter() - began, os.times()
    own = after.user + after.system - before.user - before.system
    others = after.children_user + after.children_system
    others -= before.children_user + before.children_system
    return [
        f"{jobs}",
        f"{answer.states:,}",
        f"{real:.1f} s",
        f"{own:.1f} s",
        f"{others / jobs:.1f} s" if jobs > 1 else "",
        "1.5 times as fast" if jobs > 1 else "",
    ]


def main() -> None:
    """Measure and print."""
    with TemporaryDirectory() as name:
        folder = paxos(Path(name))
        agreement = ("agreement",)
        rows = [
            row(
                "Paxos 2 + 3, not reduced",
                *asked(6, "OneShot", 5, folder, checks=agreement, reduced=False),
                "200,000 states/s",
            ),
            row("Paxos 2 + 3", *asked(6, "OneShot", 5, folder, checks=agreement), "seconds"),
            row(
                "Ricart-Agrawala, 3, two entries each, not reduced",
                *asked(4, "RicartAgrawala", 3, reduced=False),
                "200,000 states/s",
            ),
            row("Ricart-Agrawala, 3, two entries each", *asked(4, "RicartAgrawala", 3), "seconds"),
            row("Suzuki-Kasami, 3, two entries each", *asked(4, "SuzukiKasami", 3)),
            row("Centralised, 3, two entries each", *asked(4, "Centralised", 3)),
            row("Chang-Roberts, 5", *asked(4, "ChangRoberts", 5, checks=("termination",))),
            row("Paxos 2 + 4", *asked(6, "OneShot", 6, folder, checks=agreement)),
            row(
                "Paxos 2 + 4, the acceptors symmetric",
                *asked(6, "OneShot", 6, folder, checks=agreement, symmetric=(2, 3, 4, 5)),
            ),
            row(
                "Total order by a sequencer, 3, a payload each",
                *asked(5, "TalkingTOSEQ", 3, talkers(folder), checks=("total_order", "fifo")),
            ),
            row(
                "Snapshot of 3 nodes that send money",
                *asked(
                    *(13, "Handing", 3, extended(folder, 13, "three_nodes.py", home=SOLUTIONS)),
                    checks=("consistent_cut",),
                ),
            ),
            row(
                "Sanders, 4, a request each",
                *asked(16, "OnceSanders", 4, extended(folder, 16, "sanders_once.py")),
            ),
        ]
        memory = bytes_a_state(folder)
        processes = [of_processes(jobs, folder) for jobs in (1, 2)]
    report(
        "Exploration, breadth first",
        ["program", "answer", "states", "depth", "processor time", "states/s", "steps", "goal"],
        rows,
    )
    report(
        "Paxos 2 + 4, not reduced, the first three million states",
        ["processes", "states", "real time", "of this one", "of the others, each", "goal"],
        processes,
    )
    report(
        "Memory of a state", ["program", "bytes", "goal"], [["Paxos 2 + 3", f"{memory:.0f}", "200"]]
    )


if __name__ == "__main__":
    main()
