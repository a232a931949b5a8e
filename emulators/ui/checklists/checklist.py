"""Tests the cases of a task as `grade` does, but reports each result as soon as it is known.

A case can have prerequisites (`Case.needs`), and earns its points only after they are tested. A
student first wants the result of the case that they are working on, so that case is tried ahead of
its prerequisites, and may be reported twice: once early, and once with its final result.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from emulators.execution.course.catalog import current_course
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.load_errors import UnknownAlgorithm
from emulators.execution.runs.program import load_silently
from emulators.support.base.errors import UsageError
from emulators.support.base.outcomes import GOOD
from emulators.support.base.phrases import listed
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader, prepare_data
from emulators.teaching.grading.outcome import Evidence, Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.verdict import Verdict as CaseVerdict
from emulators.ui.checklists.case_results import build_case_result
from emulators.ui.checklists.results import CaseResult, CaseUpdate, Located, Place, Verdict
from emulators.ui.checklists.verdicts import build_error_verdict
from emulators.ui.checklists.wording import to_sentence

CaseCallback = Callable[[CaseUpdate], object]
"""A function that is called when a case starts, and again when it has a result."""


class Checklist:
    """The test cases of a lecture, with their results so far for one version of the program.

    `load_error` is the verdict if the program does not load, and None otherwise. Subclasses can
    override `on_early_pass` and `explain_failure`.
    """

    def __init__(self, submission: Submission) -> None:
        self.cases = {case.name: case for case in load_cases(submission.lecture)}
        prepare_data(submission.lecture)
        # Tracing a failure is slow, so it is left to `explain_failure`.
        untraced_submission = replace(submission, traces=False)
        self._grader = Grader(self.cases.values(), untraced_submission, full=False)
        self.load_error = _find_load_error(submission.lecture, submission.folder)
        self._explained_failures: dict[str, CaseResult] = {}

    @property
    def submission(self) -> Submission:
        """The submission, including which of the student's classes stand in for missing ones."""
        return self._grader.submission

    # -- testing cases

    def check(
        self, cases: Sequence[Case], notify: CaseCallback, recordings_folder: Path
    ) -> dict[str, CaseResult]:
        """Test some cases and their prerequisites, and return all results by case name.

        `notify` gets each result as soon as it is known. Failed runs are recorded in
        `recordings_folder`.
        """
        results: dict[str, CaseResult] = {}
        self._grader.submission = replace(self.submission, out=recordings_folder)
        for case in cases:
            if self._grader.is_asked_for(case):
                self._try_early(case, notify)
                self._grade_with_prerequisites(case, results, notify)
        for case in cases:
            if case.name not in results:  # the grader has skipped it, as the `grade` command does
                text = "Not checked: this tests provided code that you left unchanged or removed."
                results[case.name] = CaseResult("passed", happened=text)
                notify(CaseUpdate(case.name, results[case.name]))
        return results

    def _try_early(self, case: Case, notify: CaseCallback) -> None:
        """Test a case before its untested prerequisites, so that the student gets a fast answer."""
        if self._grader.is_tested(case) or self.load_error:
            return
        are_prerequisites_tested = all(name in self._grader.known_verdicts for name in case.needs)
        if are_prerequisites_tested or self._is_blocked(case):
            return
        notify(CaseUpdate(case.name))  # no result yet: the case is starting
        verdict = self._grader.grade_ahead(case)
        if verdict.outcome in (Outcome.FAILED, Outcome.NOT_YET_IMPLEMENTED):
            self._report(verdict, notify)
        elif verdict.outcome is Outcome.PASSED:
            self.on_early_pass(case)

    def _grade_with_prerequisites(
        self, case: Case, results: dict[str, CaseResult], notify: CaseCallback
    ) -> None:
        """Grade the prerequisites of a case, then the case. Add each final result to `results`."""
        if case.name in results:
            return
        for name in case.needs:
            self._grade_with_prerequisites(self.cases[name], results, notify)
            if self._grader.known_verdicts[name].blocks(case):
                break
        if not self._grader.is_tested(case) and not self._is_blocked(case):
            notify(CaseUpdate(case.name))  # no result yet: the case is starting
        verdict = self._grader.grade(case)
        results[case.name] = self._report(verdict, notify)

    def _is_blocked(self, case: Case) -> bool:
        """Return whether the verdicts so far already keep a case from being tested.

        A case is blocked by the verdict on a prerequisite, or by a prerequisite that must pass, has
        no verdict yet, and is itself blocked.
        """
        for name in case.needs:
            verdict = self._grader.known_verdicts.get(name)
            if verdict is not None:
                if verdict.blocks(case):
                    return True
            elif case.requires(name) and self._is_blocked(self.cases[name]):
                return True
        return False

    def _report(self, verdict: CaseVerdict, notify: CaseCallback) -> CaseResult:
        """Convert a verdict to a checklist result, pass that to `notify`, and return it."""
        name = verdict.case.name
        result = build_case_result(verdict, self._grader)
        if self.load_error and not verdict.has_full_points:
            result = CaseResult("could not run", happened="The program does not load.")
        elif result.state in ("failed", "passed") and verdict.evidence:
            if name not in self._explained_failures:
                # Explaining repeats the run, which takes time, so report the plain failure first.
                notify(CaseUpdate(name, result))
                explained_result = self.explain_failure(verdict.case, result, verdict.evidence)
                self._explained_failures[name] = explained_result
            result = self._explained_failures[name]
        notify(CaseUpdate(name, result))
        return result

    def on_early_pass(self, case: Case) -> None:
        """Hook for a case that has passed before its prerequisites were tested."""

    def explain_failure(self, case: Case, result: CaseResult, evidence: Evidence) -> CaseResult:
        """Hook for explaining a failed case, whose plain `result` has already been reported.

        Return the result to report in its place. This is called at most once for each case, and
        also for the student's counterexample in a case that has passed.
        """
        return result

    # -- after the cases have been tested

    def summarize_passed_cases(self, cases: Sequence[Case]) -> Verdict:
        """Return the overall verdict on cases that have all passed.

        Its hint says which of the student's classes were tested, and repeats the cases' notes.
        """
        class_by_algorithm = self._find_tested_classes(cases)
        verdicts = self._grader.known_verdicts.values()
        case_notes = dict.fromkeys(note for verdict in verdicts for note in verdict.notes)
        notes = [to_sentence(note) for note in case_notes]
        if class_by_algorithm:
            unique_classes = dict.fromkeys(class_by_algorithm.values())
            notes.append(f"Checked: {listed(unique_classes)}.")
        for algorithm, class_name in class_by_algorithm.items():
            if class_name != algorithm:
                notes.append(f"Your {class_name} stands in for {algorithm}.")
        if grader_note := self._grader.note:
            notes.append(f"{grader_note}.")
        text = f"All {len(cases)} cases pass." if len(cases) > 1 else "The case passes."
        return Verdict(text, GOOD, " ".join(notes))

    def _find_tested_classes(self, cases: Sequence[Case]) -> dict[str, str]:
        """Map the algorithm of each case that has passed to the student's class for it."""
        class_by_algorithm = {}
        for case in cases:
            verdict = self._grader.known_verdicts.get(case.name)
            if verdict and verdict.outcome is Outcome.PASSED and not case.counterexample:
                algorithm = verdict.case.algorithm
                class_by_algorithm[algorithm] = self.submission.name_of(algorithm)
        return class_by_algorithm

    def locate(self, case_name: str, suspect_lines: Sequence[int]) -> Located:
        """Search for the line of the program that makes a case fail.

        The line numbers in `suspect_lines` are tried first.
        """
        from emulators.teaching.grading.locating.search import locate

        if not current_course().allows_locate:
            return Located(case_name, "The search for a line is turned off in this course.")
        if case_name not in self.cases:
            return Located(case_name, "The lecture no longer has this check.")
        findings = locate(self._grader, {case_name: suspect_lines})
        if not findings.located:
            return Located(case_name, findings.no_result_text)
        finding = findings.located[0]
        text = f"{finding.sentence} {finding.unimplemented_note}".strip()
        return Located(case_name, text, Place(finding.file, finding.line), finding.listing)


def _find_load_error(lecture: int, folder: Path) -> Verdict | None:
    """Load the student's program for a lecture. Return the error as a verdict, or else None."""
    config = RunConfig(lecture, algorithm="", exercises=folder)
    try:
        load_silently(config)
    except UnknownAlgorithm:  # expected once the file has loaded, as the config names no algorithm
        pass
    except UsageError as error:
        return build_error_verdict(error)
    return None
