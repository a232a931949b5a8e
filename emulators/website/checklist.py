"""The checklist of a task on the site: it lasts until the next edit, and shows a run."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from tempfile import TemporaryDirectory

from emulators.base.errors import UsageError
from emulators.base.outcomes import OPEN
from emulators.base.phrases import listed
from emulators.checklists.case_results import OF_COURSE
from emulators.checklists.checklist import Checklist
from emulators.checklists.results import CaseResult, Verdict
from emulators.checklists.wording import sentence
from emulators.course.catalog import default_exercises_folder
from emulators.explanation.reporting import list_shown_lines
from emulators.grading.cases.case import Case
from emulators.grading.outcome import Evidence
from emulators.grading.submission import Submission
from emulators.website.failed_runs import evidence_of, with_run
from emulators.website.messages import Check, Locate, Outcome, Tell
from emulators.website.sample_runs import SampleRuns


def check(request: Check, tell: Tell) -> Outcome:
    """Test some cases and those that they need; report the start and result of each."""
    folder = default_exercises_folder()
    try:
        checklist = _checklist(request.lecture, folder, _digest(folder))
    except UsageError as error:
        return Outcome(Verdict(sentence(str(error)), OPEN, OF_COURSE))
    if unknown := [name for name in request.cases if name not in checklist.cases]:
        text = f"Lecture {request.lecture} has no check {listed(unknown)}."
        return Outcome(Verdict(text, OPEN, "Reload the page: the course may have changed."))
    if not request.cases:
        return Outcome(Verdict("There is nothing to check here.", OPEN))
    return checklist.outcome([checklist.cases[name] for name in dict.fromkeys(request.cases)], tell)


def locate(request: Locate) -> Outcome:
    """Search for the line that makes a case fail."""
    folder = default_exercises_folder()
    try:
        checklist = _checklist(request.lecture, folder, _digest(folder))
    except UsageError as error:
        return Outcome(Verdict(sentence(str(error)), OPEN, OF_COURSE))
    lines = checklist.shown_lines.get(request.case, [])
    return Outcome(located=checklist.locate(request.case, lines))


@lru_cache(maxsize=1)
def _checklist(lecture: int, folder: Path, digest: bytes) -> _Checklist:
    """Return the checklist of a lecture: the same one as long as the files have this `digest`."""
    return _Checklist(lecture, folder)


def _digest(folder: Path) -> bytes:
    """Return a digest of the names and contents of the programs in a folder."""
    files = [(file.as_posix(), file.read_bytes()) for file in sorted(folder.rglob("*.py"))]
    return hashlib.sha256(repr(files).encode()).digest()


class _Checklist(Checklist):
    """A checklist whose results have the pages of their runs."""

    def __init__(self, lecture: int, folder: Path) -> None:
        self._samples = SampleRuns()
        self.shown_lines: dict[str, list[int]] = {}
        """The lines in the explanation of each case that has failed."""
        submission = Submission(
            lecture, folder, evidence_builder=evidence_of, on_run=self._samples.add
        )
        super().__init__(submission)

    def explained(self, case: Case, result: CaseResult, evidence: Evidence) -> CaseResult:
        """Return a failed result with its run and its chain."""
        why = evidence.trace() if evidence.trace else evidence.why
        self.shown_lines[case.name] = [line for _, line in list_shown_lines(why)]
        return with_run(result, replace(evidence, why=why, trace=None), self.submission.file)

    def outcome(self, asked: Sequence[Case], tell: Tell) -> Outcome:
        """Report some cases; return the verdict on them all, and a run unless one has failed."""
        with TemporaryDirectory() as recordings:
            results = self.check(asked, tell, Path(recordings))
        if self.load_error:
            return Outcome(self.load_error)
        submission = self.submission
        if all(results[case.name].state == "passed" for case in asked):
            return Outcome(self.all_pass(asked), self._samples.that_passed(asked, submission))
        if any(result.state == "failed" for result in results.values()):
            return Outcome()
        to_do = [self.cases[name] for name, result in results.items() if result.state == "to do"]
        return Outcome(run=self._samples.as_it_is(to_do[0], submission) if to_do else None)
