"""How many messages the run has that a failed case records.

    python3 benchmarks short_runs
    python3 -m benchmarks.short_runs 13 18 --each 5 --seed 2 --list
    python3 -m benchmarks.short_runs --solutions benchmarks/data/other_styles

Some mutants of each lecture are drawn. Each is tested by the first case of its `caught_by`, as
`grade` does it. The messages are counted in the recording: those that are received, as reports
count them, and those that are sent.
"""

from __future__ import annotations

import argparse
import random
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import closing
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import NamedTuple

from benchmarks.measuring import report
from benchmarks.wrong_programs import program_of
from emulators.events.recording_reader import Recorded
from emulators.grading.cases.suite_files import list_lectures_with_suites
from emulators.grading.cases.suites import load_cases
from emulators.grading.mutants import Mutant, load_mutants
from emulators.grading.submission import Submission
from emulators.grading.verdicts.single_case import grade_case

BAR = 40
EACH = 3


class Shown(NamedTuple):
    """The messages that are `received` and `sent` in a recording, and the time of its case."""

    lecture: int
    received: int
    sent: int
    seconds: float


def shown_for(mutant: Mutant, folder: Path, is_listed: bool) -> Shown | None:
    """Test a mutant that is in a folder; return None if its report has no recording."""
    (case,) = (case for case in load_cases(mutant.lecture) if case.name == mutant.caught_by[0])
    began = time.process_time()
    verdict = grade_case(
        case, Submission(mutant.lecture, folder, out=folder, pages=False, traces=False)
    )
    seconds = time.process_time() - began
    if verdict.evidence is None or verdict.evidence.recording is None:
        print(f"{mutant}: {verdict.outcome} without a recording")
        return None
    with closing(Recorded(verdict.evidence.recording)) as recorded:
        events = Counter(line.e for line in recorded.lines())
    if is_listed:
        figures = f"{events['receive']} received, {events['send']} sent, {seconds:.1f} s"
        happened = verdict.happened.partition("\n")[0]
        print(f"{mutant}: {figures}\n    {verdict.evidence.run}\n    {happened}", flush=True)
    return Shown(mutant.lecture, events["receive"], events["send"], seconds)


def drawn(lecture: int, solutions: Path | None, each: int, seed: int) -> list[Mutant]:
    """Return so many mutants of a lecture, or all that it has."""
    pool = list(load_mutants(lecture, solutions))
    random.Random(f"{seed} {lecture}").shuffle(pool)
    return pool[:each]


def rows(runs: Sequence[Shown]) -> Iterator[list[str]]:
    """Return a line of the table for each lecture, and one for all."""
    groups = {str(run.lecture): [one for one in runs if one.lecture == run.lecture] for run in runs}
    for name, group in {**groups, "all": runs}.items():
        received = [run.received for run in group]
        yield [
            name,
            f"{sum(count <= BAR for count in received)} of {len(group)}",
            f"{median(received):g}",
            f"{max(received):,}",
            f"{sum(run.sent <= BAR for run in group)} of {len(group)}",
            f"{sum(run.seconds for run in group):.1f} s",
        ]


def main(
    numbers: Sequence[int] = (),
    solutions: Path | None = None,
    each: int = EACH,
    seed: int = 1,
    is_listed: bool = False,
) -> None:
    """Measure and print."""
    runs = []
    with TemporaryDirectory() as scratch:
        for lecture in numbers or list_lectures_with_suites():
            for mutant in drawn(lecture, solutions, each, seed):
                program = program_of(mutant, Path(scratch), solutions)
                if run := shown_for(mutant, program.folder, is_listed):
                    runs.append(run)
    heads = [
        "lecture",
        f"at most {BAR} received",
        "median",
        "most",
        f"at most {BAR} sent",
        "the cases take",
    ]
    report("Messages of the run that a failed case records", heads, [*rows(runs)] if runs else [])


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("lectures", type=int, nargs="*")
    parser.add_argument(
        "--solutions", type=Path, metavar="DIR", help="solutions to use instead of the references"
    )
    parser.add_argument("--each", type=int, default=EACH, help="mutants of each lecture")
    parser.add_argument("--seed", type=int, default=1, help="seed of the sample")
    parser.add_argument("--list", action="store_true", help="print each mutant")
    options = parser.parse_args()
    main(options.lectures, options.solutions, options.each, options.seed, options.list)
