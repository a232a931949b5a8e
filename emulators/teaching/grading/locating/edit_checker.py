"""Decides whether an edit repairs a program. It has to pass four tests, the cheapest first:

1. The run that failed, and every run that has refuted an earlier edit. Nearly all edits end here.
2. The case that failed, or the one that has most recently refuted an earlier edit.
3. All other cases.
4. Runs that the suite does not have, because an edit may just hide the failure from it: the cases
   of the failed algorithm with fresh seeds, and the adversary of `stress`. Their number and their
   seeds are fixed, so a faster computer is no stricter.

A file often holds several tasks, so three kinds of cases are excused if they do not pass without
the edit either: those that are not implemented yet, those of another algorithm that fail without
reaching the edit, and bonus cases if the failure is in a required one.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cache
from typing import NoReturn

from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.locating.adversary_case import build_adversary_case
from emulators.teaching.grading.locating.candidates import EditCandidate
from emulators.teaching.grading.locating.edits import Edit
from emulators.teaching.grading.locating.trials import (
    CaseTrial,
    FailingRun,
    RepeatResult,
    TrialRunner,
)
from emulators.teaching.grading.outcome import Outcome

_RunCase = Callable[[str], CaseTrial]
"""A function that takes the name of a case, and tests it with one edit or without any."""
_MIN_STRESS_RUNS = 48
"""The runs for each adversary of a case, if the lecture's own adversary cannot be used."""


class Refuted(Exception):
    """An edit does not repair the program."""


class Undecided(Exception):
    """An edit may still pass if it gets more time."""


@dataclass
class EditSuccess:
    """What an accepted edit achieves: the cases that it repairs, and which cases were excused."""

    repaired_cases: set[str] = field(default_factory=set)
    unimplemented_count: int = 0
    misses_other_algorithm: bool = False
    misses_bonus: bool = False
    survives_adversary: bool = False
    """False if the adversary does not apply to the program, or has had nothing to check."""


