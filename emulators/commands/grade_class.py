"""The command `grade --submissions`: grades the download of a whole class in sandboxes.

`class_input` reads the input, this module grades the submissions and writes their pages, and
`class_output` writes the gradebook. Each result is stored as soon as it is known, so the command
can resume after an interruption.
"""

from __future__ import annotations

import contextlib
import os
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from importlib.util import find_spec
from pathlib import Path

from emulators.base.outcomes import GOOD, OPEN
from emulators.base.phrases import replace_unprintable
from emulators.base.usage_error import UsageError, write_text
from emulators.bootstrap.progress import Progress, with_progress
from emulators.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES
from emulators.classroom.batch.isolated_process import GradingJob
from emulators.classroom.batch.os_isolation import (
    describe_weak_isolation,
    find_strongest_isolation,
)
from emulators.classroom.batch.record import SUBMISSION_FOLDER, GradingRecord
from emulators.classroom.batch.submitted_files import Entry
from emulators.classroom.batch.worker_answer import has_suite_load_error
from emulators.classroom.downloads.archives import DownloadItem
from emulators.classroom.downloads.contents import hash_contents, list_other_files
from emulators.classroom.downloads.file_names import make_portable
from emulators.classroom.downloads.hand_in import HandIn
from emulators.classroom.gradebook.class_results import ClassGrader
from emulators.classroom.gradebook.decisions import Decision
from emulators.classroom.gradebook.history import GradeHistory
from emulators.classroom.gradebook.marks import Work
from emulators.classroom.gradebook.rows import compute_grade, share_grade
from emulators.classroom.gradebook.table import is_workbook
from emulators.commands.class_input import ClassInput
from emulators.commands.class_output import (
    report_backups,
    summarize_grades,
    write_output,
)
from emulators.commands.grade_request import ClassRequest
from emulators.commands.listener import Listener
from emulators.commands.result import EXIT_FAILURE, EXIT_SUCCESS, CommandResult, Row, Table
from emulators.course.catalog import current_course
from emulators.grading.grades import Concern, Grade
from emulators.grading.reports.class_page import ClassOverview
from emulators.grading.reports.student_page import render_student_page
from emulators.grading.verdicts.report import Report
from emulators.processes.child_process import available_cores
from emulators.runs.stepping.bookmark_file import has_bookmarks


