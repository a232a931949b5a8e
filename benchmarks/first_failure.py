"""The first case in which a program loses points, found in a process of its own with limits."""

from __future__ import annotations

import multiprocessing
import os
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any

from emulators.base.files import temporary_folder
from emulators.course.catalog import current_course
from emulators.grading.batch.sandbox import ProcessLimits
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import Grader
from emulators.grading.submission import Submission
from emulators.grading.verdicts.single_case import grade_case

LIMITS = ProcessLimits(cpu=90, wall=900)
OVER_LIMIT = "over a limit"


@dataclass
class Trial:
    """What came of grading a program.

    `case` is the one that it did not pass, with its `outcome`, or empty. `passed` has the processor
    time of each case before it, `seconds` is that of the whole process.
    """

    case: str = ""
    outcome: str = ""
    passed: dict[str, float] = field(default_factory=dict)
    seconds: float = 0


def write_submission(lecture: int, text: str, folder: Path) -> Path:
    """Write a program into a folder as the exercise file of a lecture; return the file."""
    folder.mkdir(parents=True, exist_ok=True)
    file = folder / current_course().solution_path(lecture).name
    file.write_text(text, encoding="utf-8")
    return file


def first_failure(lecture: int, text: str, cases: Sequence[str], first: int = 1) -> Trial:
    """Grade a program by some cases in their order, from a `first` seed on, until one fails."""
    os.environ["PYTHONHASHSEED"] = "0"
    context: Any = multiprocessing.get_context("spawn")
    if "forkserver" in multiprocessing.get_all_start_methods():  # imports the framework only once
        context = multiprocessing.get_context("forkserver")
        context.set_forkserver_preload([__name__])
    receiver, sender = context.Pipe(duplex=False)
    with temporary_folder("mutant-") as folder, receiver:
        write_submission(lecture, text, folder)
        arguments = (lecture, folder, cases, first, sender)
        child = context.Process(target=_grade, args=arguments)
        child.start()
        sender.close()
        try:
            return _last_report(receiver)
        finally:
            child.kill()
            child.join()


def _last_report(receiver: Connection) -> Trial:
    deadline = time.monotonic() + LIMITS.wall
    trial: Trial | None = None
    try:
        while receiver.poll(max(0, deadline - time.monotonic())):
            trial = receiver.recv()
    except (EOFError, BrokenPipeError):
        pass
    if trial is None:
        raise ChildProcessError("the process that grades has ended before its first case")
    return trial


def _grade(
    lecture: int, folder: Path, names: Sequence[str], first: int, sender: Connection
) -> None:
    """Report before each case what holds if the process ends in it, and at last the result."""
    LIMITS.begin()
    judging = Grader(load_cases(lecture), Submission(lecture, folder, first=first, evidence=False))
    passed: dict[str, float] = {}
    for name in names:
        sender.send(Trial(name, OVER_LIMIT, passed, LIMITS.cpu))
        began = time.process_time()
        verdict = grade_case(judging.cases[name], judging.submission)
        if not verdict.has_full_points:
            sender.send(Trial(name, str(verdict.outcome), passed, time.process_time()))
            return
        passed[name] = time.process_time() - began
    sender.send(Trial(passed=passed, seconds=time.process_time()))
