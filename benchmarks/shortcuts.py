"""Do points follow the work? Grades shortcuts, correct programs and safe variants.

    python3 benchmarks shortcuts
    python3 -m benchmarks.shortcuts [held_out|tuning] [--lecture N] [--kind KIND] [--jobs N]

A language model wrote the programs in data/shortcuts from the lecture texts alone, and labelled
them. Each is a TOML file with edits to one correct solution. A `shortcut` skips the algorithm of
its `task`, and should earn at most half of it. A `variant` keeps every guarantee but breaks a rule
of the text, and should earn at least three quarters. A `right` program should lose no point in any
task that it attempts.
"""

from __future__ import annotations

import argparse
import multiprocessing
import sys
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from benchmarks.any_style import edited, task_number
from benchmarks.first_failure import write_submission
from benchmarks.measuring import ROOT, report
from emulators.base.files import temporary_folder
from emulators.base.input_limits import read_toml
from emulators.grading.cases.case import Case
from emulators.grading.cases.suite_files import list_lectures_with_suites
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import Grader, prepare_data
from emulators.grading.outcome import Outcome
from emulators.grading.submission import Submission

DATA = ROOT / "benchmarks" / "data" / "shortcuts"
FAIR_SHARES = {"shortcut": (0, 0.5), "variant": (0.75, 1), "right": (1, 1)}
"""By kind, the lowest and the highest share of its points that a program should earn."""


@dataclass(frozen=True)
class Program:
    """One program, with the task and the classes that it is about."""

    lecture: int
    name: str
    kind: str
    task: str
    algorithms: list[str]
    text: str

    @classmethod
    def read(cls, lecture: int, file: Path) -> Program:
        """Read a program from its TOML file."""
        about = read_toml(file, "program")
        text = edited(DATA / f"exercise{lecture}.py", file)
        return cls(lecture, file.stem, about["kind"], about["task"], about["algorithms"], text)

    def cases(self, all_cases: Sequence[Case]) -> list[Case]:
        """Return the cases of its task, or else all cases of its classes."""
        of_classes = [
            case for case in all_cases if case.algorithm in self.algorithms and case.points
        ]
        if self.kind == "right":
            return of_classes
        task = task_number(self.task)
        return [case for case in of_classes if task_number(case.task) == task] or of_classes


def grade(program: Program) -> tuple[float, float]:
    """Return the points that a program earns, and the points that it could earn."""
    prepare_data(program.lecture)
    cases = load_cases(program.lecture)
    with temporary_folder("program-") as folder:
        write_submission(program.lecture, program.text, folder)
        submission = Submission(program.lecture, folder, evidence=False, until_failure=True)
        judging = Grader(cases, submission)
        verdicts = [judging.grade(case) for case in program.cases(cases)]
    if program.kind != "shortcut":
        undone = Outcome.NOT_YET_IMPLEMENTED
        verdicts = [verdict for verdict in verdicts if verdict.outcome is not undone] or verdicts
    earned = sum(verdict.points for verdict in verdicts)
    return earned, sum(verdict.case.points for verdict in verdicts)


def _options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "python3 -m benchmarks.shortcuts",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("half", nargs="?", choices=["held_out", "tuning"], default="held_out")
    parser.add_argument("--lecture", type=int, action="append")
    parser.add_argument("--kind", choices=list(FAIR_SHARES), action="append")
    parser.add_argument("--jobs", type=int, default=1, help="programs at a time (1)")
    return parser.parse_args(arguments)


def main(arguments: Sequence[str] = ()) -> None:
    """Grade the programs of one half, and print each result and the totals."""
    options = _options(arguments)
    kinds = options.kind or list(FAIR_SHARES)
    programs = [
        Program.read(lecture, file)
        for lecture in options.lecture or list_lectures_with_suites()
        for file in sorted((DATA / options.half / f"lecture{lecture}").glob("*.toml"))
    ]
    programs = [program for program in programs if program.kind in kinds]
    graded: Counter[str] = Counter()
    fair: Counter[str] = Counter()
    with multiprocessing.Pool(options.jobs, maxtasksperchild=1) as pool:
        for program, (earned, possible) in zip(programs, pool.imap(grade, programs), strict=True):
            label = f"{program.kind:8} {program.lecture:2} {program.name}"
            if not possible:
                print(f"no points  {label}", flush=True)
                continue
            lowest, highest = FAIR_SHARES[program.kind]
            is_fair = lowest <= earned / possible <= highest
            graded[program.kind] += 1
            fair[program.kind] += is_fair
            word = "fair" if is_fair else "UNFAIR"
            print(f"{word:9}  {label}: {earned:g} of {possible:g}", flush=True)
    rows = [[kind, str(fair[kind]), str(graded[kind])] for kind in kinds]
    report(f"Shortcuts and variants: {options.half}", ("kind", "graded fairly", "of"), rows)


if __name__ == "__main__":
    main(sys.argv[1:])
