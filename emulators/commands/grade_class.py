"""Command `grade --submissions`: from the download of a class to its gradebook, and back."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from importlib.util import find_spec
from pathlib import Path

from emulators.base.outcomes import GOOD, OPEN
from emulators.base.usage_error import UsageError, write_text
from emulators.bootstrap.progress import Progress, with_progress
from emulators.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES
from emulators.commands.class_input import ClassInput
from emulators.commands.class_output import summary_of, tell_of_copies, write_output
from emulators.commands.grade_request import ClassRequest
from emulators.commands.listener import Listener
from emulators.commands.result import CommandResult, Row, Table
from emulators.course.catalog import current_course
from emulators.grading.batch.isolated_process import GradingJob
from emulators.grading.batch.os_isolation import describe_weak_isolation, find_strongest_isolation
from emulators.grading.batch.record import SUBMISSION_FOLDER, GradingRecord
from emulators.grading.batch.submitted_files import Entry
from emulators.grading.batch.worker_answer import ISOLATION_HINT
from emulators.grading.downloads.hand_in import HandIn
from emulators.grading.gradebook.class_results import ClassGrader
from emulators.grading.gradebook.rows import compute_grade
from emulators.grading.grades import Grade
from emulators.grading.reports.class_page import ClassOverview
from emulators.grading.reports.student_page import render_student_page
from emulators.processes.child_process import available_cores


class ClassResult(CommandResult):
    """The result of grading a class.

    `passed` is true if every submission has a grade, even if that grade is 0.
    """

    grades: Sequence[Grade]
    """The rows of the gradebook. Each has the `student`, the `points` and `bonus` from the cases,
    the `total` that counts (None if there is no grade), a `note` for the instructor, and a
    `comment` for the student.
    """
    gradebook: Path
    """The path of the gradebook."""

    def __init__(
        self, given: ClassInput, grades: Sequence[Grade], is_whole: bool, report: Sequence[str]
    ) -> None:
        self.grades, self.gradebook = grades, given.places.gradebook
        summary = summary_of(grades, given.download.system)
        rows = [
            Row(
                (grade.student.submission, _total(grade), grade.note),
                OPEN if grade.total is None else GOOD,
            )
            for grade in grades
        ]
        super().__init__(
            summary,
            GOOD if is_whole else OPEN,
            status=int(not is_whole),
            report=[line for line in report if line != summary],
            table=Table(("Submission", "Total", "Note"), rows),
        )


def _total(grade: Grade) -> str:
    return "" if grade.total is None else f"{grade.total:g}"


class Interrupted(KeyboardInterrupt):
    """Raised for Ctrl-C while a class is graded. Its text says how to go on."""


def grade_class(request: ClassRequest, listener: Listener | None = None) -> ClassResult:
    """Grade all submissions of a class, write the gradebook, and return a `ClassResult`.

    Call it as `grade_class(lecture, submissions=folder)`. Each submission is graded in isolation.
    """
    hearing, report = listener or Listener(), []

    def tell(line: str) -> None:
        report.append(line)
        hearing.tell(line)

    with request.in_course(), contextlib.ExitStack() as opened:
        request.check()
        with Progress("Reading the download"):
            given = ClassInput(request, opened, tell)
        opened.callback(tell_of_copies, given)
        results = ClassGrader(
            request.lecture,
            request.download,
            given.places.results,
            request.seeds,
            request.limits,
            request.template,
            {name: decision.file for name, decision in given.decisions.students.items()},
            given.own_files,
        )
        try:
            grades = _Grading(request, given, results, hearing).grades()
        except KeyboardInterrupt:
            folder = given.places.results
            raise Interrupted(f"the same command resumes from the results in {folder}") from None
        with Progress("Writing the grades"):
            is_whole = write_output(request, given, grades, results.get_page_path)
    return ClassResult(given, grades, is_whole, report)


class _Grading:
    """The grading of one class, which has only a few submissions in memory at a time."""

    def __init__(
        self, options: ClassRequest, given: ClassInput, results: ClassGrader, listener: Listener
    ) -> None:
        self._listener = listener
        self._options, self._given, self._class = options, given, results
        self._hand_ins = given.download.hand_ins
        self._stored_files: list[Path] = []

    def grades(self) -> list[Grade]:
        """Grade what has no valid result, write the pages, and return all grades."""
        left = [*self._without_result()]
        with self._given.written.replacing(*self._stored_files):
            troubled = self._graded(left)
        overview = ClassOverview(self._options.lecture, self._given.cases)
        grades = []
        for hand_in in with_progress("Writing reports", self._hand_ins):
            job = self._class.create_job(hand_in)
            record = troubled.get(job.entry.name) or self._class.load_result(job) or _changed(job)
            grades.append(self._shown(hand_in, job, record, overview))
        with self._given.written.replacing(self._given.places.overview):
            write_text(self._given.places.overview, overview.render())
        return grades

    def _without_result(self) -> Iterator[HandIn]:
        for hand_in in with_progress("Reading", self._hand_ins, "submissions"):
            job = self._class.create_job(hand_in)
            if not self._options.cluster:
                _install_for(job.entry)
            if hand_in.student.submission in self._given.again:
                self._forget(job)
            if self._class.load_result(job) is None:
                folder = self._class.results / job.entry.name
                self._stored_files += [self._class.get_result_path(job), folder / SUBMISSION_FOLDER]
                yield hand_in

    def _forget(self, job: GradingJob) -> None:
        with self._given.written.replacing(
            self._class.get_result_path(job), self._class.get_page_path(job.entry.name)
        ):
            self._class.forget(job)

    def _graded(self, left: Sequence[HandIn]) -> dict[str, GradingRecord]:
        """Grade submissions; return the results that could not be kept, by their names."""
        options, size = self._options, len(self._hand_ins)
        # More processes than cores would only wait for their turn.
        count = min(options.jobs or available_cores(), available_cores(), len(left))
        where = f"the cluster at {options.cluster}" if options.cluster else f"{count} at a time"
        parts = (
            f"Grading lecture {options.lecture}, {size} submission{'s' * (size != 1)}",
            f"{size - len(left)} kept from before" if len(left) < size else "",
            where if left else "",
        )
        self._listener.announce(", ".join(filter(None, parts)))
        if not left:
            return {}
        if not options.cluster:
            self._given.say(describe_weak_isolation(find_strongest_isolation()))
        graded = self._class.grade_and_store(
            map(self._class.create_job, left), count, options.cluster or ""
        )
        troubled = {}
        with contextlib.closing(graded), Progress("Grading", len(left), "submissions") as progress:
            for record in graded:
                progress.update()
                if record.trouble.endswith(ISOLATION_HINT) and not record.verdicts:
                    raise UsageError(record.trouble)  # it would be the same for everybody
                if record.trouble:
                    troubled[record.name] = record
        return troubled

    def _shown(
        self, hand_in: HandIn, job: GradingJob, record: GradingRecord, overview: ClassOverview
    ) -> Grade:
        """Return the grade of a student, write their page, and add them to the instructor's."""
        report = self._class.build_report(record, self._given.cases)
        decision = self._given.decisions.students.get(hand_in.student.submission)
        grade = compute_grade(hand_in.student, record, report, decision)
        page, link = self._class.get_page_path(record.name), ""
        if record.trouble:
            self._forget(job)
        else:
            with self._given.written.replacing(page):
                write_text(
                    page, render_student_page(report, grade, record.file, job.seeds, job.rests_on)
                )
            link = _link(page, self._given.places.overview)
        files = dict(job.entry.get_version(record.file).files) if record.file else {}
        program = files.get(current_course().template_path(job.lecture).name, b"")
        overview.add(grade, report, program, link)
        return grade


def prepare(entries: Iterable[Entry], tell: Callable[[str], object] = print) -> None:
    """Make this machine ready to grade submissions in isolation; `tell` if that is weak."""
    for entry in entries:
        _install_for(entry)
    if weak := describe_weak_isolation(find_strongest_isolation()):
        tell(weak)


def _install_for(entry: Entry) -> None:
    """Install the packages that a submission imports, since it cannot do so in isolation."""
    for module in entry.imports.intersection(AUTO_INSTALLED_PACKAGES):
        find_spec(module)  # installs it: emulators/bootstrap/dependencies.py


def _changed(job: GradingJob) -> GradingRecord:
    return GradingRecord(
        job.entry.name, "", job.lecture, "", trouble="its files changed during grading"
    )


def _link(page: Path, overview: Path) -> str:
    try:
        return Path(os.path.relpath(page, overview.parent)).as_posix()
    except ValueError:  # on another drive
        return ""
