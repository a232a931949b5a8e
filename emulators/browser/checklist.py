"""The checklist of a task: its cases are tested as `grade` does, and each is told of at once."""

from __future__ import annotations

from emulators.browser.messages import CaseNews, CaseResult, Check, Outcome, Run, Tell, Verdict
from emulators.grading import verdict as graded
from emulators.grading.grader import Judging, prepare_data
from emulators.grading.submission import Submission
from emulators.grading.suites import suite
from emulators.page.html_page import page


def check(request: Check, tell: Tell) -> Outcome:
    """Test some cases and those that they need; `tell` when each is begun, and its result."""
    prepare_data(request.lecture)
    judging = Judging(suite(request.lecture), Submission(request.lecture), full=False)
    asked = [judging.cases[name] for name in request.cases]
    for case in asked:
        while case.name not in judging.known:
            step = judging.first_step(case)
            tell(CaseNews(step.name))
            tell(CaseNews(step.name, _result(judging.verdict(step))))
    if all(judging.verdict(case).earns for case in asked):
        return Outcome(Verdict(f"All {len(asked)} checks pass", "good"))
    return Outcome()


def _result(verdict: graded.Verdict) -> CaseResult:
    result = CaseResult("could not run", verdict.points, verdict.happened, verdict.hint)
    if verdict.earns:
        result.state = "passed"
    elif verdict.outcome is graded.Outcome.NOT_YET_IMPLEMENTED:
        result.state = "to do"
    elif verdict.outcome is graded.Outcome.FAILED:
        result.state = "failed"
    if verdict.evidence and verdict.evidence.played:
        result.run = Run(page(verdict.evidence.played))
    return result