class EditChecker:
    """Checks edits that are meant to repair one failed case, and learns from each refutation.

    `failing_run` is the run in which that case fails, if it can be repeated by itself.
    """

    def __init__(
        self, grader: Grader, runner: TrialRunner, failed_case: Case, failing_run: FailingRun | None
    ) -> None:
        self.requires_bonus = failed_case.bonus
        self._grader = grader
        self._runner = runner
        self._failed_case = failed_case
        self._run_unedited = self._run_each_once(edit=None)
        self._failing_runs = [] if failing_run is None else [failing_run]

        other_cases = [
            case
            for case in grader.cases.values()
            if grader.is_asked_for(case) and case.name != failed_case.name
        ]
        other_cases.sort(key=self._rate_case, reverse=True)
        self._cases = [failed_case, *other_cases]

    def _run_each_once(self, edit: Edit | None, time_factor: float = 1) -> _RunCase:
        cases = self._grader.cases
        return cache(lambda name: self._runner.run_case(cases[name], edit, time_factor))

    def _rate_case(self, case: Case) -> tuple[bool, bool, float]:
        """Return a sort key that is large for a quick case which is likely to refute an edit."""
        verdict = self._grader.known_verdicts.get(case.name)
        has_same_algorithm = case.algorithm == self._failed_case.algorithm
        has_failed = verdict is not None and verdict.outcome is Outcome.FAILED
        seconds = 0.0 if verdict is None else verdict.seconds
        return has_same_algorithm, has_failed, -seconds

    def check(self, candidate: EditCandidate, time_factor: float) -> EditSuccess:
        """Test an edit, or raise `Refuted` or `Undecided`. `time_factor` scales the time limits."""
        self._check_failing_runs(candidate.edit, time_factor)

        run_case = self._run_each_once(candidate.edit, time_factor)
        success = EditSuccess()
        first_case, *other_cases = self._cases
        self._check_case(first_case, candidate, run_case, success)
        with self._runner.overtime():
            for case in other_cases:
                self._check_case(case, candidate, run_case, success)
            self._check_further_runs(candidate.edit, run_case, success)
        return success

    def _check_failing_runs(self, edit: Edit, time_factor: float) -> None:
        is_first_attempt = time_factor == 1
        for run in self._failing_runs:
            match self._runner.repeat_run(run, edit, time_factor):
                case RepeatResult.FAILS:
                    self._failing_runs.remove(run)
                    self._failing_runs.insert(0, run)  # It may well refute the next edit too.
                    raise Refuted
                case RepeatResult.TAKES_LONG:
                    raise Undecided
                case RepeatResult.RAISES | RepeatResult.CHECKS_LESS if is_first_attempt:
                    raise Undecided  # Such an edit is rarely the repair, so the others go first.

    def _check_case(
        self, case: Case, candidate: EditCandidate, run_case: _RunCase, success: EditSuccess
    ) -> None:
        """Note in `success` that a case is repaired or excused, or else reject the edit."""
        trial = run_case(case.name)
        if trial.has_passed:
            if not self._is_known_to_pass(case):
                success.repaired_cases.add(case.name)
            return
        if self._must_pass(case):
            self._learn_and_reject(case, trial)

        # If a prerequisite blocks the case, that prerequisite decides instead.
        blocker = self._find_blocker(case, run_case)
        blocker_trial = run_case(blocker.name)
        if not self._try_to_excuse(blocker, candidate, blocker_trial, success):
            self._learn_and_reject(blocker, blocker_trial)

    def _learn_and_reject(self, case: Case, trial: CaseTrial) -> NoReturn:
        """Reject an edit that fails a case, and let later edits meet that case and run first."""
        if case in self._cases:
            self._cases.remove(case)
            self._cases.insert(0, case)
        self._reject(trial)

    def _reject(self, trial: CaseTrial) -> NoReturn:
        """Reject an edit that has not passed a trial, and keep the run for later edits."""
        if trial.verdict is None:  # It has timed out.
            raise Undecided
        if trial.run is not None:
            self._failing_runs.append(trial.run)
        raise Refuted

    # -- runs that the suite does not have

    def _check_further_runs(self, edit: Edit, run_case: _RunCase, success: EditSuccess) -> None:
        """Reject an edit with which the failed algorithm passes its cases, but still fails."""
        cases = [case for case in self._cases if case.algorithm == self._failed_case.algorithm]
        passed_cases = [case for case in cases if _is_passed(run_case(case.name))]

        # A lecture declares what the finished algorithm survives. A task that is still open, even a
        # bonus, may be the one that makes it survive.
        if len(passed_cases) == len(cases):
            attack = build_adversary_case(self._failed_case)
            success.survives_adversary = _is_passed(self._try_fresh_seeds(attack, edit))

        # A case that uses the adversary keeps it within its own task, so it can fill that gap.
        min_stress_runs = 0 if success.survives_adversary else _MIN_STRESS_RUNS
        for case in passed_cases:
            self._try_fresh_seeds(case, edit, min_stress_runs)

    def _try_fresh_seeds(self, case: Case, edit: Edit, min_stress_runs: int = 0) -> CaseTrial:
        """Test a case with fresh seeds, and reject an edit with which it fails or takes too long.

        Any other outcome says nothing against the edit: these seeds may miss the case's situation.
        """
        trial = self._runner.run_with_fresh_seeds(case, edit, min_stress_runs)
        if trial.verdict is None or trial.verdict.outcome is Outcome.FAILED:
            self._reject(trial)
        return trial

    # -- excusing a case that does not pass

    def _find_blocker(self, case: Case, run_case: _RunCase) -> Case:
        """Return the prerequisite that would keep `grade` from testing a case, or else the case."""
        for name in case.needs:
            prerequisite = self._grader.cases[name]
            if self._is_known_to_pass(prerequisite):
                continue
            blocker = self._find_blocker(prerequisite, run_case)
            verdict = run_case(blocker.name).verdict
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
        line = candidate.statement_line
        is_other_algorithm = case.algorithm != self._failed_case.algorithm
        if trial.verdict is not None and trial.verdict.outcome is Outcome.NOT_YET_IMPLEMENTED:
            success.unimplemented_count += 1
        elif is_other_algorithm and line not in self._run_unedited(case.name).reached_lines:
            success.misses_other_algorithm = True
        elif case.bonus and not self.requires_bonus:
            success.misses_bonus = True
        else:
            return False
        return True

    def _must_pass(self, case: Case) -> bool:
        """Return whether a case has no excuse: it is the one to repair, or it passes unedited."""
        if case.name == self._failed_case.name:
            return True
        if case.name in self._grader.known_verdicts:
            return self._is_known_to_pass(case)
        return self._run_unedited(case.name).has_passed

    def _is_known_to_pass(self, case: Case) -> bool:
        """Return whether the grader has already passed a case with the unedited program."""
        verdict = self._grader.known_verdicts.get(case.name)
        return verdict is not None and verdict.has_full_points


def _is_passed(trial: CaseTrial) -> bool:
    """Unlike `has_passed`, this is false for a case that gets its points without being asked."""
    return trial.verdict is not None and trial.verdict.outcome is Outcome.PASSED
