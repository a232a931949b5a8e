"""Computes a student's row in the gradebook from their result, their marks and the decisions.

The points of the cases come first, then the marks, and then the decision. A student who shares a
submission starts from its finished row. Besides the points, a row has a note for the instructor and
a comment for the student.
"""

from __future__ import annotations

import textwrap
from collections.abc import Sequence
from dataclasses import replace

from emulators.execution.course.earlier_templates import ORIGINAL
from emulators.support.base.phrases import listed
from emulators.teaching.classroom.batch.record import GradingRecord, join_remarks
from emulators.teaching.classroom.gradebook.concerns import (
    find_concerns,
    find_doubts,
    shorten_reason,
)
from emulators.teaching.classroom.gradebook.decisions import Decision
from emulators.teaching.classroom.gradebook.marks import Marking
from emulators.teaching.grading.grades import POINT_DECIMALS, Adjustment, Grade, Status, Student
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.causes import group_by_cause
from emulators.teaching.grading.reports.student_project import StudentProject
from emulators.teaching.grading.reports.text_report import (
    end_sentence,
    format_quantity,
    format_total,
)
from emulators.teaching.grading.verdicts.report import Report

_MAX_COMMENT_LENGTH = 900
"""Blackboard accepts 1,000 characters."""
_MAX_NOTED_OFFENCES = 5


def compute_grade(
    student: Student,
    record: GradingRecord,
    report: Report,
    decision: Decision | None = None,
    unread: Sequence[str] = (),
    marking: Marking | None = None,
) -> Grade:
    """Return a student's row in the gradebook, given the result and the report built from it.

    `unread` describes the files of the student that could not be opened.
    """
    grade = _grade_cases(student, record, report, unread)
    if marking and marking.marks:
        grade = _add_marks(grade, marking)
    if grade.points is not None:
        grade = replace(grade, comment=_compose_comment(grade, record, report))
    return grade if decision is None else _apply_decision(grade, decision)


def share_grade(source: Grade, student: Student, decision: Decision) -> Grade:
    """Return the row of a student who gets the grade of another submission."""
    handed_in = source.student
    student = replace(student, late=handed_in.late, delay=handed_in.delay)
    grade = replace(
        source,
        student=student,
        shared_from=handed_in,
        is_only_shared=not decision.changes_points,
        note="",
        concerns={},
    )
    if scale := source.scale:  # A grade that is 0 already loses nothing more.
        grade = replace(grade, deducted=min(source.deducted, scale.lecture_maximum))
    return _apply_decision(grade, decision)


def withhold_grade(grade: Grade, *reasons: str) -> Grade:
    """Return a row without points, which needs a look for the given reasons."""
    if grade.status is Status.NOT_GRADED:
        return grade
    status = Status.NEEDS_A_LOOK
    note = join_remarks(*reasons, grade.note.removeprefix(f"{status}: "))
    return replace(
        grade,
        status=status,
        note=f"{status}: {note}",
        points=None,
        bonus=None,
        total=None,
        comment="",
        counts={},
        by_case={},
        concerns={},
    )


def _grade_cases(
    student: Student, record: GradingRecord, report: Report, unread: Sequence[str]
) -> Grade:
    status = _determine_status(record)
    grade = Grade(student, status, report.max_points, note=compose_note(record))
    if status in (Status.GRADED, Status.NO_PROGRAM):
        bonus = sum(verdict.points for verdict in report.verdicts if verdict.case.bonus)
        grade = replace(
            grade,
            points=round(report.points - bonus, POINT_DECIMALS),
            bonus=round(bonus, POINT_DECIMALS),
            total=round(report.points, POINT_DECIMALS),
            counts=report.counts,
            by_case={verdict.case.name: verdict.points for verdict in report.verdicts},
        )
    if status is Status.NEEDS_A_LOOK and record.verdicts:
        grade = replace(grade, note=f"{grade.note}; as it is, it gets {format_total(report)}")
    if status is Status.GRADED:
        case_notes = [_use_student_paths(note, record) for note in report.notes]
        full_note = join_remarks(grade.note, *case_notes)
        grade = replace(grade, concerns=find_concerns(record, report), note=full_note)
        if doubts := find_doubts(record, report, unread):
            # The note may name the same file or class as a doubt, but says less about it.
            remarks = [
                remark
                for remark in full_note.split("; ")
                if not any(remark in doubt for doubt in doubts)
            ]
            points = f"as it is, it gets {format_total(report)}"
            grade = withhold_grade(replace(grade, note=""), *doubts, *remarks, points)
    return grade


def _add_marks(grade: Grade, marking: Marking) -> Grade:
    max_points = grade.most + sum(mark.max_points for mark in marking.marks)
    grade = replace(
        grade,
        most=round(max_points, POINT_DECIMALS),
        marks=marking.marks,
        marker_comment=marking.comment,
    )
    if grade.points is None or grade.total is None:
        return grade

    by_task = {mark.task: mark.points for mark in marking.marks if mark.points is not None}
    marked_points = sum(by_task.values())
    grade = replace(
        grade,
        points=round(grade.points + marked_points, POINT_DECIMALS),
        total=round(grade.total + marked_points, POINT_DECIMALS),
        by_case={**grade.by_case, **by_task},
    )
    if grade.unsettled_marks:
        return replace(grade, status=Status.NEEDS_MARKS, total=None)
    return grade


