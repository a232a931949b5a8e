"""Adds the result of a search to a finished report, whose points and outcomes stay as they are."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from emulators.explanation.report_helpers import list_shown_lines
from emulators.grading.grader import Grader
from emulators.grading.locating.search import locate
from emulators.grading.outcome import Outcome
from emulators.grading.reports.causes import group_by_cause
from emulators.grading.verdicts.findings import LocatedLine, mark_line
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict

_PROGRAM_FAULTS = (Outcome.FAILED, Outcome.COULD_NOT_RUN)


def add_located_lines(report: Report, grader: Grader) -> Report:
    """Search for the lines behind the failures of a report, and return a copy with the findings."""
    shown_lines_by_case = {}
    for cause in group_by_cause(report.verdicts):
        verdict = cause.verdict
        if verdict.outcome in _PROGRAM_FAULTS:
            shown_lines = [line for _file, line in list_shown_lines(verdict.why)]
            shown_lines_by_case[verdict.case.name] = shown_lines

    findings = locate(grader, shown_lines_by_case)
    verdicts = tuple(_mark_lines(verdict, findings.located) for verdict in report.verdicts)
    return replace(report, verdicts=verdicts, findings=findings)


def _mark_lines(verdict: Verdict, located_lines: Iterable[LocatedLine]) -> Verdict:
    """Return a verdict whose explanation marks the lines in which a change repairs its case."""
    for located_line in located_lines:
        evidence = verdict.evidence
        if evidence and evidence.why and verdict.case.name in located_line.repaired_cases:
            why = mark_line(evidence.why, located_line.file, located_line.line)
            verdict = replace(verdict, evidence=evidence.with_why(why))
    return verdict
