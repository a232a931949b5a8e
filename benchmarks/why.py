"""Does the report on a wrong program show its faulty line, how long is it, and what does it cost?

There are three measurements:

    reports  grades wrong programs in this version and in an earlier release, and scores the text
             in the terminal. A program that passes in one version is left out there.
    time     compares the CPU time of a wrong program with that of its solution, in a plain run
             and in `grade`.
    late     runs a program that fails long after its mistake.

The plain run is the last one of its algorithm in the lecture's text, with `--seed 1`, and often
does not show the mistake. `grade` is restricted to the faulty algorithms.
"""

from __future__ import annotations

import argparse
import math
import re
import shlex
import shutil
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path
from statistics import median
from typing import NamedTuple

from benchmarks.support.command_line import make_parser, parse_positive_integer, run_main
from benchmarks.support.installations import (
    CURRENT,
    RUNNER,
    Installation,
    ProcessResult,
    install_release,
)
from benchmarks.support.paths import DATA
from benchmarks.support.report_scoring import ReportScore, parse_code_rows, score_report
from benchmarks.support.tables import format_share, print_table
from benchmarks.support.wrong_programs import (
    WrongProgram,
    add_program_options,
    choose_programs,
    find_solution,
)
from emulators.execution.course.catalog import current_course
from emulators.support.base.files import temporary_folder

MEASUREMENTS = ("reports", "time", "late")
SCORE_HEADERS = (
    "faulty line shown",
    "it or a neighbor",
    "median lines of code",
    "median rows",
    "most rows",
    "`>` on another line",
)
SLOW_RATIO = 5
"""A wrong program counts as slow if it takes more than this many times as long as its solution."""
LATE_FAILURE_MESSAGES = (20_000, 80_000)
_LATE_FAILURE_CAUSE = re.compile(r"self\.count -= 3\s+# .*count = ")
"""The faulty line of data/late_failure.py, as a report shows it together with its values."""
_TOTAL_LINE = re.compile(r"^[\d.]+ of [\d.]+ .*points.*: .*", re.MULTILINE)
_LOSS_COUNT = re.compile(r"\d (failed|not tested|could not run)")
"""The exit status does not tell: a failed bonus has 0, and an unfinished task has 1."""


class LateFailureCost(NamedTuple):
    """What a run of data/late_failure.py took, and whether its report shows the cause."""

    seconds: float
    megabytes: float
    shows_cause: bool


def grade(installation: Installation, program: WrongProgram) -> ProcessResult:
    """Run `grade` on a program, as a student would."""
    with temporary_folder() as folder:
        # The output names the folder, and the program's own name may give its mistake away.
        exercises = shutil.copytree(program.folder, folder / "exercises")
        options = ["--lecture", program.lecture, *program.grade_arguments, "--jobs=1"]
        folders = ["--exercises", exercises, "--record", folder / "grading"]
        return installation.run(RUNNER, "grade", *options, *folders)


def score_program(
    installation: Installation, program: WrongProgram, save_folder: Path | None
) -> ReportScore | None:
    """Grade a program, print a line about it, and return its score, or None if it passes.

    With `save_folder`, the report is also written to a subfolder for the installation.
    """
    result = grade(installation, program)
    report = result.stdout + result.stderr
    if save_folder is not None:
        file = save_folder / installation.name / f"{program.name}.txt"
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(report, encoding="utf-8")

    label = f"{program.name}, {installation.name}"
    totals = _TOTAL_LINE.findall(result.stdout)
    if totals and not _LOSS_COUNT.search(totals[-1]):
        print(f"{label}: passes", flush=True)
        return None
    if totals:
        shown_lines = sorted({row.number for row in parse_code_rows(report)})
        print(f"{label}: shown {shown_lines}, faulty {list(program.faulty_lines)}", flush=True)
    else:
        print(f"{label}: exit status {result.status}: {result.stderr.strip()}", flush=True)
    source = program.file.read_text(encoding="utf-8")
    return score_report(report, source, program.faulty_lines)


def report_scores(
    installations: Sequence[Installation],
    programs: Sequence[WrongProgram],
    save_folder: Path | None,
) -> None:
    """Print the scores of the reports in each installation, by kind of program and in total."""
    rows = []
    for installation in installations:
        scores_by_kind: dict[str, list[ReportScore]] = defaultdict(list)
        all_scores = []
        for program in programs:
            score = score_program(installation, program, save_folder)
            if score is not None:
                scores_by_kind[program.kind].append(score)
                all_scores.append(score)
        if len(scores_by_kind) > 1:
            scores_by_kind["all"] = all_scores
        for kind, scores in scores_by_kind.items():
            rows.append([installation.name, kind, *_summarize_scores(scores)])
    print_table("Reports on wrong programs", ["version", "programs", *SCORE_HEADERS], rows)


def _summarize_scores(scores: Sequence[ReportScore]) -> list[str]:
    """Return the table cells that belong under the `SCORE_HEADERS`."""
    total = len(scores)
    return [
        format_share(sum(score.shows_fault for score in scores), total),
        format_share(sum(score.shows_fault_or_neighbor for score in scores), total),
        f"{median(score.code_lines for score in scores):g}",
        f"{median(score.rows for score in scores):g}",
        str(max(score.rows for score in scores)),
        format_share(sum(score.marks_other_line for score in scores), total),
    ]


