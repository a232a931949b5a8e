"""A report as the JSON that docs/reference/results.md describes."""

from __future__ import annotations

import json
from typing import Any

from emulators.course.catalog import current_course
from emulators.grading.cases.hidden_summary import read_hidden_cases
from emulators.grading.outcome import Evidence, Outcome
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict

FORMAT_VERSION = 1


def format_json(report: Report) -> str:
    """Return a report as JSON."""
    return json.dumps(serialize_report(report), indent=2, ensure_ascii=False) + "\n"


def serialize_report(report: Report) -> dict[str, Any]:
    """Convert a report to a dictionary for JSON."""
    lecture = report.submission.lecture
    hidden = read_hidden_cases(lecture)
    return {
        "version": FORMAT_VERSION,
        "lecture": lecture,
        "title": current_course()[lecture].title,
        **({"template": report.template} if report.template else {}),
        **({"note": report.note} if report.note else {}),
        "points": report.points,
        "most": report.max_points,
        "most_bonus": report.max_bonus,
        "counts": _counts(report),
        "cases": [serialize_verdict(verdict) for verdict in report.verdicts],
        **({"hidden": hidden._asdict()} if hidden.cases else {}),
        **(report.findings.as_dict() if report.findings else {}),
    }


def _counts(report: Report) -> dict[str, int]:
    """Return the number of cases for each outcome that occurs."""
    listed = set(report.counts)
    if Outcome.FAILED in listed:  # scripts of earlier releases expect this key beside a failure
        listed.add(Outcome.COULD_NOT_RUN)
    return {str(outcome): report.counts[outcome] for outcome in Outcome if outcome in listed}


def serialize_verdict(verdict: Verdict) -> dict[str, Any]:
    """Convert one verdict to a dictionary for JSON."""
    case = verdict.case
    has_failed = verdict.outcome is Outcome.FAILED
    return {
        "name": case.name,
        "sentence": case.sentence,
        "algorithm": case.algorithm,
        "task": case.task,
        "outcome": str(verdict.outcome),
        "points": verdict.points,
        "most": case.points,
        "bonus": case.bonus,
        "given": case.given,
        **({"hidden": True} if case.hidden else {}),
        **({"only_rule": True} if verdict.only_rule else {}),
        **({"failure_kind": verdict.failure_kind.name.lower()} if has_failed else {}),
        **({"shortcut": verdict.shortcut} if verdict.shortcut else {}),
        **({"follows": verdict.blocker} if verdict.blocker else {}),
        "expected": verdict.expected,
        "happened": verdict.happened,
        "hint": verdict.hint,
        "looked_at": verdict.looked_at,
        "evidence": _evidence(verdict.evidence),
        "details": list(verdict.details),
        **({"notes": list(verdict.notes)} if verdict.notes else {}),
        **({"why": why.as_dict()} if (why := verdict.why) else {}),
    }


def _evidence(evidence: Evidence | None) -> dict[str, Any] | None:
    if evidence is None:
        return None
    return {
        "run": evidence.run,
        **({"exempt": evidence.exempt} if evidence.exempt else {}),
        "events": list(evidence.lines),
        "recording": None if evidence.recording is None else evidence.recording.as_posix(),
        "replay": evidence.replay,
        "window": evidence.window,
    }
