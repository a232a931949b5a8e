"""Lays out the report on a submission in a terminal: what is explained in full, and in which order.

The most useful failure of each task is explained in full, and the others get a line or two. A
terminal shows the end of the output, so the failure to work on first comes last, right above the
points.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import TextIO

from emulators.engine.events.text_output import colorize
from emulators.support.base.wrapping import fold_row, get_terminal_width
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.causes import Cause, get_task, group_by_cause, is_exception
from emulators.teaching.grading.reports.text_report import (
    WIDTH,
    describe_further_failure,
    describe_ungraded_parts,
    format_case_line,
    format_case_points,
    format_counterexample,
    format_failure,
    format_heading,
    format_locate_offer,
    format_notes,
    format_reasons,
    format_remark,
    format_run_and_verdict,
    format_summary,
    format_unimplemented,
    get_headline,
    wrap_text,
)
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import Verdict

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


def format_case_list(report: Report, stream: TextIO) -> list[str]:
    """Return a line for each case that is implemented, unless a failure needs the screen."""
    if report.counts[Outcome.FAILED]:
        return []
    return [
        format_case_line(verdict, stream)
        for verdict in report.verdicts
        if verdict.outcome is not Outcome.NOT_YET_IMPLEMENTED
    ]


def format_failures_and_total(
    report: Report, stream: TextIO, in_full: bool = False
) -> Iterator[str]:
    """Yield the lines that follow the list of cases: the failures, the notes and the total.

    Only the first failure of each task is explained, unless the report is wanted `in_full`.
    """
    width = get_terminal_width() or WIDTH
    causes = group_by_cause(report.verdicts)
    failures = [cause for cause in causes if cause.verdict.outcome is Outcome.FAILED]
    explained_cases = {verdict.case.name for cause in failures for verdict in cause.verdicts}
    others = [verdict for verdict in report.verdicts if verdict.case.name not in explained_cases]
    if not in_full:
        others = [other for other in others if other.outcome is not Outcome.NOT_YET_IMPLEMENTED]
    sections = list(_format_outcome_sections(others, stream, width))
    for verdict in others:
        if verdict.outcome is Outcome.PASSED and verdict.evidence:
            heading = format_heading(verdict, stream, width)
            sections.append([*heading, *format_counterexample(verdict, width)])
    notes = list(format_notes(report, width))
    if in_full:
        paragraphs = [*_format_all_failures(failures, stream, width), *sections, notes]
    else:
        by_task = list(_format_failures_by_task(failures, stream, width))
        # A note may name the mistake, so only the last verdict comes below it.
        unimplemented = list(format_unimplemented(report, width))
        paragraphs = [*sections, unimplemented, *by_task[:-1], notes, *by_task[-1:]]
    if report.findings:
        paragraphs += report.findings.format_paragraphs(width)

    for paragraph in filter(None, paragraphs):
        yield ""
        yield from paragraph
    failed_cases = [cause.verdict.case for cause in failures]
    if report.can_locate and (offer := format_locate_offer(report.submission, failed_cases)):
        yield offer
    else:
        yield ""
    yield from _format_total(report, stream, width)


# -- the failures


def _format_all_failures(
    failures: Sequence[Cause], stream: TextIO, width: int
) -> Iterator[list[str]]:
    """Yield a paragraph for each failed case. One that repeats an earlier one refers to that."""
    explained: list[Verdict] = []
    for cause in failures:
        for verdict in cause.verdicts:
            if verdict.outcome is not Outcome.FAILED:
                continue
            earlier = next((other for other in explained if _repeats(verdict, other)), None)
            if earlier is None:
                explained.append(verdict)
                lines = list(format_failure(verdict, stream, width))
            else:
                lines = format_heading(verdict, stream, width)
                lines += format_remark(f"the same failure as in “{earlier.case.sentence}”", width)
            if verdict is cause.verdict:
                lines += _count_more_cases(cause, width, in_full=True)
            yield lines


def _repeats(verdict: Verdict, earlier: Verdict) -> bool:
    """Return whether a failure is an earlier one again, and has no other turns to show."""
    if verdict.happened != earlier.happened:
        return False
    if verdict.evidence is None:
        return True
    return earlier.evidence is not None and verdict.evidence.lines == earlier.evidence.lines


def _format_failures_by_task(
    failures: Sequence[Cause], stream: TextIO, width: int
) -> Iterator[list[str]]:
    """Yield paragraphs that end with the first task, and for each task with its first failure."""
    causes_by_task: dict[str, list[Cause]] = defaultdict(list)
    for cause in _merge_equal_failures(failures):
        causes_by_task[get_task(cause.verdict)].append(cause)
    for first_cause, *other_causes in reversed(causes_by_task.values()):
        lines = []
        for cause in other_causes:
            verdict = cause.verdict
            start = f"Also failed {format_case_points(verdict)}: "
            lines += wrap_text(verdict.case.sentence, start, " " * len(start), width)
            lines += format_remark(get_headline(verdict), width)
            if verdict.slip != first_cause.verdict.slip:
                lines += format_remark(verdict.slip, width)
            lines += _format_consequences(cause, width)
        yield lines
        *run_paragraphs, conclusion = format_run_and_verdict(first_cause.verdict, stream, width)
        yield from run_paragraphs
        yield conclusion + _format_consequences(first_cause, width)


def _merge_equal_failures(failures: Sequence[Cause]) -> list[Cause]:
    """Join each cause to a more useful one that has the same headline for the same algorithm."""
    causes: dict[object, Cause] = {}
    for cause in failures:
        verdict = cause.verdict
        key = (verdict.case.algorithm, get_headline(verdict))
        if key in causes:
            causes[key].consequences += cause.verdicts
        else:
            causes[key] = Cause(verdict, list(cause.consequences))
    return list(causes.values())


def _format_consequences(cause: Cause, width: int) -> list[str]:
    """Count the other cases of a cause. Quote one if it is the first to have a faulty line."""
    lines = _count_more_cases(cause, width)
    exception = next(filter(is_exception, cause.verdicts), cause.verdict)
    if exception is not cause.verdict:
        lines += format_remark(describe_further_failure(exception), width)
    return lines


def _count_more_cases(cause: Cause, width: int, in_full: bool = False) -> list[str]:
    """Return a line that counts the cases which fail with a failure or wait for it, if any do.

    A report `in_full` shows those that fail, and so does not count them.
    """
    failed_count = sum(verdict.outcome is Outcome.FAILED for verdict in cause.consequences)
    waiting_count = len(cause.consequences) - failed_count
    clauses = []
    if failed_count and not in_full:
        clauses.append(f"{_format_more_cases(failed_count, 'fail')} too (see --show-all)")
    if waiting_count:
        clauses.append(f"{_format_more_cases(waiting_count, 'wait')} for this one")
    if not clauses:
        return []
    return format_remark(f"{'; '.join(clauses)}.", width)


def _format_more_cases(count: int, verb: str) -> str:
    """Return a phrase such as ``1 more case fails`` or ``2 more cases fail``."""
    return f"1 more case {verb}s" if count == 1 else f"{count} more cases {verb}"


# -- the cases with other outcomes


def _format_outcome_sections(
    verdicts: Sequence[Verdict], stream: TextIO, width: int
) -> Iterator[list[str]]:
    """Yield the paragraphs about the cases that have neither passed nor failed."""
    for outcome, heading_suffix in _HEADING_SUFFIXES.items():
        section_verdicts = [verdict for verdict in verdicts if verdict.outcome is outcome]
        if not section_verdicts:
            continue
        heading = _format_bold(f"{outcome.label.capitalize()}{heading_suffix}", stream, width)
        if outcome is Outcome.FRAMEWORK_ERROR:
            yield heading
            for verdict in section_verdicts:
                yield list(format_failure(verdict, stream, width))
        else:
            yield [*heading, *format_reasons(section_verdicts, width)]


# -- the total


def _format_total(report: Report, stream: TextIO, width: int) -> Iterator[str]:
    yield from _format_bold(format_summary(report), stream, width)
    yield from wrap_text(describe_ungraded_parts(report), "", "  ", width)
    yield from wrap_text(report.note, "", "  ", width)


def _format_bold(text: str, stream: TextIO, width: int) -> list[str]:
    """Return a heading or the total. In a pipe it stays on one line, where a script can find it."""
    rows = fold_row(text, width, indent="  ") if stream.isatty() else [text]
    return [colorize(row, "bold", stream) for row in rows]
