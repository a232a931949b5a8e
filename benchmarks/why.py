"""How often the report of a failed case shows the wrong line, and what its tracing costs.

    python3 benchmarks why
    python3 -m benchmarks.why 2 13 --only today --misses    # some lectures, one measure
    python3 -m benchmarks.why --solutions DIR               # exercise2.py, lecture2/*.toml, …
    python3 -m benchmarks.why --only late                   # a failure late in a long run

A mutant is tested by the first case of its `caught_by`, with its seed. The lines of today's report
are those of ``why`` in its JSON. The lines of the release's report are all that its text names.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import re
import subprocess
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from statistics import mean, median
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

from benchmarks.changed_lines import chance, changed_lines, own_lines
from benchmarks.measuring import ROOT, report
from benchmarks.release import DATA, Side, unpack_release
from benchmarks.release import RELEASE as LATEST_RELEASE
from emulators.course.catalog import current_course
from emulators.grading.mutants import Mutant, mutants
from emulators.grading.suites import lectures

RELEASE = "c191c3ae"
OTHER_STYLES = DATA / "other_styles"
MEASURES = ("today", "release", "time", "late")
BAR = 1.25

Case = Mapping[str, Any]
"""A case as the JSON of `grade` has it, and its report as ``text``."""


class Wrong(NamedTuple):
    """A mutant, its file, the lines that a report should show, and those of its own functions."""

    mutant: Mutant
    file: Path
    changed: set[int]
    own: set[int]


class Score(NamedTuple):
    """Whether a report shows a changed line, how many it shows, and the chance of so many."""

    is_hit: bool
    shown: int
    chance: float


def planted(lecture: int, solutions: Path | None, scratch: Path) -> Iterator[Wrong]:
    """Write the mutants of the reference, or those of another solution, to folders in `scratch`."""
    course = current_course()
    template = course.template_path(lecture)
    solution = solutions / template.name if solutions else course.solution_path(lecture)
    for mutant in mutants(lecture, solutions):
        right = wrong = (solution if mutant.edited == "solution" else template).read_text("utf-8")
        for old, new in mutant.replaced:
            if wrong.count(old) != 1:
                raise SystemExit(f"mutant {mutant}: {old!r} is found {wrong.count(old)} times")
            wrong = wrong.replace(old, new)
        file = scratch / str(mutant) / template.name
        file.parent.mkdir(parents=True)
        file.write_text(wrong, "utf-8")
        own = own_lines(template.read_text("utf-8"), wrong)
        yield Wrong(mutant, file, changed_lines(right, wrong), own)


def cases_of(side: Side, programs: Sequence[Wrong], scratch: Path) -> list[Case]:
    """Test each program by the case that catches it."""
    jobs = [
        [mutant.lecture, str(file.parent), mutant.caught_by[0], mutant.seed]
        for mutant, file, *_ in programs
    ]
    (scratch / "jobs.json").write_text(json.dumps(jobs), "utf-8")
    output = side.python(DATA / "failure_reports.py", scratch / "jobs.json")
    return [json.loads(line) for line in output.splitlines()]


def lines_of_why(case: Case, file: Path) -> set[int]:
    """Return the lines of a file that today's report shows."""
    lines = (case.get("why") or {}).get("lines", ())
    return {line["line"] for line in lines if Path(line["file"]).name == file.name}


def lines_in_text(case: Case, file: Path) -> set[int]:
    """Return the lines of a file that the text of a report names."""
    places = re.findall(rf"(?:\(|{re.escape(file.name)},\s+)line\s+(\d+)", case["text"])
    return set(map(int, places))


READERS: Mapping[str, Callable[[Case, Path], set[int]]] = {
    "today": lines_of_why,
    RELEASE: lines_in_text,
}


def scores_of(
    name: str, cases: Sequence[Case], programs: Sequence[Wrong], misses: bool
) -> Iterator[Score]:
    """Score the reports of one side. Print a program that has not failed, and perhaps `misses`."""
    for case, (mutant, file, changed, own) in zip(cases, programs, strict=True):
        shown = READERS[name](case, file)
        if case["outcome"] != "failed":
            print(f"{name}, {mutant}: {case['outcome']}, which counts as a miss")
        elif misses and not shown & changed:
            print(f"{name}, {mutant}: changed {sorted(changed)}, shown {sorted(shown)}")
        yield Score(bool(shown & changed), len(shown), chance(own, changed, len(shown)))


def _cells(scores: Sequence[Score]) -> list[str]:
    hits, shown, chances = zip(*scores, strict=True)
    return [f"{sum(hits)} ({mean(hits):.0%})", f"{mean(shown):.1f}", f"{mean(chances):.0%}"]


