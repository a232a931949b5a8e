"""Lays out the report on a submission in a terminal: what is explained in full, and in which order.

The most useful failure of each task is explained in full, and the others get a line or two. The
report on a single algorithm is made denser, step by step, until it fits on one screen.
"""

from __future__ import annotations

import textwrap
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import TextIO

from emulators.base.outcomes import NOT_IMPLEMENTED, TERMINAL_COLORS
from emulators.events.text_output import colorize
from emulators.grading.outcome import Outcome
from emulators.grading.reports.causes import Cause, get_task, group_by_cause
from emulators.grading.reports.text_report import (
    WIDTH,
    describe_hidden_cases,
    format_case_line,
    format_case_points,
    format_failure,
    format_notes,
    format_reasons,
    format_summary,
    wrap_text,
)
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict

SCREEN_HEIGHT = 30
"""The number of lines that the whole output for one failing algorithm may take."""

_MAX_BRIEF_FAILURES = 2
"""A dense report names this many of the later failures, and only counts the rest."""
_HEADING_SUFFIXES = {
    Outcome.NOT_YET_IMPLEMENTED: "",
    Outcome.COULD_NOT_RUN: "",
    Outcome.NOT_ASKED: ": this costs no points, and earns no bonus",
    Outcome.FRAMEWORK_ERROR: (
        ": a bug in the framework, not in the submission or the suite; please report it"
    ),
    Outcome.SUITE_ERROR: ": a bug in the suite, not in the submission",
}
"""The outcomes that have a section of their own, with what follows their name in its heading."""


class _Density(IntEnum):
    """How much a report leaves out. Each level also leaves out what the lower levels do."""

    SPACIOUS = 0
    NO_PASSED_CASES = 1
    NO_EMPTY_LINES = 2
    NO_CASE_LIST = 3
    NO_WRAPPING = 4
    """Everything but the first failure takes one line."""
    ESSENTIALS_ONLY = 5
    """The first failure keeps only its sentence, its explanation, its hint and its run."""


def format_failures_and_total(
    report: Report, stream: TextIO, in_full: bool = False
) -> Iterator[str]:
    """Return the lines that follow the list of cases: the failures, the notes and the total.

    Only the first failure of each task is explained, unless the report is wanted `in_full`.
    """
    layout = _ReportLayout(report, stream, _Density.SPACIOUS, explains_all=in_full)
    return layout.format_body()


def fit_to_screen(report: Report, stream: TextIO, used: int, with_list: bool) -> list[str]:
    """Return the lines of a report in the most spacious layout that fits on the screen.

    `used` is the number of lines that are already printed, and `with_list` says whether to begin
    with the list of cases. A report without failures is never condensed.
    """
    has_failure = report.counts[Outcome.FAILED] > 0
    for density in _Density:
        layout = _ReportLayout(report, stream, density, is_one_task=True)
        lines = list(layout.format_case_list()) if with_list else []
        lines.extend(layout.format_body())
        if not has_failure or used + len(lines) <= SCREEN_HEIGHT:
            break
    return lines


