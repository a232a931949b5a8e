"""What it costs to grade wrong solutions, compared with the correct solution of the same lecture.

    python3 benchmarks wrong_solutions
    python3 -m benchmarks.wrong_solutions 7 13          # some lectures
    python3 -m benchmarks.wrong_solutions --algorithm   # only the cases that a mutant is about

Each is graded in a process of its own, on one core, with evidence. All mutants take most of an
hour. Beside them, each lecture gets the `SLIPS` in all of its devices.
"""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from benchmarks.measuring import Measured, in_process, report
from emulators.course.catalog import current_course
from emulators.grading.cases.suite_files import list_lectures_with_suites
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import Grader
from emulators.grading.mutants import SOLUTIONS, load_mutants
from emulators.grading.submission import Submission

BAR = 2.0
SLIPS = {
    "flood": "self.medium.send(MessageStub(self.index, self.index))",
    "endless loop": "pass",
    "growing list": "kept.append(self.index)",
    "printing": "print(self.index)",
}
"""What `run` does for ever."""
_IN_ALL_DEVICES = """

from emulators.Device import Device
from emulators.MessageStub import MessageStub

def for_ever(self):
    kept = []
    while True:
        {slip}

for kind in [*globals().values()]:
    if isinstance(kind, type) and issubclass(kind, Device) and kind.__module__ == __name__:
        kind.run = for_ever
"""


class Cost(NamedTuple):
    """The grading of a wrong solution, and that of the right one by the same cases."""

    name: str
    wrong: Measured
    right: Measured

    @property
    def ratio(self) -> float:
        """How many times as long the wrong one takes."""
        return self.wrong.seconds / self.right.seconds


def grade_here(lecture: int, folder: Path, algorithms: Sequence[str]) -> None:
    """Grade some algorithms, or all, in this process; print a line for each case."""
    with TemporaryDirectory() as out:
        submission = Submission(lecture, folder, out=Path(out))
        named = submission.with_class_names({name: name for name in algorithms})
        for verdict in Grader(load_cases(lecture), named).grade_all():
            told = verdict.case.name, str(verdict.outcome), verdict.happened, verdict.looked_at
            print(json.dumps([*told, round(verdict.seconds, 2)]))


@cache
def graded(lecture: int, folder: Path, algorithms: tuple[str, ...] = ()) -> Measured:
    """Grade in a process of its own."""
    return in_process("benchmarks.wrong_solutions", "--here", lecture, folder, *algorithms)


def of_mutants(lecture: int, by_algorithm: bool = False) -> Iterator[Cost]:
    """Grade the mutants of a lecture."""
    cases = load_cases(lecture)
    for mutant in load_mutants(lecture):
        about = {case.algorithm for case in cases if by_algorithm and case.name in mutant.caught_by}
        asked = () if about == {case.algorithm for case in cases} else tuple(sorted(about))
        with TemporaryDirectory() as folder:
            wrong = graded(lecture, mutant.write(Path(folder)), asked)
        yield Cost(mutant.name, wrong, graded(lecture, SOLUTIONS, asked))


def of_slips(lecture: int) -> Iterator[Cost]:
    """Grade the solution of a lecture with each of the slips."""
    solution = current_course().solution_path(lecture)
    for name, slip in SLIPS.items():
        with TemporaryDirectory() as folder:
            text = solution.read_text("utf-8") + _IN_ALL_DEVICES.format(slip=slip)
            Path(folder, solution.name).write_text(text, "utf-8")
            yield Cost(name, graded(lecture, Path(folder)), graded(lecture, SOLUTIONS))


def row(lecture: int, costs: Iterable[Cost]) -> list[str]:
    """Return the line of the table for some wrong solutions of a lecture."""
    costs = list(costs)
    worst = max(costs, key=lambda cost: cost.ratio)
    return [
        str(lecture),
        f"{sum(cost.ratio > BAR for cost in costs)} of {len(costs)}",
        worst.name,
        f"{worst.wrong.seconds:.1f} s",
        f"{worst.right.seconds:.1f} s",
        f"{worst.ratio:.2f}",
        f"{max(cost.wrong.peak for cost in costs) / 1e6:.0f} MB",
    ]


def main(numbers: Sequence[int] = (), by_algorithm: bool = False) -> None:
    """Measure and print."""
    numbers = numbers or list_lectures_with_suites()
    heads = ["lecture", f"above {BAR:g}", "the worst", "it takes", "right", "ratio", "most memory"]
    rows = [row(number, of_mutants(number, by_algorithm)) for number in numbers]
    report("Grading the mutants", heads, rows)
    report("Grading what never ends", heads, [row(number, of_slips(number)) for number in numbers])


if __name__ == "__main__":
    if sys.argv[1:2] == ["--here"]:
        grade_here(int(sys.argv[2]), Path(sys.argv[3]), sys.argv[4:])
    else:
        parser = argparse.ArgumentParser()
        parser.add_argument("lectures", type=int, nargs="*")
        parser.add_argument("--algorithm", action="store_true")
        options = parser.parse_args()
        main(options.lectures, options.algorithm)