def report_lines(title: str, programs: Sequence[Wrong], sides: Mapping[str, list[Score]]) -> None:
    """Print the scores of each side, by lecture and in all."""
    groups: dict[str, list[int]] = {}
    for place, program in enumerate(programs):
        groups.setdefault(str(program.mutant.lecture), []).append(place)
    groups["all"] = [*range(len(programs))]
    rows = []
    for name, places in groups.items():
        cells = (_cells([scores[place] for place in places]) for scores in sides.values())
        rows.append([name, str(len(places)), *(cell for three in cells for cell in three)])
    heads = [head for name in sides for head in (name, "lines", "by chance")]
    report(f"Reports that show a changed line: {title}", ["lecture", "mutants", *heads], rows)


def report_time(today: Side, programs: Sequence[Wrong], turns: int, scratch: Path) -> None:
    """Grade a mutant of each lecture, drawn at random, with and without tracing, and print."""
    rows, ratios = [], []
    for lecture in dict.fromkeys(program.mutant.lecture for program in programs):
        choices = [program for program in programs if program.mutant.lecture == lecture]
        mutant, file, *_ = random.Random(lecture).choice(choices)
        options = "--lecture", lecture, "--exercises", file.parent, "--jobs", 1, "--record", scratch
        if not rows:  # to have the bytecode
            today.python(DATA / "failing_grade.py", "traced", *options)
        pairs = [
            [
                today.seconds(DATA / "failing_grade.py", how, *options)
                for how in ("untraced", "traced")
            ]
            for _ in range(turns)
        ]
        ratios.append(median(traced / untraced for untraced, traced in pairs))
        seconds = (f"{median(column):.1f} s" for column in zip(*pairs, strict=True))
        rows.append([str(mutant), *seconds, f"{ratios[-1]:.2f}", f"{BAR:g}"])
    rows.append(["median", "", "", f"{median(ratios):.2f}", f"{BAR:g}"])
    heads = ["mutant", "untraced", "traced", "ratio", "goal"]
    report("Processor time of a failing grade", heads, rows)


def report_late_failure(today: Side, turns: int, scratch: Path) -> None:
    """Run a program that fails long after its mistake, today and with the release, and print."""
    sides = {"today": today}
    if unpack_release(scratch / LATEST_RELEASE):
        sides[LATEST_RELEASE] = Side(scratch / LATEST_RELEASE, scratch)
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


def main(
    numbers: Sequence[int] = (),
    folders: Sequence[Path | None] = (None, OTHER_STYLES),
    measures: Sequence[str] = MEASURES,
    turns: int = 3,
    misses: bool = False,
) -> None:
    """Measure and print. None among the `folders` of solutions stands for the references."""
    with TemporaryDirectory() as name:
        scratch = Path(name)
        today = Side(ROOT, scratch)
        sides = {"today": today} if "today" in measures else {}
        if "release" in measures and unpack_release(scratch / RELEASE, RELEASE):
            sides[RELEASE] = Side(scratch / RELEASE, scratch)
        if "late" in measures and not numbers:
            report_late_failure(today, turns, scratch)
        for place, folder in enumerate(folders):
            programs = [
                program
                for lecture in numbers or lectures()
                for program in planted(lecture, folder, scratch / str(place))
            ]
            scores = {
                name: [*scores_of(name, cases_of(side, programs, scratch), programs, misses)]
                for name, side in sides.items()
            }
            if programs and scores:
                report_lines(folder.name if folder else "references", programs, scores)
            if programs and "time" in measures and place == 0:
                report_time(today, programs, turns, scratch / "recordings")


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("lectures", type=int, nargs="*")
    parser.add_argument("--only", choices=MEASURES, action="append")
    parser.add_argument("--turns", type=int, default=3, help="repetitions of each timing")
    parser.add_argument("--misses", action="store_true", help="list the mutants that are missed")
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--references", action="store_true", help="no other solutions")
    choice.add_argument("--solutions", type=Path, metavar="DIR", help="only these solutions")
    options = parser.parse_args()
    if unknown := set(options.lectures) - set(lectures()):
        parser.error(f"there is no suite for lecture {min(unknown)}")
    if options.solutions and not any(mutants(folder=options.solutions)):
        parser.error(f"{options.solutions} has no mutant, such as lecture2/NAME.toml")
    if options.turns < 1:
        parser.error("--turns has to be at least 1")
    chosen = [None] if options.references else [None, OTHER_STYLES]
    folders = [options.solutions] if options.solutions else chosen
    main(options.lectures, folders, options.only or MEASURES, options.turns, options.misses)
