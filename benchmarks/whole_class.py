"""The time to grade a class with marks and pairs, and to grade it again after small changes.

    python3 benchmarks whole_class --sizes 20

The class is a download from Moodle for lecture 1, with a worksheet and feedback. Its programs all
differ, and a third have a mistake. One task is marked by hand, and every second submission is that
of a pair. Each case runs on one seed, and one submission is graded at a time. The times are
wall-clock times, because a sandbox hides the CPU time of its processes. Each is measured once.
"""

from __future__ import annotations

import csv
import itertools
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from benchmarks.support.command_line import make_parser, parse_positive_integer, run_main
from benchmarks.support.installations import CURRENT, RUNNER
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.paths import DATA, SOLUTIONS
from benchmarks.support.submissions import write_submission
from benchmarks.support.tables import print_table
from emulators.support.base.files import temporary_folder
from emulators.teaching.grading.mutants import MUTANTS, load_mutants

LECTURE = 1
CORRECT_PROGRAMS = (SOLUTIONS / "exercise1.py", DATA / "other_styles" / "exercise1.py")


def write_class(folder: Path, size: int) -> None:
    """Write a course, a download with `size` submissions, its worksheet, and the decisions."""
    mutants = itertools.cycle(load_mutants(LECTURE, MUTANTS))
    worksheet = ["Identifier,Full name,Status,Grade,Maximum Grade,Grade can be changed"]
    decisions = [f"lecture = {LECTURE}"]
    for number in range(size):
        submission = folder / "download" / f"Author {number}_{1000 + number}_assignsubmission_file"
        if number % 3 == 2:
            source = (next(mutants).write(submission) / "exercise1.py").read_text("utf-8")
        else:
            source = CORRECT_PROGRAMS[number % 3].read_text("utf-8")
        write_submission(LECTURE, f"{source}\nSTUDENT_NUMBER = {number}\n", submission)
        (submission / "proof.pdf").write_bytes(b"%PDF-1.7\n" + f"{number:10}".encode() * 20_000)
        worksheet.append(f"Participant {1000 + number},Author {number},Submitted,,13,Yes")
        if number % 2:
            worksheet.append(f"Participant {9000 + number},Partner {number},No submission,,13,Yes")
            decisions.append(f'[students."Partner {number}"]\nsame_as = "Author {number}"')
    (folder / "course.toml").write_text(f'[points.{LECTURE}]\n"task 9" = 2\n', "utf-8")
    (folder / "worksheet.csv").write_text("\n".join(worksheet), "utf-8")
    (folder / "grades.toml").write_text("\n".join(decisions), "utf-8")


def enter_marks(folder: Path, first_mark: int) -> None:
    """Give each submission 2 points in the sheet of marks, except for the first one."""
    sheet = folder / "grades.marks" / "marks.csv"
    header, *rows = csv.reader(sheet.read_text("utf-8").splitlines())
    for row in rows:
        row[header.index("task 9 (of 2)")] = str(first_mark if row is rows[0] else 2)
    with sheet.open("w", encoding="utf-8", newline="") as file:
        csv.writer(file).writerows([header, *rows])


def take_steps(folder: Path, size: int) -> Iterator[str]:
    """Do what an instructor does before each grading, and yield its name."""
    write_class(folder, size)
    yield "first grading"
    enter_marks(folder, first_mark=2)
    yield "all marks entered"
    yield "unchanged"
    enter_marks(folder, first_mark=1)
    yield "one mark changed"
    program = min(folder.glob("download/*/exercise1.py"))
    program.write_bytes(program.read_bytes() + b"ATTEMPT = 2\n")
    yield "one submission changed"


def grade(folder: Path) -> float:
    """Grade the class in a folder, and return the seconds that this took."""
    with Stopwatch(time.perf_counter) as stopwatch:
        result = CURRENT.run(
            *(RUNNER, "grade", f"--lecture={LECTURE}", "--seeds=1", "--jobs=1"),
            f"--course={folder}",
            f"--submissions={folder / 'download'}",
            f"--gradebook={folder / 'grades.csv'}",
            f"--fill={folder / 'worksheet.csv'}",
            f"--feedback={folder / 'feedback.zip'}",
        )
    if result.status != 1:  # That means only that a mark is missing.
        result.check()
    return stopwatch.seconds


def main(arguments: Sequence[str] = ()) -> None:
    """Print the time of each step for each size of class."""
    parser = make_parser("whole_class", __doc__)
    parser.add_argument(
        "--sizes",
        type=parse_positive_integer,
        nargs="+",
        default=[20, 200],
        help="the numbers of submissions (20 200)",
    )
    options = parser.parse_args(arguments)
    CURRENT.write_bytecode()
    for size in options.sizes:
        with temporary_folder() as folder:
            rows = [[step, f"{grade(folder):.1f} s"] for step in take_steps(folder, size)]
        print_table(f"A class with {size} submissions", ["", "time"], rows)


if __name__ == "__main__":
    run_main(main)
