"""Finds out quickly whether a suite catches a mutant, for `mechanical_mutants` and `any_style`.

A mutant is graded in a separate process with limits, and only until a case fails. One that passes
all cases is a survivor. A file of labels says whether each survivor really breaks a requirement:

    ["Bully.announce:boundary:1"]
    breaks = false
    why = "No device sends to itself."
"""

from __future__ import annotations

import contextlib
import json
import multiprocessing
import os
import tempfile
import time
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any

from benchmarks.support.measuring import Stopwatch
from benchmarks.support.submissions import write_submission
from emulators.support.base.errors import UsageError
from emulators.support.base.files import temporary_folder, write_atomically
from emulators.support.base.input_limits import read_toml
from emulators.teaching.classroom.batch.sandbox import ProcessLimits
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case

LIMITS = ProcessLimits(cpu=90, wall=900)
"""A mutant that exceeds a limit counts as caught, so `wall` allows for a busy machine."""
CAUGHT = "caught"
HARMLESS = "harmless"
HARMFUL = "harmful"
UNLABELLED = "unlabelled"
MUTANT_CATEGORIES = (CAUGHT, HARMLESS, HARMFUL, UNLABELLED)


@dataclass
class GradingTrial:
    """The result of grading a program until a case fails."""

    failed_case: str = ""
    """The name of the case that lost points, or an empty string if all passed."""
    outcome: str = ""
    """The outcome of that case."""
    passed_case_seconds: dict[str, float] = field(default_factory=dict)
    """The CPU time of each case that passed."""
    seconds: float = 0
    """The CPU time of the whole process, without a case that exceeded a limit."""

    def describe_failure(self) -> str:
        """Return a phrase that names the failed case, or an empty string if all passed."""
        if not self.failed_case:
            return ""
        return f"by {self.failed_case} ({self.outcome})"


def add_required_cases(names: Iterable[str], cases: Sequence[Case]) -> set[str]:
    """Return the names of some cases of a suite, and of all cases that must pass before them."""
    required_names = set(names)
    for case in reversed(cases):  # A case comes after those that it needs.
        if case.name in required_names:
            required_names.update(name for name in case.needs if case.requires(name))
    return required_names


def select_cases_worth_points(cases: Sequence[Case]) -> list[Case]:
    """Return the cases that have points, and those that must pass before them."""
    names_with_points = [case.name for case in cases if case.points]
    required_names = add_required_cases(names_with_points, cases)
    return [case for case in cases if case.name in required_names]


def grade_until_failure(
    lecture: int, source: str, case_names: Sequence[str], first_seed: int = 1
) -> GradingTrial:
    """Grade a program in a new process on these cases, in this order, until one loses points."""
    os.environ["PYTHONHASHSEED"] = "0"
    context = _get_process_context()
    receiver, sender = context.Pipe(duplex=False)
    with temporary_folder("mutant-") as folder, receiver:
        write_submission(lecture, source, folder)
        arguments = (lecture, folder, case_names, first_seed, sender)
        child = context.Process(target=_grade_in_child, args=arguments)
        child.start()
        sender.close()
        try:
            return _receive_last_trial(receiver)
        finally:
            child.kill()
            child.join()


def _get_process_context() -> Any:
    """Return a `multiprocessing` context. A fork server imports the framework only once."""
    if "forkserver" not in multiprocessing.get_all_start_methods():
        return multiprocessing.get_context("spawn")
    context = multiprocessing.get_context("forkserver")
    context.set_forkserver_preload([__name__])
    return context


def _receive_last_trial(receiver: Connection) -> GradingTrial:
    """Return the last result that the grading process sends before it ends or runs out of time."""
    deadline = time.monotonic() + LIMITS.wall
    trial: GradingTrial | None = None
    with contextlib.suppress(EOFError, BrokenPipeError):
        while receiver.poll(max(0, deadline - time.monotonic())):
            trial = receiver.recv()
    if trial is None:
        raise ChildProcessError("the grading process ended before its first case")
    return trial