def _determine_status(record: GradingRecord) -> Status:
    if record.trouble:
        return Status.NOT_GRADED
    if record.needs_a_look:
        return Status.NEEDS_A_LOOK
    if record.file or record.verdicts:
        return Status.GRADED
    return Status.NO_PROGRAM


def _apply_decision(grade: Grade, decision: Decision) -> Grade:
    deducted = grade.deducted
    if decision.total is not None:
        # A total that is set by hand settles whatever the grader and the markers have left open.
        note = grade.note.removeprefix(f"{grade.status}: ")
        comment = grade.marker_comment
        grade = replace(grade, status=Status.GRADED, note=note, comment=comment, concerns={})
        deducted = 0
    grade = replace(
        grade,
        total=decision.apply_to(grade.total),
        decision=str(decision),
        deducted=max(0, deducted - decision.add),
    )
    # A report says in its own words whose submission it is about.
    description = str(decision._replace(same_as=""))
    if not description:
        return grade
    comment = f"Decided by your instructor: {description.rstrip('.')}. {grade.comment}"
    adjustment = Adjustment(description, decision.total, decision.add)
    return replace(grade, comment=_shorten(comment), adjustments=(*grade.adjustments, adjustment))


def _use_student_paths(text: str, record: GradingRecord) -> str:
    """Return a text with the student's paths in place of the grader's."""
    return StudentProject(record.lecture, record.file).rewrite_text(text)


# -- the note for the instructor


def compose_note(record: GradingRecord) -> str:
    """Return what the instructor should know about a submission, such as why it could not run."""
    status = _determine_status(record)
    if status is Status.NOT_GRADED:
        return f"{status}: {record.trouble}"

    problem = record.problem or _find_common_error(record)
    offences = [
        f"not allowed: {offence}"
        for offence in record.offences[:_MAX_NOTED_OFFENCES]
        if offence not in problem
    ]
    if status is Status.NEEDS_A_LOOK:
        if record.missing_modules:  # A common error would repeat this, with advice for the student.
            names = listed(repr(name) for name in record.missing_modules)
            lack = f"it imports something that is neither installed here nor handed in: {names}"
            problem = join_remarks(record.problem, lack)
        reasons = [problem, *offences, *record.harness_shortcuts]
        if record.harness_shortcuts:
            reasons.append(
                "if you handed out another template, put it into the folder exercises, beside "
                "a course.toml"
            )
        if record.timed_out:
            reasons.append(
                "a limit on time was reached, so a faster machine or a higher limit may help"
            )
        return f"{status}: {_use_student_paths(join_remarks(*reasons), record)}"

    shortcuts = [str(verdict.get("shortcut", "")) for verdict in record.verdicts]
    distinct_shortcuts = dict.fromkeys(shortcuts)
    notes = [problem, *distinct_shortcuts, record.remark, record.note]
    if record.template == ORIGINAL:
        note = "graded as based on the original course's template"
        outcomes = [verdict["outcome"] for verdict in record.verdicts]
        if not_asked_count := outcomes.count(str(Outcome.NOT_ASKED)):
            note += f", which does not ask for {format_quantity(not_asked_count, 'case')}"
        notes.append(note)
    return join_remarks(*notes, *offences)


def _find_common_error(record: GradingRecord) -> str:
    """Return the one error that has kept all cases from running, or an empty string."""
    outcomes = {verdict["outcome"] for verdict in record.verdicts}
    reasons = {verdict["happened"] for verdict in record.verdicts}
    if outcomes != {str(Outcome.COULD_NOT_RUN)} or len(reasons) != 1:
        return ""
    return _use_student_paths(str(reasons.pop()), record)


# -- the comment for the student


def _compose_comment(grade: Grade, record: GradingRecord, report: Report) -> str:
    """Return the points, the markers' comment, and a sentence for each cause of lost points."""
    reasons = []
    if record.verdicts:
        for cause in group_by_cause(report.verdicts):
            reason = shorten_reason(cause.verdict.happened_with_names, record)
            reasons.append(f"{cause.verdict.outcome.label}: {reason}")
    else:
        reasons.append(record.problem)

    sentences = [f"Cases: {format_total(report)}" if grade.marks else format_total(report)]
    for mark in grade.marks:
        if mark.points is not None:
            points = f"{mark.points:g} of {format_quantity(mark.max_points, 'point')}"
            sentences.append(f"{_capitalize_first_word(mark.task)}, marked by hand: {points}")
    if grade.marker_comment:
        sentences.append(grade.marker_comment)
    sentences.extend(_capitalize_first_word(reason) for reason in reasons)
    return _shorten(" ".join(map(end_sentence, sentences)))


def _shorten(comment: str) -> str:
    return textwrap.shorten(comment, _MAX_COMMENT_LENGTH, placeholder=" …")


def _capitalize_first_word(line: str) -> str:
    """Capitalize the first word of a line, unless it looks like the name of a file."""
    first_word, space, rest = line.partition(" ")
    if "." in first_word:
        return line
    return f"{first_word.capitalize()}{space}{rest}"
