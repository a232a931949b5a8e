"""The parts of a report as plain text: a case's line, a failure's explanation, and the total.

`terminal_layout` arranges these parts on a screen. The pytest plugin, the HTML pages and the course
platforms use them too, so a change here shows in all of them.
"""

from __future__ import annotations

import textwrap
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from typing import TextIO

from msgspec import structs

from emulators.engine.events.text_output import colorize
from emulators.execution.course.catalog import current_course
from emulators.execution.course.earlier_templates import CURRENT_TEMPLATE, ORIGINAL
from emulators.execution.runs.config import exercise_arguments
from emulators.execution.runs.replay_hint import format_stepping_hint
from emulators.support.base.device_names import capitalize_first
from emulators.support.base.outcomes import TERMINAL_COLORS
from emulators.support.base.phrases import listed, plural
from emulators.support.base.wrapping import fold_row, get_terminal_width
from emulators.support.bootstrap.file_locations import command
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.hidden_summary import read_hidden_cases
from emulators.teaching.grading.outcome import Outcome, sanitize_text
from emulators.teaching.grading.reports.causes import get_task
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.provided_changes import runs_only_provided_code
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.views.explanation.report_helpers import format_chain, has_chain, indent_chain

WIDTH = 80
"""The width of text that goes to a file or a pipe: that of a terminal that has not been resized."""

# The labels in the explanation of a failure. The HTML pages use them too.
EXPECTED_LABEL = "expected"
HINT_LABEL = "look at"
RUN_LABEL = "in"
EXEMPT_LABEL = "left out"

_MAX_ROWS_IN_VERDICT = 6
"""How many rows may follow the headline at the end of a report. More are printed above it."""
_FIELD_INDENT = " " * 12
"""The indentation of the text after a label such as ``expected:``."""
_RESULT_WIDTH = max(len(outcome.label) for outcome in Outcome) + len(" +0/10")
"""The width of a case's outcome and points together."""
_SENTENCE_INDENT = " " * (_RESULT_WIDTH + 4)
"""The indentation of a case's sentence: its result, with two spaces on either side."""


# -- helpers for wording


def wrap_text(text: str, first: str, others: str, width: int = WIDTH) -> list[str]:
    """Wrap a text to `width`. `first` is put before the first line, and `others` before the rest.

    An empty text gives no lines at all.
    """
    return textwrap.wrap(
        " ".join(text.split()),
        width,
        initial_indent=first,
        subsequent_indent=others,
        break_long_words=False,
        break_on_hyphens=False,
    )


def format_quantity(number: float, noun: str) -> str:
    """Return a number with its noun, as in ``1 case`` or ``2.5 points``.

    Unlike `phrases.plural`, this writes 2.0 as ``2``, and has no thousands separator.
    """
    suffix = "" if number == 1 else "s"
    return f"{number:g} {noun}{suffix}"


def end_sentence(text: str) -> str:
    """Return a text with a period at its end, unless it ends like a sentence already."""
    text = text.rstrip(" :;,")
    return text if text.endswith((".", "?", "!")) else f"{text}."


# -- a case in the list of cases


def format_case_points(verdict: Verdict) -> str:
    """Return the points of a case as text, such as ``2/3``, or ``+1/1`` for a bonus."""
    case = verdict.case
    if case.given:
        return "given"
    sign = "+" if case.bonus else ""
    return f"{sign}{verdict.points:g}/{case.points:g}"


def format_case_line(verdict: Verdict, stream: TextIO, in_full: bool = False) -> str:
    """Return a case's entry in the list of cases: its outcome, its points and its sentence.

    The sentence is wrapped, except in a pipe, where a script can find it on one line. With
    `in_full`, it is wrapped there too, and a case that passed also says which runs were checked.
    """
    text = " ".join(verdict.case.sentence.split())
    if verdict.case.hidden:
        text += " (hidden)"

    if in_full or stream.isatty():
        width = get_terminal_width() or WIDTH
        lines = wrap_text(text, _SENTENCE_INDENT, _SENTENCE_INDENT, width)
        if in_full and verdict.outcome is Outcome.PASSED and verdict.looked_at:
            lines += wrap_text(f"({verdict.looked_at})", _SENTENCE_INDENT, _SENTENCE_INDENT, width)
        text = "\n".join(lines)

    label = verdict.outcome.label
    colored_label = colorize(label, TERMINAL_COLORS[verdict.outcome.tone], stream)
    points = f" {format_case_points(verdict)}".rjust(_RESULT_WIDTH - len(label))
    return f"  {colored_label}{points}  {text.lstrip()}"


