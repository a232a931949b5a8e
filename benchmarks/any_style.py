"""Do the suites catch mistakes in independent solutions, and pass the correct ones?

    python3 benchmarks any_style
    python3 -m benchmarks.any_style planted|mechanical|right [FOLDER] [--lecture N] [--only ID,ID]

A folder contains correct solutions, and for each a folder lectureN with planted mistakes. A mistake
is a TOML file with `task`, `old` and `new`, and is caught if it loses points in that task. A
mechanical change has no task, and is caught if it loses any point. For each mistake that was not
caught, survivorsN.toml says whether it `breaks` a requirement, and `why`. The correct solutions are
graded on ten sets of seeds.
"""

from __future__ import annotations

import argparse
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from benchmarks.first_failure import Trial, first_failure
from benchmarks.measuring import ROOT, report
from benchmarks.mechanical_mutants import FATES, Experience, fate, read_labels, worth_points
from benchmarks.mutation import changes, dependents, sample
from emulators.base.errors import UsageError
from emulators.base.input_limits import read_text, read_toml
from emulators.course.catalog import current_course
from emulators.grading.cases.case import Case
from emulators.grading.cases.suite_files import list_lectures_with_suites
from emulators.grading.cases.suites import load_cases
from emulators.options.values import ensure_list

HALVES = ROOT / "benchmarks" / "data" / "fresh_readers"
_SEEDS_APART = 100


class Program(NamedTuple):
    """A program to grade, with the cases that count for it, and the first of their seeds."""

    name: str
    text: str
    cases: list[str]
    first: int = 1


def planted(lecture: int, solution: Path, options: argparse.Namespace) -> Iterator[Program]:
    """Return a solution with each of its planted mistakes. Raises `UsageError`."""
    for file in sorted(solution.with_name(f"lecture{lecture}").glob("*.toml")):
        text = edited(solution, file)
        task = read_toml(file, "mistake")["task"]
        yield Program(file.stem, text, _of_task(load_cases(lecture), task))


def edited(solution: Path, file: Path) -> str:
    """Return a solution with the edits of a TOML file. Raises `UsageError`."""
    edits = read_toml(file, "mistake")
    if missing := {"task", "old", "new"} - edits.keys():
        raise UsageError(f"{file} has no {min(missing)}")
    text = read_text(solution, "solution")
    for old, new in zip(ensure_list(edits["old"]), ensure_list(edits["new"]), strict=True):
        if text.count(old) != 1:
            raise UsageError(f"{file}: {old!r} is found {text.count(old)} times")
        text = text.replace(old, new)
    return text


def _of_task(cases: Sequence[Case], task: str) -> list[str]:
    """Return the cases of a task and its parts, and after them those that they need."""
    number = task_number(task)
    own = [case.name for case in cases if task_number(case.task) == number and case.points]
    if not own:
        raise UsageError(f"no case has points for task {task}")
    needed = {*own}
    for case in reversed(cases):
        if case.name in needed:
            needed.update(filter(case.requires, case.needs))
    return [*own, *(case.name for case in cases if case.name in needed - {*own})]


def task_number(task: str) -> str:
    """Return the task of which something like ``4.2`` or ``4b`` is a part."""
    return task.partition(".")[0].rstrip("abcdefgh")


def mechanical(lecture: int, solution: Path, options: argparse.Namespace) -> Iterator[Program]:
    """Return a sample of the mechanical changes of a solution, outside the template's lines."""
    source, cases = read_text(solution, "solution"), worth_points(load_cases(lecture))
    given = {*read_text(current_course().template_path(lecture), "template").splitlines()}
    algorithms = dependents(source, {case.algorithm for case in cases})
    own = [
        change
        for change in changes(source)
        if algorithms[change.owner] and {*source.splitlines()} - {*change.text.splitlines()} - given
    ]
    for change in own if options.only else sample(own, options.sample, options.seed):
        concerned = [case.name for case in cases if case.algorithm in algorithms[change.owner]]
        yield Program(change.name, change.text, concerned)


def right(lecture: int, solution: Path, options: argparse.Namespace) -> Iterator[Program]:
    """Return a solution once for each set of seeds."""
    text, cases = read_text(solution, "solution"), worth_points(load_cases(lecture))
    for first in range(1, options.sets * _SEEDS_APART, _SEEDS_APART):
        yield Program(f"seeds-from-{first}", text, [case.name for case in cases], first)


KINDS = {"planted": planted, "mechanical": mechanical, "right": right}


def measure(kind: str, lecture: int, solution: Path, options: argparse.Namespace) -> Counter[str]:
    """Grade the programs of one kind, and print what became of each; return how many had a fate."""
    programs = [*KINDS[kind](lecture, solution, options)]
    programs = [program for program in programs if program.name in (options.only or [program.name])]
    breaks = read_labels(solution.with_name(f"survivors{lecture}.toml"))
    experience = Experience(lecture)

    def graded(program: Program) -> Trial:
        name, cases = f"{solution.parent.name}/{program.name}", program.cases
        trial = first_failure(lecture, program.text, experience.ordered(name, cases), program.first)
        experience.learn(name, trial)
        return trial

    fates: Counter[str] = Counter()
    with ThreadPoolExecutor(options.jobs) as pool:
        for program, trial in zip(programs, pool.map(graded, programs), strict=True):
            word = fate(program.name, trial, breaks)
            word = word if kind != "right" else "FAILS" if trial.case else "passes"
            why = f"  by {trial.case} ({trial.outcome})" if trial.case else ""
            print(f"{word:8}  {lecture} {program.name}{why}  {trial.seconds:.0f} s", flush=True)
            fates[word] += 1
    return fates


def _options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "python3 -m benchmarks.any_style",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("kind", nargs="?", choices=[*KINDS], help="only this kind")
    parser.add_argument("folder", nargs="?", type=Path, default=HALVES / "held_out")
    parser.add_argument("--lecture", type=int, action="append")
    parser.add_argument("--only", metavar="ID,ID", type=lambda text: text.split(","))
    parser.add_argument("--seed", type=int, default=1, help="seed of the mechanical sample (1)")
    parser.add_argument("--sample", type=int, default=15, help="mechanical changes of each (15)")
    parser.add_argument("--sets", type=int, default=10, help="sets of seeds per solution (10)")
    parser.add_argument("--jobs", type=int, default=1, help="programs at a time (1)")
    return parser.parse_args(arguments)


def main(arguments: Sequence[str] = ()) -> None:
    """Measure and print. Raises `UsageError`."""
    options = _options(arguments)
    files = {
        lecture: options.folder / current_course().solution_path(lecture).name
        for lecture in options.lecture or list_lectures_with_suites()
    }
    for kind in [options.kind] if options.kind else KINDS:
        heads = ("passes", "FAILS") if kind == "right" else FATES
        counts = {
            str(lecture): measure(kind, lecture, file, options)
            for lecture, file in files.items()
            if file.is_file()
        }
        counts["all"] = sum(counts.values(), Counter())
        rows = [[name, *(str(fates[word]) for word in heads)] for name, fates in counts.items()]
        report(f"Solutions in other styles: {kind}", ("lecture", *heads), rows)


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except UsageError as error:
        sys.exit(f"any_style: {error}")
