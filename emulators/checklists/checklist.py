"""The checklist of a task: its cases are tested as `grade` does, and each is reported at once."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from emulators.base.errors import UsageError
from emulators.base.outcomes import GOOD
from emulators.base.phrases import listed
from emulators.checklists.case_results import build_case_result
from emulators.checklists.results import CaseNews, CaseResult, Located, Place, Verdict
from emulators.checklists.verdicts import build_error_verdict
from emulators.course.catalog import current_course
from emulators.grading import outcome as graded
from emulators.grading.cases.case import Case
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import Grader, prepare_data
from emulators.grading.outcome import Evidence
from emulators.grading.submission import Submission
from emulators.grading.verdicts.verdict import Verdict as CaseVerdict
from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import activate_scheduler
from emulators.runs.config import RunConfig
from emulators.runs.load_errors import UnknownAlgorithm
from emulators.runs.program import load
from emulators.stand_ins.output_capture import capture_output

Tell = Callable[[CaseNews], object]
_NOT_THEIRS = "Not checked: this tests given code that you have left unchanged or removed."


def _load_error(lecture: int, folder: Path) -> Verdict | None:
    """Load the program of a lecture, and return the verdict if that fails."""
    config = RunConfig(lecture, "", exercises=folder)
    try:
        with capture_output(), activate_scheduler(config.create_scheduler(Seeded(0))):
            load(config)
    except UnknownAlgorithm:  # it has loaded, and no class was asked for
        pass
    except UsageError as error:
        return build_error_verdict(error)
    return None


class Checklist:
    """The cases of a lecture, with what is known of them for one version of the program.

    `load_error` is the verdict on a program that does not load.
    """

    def __init__(self, submission: Submission) -> None:
        self.cases = {case.name: case for case in load_cases(submission.lecture)}
        prepare_data(submission.lecture)
        self._judging = Grader(self.cases.values(), replace(submission, traces=False), full=False)
        self.load_error = _load_error(submission.lecture, submission.folder)
        self._failed: dict[str, CaseResult] = {}

    @property
    def submission(self) -> Submission:
        """The submission, with the classes that were found to stand for others."""
        return self._judging.submission

    def check(self, asked: Sequence[Case], tell: Tell, out: Path) -> dict[str, CaseResult]:
        """Report some cases and those that they need, and return their results by their names.

        Recordings of failed runs go to the folder `out`.
        """
        results: dict[str, CaseResult] = {}
        self._judging.submission = replace(self.submission, out=out)
        for case in filter(self._judging.is_asked_for, asked):
            self._try_ahead(case, tell)
            self._settle(case, results, tell)
        for case in asked:
            if case.name not in results:  # `grade` leaves it out
                results[case.name] = CaseResult("passed", happened=_NOT_THEIRS)
                tell(CaseNews(case.name, results[case.name]))
        return results

    def locate(self, name: str, shown_lines: Sequence[int]) -> Located:
        """Search for the line that makes a case fail, first among those of its explanation."""
        from emulators.grading.locating.search import locate

        if not current_course().allows_locate:
            return Located(name, "The search for a line is turned off in this course.")
        if name not in self.cases:
            return Located(name, "The lecture no longer has this check.")
        findings = locate(self._judging, {name: shown_lines})
        if not findings.located:
            return Located(name, findings.no_result_text)
        found = findings.located[0]
        text = f"{found.sentence} {found.remark}".strip()
        return Located(name, text, Place(found.file, found.line), found.listing)

    def _try_ahead(self, case: Case, tell: Tell) -> None:
        """Test a case that would have to wait for others, and report a failure at once."""
        judging = self._judging
        if judging.is_tested(case) or self.load_error or not self._has_to_wait(case):
            return
        tell(CaseNews(case.name))
        verdict = judging.grade_ahead(case)
        if verdict.outcome in (graded.Outcome.FAILED, graded.Outcome.NOT_YET_IMPLEMENTED):
            self._report(verdict, tell)
        elif verdict.outcome is graded.Outcome.PASSED:
            self.passed_ahead(case)

    def passed_ahead(self, case: Case) -> None:
        """Take note of a case that passes, and whose result waits for those that it needs."""

    def explain_failure(self, case: Case, result: CaseResult, evidence: Evidence) -> CaseResult:
        """Return the result of a failed case, which is reported, with what its evidence shows."""
        return result

    def _has_to_wait(self, case: Case) -> bool:
        """Return whether cases that it needs are untested, and none is known to block it."""
        return not self._is_blocked(case) and not self._judging.known_verdicts.keys() >= {
            *case.needs
        }

    def _is_blocked(self, case: Case) -> bool:
        for name in case.needs:
            if earlier := self._judging.known_verdicts.get(name):
                if earlier.blocks(case):
                    return True
            elif case.requires(name) and self._is_blocked(self.cases[name]):
                return True
        return False

    def _settle(self, case: Case, results: dict[str, CaseResult], tell: Tell) -> None:
        """Add the final result of a case, after those of the cases that it needs; report them."""
        if case.name in results:
            return
        for name in case.needs:
            self._settle(self.cases[name], results, tell)
            if self._judging.known_verdicts[name].blocks(case):
                break
        if not self._judging.is_tested(case) and not self._is_blocked(case):
            tell(CaseNews(case.name))
        results[case.name] = self._report(self._judging.grade(case), tell)

    def _report(self, verdict: CaseVerdict, tell: Tell) -> CaseResult:
        """Report the result of a verdict, and return it. A failure waits for no replay."""
        name, result = verdict.case.name, build_case_result(verdict, self._judging)
        if self.load_error and not verdict.has_full_points:
            result = CaseResult("could not run", happened="The program does not load.")
        elif result.state == "failed" and verdict.evidence:
            if name not in self._failed:
                tell(CaseNews(name, result))
                self._failed[name] = self.explain_failure(verdict.case, result, verdict.evidence)
            result = self._failed[name]
        tell(CaseNews(name, result))
        return result

    def summarize_passed_cases(self, asked: Sequence[Case]) -> Verdict:
        """Return the verdict on some cases that have all passed."""
        submission, known = self._judging.submission, self._judging.known_verdicts
        text = f"All {len(asked)} cases pass." if len(asked) > 1 else "The case passes."
        verdicts = (known[case.name] for case in asked if case.name in known)
        tested = [verdict.case for verdict in verdicts if verdict.outcome is graded.Outcome.PASSED]
        own = {case.algorithm: submission.name_of(case.algorithm) for case in tested}
        said = [f"Checked: {listed(dict.fromkeys(own.values()))}."] if own else []
        said += [f"Your {own[name]} stands in for {name}." for name in own if own[name] != name]
        if note := self._judging.note:
            said.append(f"{note}.")
        return Verdict(text, GOOD, " ".join(said))