def get_headline(verdict: Verdict) -> str:
    """Return the first line of what has happened in a case."""
    headline, _, _ = verdict.happened_with_names.partition("\n")
    return headline


def summarize_failure(verdict: Verdict) -> str:
    """Return the headline of a case, and what is known about the faulty line, as a single line."""
    headline = get_headline(verdict)
    if verdict.slip:
        return f"{headline.removesuffix('.')}. {verdict.slip}"
    if verdict.evidence and verdict.evidence.warning:
        return f"{headline}; {verdict.name_devices_in(verdict.evidence.warning)}"
    return headline


def describe_further_failure(verdict: Verdict) -> str:
    """Return the line for a case that builds on a failed one, but fails in another way."""
    return f"Also failed in task {get_task(verdict)}: {get_headline(verdict)}"


# -- the explanation of a failure


def format_failure(
    verdict: Verdict, stream: TextIO | None = None, width: int = WIDTH
) -> Iterator[str]:
    """Yield the lines about a case that did not pass: a heading, and the explanation.

    The outcome is colored if `stream` supports that.
    """
    yield from format_heading(verdict, stream, width)
    yield from _format_explanation(verdict, width)


def format_run_and_verdict(verdict: Verdict, stream: TextIO | None, width: int) -> list[list[str]]:
    """Return the same as `format_failure`, but as paragraphs in the order of a traceback.

    Whatever may be long comes first, so that the verdict is still on the screen at the end.
    """
    paragraphs = [[*_format_steps(verdict, width), *_format_run(verdict, width)]]
    table = _format_table(verdict, width)
    if len(table) > _MAX_ROWS_IN_VERDICT:
        paragraphs.append(["  The failure below, in detail:", *table])
        table = []
    paragraphs.append(list(_format_details(verdict, width)))
    conclusion = [
        *format_heading(verdict, stream, width),
        *format_remark(get_headline(verdict), width),
        *table,
        *format_remark(verdict.slip, width),
        *_format_advice(verdict, width),
    ]
    return [*paragraphs, conclusion]


def format_counterexample(verdict: Verdict, width: int) -> list[str]:
    """Return the lines about the run with which a passed case has broken an algorithm."""
    return [
        *_format_steps(verdict, width),
        *format_remark(end_sentence(capitalize_first(get_headline(verdict))), width),
        *_format_run(verdict, width),
    ]


def format_verdict(verdict: Verdict, width: int = WIDTH) -> str:
    """Return a case's sentence and explanation as one text, or for a pass what was checked."""
    if verdict.outcome is Outcome.PASSED:
        return verdict.looked_at
    lines = wrap_text(verdict.case.sentence, "", "", width)
    lines.extend(_format_explanation(verdict, width))
    return "\n".join(lines)


def format_heading(verdict: Verdict, stream: TextIO | None, width: int) -> list[str]:
    """Return the lines with the outcome of a case in capitals, its points and its sentence."""
    label = verdict.outcome.label.upper()
    start = f"{label} {format_case_points(verdict)}  "
    first, *others = wrap_text(verdict.case.sentence, start, " " * len(start), width) or [start]
    if stream is not None:
        colored_label = colorize(label, TERMINAL_COLORS[verdict.outcome.tone], stream)
        first = colored_label + first.removeprefix(label)
    return [first, *others]


def format_remark(text: str | None, width: int) -> list[str]:
    """Return the lines of a text that stands below the heading of a case, if there is a text."""
    return wrap_text(text or "", "  ", "  ", width)


