"""Runs the test cases of a student's program in another process, and records their results.

Starting Python and importing a lecture takes time. So a spare process does both in advance, and
the first verdict appears soon after the student saves.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path

from PyQt6.QtCore import QObject

from emulators.execution.course.catalog import current_course
from emulators.support.base.outcomes import BAD
from emulators.ui.checklists.job import Concluded, Explanation, JobUpdate, PassedAhead
from emulators.ui.checklists.lecture_version import compute_lecture_digest
from emulators.ui.checklists.program_version import ProgramVersion
from emulators.ui.checklists.results import CaseResult, CaseUpdate, Place, Verdict
from emulators.ui.window.start.job_process import (
    EXIT_NOT_STARTED,
    SUDDEN_EXIT_HINT,
    JobProcess,
    describe_sudden_exit,
)
from emulators.ui.window.start.student_work import ResultOrigin, StudentWork
from emulators.ui.window.widgets.qt_helpers import create_delayed_call, signal

_SPARE_DELAY_MS = 400
"""Starting the next spare process at once would slow down the first verdict of a check."""
_MAX_STDERR_LENGTH = 50_000
_MAX_ERROR_LINE_LENGTH = 200
_TRACEBACK_FRAME = re.compile(r'File "(.+)", line (\d+)')


class Checker(QObject):
    """Runs one check at a time, and records its results in a `StudentWork`."""

    changed = signal()

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.work: StudentWork | None = None
        self.case_count = 0
        self.pending_cases: set[str] = set()
        """The cases that have no result yet in this check."""
        self.provisional_passes: set[str] = set()
        """The cases that have passed, but depend on cases that are still pending."""
        self.current_case = ""
        """The case that is being tested, if any."""
        self.traced_case = ""
        """The case that has just failed and is being run again to explain why, if any."""
        self._follow_up_cases: Sequence[str] = ()
        self._have_all_passed = True
        self._stderr = ""
        self._origin: ResultOrigin  # set by `check`
        self._process: JobProcess | None = None

        self._spare: JobProcess | None = None
        self._work_to_preload: StudentWork | None = None
        self._preloaded_digests: dict[StudentWork, str] = {}
        """The digest of each lecture at the time when the spare process imported it."""
        self._spare_timer = create_delayed_call(self, self._preload_lecture)

    @property
    def is_running(self) -> bool:
        """Whether a check is in progress."""
        return self._process is not None

    def check(
        self, work: StudentWork, cases: Sequence[str], follow_up_cases: Sequence[str] = ()
    ) -> None:
        """Cancel any running check and test `cases`. If they all pass, test `follow_up_cases`."""
        self._end_check()
        process = self._ensure_spare()
        self._spare = None
        self._process = process

        work.problem = None
        self.work = work
        self.pending_cases = set(cases)
        self.case_count = len(cases)
        self._follow_up_cases = follow_up_cases
        self._have_all_passed = True
        self._stderr = ""
        self._origin = ResultOrigin(work.program, work.version, process.folder, work.digest)

        process.update_received.connect(self._on_job_update)
        process.output_received.connect(self._on_output)
        process.ended.connect(self._on_ended)
        process.job.write_order(
            {
                "lecture": work.lecture.number,
                "program": str(work.program),
                "cases": cases,
                "others": follow_up_cases,
            }
        )
        process.write_line("")  # an empty line tells the spare process to begin its job
        process.start_reading_updates()
        self.prepare(work)
        if not process.is_running:
            self._on_ended(EXIT_NOT_STARTED)
        self.changed.emit()

    def stop(self) -> None:
        """End the running check, and keep its results so far."""
        self._end_check()
        self.changed.emit()

    def close(self) -> None:
        """End the running check and the spare process."""
        self._spare_timer.stop()
        self._end_check()
        self._discard_spare()

    def _end_check(self) -> None:
        if self._process is not None:
            self._process.discard()
        self._process = None
        self.current_case = ""
        self.traced_case = ""
        self.pending_cases = set()
        self.provisional_passes = set()

    # -- the spare process

    def prepare(self, work: StudentWork) -> None:
        """Let a spare process import the lecture of `work`, after a short delay."""
        self._work_to_preload = work
        self._spare_timer.start(_SPARE_DELAY_MS)

    def _preload_lecture(self) -> None:
        work = self._work_to_preload
        assert work is not None
        spare = self._ensure_spare()
        self._preloaded_digests[work] = compute_lecture_digest(work.lecture, work.file)
        spare.write_line(str(work.lecture.number))

    def _ensure_spare(self) -> JobProcess:
        if self._spare is None or not self._spare.is_running or self._is_spare_outdated():
            self._discard_spare()
            self._preloaded_digests = {}
            self._spare = JobProcess(self)
            self._spare.start_module("emulators.ui.checklists.check_process")
        return self._spare

    def _is_spare_outdated(self) -> bool:
        return any(
            compute_lecture_digest(work.lecture, work.file) != digest
            for work, digest in self._preloaded_digests.items()
        )

    def _discard_spare(self) -> None:
        if self._spare is not None:
            self._spare.discard()
        self._spare = None

    # -- reports from the running check

    def _on_job_update(self, update: JobUpdate) -> None:
        work = self.work
        assert work is not None
        if ProgramVersion.read(work.file) != self._origin.version:
            # The program was saved during the check, so the result could be of either version.
            self._end_check()
        elif isinstance(update, CaseUpdate):
            if update.result is None:  # the case has started
                self.current_case = update.name
                self.traced_case = ""
            else:
                self._on_case_finished(work, update.name, update.result)
        elif isinstance(update, PassedAhead):
            self.provisional_passes.add(update.name)
        elif isinstance(update, Explanation):
            work.explanations[update.case] = update
        elif isinstance(update, Concluded):
            work.problem = update.verdict
        self.changed.emit()

    def _on_case_finished(self, work: StudentWork, name: str, result: CaseResult) -> None:
        has_failed = result.state == "failed"
        self.current_case = ""
        self.traced_case = name if has_failed else ""
        is_first_failure = has_failed and self._have_all_passed
        work.record_result(name, result, self._origin, is_first_failure=is_first_failure)
        if result.state != "passed":
            self._have_all_passed = False
        self.pending_cases.discard(name)
        self.provisional_passes.discard(name)

        if not self.pending_cases and self._have_all_passed:
            # The follow-up cases are next, except those that this check has tested already.
            self.pending_cases = {
                name for name in self._follow_up_cases if work.origins.get(name) is not self._origin
            }
            self._follow_up_cases = ()
            self.case_count += len(self.pending_cases)

    def _on_output(self, text: str, is_stderr: bool) -> None:
        """Keep the end of the standard error stream, in case the process crashes."""
        if is_stderr:
            self._stderr = (self._stderr + text)[-_MAX_STDERR_LENGTH:]

    def _on_ended(self, status: int) -> None:
        """Finish the check. If the process ended too early, record that as the problem."""
        work = self.work
        assert work is not None
        if self.pending_cases and work.problem is None:
            work.problem = self._explain_sudden_exit(status)
        if self.current_case and work.problem:
            result = CaseResult("could not run", happened=work.problem.text)
            work.record_result(
                self.current_case, result, self._origin, is_first_failure=self._have_all_passed
            )
        self.stop()

    def _explain_sudden_exit(self, status: int) -> Verdict:
        """Return the verdict for a process that died before it had tested all cases.

        It points to the line where the program was, or else quotes the last line of the errors.
        """
        location = self._find_crash_location()
        stderr_lines = self._stderr.strip().splitlines()
        last_error = ""
        if location is None and stderr_lines:
            last_error = stderr_lines[-1][:_MAX_ERROR_LINE_LENGTH]
        hint = f"{SUDDEN_EXIT_HINT}\n{last_error}"
        return Verdict(describe_sudden_exit(status), BAD, hint, location)

    def _find_crash_location(self) -> Place | None:
        """Return the first line of the student's files that a traceback in the errors mentions."""
        course_folder = current_course().folder
        for file, line in _TRACEBACK_FRAME.findall(self._stderr):
            if Path(course_folder, file) in self._origin.version.contents:
                return Place(file, int(line))
        return None
