"""The chain from some subjects back to the program: its steps, and its lines with their values."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from msgspec import structs

from emulators.base.phrases import replace_unprintable
from emulators.explanation.answer import MOST_LINES, Why
from emulators.explanation.answer_sentence import sentence_on
from emulators.explanation.dependences import Graph, IsGiven, Link, may_have_effect
from emulators.explanation.executions import OUTSIDE
from emulators.explanation.history import History
from emulators.explanation.listing import listing_of, on_one_screen
from emulators.explanation.reporting import with_device_names
from emulators.explanation.slicing import FARTHEST, Reached, Shown, chosen, nearest
from emulators.explanation.slicing_criteria import Lead, Leads
from emulators.explanation.statements import Function
from emulators.explanation.step_text import Steps, notes_on
from emulators.properties import subjects
from emulators.properties.subjects import Subject

_MOST_FOLLOWED = 8
"""Subjects whose chains are followed."""
_OF_ONE_STEP = {
    **dict.fromkeys((Link.CONTROL, Link.FILTER, Link.RESULT), 0.5),
    **dict.fromkeys((Link.CALLER, Link.ARGUMENT), 1.5),
    Link.VARIABLE: 2.0,
}
"""The links that the answer to a question follows, with their lengths. For more, one asks again."""
_UNNAMED, _OF_VALUE = 1.7, 0.6
"""How much farther a mere event of a violation is than its subjects, and nearer a value."""


def chain(
    history: History, about: Sequence[Subject], is_given: IsGiven, named: Collection[Subject]
) -> Why:
    """Return how some subjects have come about, up to the `moment` of a traced run.

    A property has `named` some of them.
    """
    graph = _graph(history, about, is_given)
    finder = Leads(graph, about, history.moment)
    leads = [*map(finder.of, about[:_MOST_FOLLOWED]), *map(Lead, about[_MOST_FOLLOWED:])]
    reached = nearest(graph, starts_of(leads, named))
    decisive = (lead.decisive for lead in leads if lead.decisive)
    first = next((execution for execution in decisive if not is_given(execution.statement)), None)
    return _told(graph, leads, reached, chosen(graph, reached, first), history.moment)


def answer_to(history: History, subject: Subject, step: int | None) -> Why:
    """Return the step that has made a subject as it is at a step, or at the end, with its lines."""
    graph = _graph(history, [subject], lambda statement: False)
    lead = Leads(graph, [subject], history.moment, step).of(subject)
    waiting = [edge.execution for edge in lead.starts if edge.link is Link.WAITS]
    first = [*waiting, *filter(None, [lead.decisive])] or [
        edge.execution for edge in lead.starts[:1] if edge.link is not Link.LATELY
    ]
    if subject.kind == subjects.IGNORED and lead.handled and graph.has_had_effect(lead.handled[0]):
        lead.refusal = None
        first = [*filter(may_have_effect, graph.done_for(lead.handled[0]))][:MOST_LINES] or first
    starts = [Reached(0, execution) for execution in first]
    reached = nearest(graph, starts, _OF_ONE_STEP)
    causes = {execution.cause for execution in first}
    reached = [entry for entry in reached if entry.execution.cause in causes]
    shown = [
        line
        for line in chosen(graph, reached, first[0] if first else None)
        if (line.execution in first and line.has_run is not None) or _is_telling(line)
    ]
    clock = first[0].number + 1 if first and subject.kind != subjects.DEVICE else history.moment
    why = _told(
        graph, [lead], reached, shown, max([clock, *(change.clock for change in lead.changes)])
    )
    return structs.replace(why, sentence=replace_unprintable(sentence_on(graph, lead)), notes=())


def _is_telling(line: Shown) -> bool:
    """Return whether a line is more than the surroundings of those that answer a question."""
    is_near = line.has_run is True and line.distance < FARTHEST
    return is_near and not line.execution.statement.is_dispatch


def _graph(history: History, about: Sequence[Subject], is_given: IsGiven) -> Graph:
    keys = next((subject.path[1:] for subject in about if subject.kind == subjects.VALUE), ())
    return Graph(history, [key for key in keys if isinstance(key, int)], is_given)


def starts_of(leads: Sequence[Lead], named: Collection[Subject] = ()) -> Iterator[Reached]:
    """Return where the search begins; each further subject is a little farther away."""
    for place, lead in enumerate(lead for lead in leads if lead.starts):
        offset = Link.SUBJECT.length(place) + _UNNAMED * (lead.subject not in named)
        offset -= _OF_VALUE * (lead.subject.kind == subjects.VALUE)
        for execution, link, rank in lead.starts:
            yield Reached(offset + link.length(rank), execution)


def _told(
    graph: Graph, leads: list[Lead], reached: list[Reached], shown: list[Shown], clock: int
) -> Why:
    """Return the words for some leads and lines."""
    steps = Steps(graph, clock).of(
        leads[:_MOST_FOLLOWED], [line.execution for line in shown if line.distance < FARTHEST]
    )
    places = {cause: place for place, cause in enumerate(steps, start=1)}
    marked = {lead.decisive.statement for lead in leads[:2] if lead.decisive}
    if graph.history.is_stuck:  # the line of an endless loop
        marked |= {
            edge.execution.statement
            for lead in leads[:1]
            for edge in lead.starts
            if edge.link is Link.WAITS
        }
    filters = [entry.execution for entry in reached if entry.execution.outer]
    functions: dict[Function, list[Shown]] = {}
    for line in shown:
        functions.setdefault(line.execution.statement.function.shown, []).append(line)
    lines = {
        line: told
        for function, own in functions.items()
        for line, told in listing_of(function, own, filters, marked, places, graph.history.names)
    }
    why = Why(
        steps=tuple(steps.values()),
        notes=tuple(map(replace_unprintable, notes_on(graph, leads))),
        step=_step_of(graph.history, leads[0]) if leads else None,
        message=_message_behind(leads[0]) if leads else 0,
    )
    return on_one_screen(with_device_names(why, graph.history.names, lines.values()), lines)


def _step_of(history: History, lead: Lead) -> int | None:
    """Return the step that has made a subject as it is."""
    if lead.changes:
        return min(lead.changes[-1].step, history.steps + 1)
    if lead.handled:
        return lead.handled[0].first_step
    if lead.happening is not None:
        return lead.happening.step
    decisive = lead.decisive
    is_in_run = decisive is not None and decisive.cause.kind != OUTSIDE
    return min(decisive.step, history.steps + 1) if decisive and is_in_run else None


def _message_behind(lead: Lead) -> int:
    """Return the number of the message for which that step was made, or 0."""
    causes = [*(change.cause for change in lead.changes[-1:]), *lead.handled]
    causes += [fact.cause for fact in (lead.happening, lead.decisive) if fact]
    cause = next(filter(None, causes), None)
    return int(cause.event[3][1]) if cause and cause.event else 0
