"""Finds the grades that an instructor should check, and those that are too doubtful to give."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from emulators.execution.course.catalog import current_course
from emulators.execution.course.provided_exercises import list_imported_exercises
from emulators.support.base.phrases import listed
from emulators.support.bootstrap.course_folders import template_lecture_number
from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.grading.grades import Concern
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.causes import group_by_cause
from emulators.teaching.grading.reports.student_project import StudentProject
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import Verdict


def find_concerns(record: GradingRecord, report: Report) -> dict[Concern, str]:
    """Return the concerns about a graded submission, each with its reason in one line."""
    concerns = {}
    has_points_to_earn = report.max_points + report.max_bonus > 0
    if report.points == 0 and has_points_to_earn:
        reason = record.load_error or record.problem or _describe_first_cause(report)
        concerns[Concern.ZERO] = shorten_reason(reason, record)
    reviews = [
        verdict.case.review
        for verdict in report.verdicts
        if verdict.case.review and verdict.points and verdict.outcome is not Outcome.NOT_ASKED
    ]
    if reviews:
        concerns[Concern.REVIEW] = " ".join(dict.fromkeys(reviews))
    return concerns


def find_doubts(record: GradingRecord, report: Report, unread: Sequence[str]) -> list[str]:
    """Return the reasons why a graded submission may deserve points that it has not earned.

    `unread` describes the files of the student that could not be opened.
    """
    lost_verdicts = [verdict for verdict in report.verdicts if verdict.points < verdict.case.points]
    if not lost_verdicts:
        return []
    doubts = [f"{obstacle}, and may hold a better version" for obstacle in unread]
    if record.ungraded_classes:
        # A class with a leftover `todo` has only seemed to be missing.
        passed = [verdict for verdict in report.verdicts if verdict.outcome is Outcome.PASSED]
        working = {verdict.case.algorithm for verdict in passed if not verdict.case.given}
        if missing := [name for name in record.missing_classes if name not in working]:
            doubts.append(
                f"not graded: {listed(record.ungraded_classes)}; missing: {listed(missing)}"
            )
    doubts += _find_missing_exercises(record, lost_verdicts)
    if record.load_error or record.problem:  # That no case has run is the student's mistake.
        return doubts

    verdicts_by_name = {verdict.case.name: verdict for verdict in report.verdicts}
    for verdict in lost_verdicts:
        cause = verdicts_by_name.get(verdict.blocker, verdict)
        if cause.outcome is Outcome.COULD_NOT_RUN:
            doubts.append(f"points lost without a test: {shorten_reason(cause.happened, record)}")
    return list(dict.fromkeys(doubts))


def _find_missing_exercises(record: GradingRecord, lost_verdicts: Sequence[Verdict]) -> list[str]:
    """Name each file of the grader's `exercises` that a program may have needed in its own version.

    That is another lecture's template, or any file if the program does not even load with it.
    """
    if not record.used_templates:
        return []
    course = current_course()
    template = course.template_path(record.lecture)
    names = set(record.used_templates) - {template.name}
    if not record.load_error:
        provided = list_imported_exercises(course, f"exercises/{template.name}", template)
        names -= {path.name for path in provided}
        names = {name for name in names if template_lecture_number(name) is not None}
    if all(verdict.outcome is Outcome.NOT_YET_IMPLEMENTED for verdict in lost_verdicts):
        names &= {Path(verdict.place.file).name for verdict in lost_verdicts if verdict.place}
    return [f"it got the course's {name}, since it did not hand in one" for name in sorted(names)]


def _describe_first_cause(report: Report) -> str:
    causes = group_by_cause(report.verdicts)
    if not causes:
        return "no case was tested"
    verdict = causes[0].verdict
    if verdict.outcome is Outcome.NOT_YET_IMPLEMENTED:
        return f"{verdict.outcome.label}: {verdict.happened}"
    return verdict.happened


def shorten_reason(reason: str, record: GradingRecord) -> str:
    """Return the first line of a reason, with the student's paths in place of the grader's."""
    project = StudentProject(record.lecture, record.file)
    first_line, _, _ = project.rewrite_text(reason).partition("\n")
    return first_line
