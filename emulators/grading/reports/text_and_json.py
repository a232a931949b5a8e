"""Report of a submission as text for a terminal, and as the JSON of docs/reference/results.md."""

from __future__ import annotations

import json
import shutil
import textwrap
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any, TextIO

from emulators.base.outcomes import TERMINAL_COLORS
from emulators.course.catalog import current_course
from emulators.course.earlier_templates import CURRENT_TEMPLATE, ORIGINAL
from emulators.events.text_output import colorize
from emulators.explanation.reporting import has_chain, indent_chain
from emulators.grading.cases.hidden_summary import read_hidden_cases
from emulators.grading.outcome import Evidence, Outcome
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict
from emulators.runs.replay_hint import format_stepping_hint

WIDTH = 96
_INDENT = " " * 12
_MAX_BRIEF_LINES = 2


def details(
    verdict: Verdict, stream: TextIO | None = None, is_brief: bool = False
) -> Iterator[str]:
    """Return the result and the sentence of a case that did not pass, and the explanation.

    `is_brief` leaves out tables and remarks, and shortens what has to stay.
    """
    word = verdict.outcome.label.upper()
    result = f"{word} {points_of(verdict)}  "
    max_lines = 1 if is_brief else None
    heading = wrapped(verdict.case.sentence, result, " " * len(result), max_lines)
    first, *others = heading or [result]
    shown = colorize(word, TERMINAL_COLORS[verdict.outcome.tone], stream) if stream else word
    yield from (first.replace(word, shown, 1), *others)
    yield from _explanation(verdict, is_brief)


def _explanation(verdict: Verdict, is_brief: bool = False) -> Iterator[str]:
    """Return what has happened in one sentence, the chain that leads to it, and its run."""
    happened, *table = verdict.happened_with_names.splitlines() or [""]
    yield from wrapped(happened, "  ", "  ", _MAX_BRIEF_LINES if is_brief else None)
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
        yield from wrapped(closeness or evidence.run, "  ", "  ", max_lines=1)
    elif evidence:
        yield from _labeled("in", evidence.run)
        yield from _labeled("exempt", verdict.name_devices_in(evidence.exempt))
    if evidence and evidence.replay:
        yield f"  {format_stepping_hint(evidence.replay)}"
    if not is_brief:
        yield from (f"    {text}" for part in verdict.details for text in part.splitlines())


def _labeled(label: str, text: str, max_lines: int | None = None) -> list[str]:
    return wrapped(text, f"  {label}:".ljust(len(_INDENT)), _INDENT, max_lines)


def text_of(verdict: Verdict) -> str:
    """Return the explanation of a verdict as one text; for a pass, what was looked at."""
    if verdict.outcome is Outcome.PASSED:
        return verdict.looked_at
    return "\n".join([*wrapped(verdict.case.sentence, "", ""), *_explanation(verdict)])


def wrapped(text: str, first: str, others: str, max_lines: int | None = None) -> list[str]:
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


def points_of(verdict: Verdict) -> str:
    """Return the points of a case as text, such as ``2/3``, or ``+1/1`` for a bonus."""
    case = verdict.case
    if case.given:
        return "given"
    return f"{'+' if case.bonus else ''}{verdict.points:g}/{case.points:g}"


def summary(report: Report) -> str:
    """Return the sum of points and the number of cases in one line."""
    counts = [
        f"{report.counts[outcome]} {outcome.label}" for outcome in Outcome if report.counts[outcome]
    ]
    return f"{total(report)}: {', '.join(counts)}"


_TEMPLATES = {
    CURRENT_TEMPLATE: "Graded as a file based on this course's template",
    ORIGINAL: "Graded as a file based on the original course's template, by that course's tasks",
}


def about_template(template: str) -> str:
    """Return the sentence that says which template a file was taken to rest on, if any."""
    return _TEMPLATES.get(template, "")


def not_judged(report: Report) -> str:
    """Return a sentence about the hidden cases that a handout lacks, or an empty text."""
    hidden = read_hidden_cases(report.submission.lecture)
    return f"Not graded here: {hidden}" if hidden.cases else ""


def total(report: Report) -> str:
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


def line(verdict: Verdict, stream: TextIO, in_full: bool = False) -> str:
    """Return the result of one case with its points and its sentence, in one line.

    `in_full` it has all of its sentence, and a pass also says what was looked at.
    """
    word, color = verdict.outcome.label, TERMINAL_COLORS[verdict.outcome.tone]
    words = " ".join(verdict.case.sentence.split()) + " (hidden)" * verdict.case.hidden
    has_passed = verdict.outcome is Outcome.PASSED
    lines = wrapped(words, _SENTENCE, _SENTENCE)
    if not in_full:
        lines = [_in_one_line(words, stream)]
    elif has_passed and verdict.looked_at:
        lines += wrapped(f"({verdict.looked_at})", _SENTENCE, _SENTENCE)
    points = f" {points_of(verdict)}".rjust(_RESULT - len(word))
    return f"  {colorize(word, color, stream)}{points}  " + "\n".join(lines).lstrip()


def _in_one_line(sentence: str, stream: TextIO) -> str:
    """Return the sentence of a case; in a terminal, as much of it as the line has room for."""
    room = max(shutil.get_terminal_size().columns - len(_SENTENCE) - 1, len(_SENTENCE))
    return textwrap.shorten(sentence, room, placeholder=" …") if stream.isatty() else sentence


def note_lines(report: Report) -> Iterator[str]:
    """Return the lines that show the notes of a report."""
    for note in report.notes:
        yield from wrapped(note, "Note: ", "  ")


def by_cause(verdicts: Iterable[Verdict]) -> Iterator[str]:
    """Return each reason only once, with the number of cases that it explains."""
    for cause, count in Counter(verdict.happened for verdict in verdicts).items():
        yield from wrapped(f"{cause} ({count} case{'s' if count > 1 else ''})", "  - ", "    ")


# -- as JSON

VERSION = 1


def as_json(report: Report) -> str:
    """Return a report as JSON."""
    return json.dumps(as_dict(report), indent=2, ensure_ascii=False) + "\n"


def as_dict(report: Report) -> dict[str, Any]:
    """Convert a report to a dictionary for JSON."""
    lecture = report.submission.lecture
    hidden = read_hidden_cases(lecture)
    return {
        "version": VERSION,
        "lecture": lecture,
        "title": current_course()[lecture].title,
        **({"template": report.template} if report.template else {}),
        **({"note": report.note} if report.note else {}),
        "points": report.points,
        "most": report.max_points,
        "most_bonus": report.max_bonus,
        "counts": _counts(report),
        "cases": [as_case(verdict) for verdict in report.verdicts],
        **({"hidden": hidden._asdict()} if hidden.cases else {}),
        **(report.findings.as_dict() if report.findings else {}),
    }


def _counts(report: Report) -> dict[str, int]:
    """Return the number of cases for each outcome that occurs."""
    listed = set(report.counts)
    if Outcome.FAILED in listed:  # scripts of earlier releases expect this key beside a failure
        listed.add(Outcome.COULD_NOT_RUN)
    return {str(outcome): report.counts[outcome] for outcome in Outcome if outcome in listed}


def as_case(verdict: Verdict) -> dict[str, Any]:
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