@dataclass(frozen=True)
class _ReportLayout:
    """Formats one report at one density. A paragraph is a list of lines."""

    report: Report
    stream: TextIO
    density: _Density
    explains_all: bool = False
    """Whether every failure is explained in full, and not only the first of each task."""
    is_one_task: bool = False
    """Whether all cases count as one task, so that only a single failure is explained in full."""

    def format_case_list(self) -> Iterator[str]:
        """Yield a line for each case. A dense report merges the passed cases, or omits the list."""
        if self.density >= _Density.NO_CASE_LIST:
            return
        verdicts = list(self.report.verdicts)
        passed_count = self.report.counts[Outcome.PASSED]
        if self.density >= _Density.NO_PASSED_CASES and passed_count > 1:
            label = colorize("passed", TERMINAL_COLORS[Outcome.PASSED.tone], self.stream)
            yield f"  {label} {passed_count} cases (see --show-all)"
            verdicts = [verdict for verdict in verdicts if verdict.outcome is not Outcome.PASSED]
        for verdict in verdicts:
            yield format_case_line(verdict, self.stream)

    def format_body(self) -> Iterator[str]:
        """Yield all lines that follow the list of cases."""
        for paragraph in self._format_paragraphs():
            if paragraph and self.density < _Density.NO_EMPTY_LINES:
                yield ""
            yield from paragraph

    def _format_paragraphs(self) -> Iterator[Sequence[str]]:
        verdicts = self.report.verdicts
        causes = group_by_cause(verdicts)
        failures = [cause for cause in causes if cause.verdict.outcome is Outcome.FAILED]
        if self.explains_all:
            yield from self._format_all_failures(failures)
        else:
            yield from self._format_failures_by_task(failures)
        if self.report.findings:
            yield from self.report.findings.format_paragraphs(WIDTH)

        explained_cases: set[str] = set()
        for cause in failures:
            explained_cases.update(verdict.case.name for verdict in cause.verdicts)
        unexplained = [verdict for verdict in verdicts if verdict.case.name not in explained_cases]
        yield from self._format_outcome_sections(unexplained)
        yield self._format_notes()
        yield self._format_total()

    def _format_all_failures(self, failures: Sequence[Cause]) -> Iterator[list[str]]:
        """Yield a paragraph for each cause, and for each of its consequences that has failed."""
        for cause in failures:
            paragraph = list(format_failure(cause.verdict, self.stream))
            paragraph += _summarize_consequences(cause, count_failures=False)
            yield paragraph
            for verdict in _select_failed(cause.consequences):
                yield list(format_failure(verdict, self.stream))

    def _format_failures_by_task(self, failures: Sequence[Cause]) -> Iterator[list[str]]:
        """Yield two paragraphs for each task: its first failure in full, and the later ones."""
        causes_by_task: dict[str, list[Cause]] = defaultdict(list)
        for cause in failures:
            task = "" if self.is_one_task else get_task(cause.verdict)
            causes_by_task[task].append(cause)
        for first_cause, *later_causes in causes_by_task.values():
            yield self._format_first_failure(first_cause)
            yield self._format_later_failures(_select_later_failures(first_cause, later_causes))

    def _format_first_failure(self, cause: Cause) -> list[str]:
        is_brief = self.density >= _Density.ESSENTIALS_ONLY
        lines = list(format_failure(cause.verdict, self.stream, is_brief))
        if self.density >= _Density.NO_EMPTY_LINES:
            lines = [line for line in lines if line]
        return lines + _summarize_consequences(cause, count_failures=True)

    def _format_later_failures(self, verdicts: Sequence[Verdict]) -> list[str]:
        """Return two lines for each failure, or in a dense report one line for the first few."""
        if self.density >= _Density.ESSENTIALS_ONLY:
            return _list_failures_briefly(verdicts, max_lines=1)
        if self.density >= _Density.NO_WRAPPING:
            return _list_failures_briefly(verdicts, _MAX_BRIEF_FAILURES)
        lines = []
        for verdict in verdicts:
            points = format_case_points(verdict)
            lines.append(_shorten(f"Also failed {points}: {verdict.case.sentence}"))
            lines.append(_shorten(_get_headline(verdict), indent="  "))
        return lines

    def _format_outcome_sections(self, verdicts: Sequence[Verdict]) -> Iterator[list[str]]:
        """Yield the paragraphs about the cases that have neither passed nor failed."""
        for outcome, heading_suffix in _HEADING_SUFFIXES.items():
            section_verdicts = [verdict for verdict in verdicts if verdict.outcome is outcome]
            if not section_verdicts:
                continue
            label = outcome.label.capitalize()
            heading = colorize(f"{label}{heading_suffix}", "bold", self.stream)
            if outcome is Outcome.FRAMEWORK_ERROR:
                yield [heading]
                for verdict in section_verdicts:
                    yield list(format_failure(verdict, self.stream))
            elif self.density < _Density.NO_WRAPPING:
                yield [heading, *format_reasons(section_verdicts)]
            else:
                yield [_shorten(f"{label}: {section_verdicts[0].happened}")]

    def _format_notes(self) -> list[str]:
        if self.density < _Density.NO_WRAPPING:
            return list(format_notes(self.report))
        notes = "; ".join(self.report.notes)
        return [_shorten(f"Note: {notes}")] if notes else []

    def _format_total(self) -> list[str]:
        """Return the last paragraph: the summary line, and what qualifies it."""
        report = self.report
        lines = [colorize(format_summary(report), "bold", self.stream)]
        if missing_count := _count_unimplemented_required_cases(report):
            if missing_count == 1:
                subject = "1 required case is"
            else:
                subject = f"{missing_count} required cases are"
            lines.append(f"Failed, because of --require-all: {subject} {NOT_IMPLEMENTED}")
        if hidden_cases := describe_hidden_cases(report):
            lines.append(hidden_cases)
        if report.note and self.density >= _Density.ESSENTIALS_ONLY:
            lines.append(_shorten(report.note))
        else:
            lines += wrap_text(report.note, first="", others="  ")
        return lines


