"""Wrong programs whose faulty lines are known, for the benchmarks of reports.

They are a sample of the suites' mutants, or come from a folder. That has a folder for each program,
and an index.json with a list of entries such as this one, in which `lines` are the faulty ones:

    {"folder": "l06-too-few", "lecture": 6, "arguments": ["--algorithm", "King"], "lines": [342]}

Entries without faulty lines are left out. An entry may have a `kind`, which gets a row of its own.
"""

from __future__ import annotations

import argparse
import json
import random
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from benchmarks.changed_lines import changed_lines
from emulators.course.catalog import current_course
from emulators.grading.cases.suite_files import list_lectures_with_suites
from emulators.grading.cases.suites import load_cases
from emulators.grading.mutants import Mutant, load_mutants


class Program(NamedTuple):
    """A wrong program in a `folder`, the `arguments` that grade it, and its faulty `lines`."""

    name: str
    kind: str
    lecture: int
    folder: Path
    arguments: Sequence[str]
    lines: Sequence[int]

    @property
    def file(self) -> Path:
        """The exercise file, which has the faulty lines."""
        return self.folder / current_course().template_path(self.lecture).name


def programs_in(folder: Path) -> Iterator[Program]:
    """Yield the programs of a folder with an index."""
    for entry in json.loads((folder / "index.json").read_text(encoding="utf-8")):
        if entry["lines"]:
            name = entry["folder"]
            kind = entry.get("kind") or "other"
            yield Program(
                name, kind, entry["lecture"], folder / name, entry["arguments"], entry["lines"]
            )


def program_of(mutant: Mutant, scratch: Path, solutions: Path | None = None) -> Program:
    """Write a mutant, to be graded on the algorithms whose cases are meant to catch it.

    It is a mutant of the reference solution, or of the one in the folder `solutions`.
    """
    course = current_course()
    template = course.template_path(mutant.lecture)
    solution = solutions / template.name if solutions else course.solution_path(mutant.lecture)
    original = solution if mutant.edited_file == "solution" else template
    right = wrong = original.read_text(encoding="utf-8")
    for old, new in mutant.replacements:
        if wrong.count(old) != 1:
            raise SystemExit(f"mutant {mutant}: {old!r} is found {wrong.count(old)} times")
        wrong = wrong.replace(old, new)
    folder = scratch / str(mutant)
    folder.mkdir(parents=True)
    (folder / template.name).write_text(wrong, encoding="utf-8")

    lines = sorted(changed_lines(right, wrong))
    algorithms = {
        case.algorithm for case in load_cases(mutant.lecture) if case.name in mutant.caught_by
    }
    arguments = [word for name in sorted(algorithms) for word in ("--algorithm", name)]
    return Program(str(mutant), "mutant", mutant.lecture, folder, arguments, lines)


def make_parser(benchmark: str, description: str | None) -> argparse.ArgumentParser:
    """Return a parser with the options that `choose_programs` reads."""
    parser = argparse.ArgumentParser(
        f"python3 -m benchmarks.{benchmark}",
        description=description,
        epilog=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    source = parser.add_mutually_exclusive_group()
    source.add_argument("--folder", type=_indexed, help="these programs, instead of the mutants")
    source.add_argument(
        "--solutions", type=Path, metavar="DIR", help="the mutants of these solutions instead"
    )
    parser.add_argument(
        "--lecture",
        type=int,
        choices=list_lectures_with_suites(),
        metavar="N",
        help="only this lecture",
    )
    parser.add_argument("--only", metavar="NAME,NAME", help="only these programs")
    parser.add_argument("--sample", type=int, default=30, help="how many mutants (30)")
    parser.add_argument("--seed", type=int, default=1, help="seed of the sample (1)")
    return parser


def _indexed(name: str) -> Path:
    folder = Path(name)
    if not (folder / "index.json").is_file():
        raise argparse.ArgumentTypeError(f"{name} has no index.json")
    return folder.resolve()


def choose_programs(options: argparse.Namespace, scratch: Path) -> list[Program]:
    """Return the programs that the options ask for. Mutants are written to `scratch`."""
    names = options.only.split(",") if options.only else None
    if options.folder is not None:
        return [
            program
            for program in programs_in(options.folder)
            if options.lecture in (None, program.lecture) and (not names or program.name in names)
        ]
    # The mistake of a mutant of the template lies in provided code, which students don't edit.
    candidates = load_mutants(options.lecture, options.solutions)
    pool = [mutant for mutant in candidates if mutant.edited_file == "solution"]
    if names:
        chosen = [mutant for mutant in pool if str(mutant) in names]
    else:
        chosen = random.Random(options.seed).sample(pool, min(options.sample, len(pool)))
    return [program_of(mutant, scratch, options.solutions) for mutant in chosen]


def format_share(count: int, total: int) -> str:
    """Return a count with its percentage of a total."""
    return f"{count} ({100 * count // total} %)" if total else "0"
