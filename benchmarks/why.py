"""Does the report on a wrong program show its faulty line, how long is it, and what does it cost?

There are three measurements:

    reports  grades wrong programs in this version and in an earlier release, and scores the text
             in the terminal. A program that passes in one version is left out there.
    time     compares the CPU time of a failing `grade` with and without tracing the failure.
    late     runs a program that fails long after its mistake.
"""

from __future__ import annotations

import argparse
import re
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
from benchmarks.support.wrong_programs import WrongProgram, add_program_options, choose_programs
from emulators.base.files import temporary_folder

MEASUREMENTS = ("reports", "time", "late")
SCORE_HEADERS = (
    "faulty line shown",
    "it or a neighbor",
    "median lines of code",
    "median rows",
    "most rows",
    "`>` on another line",
)
LATE_FAILURE_MESSAGES = (20_000, 80_000)
_LATE_FAILURE_CAUSE = re.compile(r"self\.count -= 3\s+# .*count = ")
"""The faulty line of data/late_failure.py, as a report shows it together with its values."""
_EXIT_CASE_FAILED = 1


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
    if result.status == 0:
        print(f"{label}: passes", flush=True)
        return None
    if result.status == _EXIT_CASE_FAILED:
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


def time_failing_grade(program: WrongProgram, mode: str) -> float:
    """Return the CPU time of grading a wrong program. `mode` is ``traced`` or ``untraced``."""
    with temporary_folder() as recordings:
        options = ["--lecture", program.lecture, "--jobs=1"]
        folders = ["--exercises", program.folder, "--record", recordings]
        return CURRENT.measure_seconds(DATA / "failing_grade.py", mode, *options, *folders)


def report_tracing_time(programs: Sequence[WrongProgram], turns: int) -> None:
    """Print the CPU time of `grade` with and without tracing, for one program of each lecture."""
    program_by_lecture = {program.lecture: program for program in programs}
    rows = []
    ratios = []
    for _, program in sorted(program_by_lecture.items()):
        untraced_times = []
        traced_times = []
        for _ in range(turns):
            untraced_times.append(time_failing_grade(program, "untraced"))
            traced_times.append(time_failing_grade(program, "traced"))
        untraced_seconds = median(untraced_times)
        traced_seconds = median(traced_times)
        ratio = traced_seconds / untraced_seconds
        ratios.append(ratio)
        times = [f"{untraced_seconds:.1f} s", f"{traced_seconds:.1f} s"]
        rows.append([program.name, *times, f"{ratio:.2f}"])
    rows.append(["median", "", "", f"{median(ratios):.2f}"])
    print_table("CPU time of a failing grade", ["program", "untraced", "traced", "ratio"], rows)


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
                report_tracing_time(programs, options.turns)
            if "late" in options.measure:
                report_late_failure(installations, options.turns)


if __name__ == "__main__":
    run_main(main)
