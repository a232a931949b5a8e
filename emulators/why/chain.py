"""The chain from some subjects back to the program: its lines and steps, and a sentence for it."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from emulators.base.errors import legible, shown_path
from emulators.check import subjects
from emulators.check.subjects import Subject
from emulators.why.answer import Why, WhyLine
from emulators.why.dependences import Graph, Link
from emulators.why.executions import OUTSIDE, Execution
from emulators.why.leads import Lead, Leads
from emulators.why.line_text import message_text, values_of
from emulators.why.slicing import Reached, chosen, nearest
from emulators.why.snapshots import ABSENT, text_of
from emulators.why.statements import Function, Statement
from emulators.why.step_text import (
    Steps,
    event_text,
    fate_of,
    has_had_effect,
    notes_on,
    where_it_waits,
)
from emulators.why.tracer import Happening, Tracer
from emulators.why.watched_values import Change

_MOST_FOLLOWED = 8
"""Subjects whose chains are followed."""
_LONGEST_LINE = 160


def chain(
    tracer: Tracer,
    about: Sequence[Subject],
    is_given: Callable[[str, int], bool],
    step: int | None = None,
) -> Why:
    """Return why some subjects are as they are at the `moment` of a traced run, or at a step."""
    first = next((subject.path[1:] for subject in about if subject.kind == subjects.VALUE), ())
    graph = Graph(tracer, [key for key in first if isinstance(key, int)])
    finder = Leads(graph, about, tracer.moment, step)
    leads = [
        finder.of(subject) if rank < _MOST_FOLLOWED else Lead(subject)
        for rank, subject in enumerate(about)
    ]
    reached = nearest(graph, starts_of(leads))
    shown = chosen(reached, is_given)
    marked = {lead.decisive.statement for lead in leads if lead.decisive}
    executions = [execution for lines in shown.values() for execution in lines.values()]
    decisive = leads[0].decisive if leads else None
    is_in_run = decisive is not None and decisive.cause.kind != OUTSIDE
    by_statement = {entry.execution.statement: entry for entry in reached}
    executions.sort(key=lambda execution: by_statement[execution.statement].distance)
    return Why(
        sentence=legible(_sentence(graph, leads[0])) if leads else "",
        steps=Steps(graph, tracer.moment).of(leads[:_MOST_FOLLOWED], executions),
        lines=tuple(
            line
            for function, lines in shown.items()
            for line in _lines(function, lines, reached, marked)
        ),
        notes=tuple(map(legible, notes_on(graph, leads))),
        step=_step_of(tracer, leads[0]) if leads else None,
        message=_message_behind(leads[0], decisive if is_in_run else None) if leads else 0,
    )


def starts_of(leads: Sequence[Lead]) -> Iterator[Reached]:
    """Return where the search begins; each further subject is a little farther away."""
    for place, lead in enumerate(lead for lead in leads if lead.starts):
        for execution, link, rank in lead.starts:
            yield Reached(
                place * Link.SUBJECT.further + link.length + rank * link.further, execution
            )


def _lines(
    function: Function,
    lines: dict[int, Execution],
    reached: Sequence[Reached],
    marked: set[Statement],
) -> Iterator[WhyLine]:
    """Return the lines of a function; the values of a statement stand at its last line."""
    file, own = (
        shown_path(function.file),
        [
            entry.execution
            for entry in reached
            if entry.execution.statement.function.shown is function
        ],
    )
    last = {execution: line for line, execution in sorted(lines.items())}
    for line, execution in sorted(lines.items()):
        filters = (
            other
            for other in own
            if other.outer
            and other.statement.lines[-1] == line
            and other.outer.statement is execution.statement
        )
        told = next(filters, execution if last[execution] == line else None)
        code = function.source[line - 1].rstrip().expandtabs(4)
        is_marked = any(
            other.statement in marked for other in filter(None, (told, execution))
        ) and (told is not None)
        yield WhyLine(
            file,
            line,
            function.name,
            legible(code if len(code) <= _LONGEST_LINE else f"{code[: _LONGEST_LINE - 1]}…"),
            legible(values_of(told)) if told else "",
            is_marked,
            execution.cause.device,
            execution.step,
        )


def _step_of(tracer: Tracer, lead: Lead) -> int | None:
    if lead.changes:
        return min(lead.changes[-1].step, tracer.steps + 1)
    if lead.handled:
        return lead.handled[0].first_step
    if lead.happening is not None:
        return lead.happening.step
    decisive = lead.decisive
    return (
        None
        if decisive is None or decisive.cause.kind == OUTSIDE
        else min(decisive.step, tracer.steps + 1)
    )


def _message_behind(lead: Lead, decisive: Execution | None) -> int:
    behind: list[Change | Happening | Execution] = [
        *lead.changes[-1:],
        *(fact for fact in (lead.happening, decisive) if fact),
    ]
    cause = next(filter(None, [*lead.handled, *(fact.cause for fact in behind)]), None)
    return int(cause.event[3][1]) if cause and cause.event else 0


def _sentence(graph: Graph, lead: Lead) -> str:
    """Return the answer to the question about a subject in one sentence."""
    subject, decisive, happening = lead.subject, lead.decisive, lead.happening
    line = f"line {decisive.statement.lines[0]}" if decisive else "given code"
    if (
        subject.kind == subjects.VALUE
        and lead.call is None
        and not str(subject.path[0]).endswith("()")
    ):
        return _of_value(graph, lead)
    if subject.kind == subjects.DEVICE:
        return where_it_waits(graph, lead)
    if subject.kind == subjects.IGNORED and happening is not None:
        envelope = happening.event[3]
        what = f"{message_text(envelope)} from device {envelope[2]}"
        if not lead.handled:
            return f"{what} {fate_of(graph, envelope[1])}."
        if has_had_effect(graph, lead.handled[0]):
            return f"Device {envelope[3]} acted on {what}."
        because = f": {line} turned it away" if decisive else ""
        return f"The program of device {envelope[3]} changed and sent nothing for {what}{because}."
    if happening is not None:
        where = line if happening.execution else "given code"
        return f"Device {happening.event[2]} {event_text(happening)} in {where}."
    if decisive is None:
        return "No line of the program has made it so."
    return f"{line.capitalize()}: {values_of(decisive) or 'the last that ran for it'}."


def _of_value(graph: Graph, lead: Lead) -> str:
    name = f"{graph.tracer.values[lead.subject].name} of device {lead.subject.device}"
    if not lead.changes:
        return f"Nothing has set {name}."
    change = lead.changes[-1]
    old, new = text_of(change.old), text_of(change.new)
    if change.is_restart:
        return f"{name} was lost in a restart: it was {old}, and is {new}."
    if change.cause is None and change.execution is None:
        return f"{name} has been {new} from the start."
    who = f"Line {change.execution.statement.lines[0]}" if change.execution else "Given code"
    if change.old is ABSENT:
        return f"{who} set {name} to {new}."
    if change.new is ABSENT:
        return f"{who} removed {name}, which was {old}."
    return f"{who} replaced {old} with {new} in {name}." if old != new else f"{who} changed {name}."
