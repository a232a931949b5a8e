"""Makes the grade of a student from the result of their submission, and a person's decision."""

from __future__ import annotations

import textwrap
from dataclasses import replace

from emulators.course.earlier_templates import ORIGINAL
from emulators.grading.batch.record import GradingRecord
from emulators.grading.gradebook.concerns import concerns_about
from emulators.grading.gradebook.decisions import Decision
from emulators.grading.grades import Grade, Status, Student
from emulators.grading.outcome import Outcome
from emulators.grading.reports.causes import group_by_cause
from emulators.grading.reports.student_project import StudentProject
from emulators.grading.reports.text_report import format_total
from emulators.grading.verdicts.report import Report

_LONGEST_COMMENT = 900
"""Characters; Blackboard takes 1,000."""


def compute_grade(
    student: Student, record: GradingRecord, report: Report, decision: Decision | None = None
) -> Grade:
    """Return the row of a student in the gradebook."""
    grade = Grade(student, _status(record), report.max_points, note=compose_note(record))
    if grade.status in (Status.GRADED, Status.NO_PROGRAM):
        bonus = sum(verdict.points for verdict in report.verdicts if verdict.case.bonus)
        grade = replace(
            grade,
            points=round(report.points - bonus, 6),
            bonus=round(bonus, 6),
            total=round(report.points, 6),
            comment=_comment(record, report),
            counts=report.counts,
            by_case={verdict.case.name: verdict.points for verdict in report.verdicts},
        )
    if grade.status is Status.GRADED:
        concerns = concerns_about(record, report)
        grade = replace(grade, concerns=concerns, note=_note_of_graded(record, report))
    if decision is None:
        return grade
    if decision.total is not None:
        words = grade.note.removeprefix(f"{grade.status}: ")
        grade = replace(grade, status=Status.GRADED, note=words, comment="", concerns={})
    return replace(
        grade,
        total=decision.apply_to(grade.total),
        comment=f"Decided by your instructor: {str(decision).rstrip('.')}. {grade.comment}".strip(),
        decision=str(decision),
        deducted=max(0, -decision.add),
    )


def _status(record: GradingRecord) -> Status:
    if record.trouble:
        return Status.NOT_GRADED
    if record.undecided:
        return Status.NEEDS_A_LOOK
    return Status.GRADED if record.file or record.verdicts else Status.NO_PROGRAM


def compose_note(record: GradingRecord) -> str:
    """Return remarks about a submission for the instructor, such as why it could not run."""
    status = _status(record)
    if status in (Status.NOT_GRADED, Status.NEEDS_A_LOOK):
        problem = StudentProject(record.lecture, record.file).text(record.problem)
        return f"{status}: {record.trouble or problem}"
    cause = record.problem or _cause(record)
    tried = [f"not allowed: {offence}" for offence in record.offences[:5] if offence not in cause]
    shortcuts = dict.fromkeys(str(verdict.get("shortcut", "")) for verdict in record.verdicts)
    remarks = [cause, *shortcuts, record.remark, record.note, _template(record), *tried]
    return "; ".join(filter(None, remarks))


def _note_of_graded(record: GradingRecord, report: Report) -> str:
    """Return the `note` on a submission, followed by the notes of its cases."""
    project = StudentProject(record.lecture, record.file)
    return "; ".join(filter(None, [compose_note(record), *map(project.text, report.notes)]))


def _template(record: GradingRecord) -> str:
    """Return that a file was judged by the original course's tasks, or an empty text."""
    unasked = sum(verdict["outcome"] == str(Outcome.NOT_ASKED) for verdict in record.verdicts)
    cases = f", which does not ask for {unasked} case{'s' * (unasked > 1)}" if unasked else ""
    return f"based on the original course's template{cases}" if record.template == ORIGINAL else ""


def _cause(record: GradingRecord) -> str:
    """Return the error that kept all cases from running, or an empty text."""
    ends = {(verdict["outcome"], verdict["happened"]) for verdict in record.verdicts}
    outcome, happened = ends.pop() if len(ends) == 1 else ("", "")
    is_cause = outcome == str(Outcome.COULD_NOT_RUN)
    return StudentProject(record.lecture, record.file).text(str(happened)) if is_cause else ""


def _comment(record: GradingRecord, report: Report) -> str:
    """Return a few sentences for the student: the points, and why some are missing."""
    own = StudentProject(record.lecture, record.file)
    found = (cause.verdict for cause in group_by_cause(report.verdicts))
    reasons = (
        f"{verdict.outcome.label}: {own.text(verdict.happened_with_names)}" for verdict in found
    )
    lines = [record.problem] if not record.verdicts else [line.split("\n")[0] for line in reasons]
    sentences = (
        f"{line.rstrip('.')}." for line in [format_total(report), *map(_as_sentence, lines)]
    )
    return textwrap.shorten(" ".join(sentences), _LONGEST_COMMENT, placeholder=" …")


def _as_sentence(line: str) -> str:
    """Return a line with a capital letter, unless it begins with the name of a file."""
    first, blank, rest = line.partition(" ")
    return f"{first.capitalize()}{blank}{rest}" if "." not in first else line
