"""Decides whether an edit makes all cases pass. It has to pass three tests, the cheapest first:

1. The run that failed, and every run that has refuted an earlier edit. Nearly all edits end here.
2. The case that failed, or the one that has most recently refuted an earlier edit.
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
from typing import TypeVar

from emulators.grading.cases.case import Case
from emulators.grading.grader import Grader
from emulators.grading.locating.candidates import EditCandidate
from emulators.grading.locating.edits import Edit
from emulators.grading.locating.trials import CaseTrial, FailingRun, RepeatResult, TrialRunner
from emulators.grading.outcome import Outcome

_Item = TypeVar("_Item")


class EditRejection(Enum):
    """Why an edit is not accepted. One that is `UNDECIDED` may pass if it gets more time."""

    REFUTED = auto()
    UNDECIDED = auto()


@dataclass
class EditSuccess:
    """What an accepted edit achieves: the cases that it repairs, and which cases were excused."""

    repaired_cases: set[str] = field(default_factory=set)
    unimplemented_count: int = 0
    misses_other_algorithm: bool = False
    misses_bonus: bool = False


class _TrialCache:
    """Tests cases with one edit, or without any, and tests each of them only once."""

    def __init__(
        self, runner: TrialRunner, grader: Grader, edit: Edit | None, time_factor: float = 1
    ) -> None:
        self._runner = runner
        self._cases = grader.cases
        self._edit = edit
        self._time_factor = time_factor
        self._trials: dict[str, CaseTrial] = {}

    def run(self, case: Case) -> CaseTrial:
        """Return the result of a case, and test it if that has not been done yet."""
        name = case.name
        if name not in self._trials:
            trial = self._runner.run_case(self._cases[name], self._edit, self._time_factor)
            self._trials[name] = trial
        return self._trials[name]


class EditChecker:
    """Checks edits that are meant to repair one failed case, and learns from each refutation.

    `failing_run` is the run in which that case fails, if it can be repeated by itself. `overtime`
    returns a context manager that extends the deadline while the remaining cases are tested.
    """

    def __init__(
        self,
        grader: Grader,
        runner: TrialRunner,
        failed_case: Case,
        failing_run: FailingRun | None,
        overtime: Callable[[], AbstractContextManager[None]],
    ) -> None:
        self.requires_bonus = failed_case.bonus
        self._grader = grader
        self._runner = runner
        self._failed_case = failed_case
        self._overtime = overtime
        self._original_trials = _TrialCache(runner, grader, edit=None)
        self._failing_runs = [] if failing_run is None else [failing_run]

        other_cases = [
            case
            for case in grader.cases.values()
            if grader.is_asked_for(case) and case.name != failed_case.name
        ]
        other_cases.sort(key=self._rate_case, reverse=True)
        self._cases = [failed_case, *other_cases]

    def _rate_case(self, case: Case) -> tuple[bool, bool, float]:
        """Return a sort key that is large for a quick case which is likely to refute an edit."""
        verdict = self._grader.known_verdicts.get(case.name)
        has_same_algorithm = case.algorithm == self._failed_case.algorithm
        has_failed = verdict is not None and verdict.outcome is Outcome.FAILED
        seconds = 0.0 if verdict is None else verdict.seconds
        return has_same_algorithm, has_failed, -seconds

    def check(self, candidate: EditCandidate, time_factor: float) -> EditSuccess | EditRejection:
        """Test an edit. `time_factor` multiplies the time that each of its runs may take."""
        if rejection := self._check_failing_runs(candidate.edit, time_factor):
            return rejection

        trials = _TrialCache(self._runner, self._grader, candidate.edit, time_factor)
        success = EditSuccess()
        first_case, *other_cases = self._cases
        if rejection := self._check_case(first_case, candidate, trials, success):
            return rejection
        with self._overtime():
            for case in other_cases:
                if rejection := self._check_case(case, candidate, trials, success):
                    return rejection
        return success

    def _check_failing_runs(self, edit: Edit, time_factor: float) -> EditRejection | None:
        """Repeat each run that has failed so far with an edit. Return None if none rejects it."""
        is_first_attempt = time_factor == 1
        for run in self._failing_runs:
            result = self._runner.repeat_run(run, edit, time_factor)
            if result is RepeatResult.FAILS:
                _move_to_front(self._failing_runs, run)  # It may well refute the next edit too.
                return EditRejection.REFUTED
            if result is RepeatResult.TAKES_LONG:
                return EditRejection.UNDECIDED
            # An edit that leaves less to check is rarely the repair, so the others go first.
            if result is RepeatResult.CHECKS_LESS and is_first_attempt:
                return EditRejection.UNDECIDED
        return None

    def _check_case(
        self, case: Case, candidate: EditCandidate, trials: _TrialCache, success: EditSuccess
    ) -> EditRejection | None:
        """Test a case with an edit, and return why the edit is rejected, or None if it is not.

        A case that does not pass may be excused, unless it is the case to repair or passes without
        the edit. If a prerequisite blocks the case, that prerequisite decides instead. Repaired and
        excused cases are noted in `success`.
        """
        if trials.run(case).has_passed:
            if not self._is_known_to_pass(case):
                success.repaired_cases.add(case.name)
            return None
        if self._must_pass(case):
            return self._learn_from_rejection(case, trials.run(case))

        blocker = self._find_blocker(case, trials)
        blocker_trial = trials.run(blocker)
        if self._try_to_excuse(blocker, candidate, blocker_trial, success):
            return None
        return self._learn_from_rejection(blocker, blocker_trial)

    def _learn_from_rejection(self, case: Case, trial: CaseTrial) -> EditRejection:
        """Return the rejection for a case that has not passed with an edit.

        The same case is likely to refute later edits too. So it moves to the front of the cases,
        and its failing run joins the runs that each edit is tested on first.
        """
        if case in self._cases:
            _move_to_front(self._cases, case)
        if trial.verdict is None:  # It has timed out.
            return EditRejection.UNDECIDED
        if trial.run is not None:
            self._failing_runs.append(trial.run)
        return EditRejection.REFUTED

    def _find_blocker(self, case: Case, trials: _TrialCache) -> Case:
        """Return the prerequisite that would keep `grade` from testing a case, or else the case.

        `trials` tests the prerequisites with the edit that is being checked.
        """
        for name in case.needs:
            prerequisite = self._grader.cases[name]
            if self._is_known_to_pass(prerequisite):
                continue
            blocker = self._find_blocker(prerequisite, trials)
            verdict = trials.run(blocker).verdict
            if verdict is None or verdict.blocks(case):
                return blocker
            is_prerequisite_blocked = blocker is not prerequisite
            if is_prerequisite_blocked and case.requires(name):
                return blocker
        return case

    def _try_to_excuse(
        self, case: Case, candidate: EditCandidate, trial: CaseTrial, success: EditSuccess
    ) -> bool:
        """Return whether a case need not pass with an edit. If so, note the reason in `success`."""
        if self._must_pass(case):
            return False
        is_other_algorithm = case.algorithm != self._failed_case.algorithm
        if trial.verdict is not None and trial.verdict.outcome is Outcome.NOT_YET_IMPLEMENTED:
            success.unimplemented_count += 1
        elif is_other_algorithm and not self._reaches_edit(case, candidate):
            success.misses_other_algorithm = True
        elif case.bonus and not self.requires_bonus:
            success.misses_bonus = True
        else:
            return False
        return True

    def _reaches_edit(self, case: Case, candidate: EditCandidate) -> bool:
        """Return whether a case executes the statement to be edited, in the unedited program."""
        return candidate.statement_line in self._original_trials.run(case).reached_lines

    def _must_pass(self, case: Case) -> bool:
        """Return whether a case has no excuse: it is the one to repair, or it passes unedited."""
        if case.name == self._failed_case.name:
            return True
        if case.name in self._grader.known_verdicts:
            return self._is_known_to_pass(case)
        return self._original_trials.run(case).has_passed

    def _is_known_to_pass(self, case: Case) -> bool:
        """Return whether the grader has already passed a case with the unedited program."""
        verdict = self._grader.known_verdicts.get(case.name)
        return verdict is not None and verdict.has_full_points


def _move_to_front(items: list[_Item], item: _Item) -> None:
    items.remove(item)
    items.insert(0, item)