def find_run_options(lecture: int, algorithm: str) -> list[str]:
    """Return the options of the last plain run of an algorithm in the lecture's text.

    The first one is often cut short, because it shows what the empty template does.
    """
    text = current_course().text_path(lecture).read_text(encoding="utf-8")
    command = rf"^[$ ]*python3 {RUNNER} --lecture {lecture} --algorithm {algorithm} (.*)"
    for line in reversed(re.findall(command, text, re.MULTILINE)):
        options = shlex.split(line)
        if "stepping" not in options and "--live" not in options:
            return options
    return []


def run_plainly(installation: Installation, program: WrongProgram) -> ProcessResult:
    """Run a program's first algorithm as the lecture's text does, but with the seed 1."""
    algorithm = program.algorithms[0]
    options = ["--lecture", program.lecture, "--algorithm", algorithm, "--file", program.file]
    text_options = find_run_options(program.lecture, algorithm)
    return installation.run(RUNNER, *options, *text_options, "--seed=1")


def report_waiting_time(
    programs: Sequence[WrongProgram], solutions_folder: Path | None, turns: int
) -> None:
    """Print the CPU time of each program and of its solution, for a plain run and for `grade`."""
    commands = {"plain run": run_plainly, "grade": grade}
    ratios: dict[str, list[float]] = {name: [] for name in commands}
    rows = []
    for program in programs:
        row = [program.name]
        with temporary_folder() as folder:
            shutil.copy(find_solution(program.lecture, solutions_folder), folder)
            solution = program._replace(folder=folder)
            for name, command in commands.items():
                wrong_seconds = solution_seconds = math.inf
                for _ in range(turns):
                    wrong_seconds = min(wrong_seconds, command(CURRENT, program).seconds)
                    solution_seconds = min(solution_seconds, command(CURRENT, solution).seconds)
                ratio = wrong_seconds / solution_seconds
                ratios[name].append(ratio)
                row.append(f"{wrong_seconds:.1f} s / {solution_seconds:.1f} s = {ratio:.1f}")
        rows.append(row)

    medians = [f"{median(column):.1f}" for column in ratios.values()]
    slow_shares = [
        format_share(sum(ratio > SLOW_RATIO for ratio in column), len(column))
        for column in ratios.values()
    ]
    rows.append(["median", *medians])
    rows.append([f"above {SLOW_RATIO}", *slow_shares])
    print_table("CPU time of a wrong program / of its solution", ["program", *commands], rows)


def run_late_failure(installation: Installation, messages: int) -> LateFailureCost:
    """Run data/late_failure.py with this many messages, and measure the whole command."""
    result, peak_bytes = installation.measure_memory(
        RUNNER,
        f"--file={DATA / 'late_failure.py'}",
        "--algorithm=Counter",
        "--devices=2",
        "--type=async",
        "--seed=1",
        "--max-time=100000",
        f"--set=MESSAGES={messages}",
        "--quiet",
    )
    shows_cause = _LATE_FAILURE_CAUSE.search(result.stdout + result.stderr) is not None
    return LateFailureCost(result.seconds, peak_bytes / 2**20, shows_cause)


def report_late_failure(installations: Sequence[Installation], turns: int) -> None:
    """Print what it costs to explain a failure that comes long after its cause."""
    rows = []
    for installation in installations:
        for messages in LATE_FAILURE_MESSAGES:
            costs = [run_late_failure(installation, messages) for _ in range(turns)]
            seconds = median(cost.seconds for cost in costs)
            megabytes = median(cost.megabytes for cost in costs)
            shows_cause = "yes" if all(cost.shows_cause for cost in costs) else "no"
            figures = [f"{seconds:.1f} s", f"{megabytes:.0f} MB", shows_cause]
            rows.append([installation.name, f"{messages:,}", *figures])
    headers = ["version", "messages", "CPU time", "peak memory", "cause shown"]
    print_table("A late failure", headers, rows)


def _parse_options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = make_parser("why", __doc__)
    add_program_options(parser)
    parser.add_argument(
        "--measure",
        choices=MEASUREMENTS,
        action="append",
        help="what to measure (everything, but with --folder only the reports)",
    )
    parser.add_argument(
        "--save", type=Path, metavar="DIR", help="write each report to DIR/VERSION/NAME.txt"
    )
    parser.add_argument(
        "--turns", type=parse_positive_integer, default=3, help="repetitions of each timing (3)"
    )
    options = parser.parse_args(arguments)
    if options.measure is None:
        options.measure = ["reports"] if options.folder else MEASUREMENTS
    return options


def main(arguments: Sequence[str] = ()) -> None:
    """Print the measurements that the arguments ask for. Raises `UsageError`."""
    options = _parse_options(arguments)
    with temporary_folder() as scratch:
        programs = choose_programs(options, scratch)
        CURRENT.write_bytecode()
        with install_release() as release:
            installations = [CURRENT] if release is None else [CURRENT, release]
            if "reports" in options.measure:
                report_scores(installations, programs, options.save)
            if "time" in options.measure:
                report_waiting_time(programs, options.solutions, options.turns)
            if "late" in options.measure:
                report_late_failure(installations, options.turns)


if __name__ == "__main__":
    run_main(main)
