"""Report of a submission as text for a terminal, and as the JSON of docs/reference/results.md."""

from __future__ import annotations

import shutil
import textwrap
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import TextIO

from emulators.base.outcomes import TERMINAL_COLORS
from emulators.course.earlier_templates import CURRENT_TEMPLATE, ORIGINAL
from emulators.events.text_output import colorize
from emulators.explanation.reporting import has_chain, indent_chain
from emulators.grading.cases.hidden_summary import read_hidden_cases
from emulators.grading.outcome import Outcome
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict
from emulators.runs.replay_hint import format_stepping_hint

WIDTH = 96
_INDENT = " " * 12
_MAX_BRIEF_LINES = 2


def format_failure(
    verdict: Verdict, stream: TextIO | None = None, is_brief: bool = False
) -> Iterator[str]:
    """Return the result and the sentence of a case that did not pass, and the explanation.

    `is_brief` leaves out tables and remarks, and shortens what has to stay.
    """
    word = verdict.outcome.label.upper()
    result = f"{word} {format_case_points(verdict)}  "
    max_lines = 1 if is_brief else None
    heading = wrap_text(verdict.case.sentence, result, " " * len(result), max_lines)
    first, *others = heading or [result]
    shown = colorize(word, TERMINAL_COLORS[verdict.outcome.tone], stream) if stream else word
    yield from (first.replace(word, shown, 1), *others)
    yield from _explanation(verdict, is_brief)


def _explanation(verdict: Verdict, is_brief: bool = False) -> Iterator[str]:
    """Return what has happened in one sentence, the chain that leads to it, and its run."""
    happened, *table = verdict.happened_with_names.splitlines() or [""]
    yield from wrap_text(happened, "  ", "  ", _MAX_BRIEF_LINES if is_brief else None)
    # A single row goes on with the sentence, for example with the rule that is broken.
    if not is_brief or len(table) == 1:
        yield from (f"    {row}" for row in table)
    evidence = verdict.evidence
    yield from indent_chain(evidence.lines if evidence else ())
    is_told = verdict.expected == verdict.case.sentence or bool(
        evidence and has_chain(evidence.why)
    )
    yield from _labeled("expected", "" if is_told else verdict.expected)
    hint = verdict.name_devices_in(verdict.hint)
    yield from _labeled("look at", hint, _MAX_BRIEF_LINES if is_brief else None)
    if evidence and is_brief:
        # How close the program is says more than the name of the run, which comes before it.
        _, _, closeness = evidence.run.partition("; ")
        yield from wrap_text(closeness or evidence.run, "  ", "  ", max_lines=1)
    elif evidence:
        yield from _labeled("in", evidence.run)
        yield from _labeled("exempt", verdict.name_devices_in(evidence.exempt))
    if evidence and evidence.replay:
        yield f"  {format_stepping_hint(evidence.replay)}"
    if not is_brief:
        yield from (f"    {text}" for part in verdict.details for text in part.splitlines())


def _labeled(label: str, text: str, max_lines: int | None = None) -> list[str]:
    return wrap_text(text, f"  {label}:".ljust(len(_INDENT)), _INDENT, max_lines)


def format_verdict(verdict: Verdict) -> str:
    """Return the explanation of a verdict as one text; for a pass, what was looked at."""
    if verdict.outcome is Outcome.PASSED:
        return verdict.looked_at
    return "\n".join([*wrap_text(verdict.case.sentence, "", ""), *_explanation(verdict)])


def wrap_text(text: str, first: str, others: str, max_lines: int | None = None) -> list[str]:
    """Break a text into lines that fit the terminal."""
    return textwrap.wrap(
        " ".join(text.split()),
        WIDTH,
        initial_indent=first,
        subsequent_indent=others,
        break_long_words=False,
        break_on_hyphens=False,
        max_lines=max_lines,
        placeholder=" …",
    )


def format_case_points(verdict: Verdict) -> str:
    """Return the points of a case as text, such as ``2/3``, or ``+1/1`` for a bonus."""
    case = verdict.case
    if case.given:
        return "given"
    return f"{'+' if case.bonus else ''}{verdict.points:g}/{case.points:g}"


def format_summary(report: Report) -> str:
    """Return the sum of points and the number of cases in one line."""
    counts = [
        f"{report.counts[outcome]} {outcome.label}" for outcome in Outcome if report.counts[outcome]
    ]
    return f"{format_total(report)}: {', '.join(counts)}"


_TEMPLATES = {
    CURRENT_TEMPLATE: "Graded as a file based on this course's template",
    ORIGINAL: "Graded as a file based on the original course's template, by that course's tasks",
}


def describe_template(template: str) -> str:
    """Return the sentence that says which template a file was taken to rest on, if any."""
    return _TEMPLATES.get(template, "")


def describe_hidden_cases(report: Report) -> str:
    """Return a sentence about the hidden cases that a handout lacks, or an empty text."""
    hidden = read_hidden_cases(report.submission.lecture)
    return f"Not graded here: {hidden}" if hidden.cases else ""


def format_total(report: Report) -> str:
    """Return the sum of points in words."""
    bonus = sum(one.points for one in report.verdicts if one.case.bonus)
    parts = [f"{bonus:g} of {report.max_bonus:g} bonus points"] if report.max_bonus else []
    if report.max_points or not parts:
        parts.insert(0, f"{report.points - bonus:g} of {report.max_points:g} points")
    return ", ".join(parts)


_RESULT = max(len(outcome.label) for outcome in Outcome) + len(" +0/10")
"""Width of the outcome and the points of a case together."""
_SENTENCE = " " * (_RESULT + 4)
"""Indentation of the sentence of a case, after its outcome and points."""


def format_case_line(verdict: Verdict, stream: TextIO, in_full: bool = False) -> str:
    """Return the result of one case with its points and its sentence, in one line.

    `in_full` it has all of its sentence, and a pass also says what was looked at.
    """
    word, color = verdict.outcome.label, TERMINAL_COLORS[verdict.outcome.tone]
    words = " ".join(verdict.case.sentence.split()) + " (hidden)" * verdict.case.hidden
    has_passed = verdict.outcome is Outcome.PASSED
    lines = wrap_text(words, _SENTENCE, _SENTENCE)
    if not in_full:
        lines = [_in_one_line(words, stream)]
    elif has_passed and verdict.looked_at:
        lines += wrap_text(f"({verdict.looked_at})", _SENTENCE, _SENTENCE)
    points = f" {format_case_points(verdict)}".rjust(_RESULT - len(word))
    return f"  {colorize(word, color, stream)}{points}  " + "\n".join(lines).lstrip()


def _in_one_line(sentence: str, stream: TextIO) -> str:
    """Return the sentence of a case; in a terminal, as much of it as the line has room for."""
    room = max(shutil.get_terminal_size().columns - len(_SENTENCE) - 1, len(_SENTENCE))
    return textwrap.shorten(sentence, room, placeholder=" …") if stream.isatty() else sentence


def format_notes(report: Report) -> Iterator[str]:
    """Return the lines that show the notes of a report."""
    for note in report.notes:
        yield from wrap_text(note, "Note: ", "  ")


def format_reasons(verdicts: Iterable[Verdict]) -> Iterator[str]:
    """Return each reason only once, with the number of cases that it explains."""
    for cause, count in Counter(verdict.happened for verdict in verdicts).items():
        yield from wrap_text(f"{cause} ({count} case{'s' if count > 1 else ''})", "  - ", "    ")
