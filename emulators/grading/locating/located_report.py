"""Adds the result of a search to a finished report, whose points and outcomes stay as they are."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from emulators.explanation.reporting import list_shown_lines
from emulators.grading.grader import Grader
from emulators.grading.locating.findings import LocatedLine, mark_line
from emulators.grading.locating.search import locate
from emulators.grading.outcome import Outcome
from emulators.grading.reports.causes import group_by_cause
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict

_FAULTS_OF_PROGRAM = (Outcome.FAILED, Outcome.COULD_NOT_RUN)


def add_located_lines(report: Report, judging: Grader) -> Report:
    """Search for the lines behind the failures of a report, and return it with the findings."""
    first_verdicts = (cause.verdict for cause in group_by_cause(report.verdicts))
    failures = {
        verdict.case.name: [line for _, line in list_shown_lines(verdict.why)]
        for verdict in first_verdicts
        if verdict.outcome in _FAULTS_OF_PROGRAM
    }
    findings = locate(judging, failures)
    verdicts = tuple(_marked(verdict, findings.located) for verdict in report.verdicts)
    return replace(report, verdicts=verdicts, findings=findings)


def _marked(verdict: Verdict, located: Iterable[LocatedLine]) -> Verdict:
    """Return a verdict whose explanation marks the lines that repair its case."""
    for found in located:
        evidence = verdict.evidence
        if evidence and evidence.why and verdict.case.name in found.repaired:
            why = mark_line(evidence.why, found.file, found.line)
            verdict = replace(verdict, evidence=evidence.with_why(why))
    return verdict
