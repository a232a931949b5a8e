"""A report as the JSON that `GradeResult.as_dict` describes.

The stored results of a class hold their verdicts in the same form.
"""

from __future__ import annotations

import json
from typing import Any

from emulators.execution.course.catalog import current_course
from emulators.support.base.user_paths import format_portably
from emulators.teaching.grading.cases.hidden_summary import read_hidden_cases
from emulators.teaching.grading.outcome import Evidence, Outcome
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import Verdict

FORMAT_VERSION = 1


def format_json(report: Report) -> str:
    """Return a report as JSON."""
    return encode_json(serialize_report(report))


def encode_json(values: dict[str, Any]) -> str:
    """Return the text of a JSON file, indented so that people can read it."""
    return json.dumps(values, indent=2, ensure_ascii=False) + "\n"


def serialize_report(report: Report) -> dict[str, Any]:
    """Convert a report to a dictionary for JSON."""
    lecture = report.submission.lecture
    values: dict[str, Any] = {
        "version": FORMAT_VERSION,
        "lecture": lecture,
        "title": current_course()[lecture].title,
    }
    if report.template:
        values["template"] = report.template
    if report.note:
        values["note"] = report.note
    values["tone"] = report.tone
    values["points"] = report.points
    values["most"] = report.max_points
    values["most_bonus"] = report.max_bonus
    counts = report.counts
    if Outcome.FAILED in counts:
        # Scripts may rely on this key whenever a case has failed.
        counts.setdefault(Outcome.COULD_NOT_RUN, 0)
    values["counts"] = {str(outcome): counts[outcome] for outcome in Outcome if outcome in counts}
    values["cases"] = [serialize_verdict(verdict) for verdict in report.verdicts]
    hidden = read_hidden_cases(lecture)
    if hidden.cases:
        values["hidden"] = hidden._asdict()
    if report.hand_marked:
        values["marked_by_hand"] = dict(report.hand_marked)
    if report.findings:
        values.update(report.findings.as_dict())
    return values


def serialize_verdict(verdict: Verdict) -> dict[str, Any]:
    """Convert a verdict to a dictionary for JSON."""
    case = verdict.case
    values: dict[str, Any] = {
        "name": case.name,
        "sentence": case.sentence,
        "algorithm": case.algorithm,
        "task": case.task,
        "outcome": str(verdict.outcome),
        "points": verdict.points,
        "most": case.points,
        "bonus": case.bonus,
        "given": case.given,
    }
    if case.hidden:
        values["hidden"] = True
    if verdict.only_rule:
        values["only_rule"] = True
    if verdict.outcome is Outcome.FAILED:
        values["failure_kind"] = verdict.failure_kind.name.lower()
    if verdict.shortcut:
        values["shortcut"] = verdict.shortcut
    if verdict.needs_own_harness:
        values["needs_own_harness"] = True
    if verdict.blocker:
        values["follows"] = verdict.blocker
    values["expected"] = verdict.expected
    values["happened"] = verdict.happened
    values["hint"] = verdict.hint
    values["looked_at"] = verdict.looked_at
    values["evidence"] = _serialize_evidence(verdict.evidence) if verdict.evidence else None
    values["details"] = list(verdict.details)
    if verdict.notes:
        values["notes"] = list(verdict.notes)
    if explanation := verdict.why:
        values["why"] = explanation.as_dict()
    return values


def _serialize_evidence(evidence: Evidence) -> dict[str, Any]:
    values: dict[str, Any] = {"run": evidence.run}
    if evidence.exempt:
        values["exempt"] = evidence.exempt
    values["events"] = list(evidence.lines)
    values["recording"] = (
        None if evidence.recording is None else format_portably(evidence.recording)
    )
    values["replay"] = evidence.replay
    values["window"] = evidence.window
    return values
