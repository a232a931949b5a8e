"""Does `stress` raise an alarm on a correct solution?

It attacks the algorithms that students have to write, in the reference solutions and in the correct
independent solutions of the tests. Each is exposed to the faults that its lecture declares. The
default number of runs is small; use `--runs 2000` for a thorough search.
"""

from __future__ import annotations

import argparse
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from benchmarks.support.command_line import make_parser, parse_positive_integer, run_main
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.paths import ROOT
from benchmarks.support.tables import print_result, print_table
from emulators.execution.course.catalog import current_course
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.unsuitable_runs import describe_role_only
from emulators.search.stress.model import models_of
from emulators.search.stress.search import stress
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import prepare_data
from emulators.teaching.grading.submission import Submission

INDEPENDENT_SOLUTIONS = ROOT / "tests" / "framework" / "teaching" / "grading" / "other_styles"
"""Correct solutions that were written from the lecture texts alone."""
HEADERS = ("algorithm", "folder", "faults", "runs", "CPU time", "alarm", "never checked")


class AttackResult(NamedTuple):
    """What `stress` reported for one algorithm, with the cells that belong under the `HEADERS`."""

    runs: int
    has_alarm: bool
    row: list[str]


def list_student_algorithms(lecture: int) -> list[str]:
    """Return the algorithms of a lecture that students have to write."""
    names = [case.algorithm for case in load_cases(lecture) if not case.given]
    return list(dict.fromkeys(names))


def list_other_algorithms(lecture: int) -> list[str]:
    """Return the runnable algorithms that a lecture grades or declares, but that are no task."""
    declarations = current_course().lecture(lecture).algorithms
    names = {case.algorithm for case in load_cases(lecture)} | declarations.keys()
    base_classes = {name for name, declaration in declarations.items() if declaration.only_extended}
    return sorted(names - base_classes - set(list_student_algorithms(lecture)))


def generate_configs(lecture: int, folder: Path, algorithms: Iterable[str]) -> Iterator[RunConfig]:
    """Yield a configuration for each of these algorithms that `stress` can check in a solution."""
    names = list(algorithms)
    missing_names = Submission(lecture, folder).list_missing_algorithms(names)
    for name in names:
        if name in missing_names:
            continue
        config = RunConfig(lecture, name, exercises=folder)
        if config.promises and not describe_role_only(config):
            yield config


def choose_configs(lecture: int, options: argparse.Namespace) -> list[RunConfig]:
    """Return a configuration for each chosen algorithm in each correct solution of a lecture."""
    reference = current_course().solution_path(lecture)
    solutions = [reference]
    if options.others:
        algorithms = list_other_algorithms(lecture)
    else:
        algorithms = list_student_algorithms(lecture)
        solutions += sorted(INDEPENDENT_SOLUTIONS.rglob(reference.name))
    if options.algorithm:
        algorithms = [name for name in algorithms if name in options.algorithm]

    configs: list[RunConfig] = []
    for solution in solutions:
        configs.extend(generate_configs(lecture, solution.parent, algorithms))
    return configs


def attack(config: RunConfig, runs: int, seed: int) -> AttackResult:
    """Run `stress` on one algorithm, without shrinking what it finds."""
    with Stopwatch() as stopwatch:
        answer = stress(models_of(config), seed=seed, runs=runs, effort=0)
    tally = answer.tally
    failure = answer.found
    # A promise may have an argument, as in `linearizable=store`, which the tally omits.
    promised_names = [promise.partition("=")[0] for promise in config.promises]
    unchecked_promises = [name for name in promised_names if name not in tally.judged]
    row = [
        f"{config.lecture} {config.algorithm}",
        Path(config.exercises).name,
        ", ".join(sorted(answer.models[0].faults)),
        f"{tally.runs:,}",
        f"{stopwatch.seconds:.1f} s",
        "none" if failure is None else f"ALARM: {failure.signature[0]}",
        ", ".join([*unchecked_promises, *tally.todos]),
    ]
    return AttackResult(tally.runs, has_alarm=failure is not None, row=row)


def _parse_options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = make_parser("false_alarms", __doc__)
    parser.add_argument("--lecture", type=int, action="append", help="only this lecture")
    parser.add_argument("--algorithm", action="append", help="only this algorithm")
    parser.add_argument(
        "--runs", type=parse_positive_integer, default=30, help="runs per algorithm (30)"
    )
    parser.add_argument("--seed", type=int, default=1, help="seed of the search (1)")
    parser.add_argument(
        "--others",
        action="store_true",
        help="attack the reference solutions' remaining algorithms, which are no task",
    )
    return parser.parse_args(arguments)


def main(arguments: Sequence[str] = ()) -> None:
    """Attack the correct solutions, and print a row for each algorithm."""
    options = _parse_options(arguments)
    results = []
    for lecture in options.lecture or list_lectures_with_suites():
        prepare_data(lecture)
        for config in choose_configs(lecture, options):
            result = attack(config, options.runs, options.seed)
            print(" | ".join(result.row), flush=True)
            results.append(result)
    print_table("False alarms of stress", HEADERS, [result.row for result in results])
    alarm_count = sum(result.has_alarm for result in results)
    run_count = sum(result.runs for result in results)
    print_result(f"{alarm_count} in {run_count:,} runs of {len(results)} implementations")


if __name__ == "__main__":
    run_main(main)
