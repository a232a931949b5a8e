"""Decides whether an edit makes all cases pass. It has to pass three tests, the cheapest first:

1. The run that failed, and every run that has refuted an earlier edit. Nearly all edits end here.
2. The case that failed, and every case that has refuted an earlier edit.
3. All other cases.

A file often holds several tasks, so three kinds of cases are excused if they do not pass without
the edit either: those that are not implemented yet, those of another algorithm that fail without
reaching the edit, and bonus cases if the failure is in a required one.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cache
from typing import TypeVar

from emulators.grading.cases.case import Case
from emulators.grading.grader import Grader
from emulators.grading.locating.candidates import Candidate
from emulators.grading.locating.trials import CaseTrial, FailingRun, RunResult, Trials
from emulators.grading.outcome import Outcome

_Item = TypeVar("_Item")


class Rejection(Enum):
    """Why an edit is not accepted. One that is `UNDECIDED` may pass with more patience."""

    REFUTED = auto()
    UNDECIDED = auto()


@dataclass
class Success:
    """What an accepted edit achieves: the cases that it has `repaired`, and the excused ones."""

    repaired: set[str] = field(default_factory=set)
    unimplemented: int = 0
    misses_other_algorithm: bool = False
    misses_bonus: bool = False


class EditJudge:
    """Tests edits that are meant to repair one `failure`, and learns from each refutation.

    `run` is the run in which that case fails. The third test takes place within `overtime`.
    """

    def __init__(
        self,
        judging: Grader,
        trials: Trials,
        failure: Case,
        run: FailingRun | None,
        overtime: Callable[[], AbstractContextManager[None]],
    ) -> None:
        self.requires_bonus = failure.bonus
        self._judging = judging
        self._trials = trials
        self._failure = failure
        self._overtime = overtime
        self._runs = [] if run is None else [run]
        others = [case for case in judging.cases.values() if judging.is_asked_for(case)]
        others = [case for case in others if case.name != failure.name]
        self._cases = [failure, *sorted(others, key=self._expected_value, reverse=True)]
        self._without_edit = cache(lambda name: trials.test_case(judging.cases[name], None))

    def _expected_value(self, case: Case) -> tuple[bool, bool, float]:
        """Return a key that is large for a quick case which is likely to refute an edit."""
        known = self._judging.known_verdicts.get(case.name)
        has_failed = known is not None and known.outcome is Outcome.FAILED
        seconds = 0.0 if known is None else known.seconds
        return case.algorithm == self._failure.algorithm, has_failed, -seconds

    def test(self, candidate: Candidate, patience: float) -> Success | Rejection:
        """Test an edit. `patience` is a factor for the time that each of its runs may take."""
        for run in self._runs:
            result = self._trials.repeat(run, candidate.edit, patience)
            if result is RunResult.FAILS:
                _move_to_front(self._runs, run)
                return Rejection.REFUTED
            is_doubtful = result is RunResult.CHECKS_LESS and patience == 1
            if result is RunResult.TAKES_LONG or is_doubtful:
                return Rejection.UNDECIDED

        @cache
        def with_edit(name: str) -> CaseTrial:
            return self._trials.test_case(self._judging.cases[name], candidate.edit, patience)

        success = Success()
        first, *others = self._cases
        if rejection := self._check(first, candidate, with_edit, success):
            return rejection
        with self._overtime():
            for case in others:
                if rejection := self._check(case, candidate, with_edit, success):
                    return rejection
        return success

    def _check(
        self,
        case: Case,
        candidate: Candidate,
        with_edit: Callable[[str], CaseTrial],
        success: Success,
    ) -> Rejection | None:
        """Enter the result of a case into `success`, or return why it rejects the edit."""
        if _passes(with_edit(case.name)):
            if not self._is_known_to_pass(case):
                success.repaired.add(case.name)
            return None
        if case.name != self._failure.name and not self._passes_without_edit(case):
            case = self._first_obstacle(case, with_edit)
            if self._excuse(case, candidate, with_edit(case.name), success):
                return None
        trial = with_edit(case.name)
        if case in self._cases:
            _move_to_front(self._cases, case)
        if trial.verdict is None:
            return Rejection.UNDECIDED
        if trial.run is not None:
            self._runs.append(trial.run)
        return Rejection.REFUTED

    def _first_obstacle(self, case: Case, with_edit: Callable[[str], CaseTrial]) -> Case:
        """Return the case that keeps `grade` from testing this one, or else this one."""
        for name in case.needs:
            needed = self._judging.cases[name]
            if self._is_known_to_pass(needed):
                continue
            obstacle = self._first_obstacle(needed, with_edit)
            verdict = with_edit(obstacle.name).verdict
            if verdict is None or verdict.blocks(case):
                return obstacle
            if obstacle is not needed and case.requires(name):
                return obstacle
        return case

    def _excuse(self, case: Case, candidate: Candidate, trial: CaseTrial, success: Success) -> bool:
        """If a case that does not pass with the edit is excused, enter that into `success`."""
        if case.name == self._failure.name or self._passes_without_edit(case):
            return False
        if trial.verdict is not None and trial.verdict.outcome is Outcome.NOT_YET_IMPLEMENTED:
            success.unimplemented += 1
        elif case.algorithm != self._failure.algorithm and not self._reaches(case, candidate):
            success.misses_other_algorithm = True
        elif case.bonus and not self.requires_bonus:
            success.misses_bonus = True
        else:
            return False
        return True

    def _reaches(self, case: Case, candidate: Candidate) -> bool:
        original = self._without_edit(case.name)
        return candidate.statement_line in original.last_lines | original.earlier_lines

    def _is_known_to_pass(self, case: Case) -> bool:
        known = self._judging.known_verdicts.get(case.name)
        return known is not None and known.has_full_points

    def _passes_without_edit(self, case: Case) -> bool:
        if case.name in self._judging.known_verdicts:
            return self._is_known_to_pass(case)
        return _passes(self._without_edit(case.name))


def _passes(trial: CaseTrial) -> bool:
    return trial.verdict is not None and trial.verdict.has_full_points


def _move_to_front(items: list[_Item], item: _Item) -> None:
    items.remove(item)
    items.insert(0, item)
