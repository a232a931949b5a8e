"""Turns the results of `grade --submissions` into grades, reports and the instructor's overview.

A submission's grade comes from its result, its marks and the decision about it. Those who share the
submission get their grades from that one, while its result is still in memory.
"""

from __future__ import annotations

import os
from collections import defaultdict
from dataclasses import replace
from pathlib import Path

from emulators.commands.class_input import ClassInput
from emulators.execution.course.catalog import current_course
from emulators.support.base.usage_error import write_text
from emulators.teaching.classroom.batch.isolated_process import GradingJob
from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.downloads.contents import list_other_files
from emulators.teaching.classroom.downloads.file_names import make_portable
from emulators.teaching.classroom.downloads.hand_in import HandIn
from emulators.teaching.classroom.gradebook.class_results import ClassGrader
from emulators.teaching.classroom.gradebook.decisions import Decision
from emulators.teaching.classroom.gradebook.history import GradeHistory
from emulators.teaching.classroom.gradebook.marks import Work
from emulators.teaching.classroom.gradebook.rows import compute_grade, share_grade
from emulators.teaching.classroom.gradebook.table import is_workbook
from emulators.teaching.grading.grades import Concern, Grade
from emulators.teaching.grading.reports.class_page import ClassOverview
from emulators.teaching.grading.reports.student_page import render_student_page
from emulators.teaching.grading.verdicts.report import Report


class ClassReports:
    """Computes the grades of a class, and writes their pages.

    Call `add_submission` for each submission, `publish` for each once it has a result, and then
    `finish`. Students are given by the name of their submission.
    """

    def __init__(self, class_input: ClassInput, store: ClassGrader, history: GradeHistory) -> None:
        self._input = class_input
        self._store = store
        self._history = history
        self._roster = class_input.roster
        self._decisions = class_input.decisions.students
        self._written_files = class_input.written_files
        self._overview = ClassOverview(store.lecture, class_input.cases)
        self._grades: list[Grade] = []
        self._other_files: dict[str, list[str]] = {}
        self._sharers: dict[str, list[str]] = defaultdict(list)
        """The students who get the grade of each submission by a decision."""
        for name, decision in self._decisions.items():
            if decision.same_as:
                self._sharers[decision.same_as].append(name)
        self._own_grades = [
            name
            for name in self._roster.students
            if self._roster.has_handed_in(name) or name in self._decisions
            if class_input.decisions.get_source(name) == name
        ]
        """The students whose grade is not that of somebody else's submission."""

    # -- before grading

    def add_submission(self, hand_in: HandIn, job: GradingJob) -> None:
        """Take note of the files of a submission that are for a person to read."""
        other_files = list_other_files(hand_in.attempts[-1], job.entry.file)
        self._other_files[hand_in.student.submission] = other_files

    def add_sheet_of_marks(self) -> None:
        """Write a sheet for what is to be marked by hand, so that this can begin right away."""
        works = [
            self._describe_work(name)
            for name in self._own_grades
            if self._decisions.get(name, Decision()).total is None
        ]
        suffix = ".xlsx" if is_workbook(self._input.paths.gradebook) else ".csv"
        if file := self._input.mark_sheets.add_sheet(works, suffix):
            self._input.show(f"To mark by hand: {file}")

    def _describe_work(self, name: str) -> Work:
        student = self._roster.students[name]
        partners = [
            self._roster.students[sharer].name
            for sharer in self._sharers[name]
            if self._roster.get_submission(sharer) != name
        ]
        if partners:
            student = replace(student, members=(*(student.members or [student.name]), *partners))
        return Work(
            student,
            self._history.get_files_hash(name),
            self._history.has_resubmitted(name),
            self._other_files.get(name, ()),
        )

    # -- after grading

    def publish(self, name: str, job: GradingJob, record: GradingRecord) -> None:
        """Compute the grade of a submission and of those who share it, and write their pages."""
        decision = self._decisions.get(name)
        if decision and decision.same_as:  # The student gets another submission's grade.
            return
        report = self._store.build_report(record, self._input.cases)
        work = self._describe_work(name)
        marking = self._input.mark_sheets.get_marking(work)
        grade = compute_grade(work.student, record, report, decision, job.entry.unread, marking)
        grade = replace(grade, other_files=tuple(work.other_files), scale=self._input.scale)
        grade = self._history.compare(grade, decision)
        grade = self._follow_members(grade)
        page = self._write_page(grade, report, job, record)
        self._overview.add(grade, report, _get_graded_source(job, record), page)
        self._grades.append(grade)

        for sharer in self._sharers[name]:
            decision = self._decisions[sharer]
            shared_grade = share_grade(grade, self._roster.students[sharer], decision)
            shared_grade = self._history.compare(shared_grade, decision)
            page = self._write_page(shared_grade, report, job, record)
            self._overview.add_sharer(shared_grade, page)
            self._grades.append(shared_grade)

    def finish(self) -> list[Grade]:
        """Publish the grades that have no submission, write the overview, and return all grades."""
        lecture = self._store.lecture
        for name in self._own_grades:
            if not self._roster.has_handed_in(name):
                entry = Entry(make_portable(name))
                problem = "no program was handed in"
                record = GradingRecord(
                    entry.name, digest="", lecture=lecture, wall="", problem=problem
                )
                self.publish(name, GradingJob(lecture, entry), record)

        graded_names = {grade.student.submission for grade in self._grades}
        self._overview.add_absent_students(self._roster.list_absent_students(graded_names))
        with self._written_files.replacing(self._input.paths.overview):
            write_text(self._input.paths.overview, self._overview.render())
        return sorted(self._grades, key=lambda grade: grade.student.submission)

    def _follow_members(self, grade: Grade) -> Grade:
        """Enter a grade into the history of those behind it who have no decision of their own.

        Return it with the concerns about them, since they have no row in the gradebook.
        """
        name = grade.student.submission
        members = self._roster.list_members(name)
        concerns = dict(grade.concerns)
        if self._roster.may_lack_members(name) and set(self._sharers[name]).issubset(members):
            concerns[Concern.GROUP] = "give each other member a decision with same_as"

        changes = [concerns[Concern.CHANGED]] if Concern.CHANGED in concerns else []
        for member in members:
            if member in self._decisions:
                continue
            self._remove_page(member)
            member_grade = share_grade(grade, self._roster.students[member], Decision())
            if change := self._history.compare_member(member_grade):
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