def _count_unimplemented_required_cases(report: Report) -> int:
    """Return how many cases count as failures only because of ``--require-all``."""
    failures = [verdict for verdict in report.verdicts if verdict.is_failure(report.require_all)]
    return sum(1 for verdict in failures if not verdict.is_failure(require_all=False))


def _select_failed(verdicts: Sequence[Verdict]) -> list[Verdict]:
    return [verdict for verdict in verdicts if verdict.outcome is Outcome.FAILED]


def _select_later_failures(first_cause: Cause, later_causes: Sequence[Cause]) -> list[Verdict]:
    """Return the failures to mention briefly after the first cause of a task.

    Besides the later causes, that is one consequence of the first cause, if it points more directly
    at the bug than the cause itself does.
    """
    verdicts = []
    for consequence in _select_failed(first_cause.consequences):
        if consequence.failure_kind < first_cause.verdict.failure_kind:
            verdicts.append(consequence)
            break
    verdicts.extend(cause.verdict for cause in later_causes)
    return verdicts


def _list_failures_briefly(verdicts: Sequence[Verdict], max_lines: int) -> list[str]:
    """Return a line for each failure. If there are too many, the last line counts the rest."""
    headlines = [_get_headline(verdict) for verdict in verdicts[:max_lines]]
    lines = [f"Also failed: {headline}" for headline in headlines]
    if len(verdicts) > max_lines:
        remaining_count = len(verdicts) - max_lines + 1
        lines[-1] = f"{remaining_count} more failures, such as: {headlines[-1]}"
    return [_shorten(line) for line in lines]


def _summarize_consequences(cause: Cause, count_failures: bool) -> list[str]:
    """Return the line that counts the other cases with this cause, or no line if there are none.

    Without `count_failures`, only the cases that could not run are counted.
    """
    failures = _select_failed(cause.consequences)
    clauses = []
    if count_failures:
        dependent_count = sum(1 for verdict in failures if verdict.blocker)
        if repeated_count := len(failures) - dependent_count:
            clauses.append(f"{_format_more_cases(repeated_count, 'fail')} in the same way")
        if dependent_count:
            subject_and_verb = _format_more_cases(dependent_count, "build")
            clauses.append(f"{subject_and_verb} on this one and failed too")
    if waiting_count := len(cause.consequences) - len(failures):
        clauses.append(f"{_format_more_cases(waiting_count, 'wait')} for this one")
    if not clauses:
        return []
    return [f"  {', and '.join(clauses)}."]


def _format_more_cases(count: int, verb: str) -> str:
    """Return a phrase such as ``1 more case fails`` or ``2 more cases fail``."""
    return f"1 more case {verb}s" if count == 1 else f"{count} more cases {verb}"


def _get_headline(verdict: Verdict) -> str:
    """Return the first line of what has happened in a case."""
    headline, _, _ = verdict.happened_with_names.partition("\n")
    return headline


def _shorten(text: str, indent: str = "") -> str:
    """Indent a text, and cut it so that it fits on one line."""
    return indent + textwrap.shorten(text, WIDTH - len(indent), placeholder=" …")
