"""The chain from some subjects back to the program: its steps, and its lines with their values."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from emulators.base.phrases import replace_unprintable
from emulators.events.envelopes import SERIAL
from emulators.explanation.answer import Why
from emulators.explanation.answer_sentence import compose_answer_sentence
from emulators.explanation.dependence_kinds import DependenceKind
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import may_have_effect
from emulators.explanation.faults import draft_fault_steps
from emulators.explanation.history_search import IsProvided
from emulators.explanation.omissions.lost_state import find_loss_in_restart
from emulators.explanation.omissions.search import Omissions, find_omissions
from emulators.explanation.reporting import attach_device_names
from emulators.explanation.selection import (
    MAX_SCORE_BESIDE_KNOWN_LINE,
    USUAL_MAX_SCORE,
    select_executions,
)
from emulators.explanation.slicing import (
    BESIDE,
    Reached,
    Role,
    length_along_values,
    length_within_step,
    nearest,
    role_of,
)
from emulators.explanation.slicing_criteria import Lead, Leads
from emulators.explanation.status_text import notes_on
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_effects import effects_by_cause
from emulators.explanation.timeline import TimelineBuilder
from emulators.explanation.tracing.executions import OUTSIDE, Cause, Execution
from emulators.explanation.tracing.history import TraceHistory
from emulators.properties import subjects
from emulators.properties.subjects import Subject

MAX_ROWS = 16
"""The rows of an explanation in a terminal, apart from what the program has printed."""
_MAX_STEPS = 6
_MAX_STEPS_WITHOUT_LINES = 2
_MIN_SELECTED = 3
"""So many statements stay even if the explanation then has too many rows."""
_MOST_FOLLOWED = 8
"""Subjects whose chains are followed."""

# What is added to the distance at which a slice starts.
_UNNAMED = 1.7
"""For an event that a violation only lists, beside the subjects that it names."""
_OF_VALUE = -0.6
_BESIDE_KNOWN_LINE = 1.5
"""For all other lines, once the line is known at which things went wrong."""
_OF_BYSTANDER = 3.5
"""In that case, for the lines that merely stand nearby."""
_OF_OTHER_DEVICE = 2.0
"""For the lines of the other devices, if an omission of one device explains the failure."""


@dataclass
class _Parts:
    """What was chosen for an explanation."""

    leads: Sequence[Lead]
    selected: list[Execution]
    """The executions to show, the most important first."""
    omissions: Sequence[StepDraft]
    marked: Collection[Execution]
    clock: int
    """Faults after so many executions have no part in it."""
    sentence: str = ""
    notes: Sequence[str] = ()


def build_chain(
    history: TraceHistory,
    about: Sequence[Subject],
    is_given: IsProvided,
    named: Collection[Subject],
) -> Why:
    """Return how some subjects have come about, up to the `moment` of a traced run.

    A property has `named` some of them.
    """
    graph = _graph(history, about, is_given)
    finder = Leads(graph, about, history.goal_clock)
    followed = [finder.of(subject) for subject in about[:_MOST_FOLLOWED]]
    leads = followed + [Lead(subject) for subject in about[_MOST_FOLLOWED:]]
    central = [lead for lead in leads if lead.subject in named] or leads
    central += [
        lead for lead in leads if lead.subject.kind == subjects.DEVICE and lead not in central
    ]

    starts = list(_starts_of(leads, named))
    omissions = find_omissions(graph, leads, central, starts)

    raising = _raising_executions(leads)
    required = raising + omissions.evidence
    reached = omissions.reached
    max_score = USUAL_MAX_SCORE
    if omissions.certain or raising or _is_misaddressed(leads):
        # The line at which things went wrong is known, so the rest of the run matters less.
        reached = _slice_from_known_line(graph, starts, omissions)
        max_score = MAX_SCORE_BESIDE_KNOWN_LINE
    if omissions.certain is None:
        required += _decisive_executions(graph, leads)[:1]

    parts = _Parts(
        leads=followed,
        selected=select_executions(graph, reached, required, _central_causes(central), max_score),
        omissions=omissions.steps,
        marked=raising,
        clock=history.goal_clock,
        notes=list(notes_on(graph, leads, omissions.tells_of_mail)),
    )
    return _fit(graph, parts)


def answer_question(history: TraceHistory, subject: Subject, step: int | None) -> Why:
    """Return the step that has made a subject as it is at a step, or at the end, with its lines."""
    graph = _graph(history, [subject], lambda statement: False)
    lead = Leads(graph, [subject], history.goal_clock, step).of(subject)
    first = _answering_executions(graph, lead)
    causes = {execution.cause for execution in first}
    reached = [
        entry
        for entry in nearest(
            graph, [Reached(0, execution) for execution in first], length_within_step
        )
        if entry.execution.cause in causes and not entry.execution.statement.is_dispatch
    ]
    clock = first[0].number + 1 if first and subject.kind != subjects.DEVICE else history.goal_clock
    restart = find_loss_in_restart(graph, [lead], ())
    parts = _Parts(
        leads=[lead],
        selected=select_executions(graph, reached, first),
        omissions=[restart] if restart else [],
        marked=[lead.decisive] if lead.decisive else [],
        clock=max([clock, *(change.clock for change in lead.changes)]),
        sentence=compose_answer_sentence(graph, lead),
    )
    return _fit(graph, parts)


def _answering_executions(graph: DependenceGraph, lead: Lead) -> list[Execution]:
    """Return the executions that answer a question by themselves."""
    executions = [edge.execution for edge in lead.starts if edge.link is DependenceKind.WAITS]
    if lead.decisive is not None:
        executions.append(lead.decisive)
    if not executions:
        executions = [
            edge.execution for edge in lead.starts[:1] if edge.link is not DependenceKind.LATELY
        ]

    is_about_receipt = lead.subject.kind == subjects.IGNORED and bool(lead.handled)
    if is_about_receipt and graph.has_had_effect(lead.handled[0]):
        lead.refusal = None
        return list(filter(may_have_effect, graph.get_executions(lead.handled[0]))) or executions
    return executions


def _graph(
    history: TraceHistory, about: Sequence[Subject], is_given: IsProvided
) -> DependenceGraph:
    keys = next((subject.path[1:] for subject in about if subject.kind == subjects.VALUE), ())
    return DependenceGraph(history, [key for key in keys if isinstance(key, int)], is_given)


def _starts_of(leads: Sequence[Lead], named: Collection[Subject] = ()) -> Iterator[Reached]:
    """Return where the search begins; each further subject is a little farther away."""
    for place, lead in enumerate(lead for lead in leads if lead.starts):
        offset = DependenceKind.SUBJECT.length(place)
        if named and lead.subject not in named:
            offset += _UNNAMED
        if lead.subject.kind == subjects.VALUE:
            offset += _OF_VALUE
        for execution, link, rank in lead.starts:
            yield Reached(offset + link.length(rank), execution, link)


def _slice_from_known_line(
    graph: DependenceGraph, starts: Sequence[Reached], omissions: Omissions
) -> list[Reached]:
    """Return a slice that follows the values of the known line, and neglects other devices."""
    certain = omissions.certain
    moved = list(omissions.starts)
    for start in starts:
        if start.link in BESIDE:
            moved.append(_farther(start, _OF_BYSTANDER))
        elif certain is not None or start.link is not DependenceKind.DECIDES:
            moved.append(_farther(start, _BESIDE_KNOWN_LINE))
        else:
            moved.append(start)
    reached = nearest(graph, moved, length_along_values)
    if certain is None:
        return reached
    involved = (certain.device, None)  # constants belong to no device
    return [
        entry if entry.execution.cause.device in involved else _farther(entry, _OF_OTHER_DEVICE)
        for entry in reached
    ]


def _farther(entry: Reached, distance: float) -> Reached:
    return entry._replace(distance=entry.distance + distance)


def _decisive_executions(graph: DependenceGraph, leads: Sequence[Lead]) -> list[Execution]:
    """Return the student's executions that have made the subjects as they are."""
    return [
        execution
        for execution in filter(None, (lead.decisive for lead in leads))
        if not graph.is_provided(execution.statement)
        and role_of(graph, execution) is not Role.OUTPUT
    ]


