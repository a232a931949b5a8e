"""Lays out the report on a submission in a terminal: what is told in full, and in which order.

The most useful failure of each task is told in full, and the others in a line or two. The report on
a single algorithm is made denser, step by step, until it fits on one screen.
"""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Sequence
from enum import IntEnum
from typing import TextIO

from emulators.base.outcomes import NOT_IMPLEMENTED, TERMINAL_COLORS
from emulators.events.text_output import colorize
from emulators.grading.outcome import Outcome
from emulators.grading.reports import text_report
from emulators.grading.reports.causes import Cause, get_task, group_by_cause
from emulators.grading.reports.text_report import (
    WIDTH,
    format_case_points,
    format_failure,
    wrap_text,
)
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict

SCREEN_HEIGHT = 30
"""The lines that the whole output for one failing algorithm may take."""
_MAX_BRIEF_FAILURES = 2
"""In a dense report, further failures than these are only counted."""
_HEADINGS = {
    Outcome.NOT_YET_IMPLEMENTED: "",
    Outcome.COULD_NOT_RUN: "",
    Outcome.NOT_ASKED: ": this costs no points, and earns no bonus",
    Outcome.FRAMEWORK_ERROR: (
        ": a bug in the framework, not in the submission or the suite; please report it"
    ),
    Outcome.SUITE_ERROR: ": a bug in the suite, not in the submission",
}
"""What follows the word for an outcome in the heading of its section."""


class _Density(IntEnum):
    """How much a report leaves out. Each level includes those before it."""

    NOTHING = 0
    PASSED_CASES = 1
    EMPTY_LINES = 2
    LIST_OF_CASES = 3
    WRAPPED_LINES = 4
    """Whatever is not about the first failure takes one line."""
    BACKGROUND = 5
    """The first failure keeps only its sentence, its explanation, its hint and its run."""


def format_failures_and_total(
    report: Report, stream: TextIO, in_full: bool = False
) -> Iterator[str]:
    """Return the lines below the list of cases: the failures, and the sum of points.

    Unless the report is `in_full`, only the first failure of each task has its explanation.
    """
    return _Layout(report, stream, _Density.NOTHING, in_full).below_list()


def fit_to_screen(report: Report, stream: TextIO, used: int, with_list: bool) -> list[str]:
    """Return the list of cases and the `rest`, for a screen on which some lines are `used`."""
    has_failure = report.counts[Outcome.FAILED] > 0
    for density in _Density:
        layout = _Layout(report, stream, density, is_one_task=True)
        lines = list(layout.list_of_cases()) if with_list else []
        lines += layout.below_list()
        if not has_failure or used + len(lines) <= SCREEN_HEIGHT:
            break
    return lines


