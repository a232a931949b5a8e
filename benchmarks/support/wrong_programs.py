"""Wrong programs whose faulty lines are known, for the benchmarks `why` and `locate`.

They are a sample of the suites' mutants, or come from a folder. Such a folder has a subfolder for
each program, and an index.json with a list of entries like this one, where `lines` are faulty:

    {"folder": "l06-too-few", "lecture": 6, "arguments": ["--algorithm", "King"], "lines": [342]}

Entries without faulty lines are left out. An entry may have a `kind`, which gets a row of its own.
"""

from __future__ import annotations

import argparse
import json
import random
from collections.abc import Iterator, Sequence
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

from benchmarks.support.changed_lines import find_changed_lines
from benchmarks.support.command_line import parse_positive_integer, split_at_commas
from emulators.execution.course.catalog import current_course
from emulators.support.base.errors import UsageError
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import Mutant, load_mutants


class WrongProgram(NamedTuple):
    """A submission with a known mistake."""

    name: str
    kind: str
    """The group in which the program is counted."""
    lecture: int
    folder: Path
    grade_arguments: Sequence[str]
    """The arguments that restrict `grade` to the faulty algorithms."""
    faulty_lines: Sequence[int]

    @property
    def file(self) -> Path:
        """The exercise file, which contains the faulty lines."""
        return self.folder / current_course().template_path(self.lecture).name

    @property
    def algorithms(self) -> list[str]:
        """The faulty algorithms, or all of the lecture's if `grade_arguments` names none."""
        parser = argparse.ArgumentParser()
        parser.add_argument("--algorithm", action="append")
        options, _ = parser.parse_known_args(self.grade_arguments)
        return options.algorithm or [case.algorithm for case in load_cases(self.lecture)]


def read_indexed_programs(folder: Path) -> Iterator[WrongProgram]:
    """Yield the programs that a folder's index.json lists with faulty lines."""
    entries = json.loads((folder / "index.json").read_text(encoding="utf-8"))
    for entry in entries:
        if entry["lines"]:
            yield WrongProgram(
                name=entry["folder"],
                kind=entry.get("kind") or "other",
                lecture=entry["lecture"],
                folder=folder / entry["folder"],
                grade_arguments=entry["arguments"],
                faulty_lines=entry["lines"],
            )


def find_solution(lecture: int, solutions_folder: Path | None) -> Path:
    """Return a lecture's solution in `solutions_folder`, or its reference solution by default."""
    reference = current_course().solution_path(lecture)
    if solutions_folder is None:
        return reference
    return solutions_folder / reference.name


def write_mutant(mutant: Mutant, scratch: Path, solutions_folder: Path | None) -> WrongProgram:
    """Write a mutant of a solution into a subfolder of `scratch`. Raises `UsageError`.

    The program is to be graded on the algorithms whose cases are meant to catch the mutant.
    """
    solution = find_solution(mutant.lecture, solutions_folder)
    folder = mutant.write(scratch / str(mutant), solution=solution)
    correct_source = solution.read_text(encoding="utf-8")
    wrong_source = (folder / solution.name).read_text(encoding="utf-8")
    cases = load_cases(mutant.lecture)
    algorithms = {case.algorithm for case in cases if case.name in mutant.caught_by}
    return WrongProgram(
        name=str(mutant),
        kind="mutant",
        lecture=mutant.lecture,
        folder=folder,
        grade_arguments=[f"--algorithm={name}" for name in sorted(algorithms)],
        faulty_lines=sorted(find_changed_lines(correct_source, wrong_source)),
    )


def add_program_options(parser: argparse.ArgumentParser) -> None:
    """Add the options that `choose_programs` reads."""
    parser.epilog = __doc__
    source = parser.add_mutually_exclusive_group()
    source.add_argument(
        "--folder", type=_parse_indexed_folder, help="these programs, instead of the mutants"
    )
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
    parser.add_argument(
        "--only", type=split_at_commas, metavar="NAME,NAME", help="only these programs"
    )
    size = parser.add_mutually_exclusive_group()
    size.add_argument(
        "--sample", type=parse_positive_integer, default=30, help="number of mutants (30)"
    )
    size.add_argument(
        "--per-lecture", type=parse_positive_integer, metavar="N", help="N mutants of each lecture"
    )
    parser.add_argument("--seed", type=int, default=1, help="seed of the sample (1)")


def _parse_indexed_folder(name: str) -> Path:
    folder = Path(name)
    if not (folder / "index.json").is_file():
        raise argparse.ArgumentTypeError(f"{name} has no index.json")
    return folder.resolve()


def choose_programs(options: argparse.Namespace, scratch: Path) -> list[WrongProgram]:
    """Return the programs that the options select, writing any mutants into `scratch`.

    Raises `UsageError` if there are none.
    """
    if options.folder is None:
        mutants = _choose_mutants(options)
        programs = [write_mutant(mutant, scratch, options.solutions) for mutant in mutants]
    else:
        programs = list(read_indexed_programs(options.folder))
        if options.lecture is not None:
            programs = [program for program in programs if program.lecture == options.lecture]
        if options.only:
            programs = [program for program in programs if program.name in options.only]
    if not programs:
        raise UsageError("no program matches these options")
    return programs


def _choose_mutants(options: argparse.Namespace) -> list[Mutant]:
    """Return the mutants that ``--only`` names, or else a random sample."""
    # In a mutant of the template, the mistake lies in provided code, which students do not edit.
    all_mutants = load_mutants(options.lecture, options.solutions)
    mutants = [mutant for mutant in all_mutants if mutant.edited_file == "solution"]
    if options.only:
        return [mutant for mutant in mutants if str(mutant) in options.only]
    rng = random.Random(options.seed)
    if options.per_lecture is None:
        return rng.sample(mutants, min(options.sample, len(mutants)))
    sample = []
    for _, group in groupby(mutants, key=lambda mutant: mutant.lecture):
        candidates = list(group)
        sample += rng.sample(candidates, min(options.per_lecture, len(candidates)))
    return sample