def _central_causes(leads: Sequence[Lead]) -> list[Cause]:
    """Return the receipts of the messages that should have had another effect."""
    ignored = (lead for lead in leads if lead.subject.kind == subjects.IGNORED)
    return [cause for lead in ignored for cause in lead.handled]


def _raising_executions(leads: Sequence[Lead]) -> list[Execution]:
    """Return the execution that has raised an exception, if the violation is one."""
    for lead in leads:
        if lead.happening and lead.happening.kind == "fail" and lead.decisive:
            return [lead.decisive]
    return []


def _is_misaddressed(leads: Sequence[Lead]) -> bool:
    return any(lead.happening and lead.happening.kind == "undeliverable" for lead in leads)


def _fit(graph: DependenceGraph, parts: _Parts) -> Why:
    """Return the explanation, without its least important parts if it would be too long."""
    history = graph.history
    effects = effects_by_cause(graph, parts.leads, parts.omissions)
    timeline = TimelineBuilder(history, effects, parts.marked)
    selected = list(parts.selected)
    with_lines = {execution.cause for execution in selected}
    # A step without lines is worth its room if it has an effect, or if it is the subject itself.
    of_subject = parts.leads[0].handled if parts.leads else []
    context = [
        cause
        for cause, own_effects in effects.items()
        if cause not in with_lines and (own_effects or cause in of_subject)
    ][:_MAX_STEPS_WITHOUT_LINES]
    while True:
        drafts = timeline.draft_steps(selected, context, parts.omissions)
        faults = draft_fault_steps(history, parts.leads, drafts, selected, parts.clock)
        steps, lines = timeline.build(selected, context, [*parts.omissions, *faults])
        why = Why(
            sentence=replace_unprintable(parts.sentence),
            steps=steps,
            lines=lines,
            notes=tuple(map(replace_unprintable, parts.notes)),
            step=_step_of(history, parts.leads[0]) if parts.leads else None,
            message=_message_behind(parts.leads[0]) if parts.leads else 0,
        )
        why = attach_device_names(why, history.names, lines)
        rows = len(why.text()) - sum(len(step.printed) for step in steps)
        if rows <= MAX_ROWS and len(steps) <= _MAX_STEPS:
            return why
        if len(context) > 1 or (context and len(selected) <= _MIN_SELECTED):
            context.pop()
        elif len(selected) > _MIN_SELECTED:
            selected.pop()
        else:
            return why


def _step_of(history: TraceHistory, lead: Lead) -> int | None:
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
    return cause.envelope[SERIAL] if cause and cause.envelope else 0
