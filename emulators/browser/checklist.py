"""The checklist of a task: its cases are tested as `grade` does, and each is reported at once."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from tempfile import TemporaryDirectory

from emulators.base.errors import UsageError, listed
from emulators.browser.case_results import OF_COURSE, result_of, with_run
from emulators.browser.failed_runs import evidence_of
from emulators.browser.messages import CaseNews, CaseResult, Check, Outcome, Tell, Verdict
from emulators.browser.sample_runs import SampleRuns
from emulators.browser.verdicts import refusal
from emulators.browser.wording import sentence
from emulators.check.judgement import GOOD, OPEN
from emulators.course.catalog import default_exercises
from emulators.grading import outcome as graded
from emulators.grading.grader import Judging, prepare_data
from emulators.grading.submission import Submission
from emulators.grading.suites import Case, suite
from emulators.grading.verdict import Verdict as CaseVerdict
from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import active
from emulators.runs.config import RunConfig
from emulators.runs.program import UnknownAlgorithm, load
from emulators.stdlib.output_capture import capture_output

_NOT_THEIRS = "Not checked: this is about given code that you have not changed, or have removed."


def check(request: Check, tell: Tell) -> Outcome:
    """Test some cases and those that they need; report the start and result of each."""
    folder = default_exercises()
    try:
        checklist = _checklist(request.lecture, folder, _digest(folder))
    except UsageError as error:
        return Outcome(Verdict(sentence(str(error)), OPEN, OF_COURSE))
    if unknown := [name for name in request.cases if name not in checklist.cases]:
        text = f"Lecture {request.lecture} has no check {listed(unknown)}."
        return Outcome(Verdict(text, OPEN, "Load the page again: the course may have changed."))
    if not request.cases:
        return Outcome(Verdict("There is nothing to check here.", OPEN))
    return checklist.check([checklist.cases[name] for name in dict.fromkeys(request.cases)], tell)


@lru_cache(maxsize=1)
def _checklist(lecture: int, folder: Path, digest: bytes) -> _Checklist:
    """Return the checklist of a lecture: the same one as long as the files have this `digest`."""
    return _Checklist(lecture, folder)


def _digest(folder: Path) -> bytes:
    """Return a digest of the names and contents of the programs in a folder."""
    files = [(file.as_posix(), file.read_bytes()) for file in sorted(folder.rglob("*.py"))]
    return hashlib.sha256(repr(files).encode()).digest()


def _load_error(lecture: int, folder: Path) -> Verdict | None:
    """Load the program of a lecture, and return the verdict if that fails."""
    config = RunConfig(lecture, "", exercises=folder)
    try:
        with capture_output(), active(config.scheduler(Seeded(0))):
            load(config)
    except UnknownAlgorithm:  # it has loaded, and no class was asked for
        pass
    except UsageError as error:
        return refusal(error)
    return None


class _Checklist:
    """The cases of a lecture, with what is known of them for one version of the program."""

    def __init__(self, lecture: int, folder: Path) -> None:
        self.cases = {case.name: case for case in suite(lecture)}
        prepare_data(lecture)
        submission = Submission(lecture, folder, evidence_of=evidence_of, traces=False)
        self._judging = Judging(self.cases.values(), submission, full=False)
        self._load_error = _load_error(lecture, folder)
        self._samples = SampleRuns()
        self._failed: dict[str, CaseResult] = {}

    def check(self, asked: Sequence[Case], tell: Tell) -> Outcome:
        """Report some cases and those that they need, and return the verdict on them all."""
        results: dict[str, CaseResult] = {}
        with TemporaryDirectory() as recordings:
            self._judging.submission = replace(
                self._judging.submission, out=Path(recordings), on_run=self._samples.add
            )
            for case in filter(self._judging.is_asked_for, asked):
                self._try_ahead(case, tell)
                self._settle(case, results, tell)
        for case in asked:
            if case.name not in results:  # `grade` leaves it out
                results[case.name] = CaseResult("passed", happened=_NOT_THEIRS)
                tell(CaseNews(case.name, results[case.name]))
        return self._outcome(asked, results)

    def _try_ahead(self, case: Case, tell: Tell) -> None:
        """Test a case that would have to wait for others, and report a failure at once."""
        judging = self._judging
        if judging.is_tested(case) or self._load_error or not self._has_to_wait(case):
            return
        tell(CaseNews(case.name))
        verdict = judging.ahead(case)
        if verdict.outcome in (graded.Outcome.FAILED, graded.Outcome.NOT_YET_IMPLEMENTED):
            self._report(verdict, tell)

    def _has_to_wait(self, case: Case) -> bool:
        """Return whether cases that it needs are untested, and none is known to block it."""
        return not self._is_blocked(case) and not self._judging.known.keys() >= {*case.needs}

    def _is_blocked(self, case: Case) -> bool:
        known = self._judging.known
        return any(
            not known[name].earns if name in known else self._is_blocked(self.cases[name])
            for name in case.needs
        )

    def _settle(self, case: Case, results: dict[str, CaseResult], tell: Tell) -> None:
        """Add the final result of a case, after those of the cases that it needs; report them."""
        if case.name in results:
            return
        for name in case.needs:
            self._settle(self.cases[name], results, tell)
            if not self._judging.known[name].earns:
                break
        if not self._judging.is_tested(case) and not self._is_blocked(case):
            tell(CaseNews(case.name))
        results[case.name] = self._report(self._judging.verdict(case), tell)

    def _report(self, verdict: CaseVerdict, tell: Tell) -> CaseResult:
        """Report the result of a verdict, and return it. A failure waits for no replay."""
        name, result = verdict.case.name, result_of(verdict, self._judging)
        if self._load_error and not verdict.earns:
            result = CaseResult("could not run", happened="The program does not load.")
        elif result.state == "failed" and verdict.evidence:
            if name not in self._failed:
                tell(CaseNews(name, result))
                file = self._judging.submission.file
                self._failed[name] = with_run(result, verdict.evidence, file)
            result = self._failed[name]
        tell(CaseNews(name, result))
        return result

    def _outcome(self, asked: Sequence[Case], results: dict[str, CaseResult]) -> Outcome:
        """Return the verdict on all that was asked, and a run unless one has failed."""
        if self._load_error:
            return Outcome(self._load_error)
        submission = self._judging.submission
        if all(results[case.name].state == "passed" for case in asked):
            return Outcome(self._all_pass(asked), self._samples.that_passed(asked, submission))
        if any(result.state == "failed" for result in results.values()):
            return Outcome()
        to_do = [self.cases[name] for name, result in results.items() if result.state == "to do"]
        return Outcome(run=self._samples.as_it_is(to_do[0], submission) if to_do else None)

    def _all_pass(self, asked: Sequence[Case]) -> Verdict:
        submission, known = self._judging.submission, self._judging.known
        text = f"All {len(asked)} checks pass." if len(asked) > 1 else "The check passes."
        verdicts = (known[case.name] for case in asked if case.name in known)
        tested = [verdict.case for verdict in verdicts if verdict.outcome is graded.Outcome.PASSED]
        own = {case.algorithm: submission.name_of(case.algorithm) for case in tested}
        said = [f"Checked: {listed(dict.fromkeys(own.values()))}."] if own else []
        said += [f"Your {own[name]} stands in for {name}." for name in own if own[name] != name]
        return Verdict(text, GOOD, " ".join(said))
