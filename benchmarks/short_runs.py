"""How many messages there are in the run that the report of a failed case shows.

A few mutants are drawn for each lecture. Each is graded on the first case that is meant to catch
it, and the messages in that case's recording are counted.

A run stays long if the check applies to the whole run, or if the mistake needs timeouts amid
heartbeats or a larger network.
"""

from __future__ import annotations

import argparse
import random
from collections import Counter
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from statistics import median
from typing import NamedTuple

from benchmarks.support.command_line import make_parser, parse_positive_integer, run_main
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.tables import format_share, print_table
from benchmarks.support.wrong_programs import find_solution
from emulators.engine.events.recording_reader import Recorded
from emulators.support.base.files import temporary_folder
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import Mutant, load_mutants
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case

SHORT_RUN_MESSAGES = 40
"""A run counts as short if it has at most this many messages."""


class CounterexampleSize(NamedTuple):
    """The messages in the recording of a failed case, and the CPU time of grading that case."""

    received: int
    sent: int
    seconds: float


def measure_counterexample(
    mutant: Mutant, folder: Path, *, verbose: bool
) -> CounterexampleSize | None:
    """Grade a mutant that has been written to a folder. Return None if nothing is recorded."""
    cases = {case.name: case for case in load_cases(mutant.lecture)}
    with Stopwatch() as stopwatch:
        submission = Submission(mutant.lecture, folder, out=folder, pages=False, traces=False)
        verdict = grade_case(cases[mutant.caught_by[0]], submission)
    evidence = verdict.evidence
    if evidence is None or evidence.recording is None:
        print(f"{mutant}: {verdict.outcome} without a recording")
        return None

    with closing(Recorded(evidence.recording)) as recording:
        event_counts = Counter(line.e for line in recording.lines())
    size = CounterexampleSize(event_counts["receive"], event_counts["send"], stopwatch.seconds)
    if verbose:
        headline, _, _ = verdict.happened.partition("\n")
        print(f"{mutant}: {size.received} received, {size.sent} sent, {size.seconds:.1f} s")
        print(f"    {evidence.run}\n    {headline}", flush=True)
    return size


def measure_lecture(lecture: int, options: argparse.Namespace) -> list[CounterexampleSize]:
    """Draw a sample of a lecture's mutants, and return the sizes of their counterexamples."""
    mutants = list(load_mutants(lecture, options.solutions))
    random.Random(f"{options.seed} {lecture}").shuffle(mutants)
    solution = find_solution(lecture, options.solutions)
    sizes = []
    for mutant in mutants[: options.each]:
        with temporary_folder() as folder:
            mutant.write(folder, solution=solution)
            size = measure_counterexample(mutant, folder, verbose=options.list)
        if size is not None:
            sizes.append(size)
    return sizes


def _summarize_sizes(sizes: Sequence[CounterexampleSize]) -> list[str]:
    """Return the table cells for a group of counterexamples."""
    short_by_received = sum(size.received <= SHORT_RUN_MESSAGES for size in sizes)
    short_by_sent = sum(size.sent <= SHORT_RUN_MESSAGES for size in sizes)
    return [
        format_share(short_by_received, len(sizes)),
        f"{median(size.received for size in sizes):g}",
        f"{max(size.received for size in sizes):,}",
        format_share(short_by_sent, len(sizes)),
        f"{sum(size.seconds for size in sizes):.1f} s",
    ]


def _parse_options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = make_parser("short_runs", __doc__)
    parser.add_argument("lectures", type=int, nargs="*", help="only these lectures")
    parser.add_argument(
        "--solutions", type=Path, metavar="DIR", help="the mutants of these solutions instead"
    )
    parser.add_argument(
        "--each", type=parse_positive_integer, default=3, help="mutants per lecture (3)"
    )
    parser.add_argument("--seed", type=int, default=1, help="seed of the sample (1)")
    parser.add_argument("--list", action="store_true", help="print each mutant")
    return parser.parse_args(arguments)


def main(arguments: Sequence[str] = ()) -> None:
    """Print the sizes of counterexamples, by lecture and in total. Raises `UsageError`."""
    options = _parse_options(arguments)
    rows = []
    all_sizes = []
    for lecture in options.lectures or list_lectures_with_suites():
        sizes = measure_lecture(lecture, options)
        if sizes:
            rows.append([str(lecture), *_summarize_sizes(sizes)])
            all_sizes.extend(sizes)
    if all_sizes:
        rows.append(["all", *_summarize_sizes(all_sizes)])
    headers = [
        "lecture",
        f"at most {SHORT_RUN_MESSAGES} received",
        "median",
        "maximum",
        f"at most {SHORT_RUN_MESSAGES} sent",
        "CPU time",
    ]
    print_table("Messages in the run that a failed case shows", headers, rows)


if __name__ == "__main__":
    run_main(main)