class _Layout:
    """One report at one density. If it `is_one_task`, only a single failure is told in full."""

    def __init__(
        self,
        report: Report,
        stream: TextIO,
        density: _Density,
        in_full: bool = False,
        is_one_task: bool = False,
    ) -> None:
        self._report = report
        self._stream = stream
        self._density = density
        self._in_full = in_full
        self._is_one_task = is_one_task

    def list_of_cases(self) -> Iterator[str]:
        if self._density >= _Density.LIST_OF_CASES:
            return
        verdicts = list(self._report.verdicts)
        passed = self._report.counts[Outcome.PASSED]
        if self._density >= _Density.PASSED_CASES and passed > 1:
            word = colorize("passed", TERMINAL_COLORS[Outcome.PASSED.tone], self._stream)
            yield f"  {word} {passed} cases (see --show-all)"
            verdicts = [verdict for verdict in verdicts if verdict.outcome is not Outcome.PASSED]
        for verdict in verdicts:
            yield text_report.format_case_line(verdict, self._stream)

    def below_list(self) -> Iterator[str]:
        verdicts = self._report.verdicts
        failures = [
            cause for cause in group_by_cause(verdicts) if cause.verdict.outcome is Outcome.FAILED
        ]
        explained = {verdict.case.name for cause in failures for verdict in cause.verdicts}
        others = [verdict for verdict in verdicts if verdict.case.name not in explained]
        findings = self._report.findings
        located = findings.format_paragraphs(WIDTH) if findings else []
        blocks = [*self._failures(failures), *located, *self._sections(others)]
        blocks += [self._notes(), self._sum()]
        for block in filter(None, blocks):
            if self._density < _Density.EMPTY_LINES:
                yield ""
            yield from block

    def _failures(self, failures: Sequence[Cause]) -> Iterator[list[str]]:
        if self._in_full:
            for cause in failures:
                yield [
                    *format_failure(cause.verdict, self._stream),
                    *_count_consequences(cause, True),
                ]
                for verdict in _failed(cause.consequences):
                    yield list(format_failure(verdict, self._stream))
            return
        by_task: dict[str, list[Cause]] = {}
        for cause in failures:
            task = "" if self._is_one_task else get_task(cause.verdict)
            by_task.setdefault(task, []).append(cause)
        for first, *later in by_task.values():
            yield [*self._first_failure(first.verdict), *_count_consequences(first)]
            yield self._later_failures(first, later)

    def _first_failure(self, verdict: Verdict) -> list[str]:
        lines = format_failure(verdict, self._stream, is_brief=self._density >= _Density.BACKGROUND)
        return [line for line in lines if line or self._density < _Density.EMPTY_LINES]

    def _later_failures(self, first: Cause, later: Sequence[Cause]) -> list[str]:
        """Return a line or two for each later cause, and for a consequence that says more."""
        verdicts = [
            verdict
            for verdict in _failed(first.consequences)
            if verdict.failure_kind < first.verdict.failure_kind
        ]
        verdicts = verdicts[:1] + [cause.verdict for cause in later]
        if self._density < _Density.WRAPPED_LINES:
            return [line for verdict in verdicts for line in _in_two_lines(verdict)]
        shown = verdicts[: 1 if self._density >= _Density.BACKGROUND else _MAX_BRIEF_FAILURES]
        lines = [f"Also failed: {_first_line(verdict)}" for verdict in shown]
        if unnamed := len(verdicts) - len(shown):
            lines[-1] = f"{unnamed + 1} more failures, such as: {_first_line(shown[-1])}"
        return [_in_one_line(line) for line in lines]

    def _sections(self, verdicts: Sequence[Verdict]) -> Iterator[list[str]]:
        for outcome, remark in _HEADINGS.items():
            members = [verdict for verdict in verdicts if verdict.outcome is outcome]
            if not members:
                continue
            label = outcome.label.capitalize()
            heading = colorize(f"{label}{remark}", "bold", self._stream)
            if outcome is Outcome.FRAMEWORK_ERROR:
                yield [heading]
                yield from (list(format_failure(verdict, self._stream)) for verdict in members)
            elif self._density < _Density.WRAPPED_LINES:
                yield [heading, *text_report.format_reasons(members)]
            else:
                yield [_in_one_line(f"{label}: {members[0].happened}")]

    def _notes(self) -> list[str]:
        if self._density < _Density.WRAPPED_LINES:
            return list(text_report.format_notes(self._report))
        notes = "; ".join(self._report.notes)
        return [_in_one_line(f"Note: {notes}")] if notes else []

    def _sum(self) -> list[str]:
        report = self._report
        lines = [colorize(text_report.format_summary(report), "bold", self._stream)]
        undone = sum(
            verdict.is_failure(report.require_all) and not verdict.is_failure()
            for verdict in report.verdicts
        )
        if undone:
            cases = "1 required case is" if undone == 1 else f"{undone} required cases are"
            lines.append(f"Failed, because of --require-all: {cases} {NOT_IMPLEMENTED}")
        if hidden := text_report.describe_hidden_cases(report):
            lines.append(hidden)
        if report.note and self._density >= _Density.BACKGROUND:
            return [*lines, _in_one_line(report.note)]
        return lines + wrap_text(report.note, "", "  ")


def _failed(verdicts: Sequence[Verdict]) -> list[Verdict]:
    return [verdict for verdict in verdicts if verdict.outcome is Outcome.FAILED]


def _first_line(verdict: Verdict) -> str:
    return verdict.happened_with_names.partition("\n")[0]


def _in_one_line(text: str, indent: str = "") -> str:
    return indent + textwrap.shorten(text, WIDTH - len(indent), placeholder=" …")


def _in_two_lines(verdict: Verdict) -> list[str]:
    return [
        _in_one_line(f"Also failed {format_case_points(verdict)}: {verdict.case.sentence}"),
        _in_one_line(_first_line(verdict), indent="  "),
    ]


def _count_consequences(cause: Cause, in_full: bool = False) -> Iterator[str]:
    """Yield the line that counts the cases which fail in the same way, or wait for this one.

    A report `in_full` shows those that fail, so they are not counted.
    """
    failed = _failed(cause.consequences)
    counted = [] if in_full else failed
    following = sum(1 for verdict in counted if verdict.blocker)
    counts = {
        ("fails", "fail", "in the same way"): len(counted) - following,
        ("builds", "build", "on this one and failed too"): following,
        ("waits", "wait", "for this one"): len(cause.consequences) - len(failed),
    }
    parts = [
        f"1 more case {singular} {how}" if count == 1 else f"{count} more cases {plural} {how}"
        for (singular, plural, how), count in counts.items()
        if count
    ]
    if parts:
        yield f"  {', and '.join(parts)}."
