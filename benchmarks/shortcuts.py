"""Do the points reflect the work? Grades shortcuts, harmless variants and correct programs.

A language model wrote the programs in data/shortcuts from the lecture texts alone, and labelled
them. Each is a TOML file with edits to one correct solution, and has one of these kinds:

    shortcut  skips the algorithm of its task, and should earn at most half of that task.
    variant   keeps every guarantee but breaks a rule, and should earn at least three quarters.
    right     should lose no point in any task that it attempts.
"""

from __future__ import annotations

import argparse
import multiprocessing
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from benchmarks.support.command_line import make_parser, parse_positive_integer, run_main
from benchmarks.support.paths import DATA
from benchmarks.support.submissions import read_edited_solution, strip_subtask, write_submission
from benchmarks.support.tables import format_share, print_table
from emulators.support.base.files import temporary_folder
from emulators.support.base.input_limits import read_toml
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader, prepare_data
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.submission import Submission

PROGRAMS_FOLDER = DATA / "shortcuts"
FAIR_SHARES = {"shortcut": (0, 0.5), "variant": (0.75, 1), "right": (1, 1)}
"""For each kind of program, the lowest and the highest share of the points that is fair."""


class Points(NamedTuple):
    """The points that a program has earned, and those that it could have earned."""

    earned: float
    possible: float


@dataclass(frozen=True)
class LabelledProgram:
    """A program with its kind, and with the task and the algorithms that it is about."""

    lecture: int
    name: str
    kind: str
    task: str
    algorithms: list[str]
    source: str

    @classmethod
    def read(cls, lecture: int, file: Path) -> LabelledProgram:
        """Read a program from its TOML file. Raises `UsageError`."""
        table = read_toml(file, "program")
        source = read_edited_solution(PROGRAMS_FOLDER / f"exercise{lecture}.py", file)
        return cls(lecture, file.stem, table["kind"], table["task"], table["algorithms"], source)

    def select_cases(self, suite: Sequence[Case]) -> list[Case]:
        """Return the cases with points for this program's algorithms.

        For a shortcut or a variant, only the cases of its task count, if that task has any.
        """
        cases = [case for case in suite if case.points and case.algorithm in self.algorithms]
        if self.kind == "right":
            return cases
        task_number = strip_subtask(self.task)
        task_cases = [case for case in cases if strip_subtask(case.task) == task_number]
        if not task_cases:
            return cases
        return task_cases

    def is_fair(self, points: Points) -> bool:
        """Return whether these points are a fair grade for this kind of program."""
        lowest_share, highest_share = FAIR_SHARES[self.kind]
        return lowest_share <= points.earned / points.possible <= highest_share


def grade(program: LabelledProgram) -> Points:
    """Grade a program on its cases. Except in a shortcut, tasks that it omits do not count."""
    prepare_data(program.lecture)
    suite = load_cases(program.lecture)
    with temporary_folder("program-") as folder:
        write_submission(program.lecture, program.source, folder)
        submission = Submission(program.lecture, folder, evidence=False, until_failure=True)
        grader = Grader(suite, submission)
        verdicts = [grader.grade(case) for case in program.select_cases(suite)]

    attempts = [
        verdict for verdict in verdicts if verdict.outcome is not Outcome.NOT_YET_IMPLEMENTED
    ]
    if attempts and program.kind != "shortcut":
        verdicts = attempts
    return Points(
        earned=sum(verdict.points for verdict in verdicts),
        possible=sum(verdict.case.points for verdict in verdicts),
    )


def load_programs(half: str, lectures: Sequence[int]) -> list[LabelledProgram]:
    """Read the programs of these lectures from the half ``held_out`` or ``tuning``."""
    programs: list[LabelledProgram] = []
    for lecture in lectures:
        folder = PROGRAMS_FOLDER / half / f"lecture{lecture}"
        files = sorted(folder.glob("*.toml"))
        programs.extend(LabelledProgram.read(lecture, file) for file in files)
    return programs


def report_grades(programs: Sequence[LabelledProgram], jobs: int) -> None:
    """Grade the programs, print a line for each, and then the share of fair grades by kind."""
    graded_counts: Counter[str] = Counter()
    fair_counts: Counter[str] = Counter()
    # Each program gets a new process, so that it cannot affect the next one.
    with multiprocessing.Pool(jobs, maxtasksperchild=1) as pool:
        for program, points in zip(programs, pool.imap(grade, programs), strict=True):
            label = f"{program.kind:8} {program.lecture:2} {program.name}"
            if points.possible == 0:
                print(f"no points  {label}", flush=True)
                continue
            graded_counts[program.kind] += 1
            if program.is_fair(points):
                fair_counts[program.kind] += 1
                result = "fair"
            else:
                result = "UNFAIR"
            print(f"{result:9}  {label}: {points.earned:g} of {points.possible:g}", flush=True)
    rows = [[kind, format_share(fair_counts[kind], graded_counts[kind])] for kind in FAIR_SHARES]
    print_table("Shortcuts and variants", ["kind", "graded fairly"], rows)


def _parse_options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = make_parser("shortcuts", __doc__)
    parser.add_argument("half", nargs="?", choices=["held_out", "tuning"], default="held_out")
    parser.add_argument("--lecture", type=int, action="append", help="only this lecture")
    parser.add_argument("--kind", choices=list(FAIR_SHARES), action="append", help="only this kind")
    parser.add_argument(
        "--jobs", type=parse_positive_integer, default=1, help="programs at a time (1)"
    )
    return parser.parse_args(arguments)


def main(arguments: Sequence[str] = ()) -> None:
    """Grade the programs that the arguments select. Raises `UsageError`."""
    options = _parse_options(arguments)
    programs = load_programs(options.half, options.lecture or list_lectures_with_suites())
    if options.kind:
        programs = [program for program in programs if program.kind in options.kind]
    report_grades(programs, options.jobs)


if __name__ == "__main__":
    run_main(main)
