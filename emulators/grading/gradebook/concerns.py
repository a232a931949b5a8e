"""Grades that an instructor should check, although the grader did give points for them."""

from __future__ import annotations

from emulators.base.phrases import listed
from emulators.grading.batch.record import GradingRecord
from emulators.grading.grades import Concern
from emulators.grading.outcome import Outcome
from emulators.grading.reports.causes import group_by_cause
from emulators.grading.reports.student_project import StudentProject
from emulators.grading.verdicts.report import Report


def concerns_about(record: GradingRecord, report: Report) -> dict[Concern, str]:
    """Return the concerns about a graded submission, each with its reason in one line."""
    project = StudentProject(record.lecture, record.file)
    concerns = {}
    if report.points == 0 and report.max_points + report.max_bonus > 0:
        reason = record.load_error or record.problem or _first_cause(report)
        concerns[Concern.ZERO] = project.text(reason).partition("\n")[0]
    if record.load_error:
        concerns[Concern.DOES_NOT_LOAD] = project.text(record.load_error).partition("\n")[0]
    if record.ungraded_classes:
        concerns[Concern.UNGRADED_CLASSES] = _ungraded_classes(record)
    return concerns


def _first_cause(report: Report) -> str:
    for cause in group_by_cause(report.verdicts):
        verdict = cause.verdict
        if verdict.outcome is Outcome.NOT_YET_IMPLEMENTED:
            return f"{verdict.outcome.label}: {verdict.happened}"
        return verdict.happened
    return "no case was tested"


def _ungraded_classes(record: GradingRecord) -> str:
    return (
        f"not graded: {listed(record.ungraded_classes)}; missing: {listed(record.missing_classes)}"
    )
