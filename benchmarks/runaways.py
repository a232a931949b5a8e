"""How long a beginner's endless loop or flood takes to grade, compared with the reference solution.

    python3 benchmarks runaways
    python3 -m benchmarks.runaways --whole          # whole lectures, instead of one algorithm
    python3 -m benchmarks.runaways --today NAME …   # some programs, and not with the release

The programs are in `data/runaways.toml`. This version and the release each run `grade --jobs 1` on
a program and on the reference solution, with their bytecode, as an installed program has it. The
figures are ratios of processor time.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

from benchmarks.measuring import ROOT, report
from benchmarks.release import DATA, RELEASE, Side, unpack_release
from emulators.base.input_limits import read_toml

GOAL = 3
SOLUTIONS = ROOT / "tests" / "solutions"


class Runaway(NamedTuple):
    """The reference solution of a lecture, with the text `old` replaced by `new`."""

    lecture: int
    algorithm: str
    old: str
    new: str

    def write(self, folder: Path) -> None:
        """Write the program into a new folder."""
        name = f"exercise{self.lecture}.py"
        text = (SOLUTIONS / name).read_text(encoding="utf-8")
        assert text.count(self.old) == 1, self.old
        folder.mkdir()
        (folder / name).write_text(text.replace(self.old, self.new), encoding="utf-8")


class Grade(NamedTuple):
    """The processor time that `grade` has taken, and the outcome of each case."""

    seconds: float
    outcomes: list[str]


def runaways() -> dict[str, Runaway]:
    """Return the programs by their names."""
    entries = read_toml(DATA / "runaways.toml", "file of programs")
    return {name: Runaway(**entry) for name, entry in entries.items()}


def grade(side: Side, folder: Path, options: Sequence[object]) -> Grade:
    """Grade the program in a folder."""
    with tempfile.TemporaryDirectory() as recordings:
        command = ["grade", *options, "--exercises", folder, "--record", recordings]
        command += ["--jobs", 1, "--json"]
        process = side.start(
            "exercise_runner.py", *command, output=subprocess.PIPE, errors=subprocess.DEVNULL
        )
        assert process.stdout is not None
        with process.stdout:
            printed = process.stdout.read()
        _, status, used = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    outcomes = [case["outcome"] for case in json.loads(printed)["cases"]]
    return Grade(used.ru_utime + used.ru_stime, outcomes)


@cache
def reference_seconds(side: Side, options: tuple[object, ...]) -> float:
    """Return the processor time of grading the reference solution."""
    return grade(side, SOLUTIONS, options).seconds


def measure(
    sides: dict[str, Side], programs: dict[str, Runaway], is_whole: bool, scratch: Path
) -> None:
    """Grade the programs on each side, and print."""
    rows = []
    for name, program in programs.items():
        program.write(scratch / name)
        options: tuple[object, ...] = ("--lecture", program.lecture)
        if not is_whole:
            options += ("--algorithm", program.algorithm)
        row = [name.replace("_", " "), str(program.lecture)]
        for side in sides.values():
            result = grade(side, scratch / name, options)
            ratio = result.seconds / reference_seconds(side, options)
            passed = result.outcomes.count("passed")
            row += [f"{ratio:.1f} ({result.seconds:.1f} s)", f"{passed} of {len(result.outcomes)}"]
        rows.append(row)
    heads = [head for name in sides for head in (name, "cases passed")]
    title = f"Time of grade / time for the reference solution (goal: {GOAL})"
    report(title, ["program", "lecture", *heads], rows)


def main(arguments: Sequence[str] = ()) -> None:
    """Measure and print."""
    programs = runaways()
    parser = argparse.ArgumentParser(description="grade on endless loops and floods")
    parser.add_argument("names", nargs="*", metavar="NAME")
    parser.add_argument("--whole", action="store_true")
    parser.add_argument("--today", action="store_true")
    options = parser.parse_args(arguments)
    for name in options.names:
        if name not in programs:
            parser.error(f"no program {name!r}; there are {', '.join(programs)}")

    with tempfile.TemporaryDirectory() as folder:
        scratch = Path(folder)
        sides = {"today": Side(ROOT, scratch)}
        if not options.today and unpack_release(scratch / RELEASE):
            sides = {RELEASE: Side(scratch / RELEASE, scratch), **sides}
        # A program that fails at once makes Python write the bytecode of all that a report needs.
        programs["endless_recursion"].write(scratch / "warm-up")
        for side in sides.values():
            grade(side, scratch / "warm-up", ("--lecture", 3, "--algorithm", "VectorClocks"))
        chosen = {name: programs[name] for name in options.names or programs}
        measure(sides, chosen, options.whole, scratch)


if __name__ == "__main__":
    main(sys.argv[1:])
