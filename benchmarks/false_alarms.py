"""False alarms of `stress`: attacks every reference and every correct independent solution.

python -m benchmarks.false_alarms [--lecture N] [--algorithm NAME] [--runs N] [--seed S] [--others]
"""

from __future__ import annotations

import argparse
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from benchmarks.measuring import ROOT, report
from emulators.course import Algorithm
from emulators.course.catalog import current_course
from emulators.grading.cases.suite_files import list_lectures_with_suites
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import prepare_data
from emulators.grading.submission import Submission
from emulators.runs.config import RunConfig
from emulators.runs.unsuitable_runs import describe_role_only
from emulators.stress.model import models_of
from emulators.stress.search import stress

STRANGERS = ROOT / "tests" / "framework" / "grading" / "strangers"
"""Right solutions that were written from the texts of the lectures alone."""


def right_solutions(lecture: int, others: bool = False) -> Iterator[RunConfig]:
    """Return a run of each algorithm that has a task and promises, in each right file.

    `others` are the remaining algorithms that the lecture declares or grades, of the reference.
    """
    reference = current_course().solution_path(lecture)
    tasks = dict.fromkeys(case.algorithm for case in load_cases(lecture) if not case.given)
    files = [reference, *sorted(STRANGERS.rglob(reference.name))]
    if others:
        declared = current_course().lecture(lecture).algorithms
        names = [*(case.algorithm for case in load_cases(lecture)), *declared]
        runnable = (name for name in names if not declared.get(name, Algorithm()).only_extended)
        tasks, files = dict.fromkeys(name for name in runnable if name not in tasks), [reference]
    for file in files:
        missing = Submission(lecture, file.parent).list_missing_algorithms(tasks)
        for name in tasks:
            config = RunConfig(lecture, name, exercises=file.parent)
            if name not in missing and config.promises and not describe_role_only(config):
                yield config


def _row(config: RunConfig, runs: int, seed: int) -> list[str]:
    began = time.process_time()
    answer = stress(models_of(config), seed=seed, runs=runs, effort=0)
    tally, found = answer.tally, answer.found
    unjudged = [name for name in config.promises if name not in tally.judged]
    row = [
        f"{config.lecture} {config.algorithm}",
        Path(config.exercises).name,
        ", ".join(sorted(answer.models[0].faults)),
        f"{tally.runs:,}",
        f"{time.process_time() - began:.0f} s",
        f"ALARM: {found.signature[0]}" if found else "none",
        ", ".join([*unjudged, *tally.todos]),
    ]
    print(*row, sep=" | ", flush=True)
    return row


def main(arguments: Sequence[str] = ()) -> None:
    """Attack the right solutions, and print a row for each."""
    parser = argparse.ArgumentParser(description="false alarms of stress")
    parser.add_argument("--lecture", type=int, action="append")
    parser.add_argument("--algorithm", action="append")
    parser.add_argument("--runs", type=int, default=2000)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--others", action="store_true")
    options = parser.parse_args(arguments)
    rows = []
    for lecture in options.lecture or list_lectures_with_suites():
        prepare_data(lecture)
        rows += [
            _row(config, options.runs, options.seed)
            for config in right_solutions(lecture, options.others)
            if config.algorithm in (options.algorithm or [config.algorithm])
        ]
    heads = ("algorithm", "file", "faults", "runs", "time", "alarm", "never judged")
    report("False alarms of stress", heads, rows)


if __name__ == "__main__":
    import sys

    main(sys.argv[1:])