def _grade_in_child(
    lecture: int, folder: Path, case_names: Sequence[str], first_seed: int, sender: Connection
) -> None:
    """Grade the submission in a folder until a case fails, and send the `GradingTrial`."""
    LIMITS.apply()
    submission = Submission(lecture, folder, first=first_seed, evidence=False)
    grader = Grader(load_cases(lecture), submission)
    case_seconds: dict[str, float] = {}
    for name in case_names:
        # If this process is killed during the case, this provisional result is the last one.
        sender.send(GradingTrial(name, "over a limit", case_seconds, time.process_time()))
        with Stopwatch() as stopwatch:
            verdict = grade_case(grader.cases[name], grader.submission)
        if not verdict.has_full_points:
            sender.send(GradingTrial(name, str(verdict.outcome), case_seconds, time.process_time()))
            return
        case_seconds[name] = stopwatch.seconds
    sender.send(GradingTrial(passed_case_seconds=case_seconds, seconds=time.process_time()))


class MutantGrader:
    """Grades the mutants of a lecture, trying first the cases that are likely to fail soon.

    What it learns about the cases is cached in the system's temporary folder. The order affects
    the time and which case is reported, but not whether a mutant is caught.
    """

    def __init__(self, lecture: int) -> None:
        self._lecture = lecture
        self._cache_file = Path(tempfile.gettempdir(), f"mechanical-mutants-lecture{lecture}.json")
        self._failed_case_by_mutant: dict[str, str] = {}
        self._seconds_by_case: dict[str, float] = {}
        with contextlib.suppress(OSError, ValueError, TypeError):
            failed_cases, case_seconds = json.loads(self._cache_file.read_bytes())
            self._failed_case_by_mutant.update(failed_cases)
            self._seconds_by_case.update(case_seconds)

    def grade(
        self, mutant_name: str, source: str, case_names: Iterable[str], first_seed: int = 1
    ) -> GradingTrial:
        """Grade a mutant until one of these cases fails. Several threads may call this at once."""
        ordered_names = self._order_cases(mutant_name, case_names)
        trial = grade_until_failure(self._lecture, source, ordered_names, first_seed)
        self._failed_case_by_mutant[mutant_name] = trial.failed_case
        self._seconds_by_case.update(trial.passed_case_seconds)
        cache = json.dumps([self._failed_case_by_mutant, self._seconds_by_case])
        with contextlib.suppress(OSError):
            write_atomically(self._cache_file, cache.encode())
        return trial

    def _order_cases(self, mutant_name: str, case_names: Iterable[str]) -> list[str]:
        """Sort the cases so that a failure is likely to come soon.

        The case that caught this mutant last time goes first. The other cases are sorted by their
        CPU time per mutant that they have caught.
        """
        # The copy is needed because another thread may add to the dictionary.
        failed_cases = self._failed_case_by_mutant.copy()
        catch_counts = Counter(failed_cases.values())

        def estimate_seconds_per_catch(case_name: str) -> float:
            return self._seconds_by_case.get(case_name, 0) / (1 + catch_counts[case_name])

        ordered_names = sorted(case_names, key=estimate_seconds_per_catch)
        previous_failure = failed_cases.get(mutant_name, "")
        if previous_failure in ordered_names:
            ordered_names.remove(previous_failure)
            ordered_names.insert(0, previous_failure)
        return ordered_names


def read_survivor_labels(file: Path) -> dict[str, bool]:
    """Return for each labelled survivor whether it is harmful. Raises `UsageError`.

    A file that does not exist has no labels.
    """
    if not file.is_file():
        return {}
    labels = {}
    for name, entry in read_toml(file, "labels").items():
        match entry:
            case {"breaks": bool(is_harmful), "why": str(reason)} if reason:
                labels[name] = is_harmful
            case _:
                raise UsageError(f'{file}: ["{name}"] needs breaks = true or false, and why = "…"')
    return labels


def categorize_mutant(name: str, trial: GradingTrial, labels: Mapping[str, bool]) -> str:
    """Return which of the `MUTANT_CATEGORIES` a graded mutant belongs to."""
    if trial.failed_case:
        return CAUGHT
    if name not in labels:
        return UNLABELLED
    return HARMFUL if labels[name] else HARMLESS
