"""The command `grade --submissions`: grades the download of a whole class in sandboxes.

`class_input` reads the input, this module grades the submissions, `class_reports` turns the results
into grades and pages, and `class_output` writes the gradebook. Each result is stored as soon as it
is known, so the command can resume after an interruption.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Sequence
from importlib.util import find_spec
from pathlib import Path

from emulators.commands.class_input import ClassInput
from emulators.commands.class_output import (
    report_backups,
    summarize_grades,
    write_output,
)
from emulators.commands.class_reports import ClassReports
from emulators.commands.grade_request import ClassRequest
from emulators.commands.listener import Listener
from emulators.commands.result import EXIT_FAILURE, EXIT_SUCCESS, CommandResult, Row, Table
from emulators.execution.processes.child_process import available_cores
from emulators.execution.runs.stepping.bookmark_file import has_bookmarks
from emulators.support.base.outcomes import GOOD, OPEN
from emulators.support.base.phrases import replace_unprintable
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.progress import Progress, with_progress
from emulators.support.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES
from emulators.teaching.classroom.batch.isolated_process import GradingJob
from emulators.teaching.classroom.batch.os_isolation import (
    describe_weak_isolation,
    find_strongest_isolation,
)
from emulators.teaching.classroom.batch.record import SUBMISSION_FOLDER, GradingRecord
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.downloads.hand_in import HandIn
from emulators.teaching.classroom.gradebook.class_results import ClassGrader
from emulators.teaching.classroom.gradebook.history import GradeHistory
from emulators.teaching.grading.grades import Grade


class ClassResult(CommandResult):
    """The result of grading a class.

    `passed` is true if every submission has a grade, even if that grade is 0.
    """

    grades: Sequence[Grade]
    """The rows of the gradebook. Each has `student`, `points`, `bonus`, `marks`, `total` (None
    without a grade), the uploaded `sheet_points`, the instructor's `note` and the student's
    `comment`.
    """
    gradebook: Path
    """The path of the gradebook."""

    def __init__(
        self,
        class_input: ClassInput,
        grades: Sequence[Grade],
        is_complete: bool,
        report: Sequence[str],
    ) -> None:
        self.grades = grades
        self.gradebook = class_input.paths.gradebook
        summary = summarize_grades(grades, class_input.download)
        rows = [_build_row(grade) for grade in grades]
        super().__init__(
            summary,
            GOOD if is_complete else OPEN,
            status=EXIT_SUCCESS if is_complete else EXIT_FAILURE,
            report=[line for line in report if line != summary],
            table=Table(("Submission", "Total", "Note"), rows),
        )


def _build_row(grade: Grade) -> Row:
    """Return the table row of a submission. Its total is blank if it has no grade."""
    if grade.total is None:
        return Row((grade.student.submission, "", grade.note), OPEN)
    return Row((grade.student.submission, f"{grade.total:g}", grade.note), GOOD)


class Interrupted(KeyboardInterrupt):
    """Raised for Ctrl-C while a class is being graded. Its message says how to resume."""


def grade_class(request: ClassRequest, listener: Listener | None = None) -> ClassResult:
    """Grade all submissions of a class, write the gradebook, and return a `ClassResult`.

    Call it as `grade_class(lecture, submissions=folder)`. Each submission is graded in isolation.
    """
    if listener is None:
        listener = Listener()
    report_lines: list[str] = []

    def show_and_save(line: str) -> None:
        report_lines.append(line)
        listener.tell(line)

    with request.in_course(), contextlib.ExitStack() as stack:
        request.check()
        with Progress("Reading the download"):
            class_input = ClassInput(request, stack, show_and_save)
        stack.callback(report_backups, class_input)  # even if grading ends with an error

        decisions = class_input.decisions.students
        chosen_files = {name: decision.file for name, decision in decisions.items()}
        store = ClassGrader(
            request.lecture,
            request.download,
            class_input.paths.results,
            request.seeds,
            request.limits,
            request.template,
            chosen_files,
            class_input.instructor_files,
        )
        session = _GradingSession(request, class_input, store, listener)
        try:
            grades = session.grade_all()
        except KeyboardInterrupt:
            folder = class_input.paths.results
            raise Interrupted(f"the same command resumes from the results in {folder}") from None
        with Progress("Writing the grades"):
            is_complete = write_output(
                request, class_input, grades, store.get_page_path, session.history
            )
    return ClassResult(class_input, grades, is_complete, report_lines)


class _GradingSession:
    """Grades one class, and writes the students' pages and the instructor's overview.

    A job holds the files of a submission. To keep only a few in memory, each phase creates its jobs
    anew, and reads the results back from the store.
    """

    def __init__(
        self, request: ClassRequest, class_input: ClassInput, store: ClassGrader, listener: Listener
    ) -> None:
        self._request = request
        self._input = class_input
        self._store = store
        self._listener = listener
        self._hand_ins = class_input.download.hand_ins
        self._written_files = class_input.written_files
        self.history = GradeHistory(
            class_input.paths, store, class_input.cases, class_input.hand_marked, class_input.roster
        )
        self._reports = ClassReports(class_input, store, self.history)

    def grade_all(self) -> list[Grade]:
        """Grade the submissions without a stored result, write all pages, and return all grades."""
        pending_hand_ins, result_paths = self._find_pending_work()
        self._refuse_typed_totals()
        self.history.save()
        self._reports.add_sheet_of_marks()
        with self._written_files.replacing(*result_paths):
            failed_records = self._grade_pending(pending_hand_ins)
        self._input.check_ownership()  # With another --results, the lock keeps nobody out.

        for hand_in in with_progress("Writing reports", self._hand_ins):
            job = self._store.create_job(hand_in)
            record = self._get_record(job, failed_records)
            if record.trouble:
                self._discard_result(job)
            self._reports.publish(hand_in.student.submission, job, record)
        return self._reports.finish()

    def _find_pending_work(self) -> tuple[list[HandIn], list[Path]]:
        """Return the submissions that need grading, and the paths that grading them will write.

        This also installs the packages that submissions import, and applies ``--again``.
        """
        pending_hand_ins = []
        result_paths = []
        for hand_in in with_progress("Reading", self._hand_ins, "submissions"):
            job = self._store.create_job(hand_in)
            self.history.add_submission(hand_in, job)
            self._reports.add_submission(hand_in, job)
            if not self._request.cluster:
                _install_imported_packages(job.entry)
            if hand_in.student.submission in self._input.submissions_to_regrade:
                self._discard_result(job)
            if self._store.load_result(job) is None:
                pending_hand_ins.append(hand_in)
                result_paths.append(self._store.get_result_path(job))
                folder = self._store.results / job.entry.name
                result_paths.append(folder / SUBMISSION_FOLDER)
                result_paths.extend(filter(has_bookmarks, folder.glob("*.jsonl")))
        return pending_hand_ins, result_paths

    def _refuse_typed_totals(self) -> None:
        """Raise `UsageError` if grading would replace totals that a person has entered."""
        gradebook = self._input.paths.gradebook
        if self._written_files.is_unedited(gradebook):
            return
        if totals := self.history.find_typed_totals(self._input.decisions.students):
            entries = ", ".join(f"{total} for {name}" for name, total in totals.items())
            raise UsageError(
                f"{gradebook} has totals that were entered by hand ({replace_unprintable(entries)}"
                f"): enter them in {self._input.decisions_file}, or rename {gradebook} to drop them"
            )

    def _discard_result(self, job: GradingJob) -> None:
        """Remove the stored result and the page of a submission, backing up any that was edited."""
        with self._written_files.replacing(
            self._store.get_result_path(job), self._store.get_page_path(job.entry.name)
        ):
            self._store.forget(job)

    def _grade_pending(self, hand_ins: Sequence[HandIn]) -> dict[str, GradingRecord]:
        """Grade submissions and store their results.

        If the machine or the grader fails, the record is not stored. Return those records by name.
        """
        cluster = self._request.cluster or ""
        core_count = available_cores()
        # More processes than cores would only wait for their turn.
        process_count = min(self._request.jobs or core_count, core_count, len(hand_ins))
        self._listener.announce(self._format_announcement(len(hand_ins), process_count))
        if not hand_ins:
            return {}
        if not cluster:
            self._input.show(describe_weak_isolation(find_strongest_isolation()))

        jobs = (self._store.create_job(hand_in) for hand_in in hand_ins)
        failed_records = {}
        with (
            contextlib.closing(
                self._store.grade_and_store(jobs, process_count, cluster)
            ) as records,
            Progress("Grading", len(hand_ins), "submissions") as progress,
        ):
            for record in records:
                progress.update()
                if record.is_suite_unloadable:
                    raise UsageError(record.trouble)  # Every other submission would fail too.
                if record.trouble:
                    failed_records[record.name] = record
        return failed_records

    def _format_announcement(self, pending_count: int, process_count: int) -> str:
        """Say how many submissions there are, how many have a result, and where the rest run."""
        request = self._request
        total = len(self._hand_ins)
        noun = "submission" if total == 1 else "submissions"
        parts = [f"Grading lecture {request.lecture}, {total} {noun}"]
        if pending_count < total:
            parts.append(f"{total - pending_count} kept from before")
        if pending_count and request.cluster:
            parts.append(f"the cluster at {request.cluster}")
        elif pending_count:
            parts.append(f"{process_count} at a time")
        return ", ".join(parts)

    def _get_record(
        self, job: GradingJob, failed_records: dict[str, GradingRecord]
    ) -> GradingRecord:
        """Return the result of a submission after grading, or a record of why it has none."""
        name = job.entry.name
        if name in failed_records:
            return failed_records[name]
        if record := self._store.load_result(job):
            return record
        # A stored result is valid only for the files that were graded.
        return GradingRecord(
            name,
            digest="",
            lecture=job.lecture,
            wall="",
            trouble="its files changed during grading",
        )


def prepare_isolation(entries: Iterable[Entry], tell: Callable[[str], object] = print) -> None:
    """Install what these submissions import, and warn with `tell` if the sandbox here is weak."""
    for entry in entries:
        _install_imported_packages(entry)
    if warning := describe_weak_isolation(find_strongest_isolation()):
        tell(warning)


def _install_imported_packages(entry: Entry) -> None:
    """Install the packages that a submission imports, since it cannot do so in isolation."""
    for module in entry.imports.intersection(AUTO_INSTALLED_PACKAGES):
        find_spec(module)  # an import hook in `bootstrap.dependencies` installs it
