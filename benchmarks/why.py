"""Does the report of a wrong program show its faulty line, how long is it, and what does it cost?

    python3 benchmarks why
    python3 -m benchmarks.why --measure reports [--lecture N] [--sample N] [--seed S]
    python3 -m benchmarks.why --folder FOLDER --save DIR    # writes DIR/SIDE/NAME.txt
    python3 -m benchmarks.why --measure late                # a failure late in a long run

Each program is graded as a student would grade it, today and with the release. All figures about
reports come from the text in the terminal. A program that passes on one side is left out there.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import median
from typing import NamedTuple

from benchmarks.changed_lines import code_lines
from benchmarks.measuring import ROOT, report
from benchmarks.release import DATA, RELEASE, Side, unpack_release
from benchmarks.wrong_programs import Program, choose_programs, format_share, make_parser
from emulators.base.files import temporary_folder

MEASURES = ("reports", "time", "late")
MAX_TIME_RATIO = 1.25
HEADS = (
    "programs",
    "version",
    "failing",
    "faulty line shown",
    "it or a neighbor",
    "median lines of code",
    "median rows",
    "most rows",
    "`>` on another line",
)
_CODE_ROW = re.compile(r" +(?P<marker>> +)?(?:\S+\.py:)?(?P<number>\d+)  +(?P<code>\S.*)")
_LEADING_FAILURE = re.compile(r"^FAILED .*\n(?:(?: .*)?\n)*", re.MULTILINE)
_COMPARED_CHARACTERS = 30
"""A report may shorten a long line, so only its beginning is compared with the file."""


class CodeRow(NamedTuple):
    """A line of code in a report."""

    number: int
    code: str
    is_marked: bool


class Score(NamedTuple):
    """What the output for one program shows. `leading_lines` are those of its first failure."""

    shows_fault: bool
    shows_fault_or_neighbor: bool
    leading_lines: int
    rows: int
    marks_other_line: bool


def code_rows(text: str) -> list[CodeRow]:
    """Return the lines of code that a text lists."""
    matches = filter(None, map(_CODE_ROW.fullmatch, text.splitlines()))
    return [CodeRow(int(row["number"]), row["code"], bool(row["marker"])) for row in matches]


def score_output(output: str, source: str, faulty: Sequence[int]) -> Score:
    """Score what `grade` has printed for the program `source`."""
    rows = code_rows(output)
    lines = code_lines(source)
    # A row with the right number may still come from another file.
    own = [row for row in rows if _beginning(row.code) == _beginning(lines.get(row.number, ""))]
    shown = {row.number for row in own}
    on_fault = [row for row in own if row.number in faulty]
    leading = _LEADING_FAILURE.search(output)
    return Score(
        shows_fault=bool(on_fault),
        shows_fault_or_neighbor=bool(shown & _with_neighbors(faulty, list(lines))),
        leading_lines=len(code_rows(leading[0])) if leading else 0,
        rows=len(output.splitlines()),
        marks_other_line=any(row.is_marked and row not in on_fault for row in rows),
    )


def _beginning(code: str) -> str:
    without_comment, _, _ = code.partition("#")
    return without_comment.strip()[:_COMPARED_CHARACTERS]


def _with_neighbors(faulty: Sequence[int], numbers: Sequence[int]) -> set[int]:
    """Return the faulty lines, and the nearest of the sorted `numbers` before and after each."""
    nearby = set(faulty)
    for line in faulty:
        before = [number for number in numbers if number < line]
        after = [number for number in numbers if number > line]
        nearby.update(before[-1:], after[:1])
    return nearby


def grade(side: Side, program: Program) -> tuple[str, int]:
    """Return the output and the exit status of `grade`."""
    with temporary_folder() as folder:
        # The output names the folder, and the program's own name may give its mistake away.
        exercises = shutil.copytree(program.folder, folder / "exercises")
        command = ["exercise_runner.py", "grade", "--lecture", program.lecture, *program.arguments]
        command += ["--exercises", exercises, "--record", folder / "grading", "--jobs", 1]
        process = side.start(*command, output=subprocess.PIPE, errors=subprocess.STDOUT)
        output, _ = process.communicate()
    return output, process.returncode


def measure(name: str, side: Side, program: Program, save: Path | None) -> Score | None:
    """Grade a program on the side with a `name`, and print the result. Return None if it passes."""
    output, status = grade(side, program)
    if save is not None:
        (save / name).mkdir(parents=True, exist_ok=True)
        (save / name / f"{program.name}.txt").write_text(output, encoding="utf-8")
    if status == 0:
        print(f"{program.name}, {name}: passes", flush=True)
        return None
    if status == 1:
        shown = sorted({row.number for row in code_rows(output)})
        print(f"{program.name}, {name}: shown {shown}, faulty {list(program.lines)}", flush=True)
    else:
        print(f"{program.name}, {name}: status {status}: {output.strip()[-200:]}", flush=True)
    return score_output(output, program.file.read_text(encoding="utf-8"), program.lines)


def report_outputs(
    sides: Mapping[str, Side], programs: Sequence[Program], save: Path | None
) -> None:
    """Grade the programs on each side, and print the scores by kind and in all."""
    scores: dict[tuple[str, str], list[Score]] = {}
    for program in programs:
        for name, side in sides.items():
            score = measure(name, side, program, save)
            if score is not None:
                scores.setdefault((program.kind, name), []).append(score)

    kinds = list(dict.fromkeys(program.kind for program in programs))
    groups = {kind: [kind] for kind in kinds}
    if len(kinds) > 1:
        groups["all"] = kinds
    rows = []
    for title, members in groups.items():
        for name in sides:
            group = [score for kind in members for score in scores.get((kind, name), [])]
            if group:
                rows.append([title, name, *_cells(group)])
    report("Reports of wrong programs", HEADS, rows)


def _cells(scores: Sequence[Score]) -> list[str]:
    total = len(scores)
    return [
        str(total),
        format_share(sum(score.shows_fault for score in scores), total),
        format_share(sum(score.shows_fault_or_neighbor for score in scores), total),
        f"{median(score.leading_lines for score in scores):g}",
        f"{median(score.rows for score in scores):g}",
        str(max(score.rows for score in scores)),
        format_share(sum(score.marks_other_line for score in scores), total),
    ]


def report_time(today: Side, programs: Sequence[Program], turns: int, scratch: Path) -> None:
    """Grade one of the programs of each lecture with and without tracing, and print."""
    script = DATA / "failing_grade.py"
    by_lecture = {program.lecture: program for program in programs}
    rows: list[list[str]] = []
    ratios = []
    for lecture, program in sorted(by_lecture.items()):
        options = ["--lecture", lecture, "--exercises", program.folder]
        options += ["--jobs", 1, "--record", scratch]
        if not rows:  # to have the bytecode
            today.python(script, "traced", *options)
        untraced = []
        traced = []
        for _ in range(turns):
            untraced.append(today.seconds(script, "untraced", *options))
            traced.append(today.seconds(script, "traced", *options))
        ratio = median(slow / fast for slow, fast in zip(traced, untraced, strict=True))
        ratios.append(ratio)
        seconds = [f"{median(untraced):.1f} s", f"{median(traced):.1f} s"]
        rows.append([program.name, *seconds, f"{ratio:.2f}", f"{MAX_TIME_RATIO:g}"])
    rows.append(["median", "", "", f"{median(ratios):.2f}", f"{MAX_TIME_RATIO:g}"])
    heads = ["program", "untraced", "traced", "ratio", "goal"]
    report("Processor time of a failing grade", heads, rows)


def report_late_failure(sides: Mapping[str, Side], turns: int) -> None:
    """Run a program that fails long after its mistake on each side, and print."""
    rows = []
    for name, side in sides.items():
        _run_late_failure(side, 10)  # to have the bytecode
        for messages in (20_000, 80_000):
            runs = [_run_late_failure(side, messages) for _ in range(turns)]
            seconds, megabytes, is_shown = map(median, zip(*runs, strict=True))
            figures = [f"{seconds:.1f} s", f"{megabytes:.0f} MB", "yes" if is_shown else "no"]
            rows.append([name, f"{messages:,}", *figures])
    report("A late failure", ["", "messages", "CPU time", "memory", "cause shown"], rows)


def _run_late_failure(side: Side, messages: int) -> tuple[float, float, bool]:
    """Return the seconds and megabytes of the whole command, and whether it shows the cause."""
    program = "--file", DATA / "late_failure.py", "--algorithm", "Counter", "--devices", 2
    options = "--type", "async", "--seed", 1, "--max-time", 100_000, "--set", f"MESSAGES={messages}"
    command = "exercise_runner.py", *program, *options, "--quiet"
    process = side.start(*command, output=subprocess.PIPE, errors=subprocess.STDOUT)
    assert process.stdout is not None
    with process.stdout:
        printed = process.stdout.read()
    _, status, used = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    megabytes = used.ru_maxrss / (2**20 if sys.platform == "darwin" else 2**10)
    is_shown = re.search(r"self\.count -= 3\s+# .*count = ", printed) is not None
    return used.ru_utime + used.ru_stime, megabytes, is_shown


def _parse(arguments: Sequence[str]) -> argparse.Namespace:
    parser = make_parser("why", __doc__)
    parser.add_argument(
        "--measure",
        choices=MEASURES,
        action="append",
        help="what to measure (everything, but with --folder only the reports)",
    )
    parser.add_argument("--save", type=Path, metavar="DIR", help="keep each side's output here")
    parser.add_argument("--turns", type=int, default=3, help="repetitions of each timing (3)")
    options = parser.parse_args(arguments)
    if options.turns < 1:
        parser.error("--turns has to be at least 1")
    if options.measure is None:
        options.measure = ["reports"] if options.folder else MEASURES
    return options


def main(arguments: Sequence[str] = ()) -> None:
    """Measure and print."""
    options = _parse(arguments)
    with temporary_folder() as scratch:
        programs = choose_programs(options, scratch / "mutants")
        if not programs:
            raise SystemExit("no program matches these options")
        sides = {"today": Side(ROOT, scratch)}
        if unpack_release(scratch / RELEASE):
            sides[RELEASE] = Side(scratch / RELEASE, scratch)
        if "reports" in options.measure:
            report_outputs(sides, programs, options.save)
        if "time" in options.measure:
            report_time(sides["today"], programs, options.turns, scratch / "recordings")
        if "late" in options.measure:
            report_late_failure(sides, options.turns)


if __name__ == "__main__":
    main(sys.argv[1:])
