"""Report of a submission as text for a terminal, and as the JSON of docs/grading.md."""

from __future__ import annotations

import json
import textwrap
from collections.abc import Iterable, Iterator
from typing import Any, TextIO

from emulators.course.catalog import current_course
from emulators.course.earlier_templates import ORIGINAL, OURS
from emulators.grading.grader import Report
from emulators.grading.outcome import Evidence, Outcome
from emulators.grading.suites import left_out_of
from emulators.grading.verdict import Verdict
from emulators.start.file_locations import IN_BROWSER
from emulators.trace.console_and_log_files import colored

_WIDTH = 96
_INDENT = " " * 15


def details(verdict: Verdict) -> Iterator[str]:
    """Return the lines that explain why a case did not pass."""
    yield from wrapped(verdict.case.sentence, "  ", "  ")
    if verdict.expected and verdict.expected != verdict.case.sentence:
        yield from wrapped(verdict.expected, "    expected:  ", _INDENT)
    happened, *table = verdict.happened.splitlines() or [""]
    yield from wrapped(happened, "    happened:  ", _INDENT)
    yield from (f"{_INDENT}{row}" for row in table)
    if verdict.hint:
        yield from wrapped(verdict.hint, "    look at:   ", _INDENT)
    evidence = verdict.evidence
    if evidence is not None:
        yield from wrapped(evidence.run, "    in:        ", _INDENT)
        if evidence.exempt:
            yield from wrapped(evidence.exempt, "    exempt:    ", _INDENT)
        yield from (f"      {text}" for text in evidence.lines)
        if evidence.replay:
            yield f"    again:     {evidence.replay}"
        if evidence.replay and not IN_BROWSER:
            yield f"    to watch:  {evidence.window}"
    yield from (f"      {text}" for part in verdict.details for text in part.splitlines())


def text_of(verdict: Verdict) -> str:
    """Return the explanation of a verdict as one text; for a pass, what was looked at."""
    return verdict.looked_at if verdict.outcome is Outcome.PASSED else "\n".join(details(verdict))


def wrapped(text: str, first: str, others: str) -> list[str]:
    """Break a text into lines that fit the terminal."""
    return textwrap.wrap(
        " ".join(text.split()),
        _WIDTH,
        initial_indent=first,
        subsequent_indent=others,
        break_long_words=False,
        break_on_hyphens=False,
    )


def points_of(verdict: Verdict) -> str:
    """Return the points of a case as text, such as ``2/3``, or ``+1/1`` for a bonus."""
    case = verdict.case
    if case.given:
        return "given"
    return f"{'+' if case.bonus else ''}{verdict.points:g}/{case.points:g}"


def summary(report: Report) -> str:
    """Return the sum of points and the number of cases in one line."""
    counts = [f"{report.counts[one]} {one}" for one in Outcome if report.counts[one]]
    return f"{total(report)}: {', '.join(counts)}"


_TEMPLATES = {
    OURS: "Judged as a file on the template of this course",
    ORIGINAL: "Judged as a file on the template of the original course, by that course's tasks",
}


def about_template(template: str) -> str:
    """Return the sentence that says which template a file was taken to rest on, if any."""
    return _TEMPLATES.get(template, "")


def not_judged(report: Report) -> str:
    """Return a sentence about the hidden cases that a handout lacks, or an empty text."""
    hidden = left_out_of(report.submission.lecture)
    return f"Not judged here: {hidden}" if hidden.cases else ""


def total(report: Report) -> str:
    """Return the sum of points in words."""
    bonus = sum(one.points for one in report.verdicts if one.case.bonus)
    parts = [f"{bonus:g} of {report.most_bonus:g} bonus points"] if report.most_bonus else []
    if report.most or not parts:
        parts.insert(0, f"{report.points - bonus:g} of {report.most:g} points")
    return ", ".join(parts)


