"""How often does ``grade --locate`` name a line of a wrong program, and how often the right one?

    python3 benchmarks locate
    python3 -m benchmarks.locate [--lecture N] [--sample N] [--seed S] [--only NAME,NAME]
    python3 -m benchmarks.locate --folder FOLDER

By default the programs are a sample of the suites' mutants. A FOLDER has a folder for each program,
and an index.json with a list of entries such as this one, in which `lines` are the faulty ones:

    {"folder": "l06-too-few", "lecture": 6, "arguments": ["--algorithm", "King"], "lines": [342]}

Entries without faulty lines, and programs that pass, are left out. An entry may have a `kind`,
which gets a row of its own.
"""

from __future__ import annotations

import argparse
import json
import random
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from benchmarks.changed_lines import changed_lines
from benchmarks.measuring import ROOT, report
from emulators.base.files import temporary_folder
from emulators.course.catalog import current_course
from emulators.grading.mutants import Mutant, mutants
from emulators.grading.suites import suite

HEADS = ("programs", "failing", "a line is named", "it is a faulty one", "or next to one")


class Program(NamedTuple):
    """A wrong program in a `folder`, the `arguments` that grade it, and its faulty `lines`."""

    name: str
    kind: str
    lecture: int
    folder: Path
    arguments: Sequence[str]
    lines: Sequence[int]


class Measurement(NamedTuple):
    """The lines that were named in a program."""

    program: Program
    named: Sequence[int]

    def is_right(self, tolerance: int = 0) -> bool:
        """Return whether lines were named, each at most so far from a faulty one."""
        faulty = self.program.lines
        distances = [min(abs(line - other) for other in faulty) for line in self.named]
        return bool(distances) and max(distances) <= tolerance


def programs_in(folder: Path) -> Iterator[Program]:
    """Yield the programs of a folder with an index."""
    for entry in json.loads((folder / "index.json").read_text(encoding="utf-8")):
        if entry["lines"]:
            name = entry["folder"]
            kind = entry.get("kind") or "other"
            yield Program(
                name, kind, entry["lecture"], folder / name, entry["arguments"], entry["lines"]
            )


def program_of(mutant: Mutant, scratch: Path) -> Program:
    """Write a mutant, to be graded on the algorithms whose cases are meant to catch it."""
    folder = mutant.write(scratch / str(mutant))
    solution = current_course().solution_path(mutant.lecture)
    wrong = (folder / solution.name).read_text(encoding="utf-8")
    lines = sorted(changed_lines(solution.read_text(encoding="utf-8"), wrong))
    algorithms = {case.algorithm for case in suite(mutant.lecture) if case.name in mutant.caught_by}
    arguments = [word for name in sorted(algorithms) for word in ("--algorithm", name)]
    return Program(str(mutant), "mutant", mutant.lecture, folder, arguments, lines)


def measure(program: Program, scratch: Path) -> Measurement | None:
    """Grade a program as a student would, and print the result. Return None if it passes."""
    command = [sys.executable, str(ROOT / "exercise_runner.py"), "grade", "--locate", "--json"]
    command += ["--lecture", str(program.lecture), "--exercises", str(program.folder.resolve())]
    command += ["--jobs", "1", "--record", str(scratch / "runs"), *program.arguments]
    began = time.monotonic()
    done = subprocess.run(command, capture_output=True, encoding="utf-8", check=False, cwd=ROOT)
    seconds = time.monotonic() - began
    if not done.stdout:
        print(f"{program.name}: no report: {done.stderr.strip()}", flush=True)
        return Measurement(program, [])
    result = json.loads(done.stdout)
    search = result["locating"]
    measurement = Measurement(program, [found["line"] for found in result["located"]])
    print(
        f"{program.name}: named {list(measurement.named)}, faulty {list(program.lines)}; "
        f"{search['ended']} after {search['tried']} of {search['changes']} changes, "
        f"{seconds:.0f} s with grading",
        flush=True,
    )
    return None if search["ended"] == "nothing fails" else measurement


def _row(kind: str, measurements: Sequence[Measurement]) -> list[str]:
    named = [measurement for measurement in measurements if measurement.named]
    right = sum(measurement.is_right() for measurement in named)
    near = sum(measurement.is_right(tolerance=1) for measurement in named)
    return [
        kind,
        str(len(measurements)),
        _share(len(named), len(measurements)),
        _share(right, len(named)),
        _share(near, len(named)),
    ]


def _share(count: int, total: int) -> str:
    return f"{count} ({100 * count // total} %)" if total else "0"


def _options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "python3 -m benchmarks.locate",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--folder", type=Path, help="these programs, instead of the mutants")
    parser.add_argument("--lecture", type=int, help="only this lecture")
    parser.add_argument("--only", metavar="NAME,NAME", help="only these programs")
    parser.add_argument("--sample", type=int, default=30, help="how many mutants (30)")
    parser.add_argument("--seed", type=int, default=1, help="seed of the sample (1)")
    return parser.parse_args(arguments)


def _chosen_programs(options: argparse.Namespace, scratch: Path) -> list[Program]:
    names = options.only.split(",") if options.only else None
    if options.folder is not None:
        return [
            program
            for program in programs_in(options.folder)
            if options.lecture in (None, program.lecture) and (not names or program.name in names)
        ]
    # The mistake of a mutant of the template lies in provided code, which is never edited.
    pool = [mutant for mutant in mutants(options.lecture) if mutant.edited == "solution"]
    if names:
        chosen = [mutant for mutant in pool if str(mutant) in names]
    else:
        chosen = random.Random(options.seed).sample(pool, min(options.sample, len(pool)))
    return [program_of(mutant, scratch) for mutant in chosen]


def main(arguments: Sequence[str] = ()) -> None:
    """Measure and print."""
    by_kind: dict[str, list[Measurement]] = defaultdict(list)
    with temporary_folder() as scratch:
        for program in _chosen_programs(_options(arguments), scratch):
            if measurement := measure(program, scratch):
                by_kind[program.kind].append(measurement)
    rows = [_row(kind, measurements) for kind, measurements in by_kind.items()]
    if len(rows) > 1:
        rows.append(_row("all", [entry for group in by_kind.values() for entry in group]))
    report("Lines found by experiment", HEADS, rows)


if __name__ == "__main__":
    main(sys.argv[1:])
