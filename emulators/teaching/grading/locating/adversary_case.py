"""A case that no suite has: it attacks an algorithm with the first runs of the `stress` command.

How many runs it makes depends on their messages, and not on the clock, so it always has the same
verdict on a program.
"""

from __future__ import annotations

from dataclasses import replace

from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.outcome import NothingToCheck
from emulators.teaching.grading.series.stress_runs import CommandStress
from emulators.teaching.grading.submission import Submission

_MAX_RUNS = 192
"""This many runs miss a failure that shows in one run of forty less than once in a hundred."""
_MAX_MESSAGES = 30_000
"""An algorithm with long runs gets fewer of them, so that they take only a few seconds."""


def build_adversary_case(case: Case) -> Case:
    """Return a case that checks the promises of a case's algorithm, under its declared faults."""
    return replace(case, function=_attack_promises, parts=())


def _attack_promises(submission: Submission) -> None:
    stress = submission.stress()
    algorithm = stress.models[0].config.declared_algorithm
    if algorithm.is_flawed or not algorithm.promises:
        raise NothingToCheck("the algorithm promises nothing")
    if algorithm.assumes is not None and algorithm.assumes.shares_files:
        raise NothingToCheck("these runs write to the user's files, which no edited program may")
    CommandStress(
        stress.models, runs=_MAX_RUNS, plain=stress.plain, max_messages=_MAX_MESSAGES
    ).satisfy()