def _format_explanation(verdict: Verdict, width: int) -> Iterator[str]:
    """Yield what has happened, the steps that led to it, a hint, and the run that shows it."""
    yield from format_remark(get_headline(verdict), width)
    yield from _format_table(verdict, width)
    yield from format_remark(verdict.slip, width)
    if steps := _format_steps(verdict, width):
        yield from ["", *steps]
    yield from _format_advice(verdict, width)
    yield from _format_run(verdict, width)
    yield from _format_details(verdict, width)


def _format_table(verdict: Verdict, width: int) -> list[str]:
    """Return the rows that follow the headline in what has happened."""
    lines = []
    for row in verdict.happened_with_names.splitlines()[1:]:
        lines += fold_row(f"    {row}", width, indent=" " * 8)
    return lines


def _format_steps(verdict: Verdict, width: int) -> list[str]:
    """Return the turns of a failed run, without the `slip`, which belongs beside the headline."""
    evidence = verdict.evidence
    if evidence is None:
        return []
    if evidence.why is None:  # Earlier releases have stored only the text.
        return indent_chain(evidence.lines)
    rows = format_chain(structs.replace(evidence.why, sentence=""), width)
    return [sanitize_text(row) for row in rows]


def _format_advice(verdict: Verdict, width: int) -> Iterator[str]:
    is_explained = verdict.evidence is not None and has_chain(verdict.evidence.why)
    if verdict.expected != verdict.case.sentence and not is_explained:
        yield from _format_field(EXPECTED_LABEL, verdict.expected, width)
    yield from _format_field(HINT_LABEL, verdict.name_devices_in(verdict.hint), width)


def _format_run(verdict: Verdict, width: int) -> Iterator[str]:
    if evidence := verdict.evidence:
        yield from _format_field(RUN_LABEL, evidence.run, width)
        yield from _format_field(EXEMPT_LABEL, verdict.name_devices_in(evidence.exempt), width)
        if evidence.replay:  # A command is never wrapped, so that it can be copied.
            yield f"  {format_stepping_hint(evidence.replay)}"


def _format_details(verdict: Verdict, width: int) -> Iterator[str]:
    for detail in verdict.details:
        if "\n" in detail:  # such as a traceback, which must keep its layout
            yield from (f"    {line}" for line in detail.splitlines())
        else:
            yield from format_remark(detail, width)


def _format_field(label: str, text: str, width: int) -> list[str]:
    """Return the lines of a text with a label in front, or no lines if the text is empty."""
    prefix = f"  {label}:".ljust(len(_FIELD_INDENT))
    return wrap_text(text, prefix, _FIELD_INDENT, width)


# -- the whole report


def format_total(report: Report) -> str:
    """Return the total, such as ``7 of 11 points, 1 of 2 bonus points``."""
    bonus = sum(verdict.points for verdict in report.verdicts if verdict.case.bonus)
    parts = []
    if report.max_points or not report.max_bonus:
        points = f"{report.points - bonus:g} of {report.max_points:g} points"
        if report.hand_marked:
            points += f" ({sum(report.hand_marked.values()):g} left to mark by hand)"
        parts.append(points)
    if report.max_bonus:
        parts.append(f"{bonus:g} of {report.max_bonus:g} bonus points")
    total = ", ".join(parts)
    if any(verdict.is_grader_error for verdict in report.verdicts):
        return f"{total} (not final)"
    return total


def format_outcome_counts(report: Report) -> str:
    """Return how many cases have each outcome, such as ``5 passed, 2 failed``."""
    parts = []
    for outcome in Outcome:
        count = report.counts[outcome]
        if not count:
            continue
        if outcome in (Outcome.FRAMEWORK_ERROR, Outcome.SUITE_ERROR):
            parts.append(plural(count, outcome.label))
        else:
            parts.append(f"{count} {outcome.label}")
    return ", ".join(parts)


def format_summary(report: Report) -> str:
    """Return one line with the total and the number of cases with each outcome."""
    return f"{format_total(report)}: {format_outcome_counts(report)}"


def describe_template(template: str) -> str:
    """Return the sentence that says which template a file is based on, or an empty string."""
    if template == CURRENT_TEMPLATE:
        return "Graded as a file based on this course's template"
    if template == ORIGINAL:
        return "Graded as a file based on the original course's template, by that course's tasks"
    return ""


