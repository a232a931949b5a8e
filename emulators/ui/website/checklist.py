"""The checklist of a task on the site: tests its cases, and adds a run to look at.

Results are kept until the student edits a program, so that no case is tested twice.
"""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from tempfile import TemporaryDirectory

from msgspec import structs

from emulators.execution.course.catalog import default_exercises_folder
from emulators.support.base.errors import UsageError
from emulators.support.base.outcomes import OPEN
from emulators.support.base.phrases import listed
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.outcome import Evidence
from emulators.teaching.grading.submission import Submission
from emulators.ui.checklists.case_results import COURSE_BUG_HINT
from emulators.ui.checklists.checklist import Checklist
from emulators.ui.checklists.results import CaseResult, Verdict
from emulators.ui.checklists.wording import to_sentence
from emulators.ui.website.failed_runs import attach_failed_run, collect_evidence
from emulators.ui.website.messages import Check, Locate, Outcome, UpdateCallback
from emulators.ui.website.sample_runs import SampleRuns
from emulators.views.explanation.report_helpers import list_shown_lines


def check_cases(request: Check, tell: UpdateCallback) -> Outcome:
    """Test the requested cases and those that they need. `tell` gets updates on each case."""
    try:
        checklist = _get_checklist(request.lecture)
    except UsageError as error:
        return _report_broken_course(error)
    unknown_names = [name for name in request.cases if name not in checklist.cases]
    if unknown_names:
        text = f"Lecture {request.lecture} has no check {listed(unknown_names)}."
        return Outcome(Verdict(text, OPEN, hint="Reload the page: the course may have changed."))
    if not request.cases:
        return Outcome(Verdict("There is nothing to check here.", OPEN))
    cases = [checklist.cases[name] for name in dict.fromkeys(request.cases)]
    return checklist.check_and_summarize(cases, tell)


def locate_faulty_line(request: Locate) -> Outcome:
    """Search for the line that makes a case fail, starting with those in its explanation."""
    try:
        checklist = _get_checklist(request.lecture)
    except UsageError as error:
        return _report_broken_course(error)
    suspect_lines = checklist.explained_lines.get(request.case, [])
    return Outcome(located=checklist.locate(request.case, suspect_lines))


def _report_broken_course(error: UsageError) -> Outcome:
    """Return the outcome for a suite that cannot be loaded, which is not the student's fault."""
    return Outcome(Verdict(to_sentence(str(error)), OPEN, hint=COURSE_BUG_HINT))


def _get_checklist(lecture: int) -> _SiteChecklist:
    """Return the checklist of a lecture, which is the same one until a program changes."""
    folder = default_exercises_folder()
    programs = [(file.as_posix(), file.read_bytes()) for file in sorted(folder.rglob("*.py"))]
    program_hash = hashlib.sha256(repr(programs).encode()).digest()
    return _create_cached_checklist(lecture, folder, program_hash)


@lru_cache(maxsize=1)
def _create_cached_checklist(lecture: int, folder: Path, program_hash: bytes) -> _SiteChecklist:
    """Create a checklist. `program_hash` is a parameter only so that it is part of the key."""
    return _SiteChecklist(lecture, folder)


class _SiteChecklist(Checklist):
    """A checklist whose results come with the pages of their runs."""

    def __init__(self, lecture: int, folder: Path) -> None:
        self._samples = SampleRuns()
        self.explained_lines: dict[str, list[int]] = {}
        """For the name of each case that has failed, the lines of code in its explanation."""
        submission = Submission(
            lecture, folder, evidence_builder=collect_evidence, on_run=self._samples.add
        )
        super().__init__(submission)

    def explain_failure(self, case: Case, result: CaseResult, evidence: Evidence) -> CaseResult:
        """Return the result of a failed case, with its run and the explanation of the failure."""
        why = evidence.trace() if evidence.trace else evidence.why
        self.explained_lines[case.name] = [line for _, line in list_shown_lines(why)]
        traced_evidence = replace(evidence, why=why, trace=None)  # so that it is not traced again
        return attach_failed_run(result, traced_evidence, self.submission.file)

    def check_and_summarize(self, cases: Sequence[Case], tell: UpdateCallback) -> Outcome:
        """Test some cases, pass each case's result to `tell`, and return the overall outcome.

        If the program does not load, the outcome is that error. If all cases pass, it has a verdict
        and a sample run, or the student's counterexample. If no case fails but some are unfinished,
        it has a run of the first unfinished case. Otherwise it is empty, because the result of a
        failed case brings its own run.
        """
        with TemporaryDirectory() as recordings_folder:
            results = self.check(cases, tell, Path(recordings_folder))
        if self.load_error:
            return Outcome(self.load_error)
        if all(results[case.name].state == "passed" for case in cases):
            verdict = self.summarize_passed_cases(cases)
            if all(results[case.name].run for case in cases):
                first_result = results[cases[0].name]
                hint = f"{first_result.happened} {verdict.hint}".strip()
                return Outcome(structs.replace(verdict, hint=hint), first_result.run)
            return Outcome(verdict, self._samples.render_passed_run(cases, self.submission))

        has_failure = any(result.state == "failed" for result in results.values())
        unfinished_names = [name for name, result in results.items() if result.state == "to do"]
        if has_failure or not unfinished_names:
            return Outcome()
        unfinished_case = self.cases[unfinished_names[0]]
        if unfinished_case.counterexample:  # No run of the provided class would be the student's.
            return Outcome()
        return Outcome(run=self._samples.render_unfinished_run(unfinished_case, self.submission))