_COLORS = {
    Outcome.PASSED: "green",
    Outcome.NOT_ASKED: "yellow",
    Outcome.FAILED: "red",
    Outcome.NOT_YET_IMPLEMENTED: "yellow",
    Outcome.COULD_NOT_RUN: "yellow",
    Outcome.FRAMEWORK_ERROR: "red",
    Outcome.SUITE_ERROR: "red",
}
_HEADINGS = {
    Outcome.NOT_ASKED: ": this costs no points, and earns no bonus",
    Outcome.NOT_YET_IMPLEMENTED: "",
    Outcome.COULD_NOT_RUN: "",
    Outcome.FAILED: "",
    Outcome.FRAMEWORK_ERROR: ": a fault of the framework, and of nobody else; please report it",
    Outcome.SUITE_ERROR: ": a mistake in the suite, and not in the submission",
}
"""What follows the word for an outcome in its heading."""
_RESULT = max(len(str(outcome)) for outcome in Outcome) + len(" +0/10")
"""Width of the outcome and the points of a case together."""
_SENTENCE = " " * (_RESULT + 4)
"""Indentation of the sentence of a case, after its outcome and points."""


def line(verdict: Verdict, stream: TextIO) -> str:
    """Return the line of one case: its result, its points, its sentence, what was looked at."""
    word, color = str(verdict.outcome), _COLORS[verdict.outcome]
    words = verdict.case.sentence + " (hidden)" * verdict.case.hidden
    sentence = "\n".join(wrapped(words, _SENTENCE, _SENTENCE)).lstrip()
    points = f" {points_of(verdict)}".rjust(_RESULT - len(word))
    looked_at = wrapped(f"({verdict.looked_at})", _SENTENCE, _SENTENCE) if verdict.looked_at else []
    first = f"  {colored(word, color, stream)}{points}  {sentence}"
    return "\n".join([first, *(looked_at if verdict.outcome is Outcome.PASSED else [])])


def rest(report: Report, stream: TextIO) -> Iterator[str]:
    """Return the lines below the list of cases: explanations, and the sum of points."""
    for outcome, heading in _HEADINGS.items():
        verdicts = [one for one in report.verdicts if one.outcome is outcome]
        if verdicts:
            yield ""
            yield colored(f"{str(outcome).capitalize()}{heading}", "bold", stream)
            in_full = outcome in (Outcome.FAILED, Outcome.FRAMEWORK_ERROR)
            yield from _one_by_one(verdicts) if in_full else by_cause(verdicts)
    yield ""
    yield colored(summary(report), "bold", stream)
    if undone := sum(v.fails(report.require_all) > v.fails() for v in report.verdicts):
        cases = "1 required case is" if undone == 1 else f"{undone} required cases are"
        yield f"Failed, because of --require-all: {cases} not yet implemented"
    if words := not_judged(report):
        yield words


def _one_by_one(verdicts: Iterable[Verdict]) -> Iterator[str]:
    for verdict in verdicts:
        yield ""
        yield from details(verdict)


def by_cause(verdicts: Iterable[Verdict]) -> Iterator[str]:
    """Return each reason only once, with the number of cases that it explains."""
    causes: dict[str, int] = {}
    for verdict in verdicts:
        causes[verdict.happened] = causes.get(verdict.happened, 0) + 1
    for cause, count in causes.items():
        yield from wrapped(f"{cause} ({count} case{'s' if count > 1 else ''})", "  - ", "    ")


# -- as JSON

VERSION = 1


def as_json(report: Report) -> str:
    """Return a report as JSON."""
    return json.dumps(as_dict(report), indent=2, ensure_ascii=False) + "\n"


def as_dict(report: Report) -> dict[str, Any]:
    """Convert a report to a dictionary for JSON."""
    lecture = report.submission.lecture
    hidden = left_out_of(lecture)
    return {
        "version": VERSION,
        "lecture": lecture,
        "title": current_course()[lecture].title,
        **({"template": report.template} if report.template else {}),
        "points": report.points,
        "most": report.most,
        "most_bonus": report.most_bonus,
        "counts": {str(one): report.counts[one] for one in Outcome if report.counts[one]},
        "cases": [as_case(verdict) for verdict in report.verdicts],
        **({"hidden": hidden._asdict()} if hidden.cases else {}),
    }


def as_case(verdict: Verdict) -> dict[str, Any]:
    """Convert one verdict to a dictionary for JSON."""
    case = verdict.case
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
        "expected": verdict.expected,
        "happened": verdict.happened,
        "hint": verdict.hint,
        "looked_at": verdict.looked_at,
        "evidence": _evidence(verdict.evidence),
        "details": list(verdict.details),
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
