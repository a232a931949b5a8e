"""`Grader` tests a submission with the cases of a suite, in the order that their `needs` demand.

Every front end grades through this class, so they all give the same points. It also decides which
failures are mere consequences of earlier ones. `verdicts.single_case` does the actual testing.

The class has four layers, from top to bottom: the methods that front ends call, the policy that
weighs a case against the earlier ones, the ways to test one case, and the constructor's search for
unchanged and renamed classes.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import TypeVar

from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.detection import has_original_template
from emulators.execution.course.templates.unchanged import has_provided_mistake, is_unchanged_class
from emulators.support.base.usage_error import UsageError
from emulators.teaching.grading.cases.case import Case, FitFunction
from emulators.teaching.grading.classes.stand_ins import assign_stand_ins
from emulators.teaching.grading.execution.graded_run import GradedRun
from emulators.teaching.grading.given_classes import BriefTest, find_unchanged_classes
from emulators.teaching.grading.outcome import FailureKind, NotPassed, Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.leftover_todos import (
    CaseJudge,
    grade_without_todos,
    list_cases_of_task,
    skip_todos,
)
from emulators.teaching.grading.verdicts.provided_changes import (
    describe_provided_changes,
    is_untouched,
)
from emulators.teaching.grading.verdicts.single_case import grade_case
from emulators.teaching.grading.verdicts.verdict import Verdict

_STAND_IN_SEEDS = 2
"""The number of seeds with which a class is tried in place of a missing one."""
_Answer = TypeVar("_Answer")


def prepare_data(lecture: int) -> None:
    """Let a lecture create the data files for its runs. If it cannot, its cases will say so."""
    with contextlib.suppress(UsageError, OSError):
        current_course().prepare(lecture, {})


class Grader:
    """Grades one submission with the cases of a suite, and remembers each verdict.

    `judge` replaces `grade_case` as the function that tests one case, for example to do so in a
    sandbox. Unless `full` is true or the submission sets a number of seeds, a provided class that
    the student has not changed is tested only briefly.

    The constructor may already run the student's code, to find out which class is which.
    """

    def __init__(
        self,
        cases: Iterable[Case],
        submission: Submission,
        judge: CaseJudge | None = None,
        full: bool = True,
    ) -> None:
        self._judge = judge or grade_case
        self._endless_pilots: list[GradedRun] = []
        self.cases = {case.name: case for case in cases}
        self.submission = submission
        self.known_verdicts: dict[str, Verdict] = {}
        """The final verdicts so far, by the names of their cases."""
        self._early_verdicts: dict[str, Verdict] = {}
        """The results of `grade_ahead`, which become final if the earlier cases allow it."""
        self._trial_verdicts: dict[str, Verdict] = {}
        """The verdicts that cases get once the calls of `todo` that end them are skipped."""
        self.unchanged_classes: list[str] = []
        """The provided classes for which a brief test is enough."""
        if not full and not submission.seeds:
            self.unchanged_classes = self._find_unchanged_classes()
        with contextlib.suppress(NotPassed):  # Each case will say why the file cannot be read.
            self._assign_stand_ins()

    @property
    def template(self) -> str:
        """The name of the template that the file is based on. It is empty if there is no choice."""
        try:
            if has_original_template(self.submission.lecture):
                return self.submission.template_name
        except NotPassed:  # There is no file.
            pass
        return ""

    @property
    def note(self) -> str:
        """A sentence about the provided code that the student has changed, or an empty string."""
        return describe_provided_changes(self.submission, self.cases.values())

    # -- what front ends call

    def grade_all(self) -> Iterator[Verdict]:
        """Yield the verdict on each case that `is_asked_for`, in the order of the suite."""
        for case in self.cases.values():
            if self.is_asked_for(case):
                yield self.grade(case)

    def grade(self, case: Case) -> Verdict:
        """Return the verdict on a case, after grading the cases that it builds on."""
        if case.name not in self.known_verdicts:
            while (predecessor := self.find_next_case(case)) is not case:
                self.grade(predecessor)
            start_time = time.perf_counter()
            verdict = self._decide(case)
            seconds = time.perf_counter() - start_time
            self.known_verdicts[case.name] = replace(verdict, seconds=seconds)
        return self.known_verdicts[case.name]

    def grade_ahead(self, case: Case) -> Verdict:
        """Test a case before those that it builds on, and return a provisional verdict.

        If they pass, `grade` reuses that verdict. A case that could not run is tested again.
        """
        verdict = self._test(case)
        # These outcomes say something about the program, whatever the earlier cases will say.
        if verdict.outcome in (Outcome.PASSED, Outcome.FAILED, Outcome.NOT_YET_IMPLEMENTED):
            self._early_verdicts[case.name] = verdict
        return verdict

    def is_tested(self, case: Case) -> bool:
        """Return whether a case has a final verdict, or a provisional one from `grade_ahead`."""
        return case.name in self.known_verdicts or case.name in self._early_verdicts

    def is_asked_for(self, case: Case) -> bool:
        """Return whether a case belongs in the report.

        If the user has named algorithms, only the cases about these do. Otherwise all do, except
        for those about a provided class for which the student is not responsible.
        """
        named_algorithms = dict(self.submission.names)
        if named_algorithms:
            return case.algorithm in named_algorithms
        return not case.given or self._is_student_responsible(case.algorithm)

    def _is_student_responsible(self, algorithm: str) -> bool:
        """Return whether the student has changed a provided class, and may be blamed for it."""
        try:
            file = self.submission.file
            return (
                self.submission.has(algorithm)
                and not is_unchanged_class(file, algorithm)
                and not has_provided_mistake(file, algorithm)
            )
        except NotPassed:
            return True  # The verdict will say why the file cannot be read.

    def find_next_case(self, case: Case) -> Case:
        """Return the case that has to be graded next on the way to `case`, or `case` itself."""
        for name in case.needs:
            if name not in self.known_verdicts:
                return self.find_next_case(self.cases[name])
            if self.known_verdicts[name].blocks(case):
                break  # The other predecessors no longer matter.
        return case

    def list_earlier_verdicts(self, case: Case) -> list[Verdict]:
        """Return the known verdicts on all cases that a case builds on, directly or not."""
        predecessors = set(case.needs)
        # A case builds only on earlier ones, so a single pass backward finds them all.
        for other in reversed(self.cases.values()):
            if other.name in predecessors:
                predecessors.update(other.needs)
        graded_names = predecessors & self.known_verdicts.keys()
        return [self.known_verdicts[name] for name in self.cases if name in graded_names]

    # -- weighing a case against the earlier ones

    def _decide(self, case: Case) -> Verdict:
        """Return the verdict on a case whose predecessors have been graded.

        A case that a predecessor blocks is not tested. Any other case is, and an earlier loss of
        points may then explain why it fails, or why it has nothing to test.
        """
        for name in case.needs:
            if self.known_verdicts[name].blocks(case):
                return _build_blocked_verdict(case, self.known_verdicts[name])

        earlier_verdicts = self.list_earlier_verdicts(case)
        losses = [earlier for earlier in earlier_verdicts if not earlier.has_full_points]
        # A test ahead of the earlier cases has not skipped their calls of `todo`.
        if self._list_leftover_todos(case):
            self._early_verdicts.pop(case.name, None)
        verdict = self._test_after_losses(case, losses)
        if verdict.todos and not is_untouched(self.submission, case):
            verdict = self._try_task_without_todos(verdict)

        for loss in losses:
            if _explains_untested_case(loss, verdict):
                return _build_blocked_verdict(case, loss)
        return verdict

    def _test_after_losses(self, case: Case, losses: Sequence[Verdict]) -> Verdict:
        """Test a case, and mark its failure as a consequence if one of the `losses` explains it.

        `only_rule` means that a program works, but breaks a rule of the task. Such a failure can
        only explain another broken rule.
        """
        failures = [loss for loss in losses if loss.outcome is Outcome.FAILED]
        harmful_failures = [failure for failure in failures if not failure.only_rule]
        if harmful_failures:
            return self._test_after_harmful_failures(case, harmful_failures)
        verdict = self._test(case)
        if verdict.only_rule and failures:
            return _mark_as_consequence(verdict, cause=failures[0])
        return verdict

    def _test_after_harmful_failures(self, case: Case, failures: Sequence[Verdict]) -> Verdict:
        """Test a case whose predecessors include the given `failures`.

        If the case fails too, it usually counts as a consequence of the most basic of these
        failures, and gets no evidence. It is reported in its own right if the report shows none of
        the earlier failures, or if its own failure points more directly at the bug.
        """
        reported_failures = [failure for failure in failures if self.is_asked_for(failure.case)]
        # A lower `failure_kind` is nearer to the bug, as an exception is nearer than a timeout.
        cause = min(reported_failures or failures, key=lambda failure: failure.failure_kind)
        verdict = self._test_without_evidence(case)
        if verdict.outcome is not Outcome.FAILED:
            return verdict

        is_first_in_report = not reported_failures and self.is_asked_for(case)
        is_comparable = case.task == cause.case.task or cause.failure_kind is FailureKind.STALL
        is_nearer_to_bug = is_comparable and verdict.failure_kind < cause.failure_kind
        if is_first_in_report or is_nearer_to_bug:
            return self._add_evidence(verdict)
        return _mark_as_consequence(verdict, cause)

    # -- the ways to test one case

    def _test(self, case: Case) -> Verdict:
        """Test a case. A brief test counts only if it passes; otherwise a full one follows."""
        if case.name in self._early_verdicts:
            return self._early_verdicts[case.name]
        if case.given and case.algorithm in self.unchanged_classes:
            brief_test = BriefTest.from_submission(self.submission, self.unchanged_classes)
            verdict = self._grade_case(case, brief_test)
            if verdict.outcome is Outcome.PASSED:
                looked_at = f"unchanged, so tested briefly: {verdict.looked_at}".strip(": ")
                return replace(verdict, looked_at=looked_at)
        return self._grade_case(case, self.submission)

    def _test_without_evidence(self, case: Case) -> Verdict:
        """Test a case only for its points, which is faster if it fails."""
        early_verdict = self._early_verdicts.get(case.name)
        if early_verdict is not None and early_verdict.outcome is not Outcome.FAILED:
            return early_verdict
        return self._grade_case(case, replace(self.submission, evidence=False, until_failure=True))

    def _add_evidence(self, verdict: Verdict) -> Verdict:
        """Test a case again that has failed without evidence. Its points never change."""
        if not self.submission.evidence:
            return verdict
        retest = self._test(verdict.case)
        is_same_grade = retest.outcome is verdict.outcome and retest.points == verdict.points
        return retest if is_same_grade else verdict

    def _try_task_without_todos(self, verdict: Verdict) -> Verdict:
        """Turn the verdict of a case that a `todo` has ended into a pass, if its task is done."""
        trial = replace(self.submission, evidence=False, out=None, until_failure=True)
        for case in list_cases_of_task(verdict.case, self.cases.values()):
            if case.name in self.known_verdicts and self.known_verdicts[case.name].has_full_points:
                continue
            if case.name not in self._trial_verdicts:
                self._trial_verdicts[case.name] = grade_without_todos(self._judge, case, trial)
            if not self._trial_verdicts[case.name].has_full_points:
                return replace(verdict, trial_failure=self._trial_verdicts[case.name].failure_kind)
        return self._trial_verdicts[verdict.case.name]

    def _grade_case(self, case: Case, submission: Submission) -> Verdict:
        submission = skip_todos(submission, self._list_leftover_todos(case))
        return self._judge(case, replace(submission, endless_pilots=self._endless_pilots))

    def _list_leftover_todos(self, case: Case) -> list[str]:
        """Return the texts of the calls of `todo` that a case's predecessors have found done."""
        verdicts = self.list_earlier_verdicts(case)
        return [text for verdict in verdicts for text in verdict.leftover_todos]

    # -- finding out which class is which

    def _find_unchanged_classes(self) -> list[str]:
        """Return the provided classes that behave as they do in the template."""
        given_cases = [
            case for case in self.cases.values() if case.given and self.is_asked_for(case)
        ]
        if not given_cases:
            return []
        algorithms = dict.fromkeys(case.algorithm for case in given_cases)
        unchanged = self._ask_as_case(
            lambda submission: find_unchanged_classes(submission, algorithms),
            replace(given_cases[0], name=""),
            self.submission,
        )
        return unchanged or []

    def _assign_stand_ins(self) -> None:
        """Choose the classes of the student that are graded in place of missing published ones."""
        cases = list(self.cases.values())
        has_fit_function = any(case.fits is not None for case in cases)
        if has_fit_function or self.submission.names:
            # The suite or the user decides, so no class is tried for another one's algorithm.
            def try_own_class(algorithm: str, class_name: str) -> float:
                return self._try_as_stand_in(algorithm, algorithm) if class_name == algorithm else 0

            self.submission = assign_stand_ins(self.submission, cases, try_own_class)
        else:
            self.submission = assign_stand_ins(self.submission, cases, self._try_as_stand_in)

        algorithms = dict.fromkeys(case.algorithm for case in cases)
        for case in cases:
            if case.fits is not None:
                rate_class = partial(self._rate_class, case, case.fits)
                self.submission = self.submission.with_best_fits(algorithms, rate_class)

    def _try_as_stand_in(self, algorithm: str, class_name: str) -> float:
        """Return the share of an algorithm's points that a class earns in a few runs, from 0 to 1.

        A class that fails the first case, which is the simplest, is not tried any further.
        """
        cases = [
            case for case in self.cases.values() if case.algorithm == algorithm and case.points
        ]
        if not cases:
            return 0.0
        candidate = replace(
            self.submission,
            stand_ins=((algorithm, class_name),),
            seeds=_STAND_IN_SEEDS,
            in_turns=True,
            evidence=False,
            out=None,
            until_failure=True,
        )
        lost_cases: set[str] = set()
        total = 0.0
        for case in cases:
            is_blocked = not lost_cases.isdisjoint(case.needs)
            points = 0 if is_blocked else self._try_class(case, candidate).points
            if points:
                total += points
            elif case is cases[0]:
                return 0.0
            else:
                lost_cases.add(case.name)
        return total / sum(case.points for case in cases)

    def _rate_class(self, case: Case, fits: FitFunction, class_name: str) -> dict[str, int]:
        """Return how well a class fits each algorithm, according to the function `fits` of a case.

        The result is empty if that function raises an exception.
        """
        candidate = Submission(
            self.submission.lecture,
            self.submission.folder,
            evidence=False,
            rests_on=self.submission.rests_on,
        )
        ratings = self._ask_as_case(
            lambda submission: dict(fits(submission)),
            replace(case, algorithm=class_name),
            candidate,
        )
        return ratings or {}

    def _ask_as_case(
        self, question: Callable[[Submission], _Answer], case: Case, submission: Submission
    ) -> _Answer | None:
        """Call `question` in place of a case's function. Return its result, or None if it raises.

        Whatever runs the student's code has to do so as a case, to be in the same sandbox.
        """
        answer = None

        def store_answer(submission: Submission) -> None:  # A case cannot return a value.
            nonlocal answer
            answer = question(submission)

        self._try_class(replace(case, function=store_answer), submission)
        return answer

    def _try_class(self, case: Case, submission: Submission) -> Verdict:
        """Test a case for what a class can do. A leftover `todo` must not get it replaced."""
        return grade_without_todos(self._grade_case, case, submission)


def _explains_untested_case(loss: Verdict, verdict: Verdict) -> bool:
    """Return whether a case has tested nothing, and the `loss` in an earlier case is the reason."""
    if loss.only_rule:
        return False
    if verdict.outcome is Outcome.NOT_ASKED:
        # Such a case gets its points for free, which must not offset a failure.
        return loss.case.name in verdict.case.needs
    return verdict.outcome is Outcome.COULD_NOT_RUN


def _mark_as_consequence(verdict: Verdict, cause: Verdict) -> Verdict:
    """Return a verdict that refers to `cause`, or to whatever has caused that in turn."""
    return replace(verdict, blocker=cause.blocker or cause.case.name)


def _build_blocked_verdict(case: Case, cause: Verdict) -> Verdict:
    if cause.outcome in (Outcome.NOT_YET_IMPLEMENTED, Outcome.COULD_NOT_RUN, Outcome.NOT_ASKED):
        verdict = Verdict(case, cause.outcome, cause.happened)
    else:
        verdict = Verdict(case, Outcome.COULD_NOT_RUN, f"“{cause.case.sentence}” has to pass first")
    return _mark_as_consequence(verdict, cause)
