"""How quickly `explore` finds each planted mistake, and how long its counterexample is.

    python3 benchmarks explore_planted

The mistakes are those of tests/framework/search/explore/planted.py. The last column shows the
length of the shortest counterexample, if breadth-first search alone finds one in time.
"""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from benchmarks.support.command_line import make_parser
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.tables import format_share, print_result, print_table
from emulators.search.explore.answer import ExploreAnswer
from emulators.support.base.files import temporary_folder
from tests.framework.search.explore.planted import NOT_BY_A_SEARCH, PLANTED, Planted

BUDGET_SECONDS = 60
BREADTH_FIRST_BUDGET_SECONDS = 20
HEADERS = ("lecture", "mistake", "search", "CPU time", "strategy", "messages", "shortest")


class TimedAnswer(NamedTuple):
    """The answer of a search, and its CPU time."""

    answer: ExploreAnswer
    seconds: float


def search_for(mistake: Planted, budget_seconds: float) -> TimedAnswer:
    """Write a program with a planted mistake, and search it."""
    with temporary_folder() as folder:
        mistake.write(folder)
        with Stopwatch() as stopwatch:
            answer = mistake.answer(folder, budget_seconds)
    return TimedAnswer(answer, stopwatch.seconds)


def _format_length(answer: ExploreAnswer) -> str:
    """Format the number of message events in an answer's counterexample."""
    if answer.counterexample is None:
        return "not found"
    return str(answer.counterexample.message_event_count)


def search_breadth_first(mistake: Planted) -> ExploreAnswer:
    """Search for a mistake breadth first, which finds the shortest counterexample."""
    breadth_first = replace(mistake, asked={**mistake.asked, "strategy": "bfs"})
    return search_for(breadth_first, BREADTH_FIRST_BUDGET_SECONDS).answer


def main() -> None:
    """Print the search for each planted mistake, and the mistakes that no search finds."""
    rows = []
    successful_times = []
    for mistake in PLANTED:
        answer, seconds = search_for(mistake, BUDGET_SECONDS)
        if answer.counterexample is not None:
            successful_times.append(seconds)
        rows.append(
            [
                str(mistake.lecture),
                mistake.name,
                f"{mistake.algorithm}, {mistake.devices} devices, {mistake.type}",
                f"{seconds:.2f} s",
                answer.strategy,
                _format_length(answer),
                _format_length(search_breadth_first(mistake)),
            ]
        )
    print_table("Planted mistakes", HEADERS, rows)
    print_table("Not found by a search", ["mistake", "reason"], NOT_BY_A_SEARCH.items())
    share = format_share(len(successful_times), len(PLANTED))
    print_result(f"{share}, the slowest in {max(successful_times, default=0):.0f} s")


if __name__ == "__main__":
    make_parser("explore_planted", __doc__).parse_args()
    main()