class ClassResult(CommandResult):
    """The result of grading a class.

    `passed` is true if every submission has a grade, even if that grade is 0.
    """

    grades: Sequence[Grade]
    """The rows of the gradebook. Each has the `student`, the `points` and `bonus` from the cases
    and the `marks`, the `total` that counts (None if there is no grade), that total as the filled
    sheet gets it in `sheet_points`, a `note` for the instructor, and a `comment` for the student.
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
        self._roster = class_input.roster
        self._decisions = class_input.decisions.students
        self._works: dict[str, Work] = {}
        self._sharers: dict[str, list[str]] = defaultdict(list)
        """The students who get the grade of each submission by a decision."""
        for name, decision in self._decisions.items():
            if decision.same_as:
                self._sharers[decision.same_as].append(name)
        self.history = GradeHistory(
            class_input.paths, store, class_input.cases, class_input.hand_marked, self._roster
        )

    def grade_all(self) -> list[Grade]:
        """Grade the submissions without a stored result, write all pages, and return all grades."""
        pending_hand_ins, result_paths = self._find_pending_work()
        self._refuse_typed_totals()
        self.history.save()
        self._add_sheet_of_marks()
        with self._written_files.replacing(*result_paths):
            failed_records = self._grade_pending(pending_hand_ins)
        self._input.check_ownership()  # With another --results, the lock keeps nobody out.

        overview = ClassOverview(self._request.lecture, self._input.cases)
        hand_ins = {hand_in.student.submission: hand_in for hand_in in self._hand_ins}
        grades = []
        for name in with_progress("Writing reports", self._list_own_grades()):
            if name in hand_ins:
                job = self._store.create_job(hand_ins[name])
                record = self._get_record(job, failed_records)
            else:
                job = GradingJob(self._request.lecture, Entry(make_portable(name)))
                record = GradingRecord(
                    job.entry.name, "", job.lecture, "", problem="no program was handed in"
                )
            grades += self._publish_grades(name, job, record, overview)

        graded_names = {grade.student.submission for grade in grades}
        for name in filter(self._roster.get_owner, self._roster.students.keys() - graded_names):
            self._remove_page(name)
        overview.add_absent_students(self._roster.list_absent_students(graded_names))
        with self._written_files.replacing(self._input.paths.overview):
            write_text(self._input.paths.overview, overview.render())
        return sorted(grades, key=lambda grade: grade.student.submission)

    def _find_pending_work(self) -> tuple[list[HandIn], list[Path]]:
        """Return the submissions that need grading, and the paths that grading them will write.

        This also installs the packages that submissions import, and applies ``--again``.
        """
        pending_hand_ins = []
        result_paths = []
        for hand_in in with_progress("Reading", self._hand_ins, "submissions"):
            job = self._store.create_job(hand_in)
            self.history.add_submission(hand_in, job)
            self._add_work(hand_in.student.submission, hand_in.attempts[-1], job.entry.file)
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
        for name in self._decisions.keys() - self._works.keys():
            self._add_work(name, items=[], program="")
        return pending_hand_ins, result_paths

    def _refuse_typed_totals(self) -> None:
        """Raise `UsageError` if grading would replace totals that a person has entered."""
        gradebook = self._input.paths.gradebook
        if self._written_files.is_unedited(gradebook):
            return
        if totals := self.history.find_typed_totals(self._decisions):
            entries = ", ".join(f"{total} for {name}" for name, total in totals.items())
            raise UsageError(
                f"{gradebook} has totals that were entered by hand ({replace_unprintable(entries)}"
                f"): enter them in {self._input.decisions_file}, or rename {gradebook} to drop them"
            )

    def _add_sheet_of_marks(self) -> None:
        """Write a sheet for what is to be marked by hand, so that this can begin right away."""
        works = [
            self._works[name]
            for name in self._list_own_grades()
            if self._decisions.get(name, Decision()).total is None
        ]
        suffix = ".xlsx" if is_workbook(self._input.paths.gradebook) else ".csv"
        if file := self._input.mark_sheets.add_sheet(works, suffix):
            self._input.show(f"To mark by hand: {file}")

    def _list_own_grades(self) -> list[str]:
        """Return the students whose grade is not that of somebody else's submission."""
        return [
            name
            for name in self._roster.students
            if self._roster.has_handed_in(name) or name in self._decisions
            if self._input.decisions.get_source(name) == name
        ]

    def _add_work(self, name: str, items: Sequence[DownloadItem], program: str) -> None:
        """Note what a student has handed in, and who shares it. `program` is the file to grade."""
        student = self._roster.students[name]
        partners = [
            self._roster.students[sharer].name
            for sharer in self._sharers[name]
            if self._roster.get_owner(sharer) != name
        ]
        if partners:
            student = replace(student, members=(*(student.members or [student.name]), *partners))
        files_hash = hash_contents(items, with_docs=True) if self._input.hand_marked else ""
        other_files = list_other_files(items, program)
        self._works[name] = Work(
            student, files_hash, self.history.has_resubmitted(name), other_files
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
                if has_suite_load_error(record):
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

    def _publish_grades(
        self, name: str, job: GradingJob, record: GradingRecord, overview: ClassOverview
    ) -> list[Grade]:
        """Return the grade of a submission and of those who share it, and write their pages."""
        if record.trouble:
            self._discard_result(job)
        report = self._store.build_report(record, self._input.cases)
        work = self._works[name]
        decision = self._decisions.get(name)
        marking = self._input.mark_sheets.get_marking(work)
        grade = compute_grade(work.student, record, report, decision, job.entry.unread, marking)
        grade = replace(grade, other_files=tuple(work.other_files), scale=self._input.scale)
        grade = self._check_members(self.history.compare(grade, decision))
        page = self._write_page(grade, report, job, record)
        overview.add(grade, report, _get_graded_source(job, record), page)

        grades = [grade]
        for sharer in self._sharers[name]:
            decision = self._decisions[sharer]
            shared_grade = share_grade(grade, self._roster.students[sharer], decision)
            shared_grade = self.history.compare(shared_grade, decision)
            overview.add_sharer(shared_grade, self._write_page(shared_grade, report, job, record))
            grades.append(shared_grade)
        return grades

    def _check_members(self, grade: Grade) -> Grade:
        """Return a group's grade with the concerns about members who have no row of their own."""
        name = grade.student.submission
        members = self._roster.list_members(name)
        concerns = dict(grade.concerns)
        if self._roster.may_lack_members(name) and set(self._sharers[name]).issubset(members):
            concerns[Concern.GROUP] = "give each other member a decision with same_as"

        changes = [concerns[Concern.CHANGED]] if Concern.CHANGED in concerns else []
        for member in members:
            if member in self._decisions:
                continue
            member_grade = share_grade(grade, self._roster.students[member], Decision())
            change = self.history.compare(member_grade, None).concerns.get(Concern.CHANGED)
            if change and self.history.had_decision(member):
                changes.append(f"for {member} {change}")
        if changes:
            concerns[Concern.CHANGED] = "; ".join(changes)
        return replace(grade, concerns=concerns)

    def _remove_page(self, name: str) -> None:
        """Remove an earlier page, which would look like a current grade."""
        page = self._store.get_page_path(make_portable(name))
        if page.exists():
            with self._written_files.replacing(page):
                page.unlink()

    def _write_page(
        self, grade: Grade, report: Report, job: GradingJob, record: GradingRecord
    ) -> str:
        """Write a student's page, and return the link to it from the overview, if there is one."""
        if record.trouble:
            self._remove_page(grade.student.submission)
            return ""
        page = self._store.get_page_path(make_portable(grade.student.submission))
        with self._written_files.replacing(page):
            html = render_student_page(report, grade, record.file, job.seeds, job.rests_on)
            write_text(page, html)
        return _make_relative_link(page, self._input.paths.overview)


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


def _get_graded_source(job: GradingJob, record: GradingRecord) -> bytes:
    """Return the contents of the exercise file that was graded, which are empty if none was."""
    if not record.file:
        return b""
    files = dict(job.entry.get_version(record.file).files)
    exercise_name = current_course().template_path(job.lecture).name
    return files.get(exercise_name, b"")


def _make_relative_link(page: Path, overview: Path) -> str:
    """Return the link from the overview to a page, or an empty string if there can be none."""
    try:
        return Path(os.path.relpath(page, overview.parent)).as_posix()
    except ValueError:  # on another drive
        return ""