def describe_ungraded_parts(report: Report) -> str:
    """Return a sentence on hand-marked tasks and on hidden cases that a handout lacks, or ""."""
    parts = []
    if report.hand_marked:
        parts.append(describe_hand_marked_tasks(report.hand_marked))
    hidden = read_hidden_cases(report.submission.lecture)
    if hidden.cases:
        parts.append(str(hidden))
    return f"Not graded here: {'; '.join(parts)}" if parts else ""


def describe_hand_marked_tasks(tasks: Mapping[str, float]) -> str:
    """Return a clause such as ``task 1 (2 points) is marked by hand``."""
    names = [f"{name} ({format_quantity(points, 'point')})" for name, points in tasks.items()]
    return f"{listed(names)} {'is' if len(names) == 1 else 'are'} marked by hand"


def format_notes(report: Report, width: int = WIDTH) -> Iterator[str]:
    """Yield the lines with the notes of a report, except a slip that a failure names."""
    slips = {verdict.slip for verdict in report.verdicts}
    for note in report.notes:
        if f"{capitalize_first(note)}." not in slips:
            yield from wrap_text(note, "Note: ", "  ", width)


def format_reasons(verdicts: Iterable[Verdict], width: int = WIDTH) -> Iterator[str]:
    """Yield a bulleted list of the verdicts' distinct reasons, each with its number of cases."""
    verdicts_by_reason: dict[str, list[Verdict]] = defaultdict(list)
    for verdict in verdicts:
        verdicts_by_reason[verdict.happened].append(verdict)
    for reason, alike in verdicts_by_reason.items():
        item = f"{reason} ({format_quantity(len(alike), 'case')})"
        yield from wrap_text(item, "  - ", "    ", width)
        if alike[0].outcome is Outcome.COULD_NOT_RUN:
            yield from _format_details(alike[0], width)


def format_unimplemented(report: Report, width: int = WIDTH) -> Iterator[str]:
    """Yield one line with all unfinished tasks, and then what is missing in the current ones."""
    unimplemented = [
        verdict for verdict in report.verdicts if verdict.outcome is Outcome.NOT_YET_IMPLEMENTED
    ]
    if not unimplemented:
        return
    tasks = list(dict.fromkeys(get_task(verdict) for verdict in unimplemented))
    noun = "task" if len(tasks) == 1 else "tasks"
    heading = f"Not implemented yet: {noun} {', '.join(tasks)} (see grade --show-all)"
    yield from fold_row(heading, width, "  ")

    current_tasks = _find_current_tasks(report, unimplemented)
    reasons = {verdict.happened for verdict in unimplemented if get_task(verdict) in current_tasks}
    current_verdicts = [verdict for verdict in unimplemented if verdict.happened in reasons]
    yield from format_reasons(current_verdicts, width)


def _find_current_tasks(report: Report, unimplemented: list[Verdict]) -> set[str]:
    """Return the tasks that are begun, and the next one if there is no failure to work on."""
    tasks = set()
    for verdict in report.verdicts:
        if verdict.outcome is not Outcome.NOT_YET_IMPLEMENTED:
            tasks.add(get_task(verdict))
    if not report.counts[Outcome.FAILED]:
        next_verdict = min(unimplemented, key=lambda verdict: verdict.case.bonus)  # required first
        tasks.add(get_task(next_verdict))
    return tasks


def format_locate_offer(submission: Submission, failed_cases: Iterable[Case]) -> str | None:
    """Return the line with the command that looks for the faulty line, if that can help."""
    if not current_course().allows_locate:
        return None
    if all(runs_only_provided_code(submission, case) for case in failed_cases):
        return None
    arguments = ["--lecture", str(submission.lecture), *exercise_arguments(submission.folder)]
    for algorithm, class_name in submission.names:
        value = algorithm if class_name == algorithm else f"{algorithm}={class_name}"
        arguments += ["--algorithm", value]
    if submission.rests_on:
        arguments += ["--template", submission.rests_on]
    if submission.seeds:
        arguments += ["--seeds", str(submission.seeds)]
    return f"Find the line: {command('grade', *arguments, '--locate')}"
