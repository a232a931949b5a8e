"""Finds the grades that an instructor should check, although the grader has given them."""

from __future__ import annotations

from emulators.base.phrases import listed
from emulators.classroom.batch.record import GradingRecord
from emulators.grading.grades import Concern
from emulators.grading.outcome import Outcome
from emulators.grading.reports.causes import group_by_cause
from emulators.grading.reports.student_project import StudentProject
from emulators.grading.verdicts.report import Report


def find_concerns(record: GradingRecord, report: Report) -> dict[Concern, str]:
    """Return the concerns about a graded submission, each with its reason in one line."""
    concerns = {}
    has_points_to_earn = report.max_points + report.max_bonus > 0
    if report.points == 0 and has_points_to_earn:
        reason = record.load_error or record.problem or _describe_first_cause(report)
        concerns[Concern.ZERO] = shorten_reason(reason, record)
    if record.load_error:
        concerns[Concern.DOES_NOT_LOAD] = shorten_reason(record.load_error, record)
    if record.ungraded_classes:
        ungraded_classes = listed(record.ungraded_classes)
        missing_classes = listed(record.missing_classes)
        concerns[Concern.UNGRADED_CLASSES] = (
            f"not graded: {ungraded_classes}; missing: {missing_classes}"
        )
    untested = [
        shorten_reason(verdict.happened, record)
        for verdict in report.verdicts
        if verdict.outcome is Outcome.COULD_NOT_RUN and verdict.case.points and not verdict.blocker
    ]
    if untested and Concern.ZERO not in concerns:
        concerns[Concern.UNTESTED] = "; ".join(dict.fromkeys(untested))
    reviews = [
        verdict.case.review
        for verdict in report.verdicts
        if verdict.case.review and verdict.points and verdict.outcome is not Outcome.NOT_ASKED
    ]
    if reviews:
        concerns[Concern.REVIEW] = " ".join(dict.fromkeys(reviews))
    return concerns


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
