"""Builds an explanation from a traced run: the chain from its subjects back to the program.

`build_chain` explains a violation, and `answer_question` a single subject. Both find the slicing
criteria, compute a slice, select the steps to expand, and put them on a timeline.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from msgspec.structs import replace

from emulators.engine.events.envelopes import SERIAL
from emulators.execution.properties import subjects
from emulators.execution.properties.subjects import Subject
from emulators.support.base.phrases import replace_unprintable
from emulators.views.explanation.answer import Why
from emulators.views.explanation.answer_sentence import compose_answer_sentence, compose_fact
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.execution_traits import is_in_constructor, may_have_effect
from emulators.views.explanation.history_search import IsProvided
from emulators.views.explanation.omissions.lost_state import find_loss_in_restart
from emulators.views.explanation.omissions.search import find_omissions
from emulators.views.explanation.report_helpers import attach_device_names
from emulators.views.explanation.selection import Selection
from emulators.views.explanation.slicing import (
    Slice,
    compute_slice,
    find_last_write,
    list_near_executions,
)
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.slicing_criteria.finder import find_criterion
from emulators.views.explanation.status_text import compose_notes
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.timeline import Timeline
from emulators.views.explanation.tracing.executions import OUTSIDE, Cause, Execution, Write
from emulators.views.explanation.tracing.history import TraceHistory
from emulators.views.explanation.tracing.statements import Statement

_MAX_SLICED_SUBJECTS = 8


def build_chain(
    history: TraceHistory,
    all_subjects: Sequence[Subject],
    is_provided: IsProvided,
    named_subjects: Collection[Subject],
) -> Why:
    """Explain how the subjects of a violation came about, up to the history's `goal_clock`.

    The `named_subjects` are those that the violated property has named itself, and count for more.
    `is_provided` tells which statements came with the exercise, and so are not the student's.
    """
    graph = _build_graph(history, all_subjects, is_provided)
    sliced_criteria = [
        find_criterion(graph, subject, all_subjects)
        for subject in all_subjects[:_MAX_SLICED_SUBJECTS]
    ]
    empty_criteria = [SlicingCriterion(subject) for subject in all_subjects[_MAX_SLICED_SUBJECTS:]]
    criteria = sliced_criteria + empty_criteria
    central_criteria = _choose_central_criteria(criteria, named_subjects)

    last_write = _find_write_behind_answer(graph, criteria[0]) if criteria else None
    omissions = find_omissions(graph, criteria, central_criteria, last_write)
    raiser = _find_raising_execution(criteria)
    focus = _choose_focus(graph, criteria, omissions.steps, raiser)
    selection = Selection(graph, omissions.distances, focus, marked=raiser)
    selection.expand_focus()
    # A restart that has erased the state is among the omissions.
    selection.expand_causes(last_write.execution if last_write and not last_write.restart else None)
    timeline = Timeline(selection, sliced_criteria, omissions.steps)
    timeline.add_user_faults()
    if not timeline.add_whole_run():
        timeline.add_relevant_faults(history.goal_clock)
    notes = compose_notes(history, criteria, is_mail_covered=omissions.covers_mail)
    why = replace(timeline.build(), notes=tuple(replace_unprintable(note) for note in notes))
    return _add_cause_and_names(why, history, criteria[0]) if criteria else why


def _choose_central_criteria(
    criteria: Sequence[SlicingCriterion], named_subjects: Collection[Subject]
) -> list[SlicingCriterion]:
    """Return the criteria for the named subjects and for devices, or all if none is named."""
    named_criteria = [criterion for criterion in criteria if criterion.subject in named_subjects]
    if not named_criteria:
        return list(criteria)
    device_criteria = [
        criterion
        for criterion in criteria
        if criterion.subject.kind == subjects.DEVICE and criterion.subject not in named_subjects
    ]
    return named_criteria + device_criteria


def _find_write_behind_answer(graph: DependenceGraph, criterion: SlicingCriterion) -> Write | None:
    """If a subject is a wrong response, or a wrong field of a message, find what wrote it."""
    subject = criterion.subject
    event = criterion.traced_event
    if event is None:
        return None
    names_field = subject.kind == subjects.MESSAGE and len(subject.path) > 1
    return find_last_write(graph, event) if names_field or event.kind == "respond" else None


def _find_raising_execution(criteria: Sequence[SlicingCriterion]) -> Execution | None:
    """Return the execution that raised an exception, if the violation is about one."""
    for criterion in criteria:
        event = criterion.traced_event
        if event is not None and event.kind == "fail" and criterion.decisive_execution:
            return criterion.decisive_execution
    return None


def _choose_focus(
    graph: DependenceGraph,
    criteria: Sequence[SlicingCriterion],
    omissions: Sequence[StepDraft],
    raiser: Execution | None,
) -> list[Execution]:
    """Return the executions that have to be shown, the most important first."""
    focus = [] if raiser is None else [raiser]
    for draft in omissions:
        if draft.cause is not None:
            focus += draft.evidence

    leads: dict[Statement, Execution] = {}
    for criterion in criteria:
        lead = _find_lead(graph, criterion)
        # Besides the first subject, a second counts if it is known which line has made it, or
        # has kept it from happening.
        is_known = lead is criterion.origin or criterion.subject.kind == subjects.MISSING
        if lead is not None and (not leads or is_known):
            leads.setdefault(lead.statement, lead)
    focus += list(leads.values())[:2]

    if raiser is not None:  # The last write to what it reads counts even if its line is shown.
        writers = [write.execution for _, write in raiser.reads if write is not None]
        updates = [writer for writer in writers if not is_in_constructor(writer)]
        if updates and not graph.is_provided(updates[-1].statement):
            focus.append(updates[-1])
    return focus


def _find_lead(graph: DependenceGraph, criterion: SlicingCriterion) -> Execution | None:
    """Return the execution in the student's own code that says most about a subject."""
    candidates = [criterion.decisive_execution]
    if criterion.changes and criterion.origin:  # Provided code may only store the result.
        handling = reversed(graph.get_executions(criterion.origin.cause))
        candidates += [other for other in handling if other.writes and graph.has_seen_keys(other)]
    if criterion.subject.kind == subjects.IGNORED:
        candidates += criterion.suspects
    for candidate in candidates:
        if candidate is not None and not graph.is_provided(candidate.statement):
            return candidate
    return None


# Questions


def answer_question(history: TraceHistory, subject: Subject, step: int | None) -> Why:
    """Explain why a subject is as it is in `step`, or at the end of the run if that is None.

    The answer is a sentence, and the one step that caused it with its lines.
    """
    # Whoever asks wants to see the responsible line even if it came with the exercise.
    graph = _build_graph(history, [subject], is_provided=lambda statement: False)
    criterion = find_criterion(graph, subject, [subject], step)
    answers = _find_answering_executions(history, criterion)
    receipt = criterion.cause if subject.kind == subjects.IGNORED else None
    if receipt is not None and graph.has_had_effect(receipt):
        # The message was not ignored after all, so show what it did instead.
        criterion.blocking_condition = None
        if actions := [other for other in graph.get_executions(receipt) if may_have_effect(other)]:
            answers = actions

    distances = compute_slice(graph, answers)
    selection = Selection(graph, distances, answers, marked=criterion.decisive_execution)
    selection.expand_focus()
    restart = find_loss_in_restart(graph, [criterion], inputs=[])
    timeline = Timeline(selection, [criterion], [restart] if restart else [])
    timeline.add_relevant_faults(_find_answer_clock(history, criterion, answers))
    why = replace(
        timeline.build(),
        sentence=replace_unprintable(compose_answer_sentence(graph, criterion)),
        fact=replace_unprintable(compose_fact(history, criterion)),
        inputs=_find_inputs(criterion, distances),
    )
    return _add_cause_and_names(why, history, criterion)


def _find_answering_executions(
    history: TraceHistory, criterion: SlicingCriterion
) -> list[Execution]:
    """Return the executions that answer a question by themselves."""
    subject = criterion.subject
    executions = []
    if subject.kind == subjects.DEVICE and subject.device in history.waiting:
        executions.append(history.waiting[subject.device])
    executions.append(criterion.decisive_execution)
    return [execution for execution in executions if execution] or criterion.suspects[:1]


def _find_answer_clock(
    history: TraceHistory, criterion: SlicingCriterion, answers: Sequence[Execution]
) -> int:
    """Return the clock up to which faults can have a part in the answer to a question.

    That is just after the first answering execution, or the history's `goal_clock` if there is none
    or the subject is a device. It is never before the subject's last change.
    """
    if answers and criterion.subject.kind != subjects.DEVICE:
        clock = answers[0].number + 1
    else:
        clock = history.goal_clock
    change_clocks = [change.clock for change in criterion.changes]
    return max([clock, *change_clocks])


def _find_inputs(criterion: SlicingCriterion, distances: Slice) -> tuple[int, ...]:
    """Return the numbers of the messages that have gone into the step that decides a subject."""
    cause = _find_cause(criterion)
    if cause is None:
        return ()
    messages = [cause]
    for execution in list_near_executions(distances):
        if execution.cause is not cause:
            continue
        if all(message.taken_by is not execution for message in execution.messages):
            messages += execution.messages
        # A message that completes a quorum counts with those before it.
        for _, write in execution.reads:
            if write is None:
                continue
            is_earlier_addition = write.execution.statement is execution.statement
            if is_earlier_addition or write.execution.cause in messages or not cause.envelope:
                messages += _list_contributions(write)
    if criterion.blocking_condition is not None:  # A refusal rests on what was stored earlier.
        reads = criterion.blocking_condition.reads
        messages += [write.execution.cause for _, write in reads if write is not None]
    if not any(message.envelope for message in messages):
        messages = [message for message in reversed(cause.batch) if message.number < cause.number]
    serials = [message.envelope[SERIAL] for message in messages if message.envelope]
    return tuple(dict.fromkeys(serials))


def _list_contributions(last_write: Write) -> list[Cause]:
    """Return the causes for which one statement has added to a collection or a counter."""
    causes = []
    write: Write | None = last_write
    while write is not None and write.execution.statement is last_write.execution.statement:
        is_update = any(source is write.previous for _, source in write.execution.reads)
        if write.is_attribute and not is_update:
            break
        if write.has_changed:
            causes.append(write.execution.cause)
        write = write.previous
    return causes


# What violations and questions share


def _build_graph(
    history: TraceHistory, all_subjects: Sequence[Subject], is_provided: IsProvided
) -> DependenceGraph:
    """Build a graph that favors the keys of the first value, such as 5 in ``table[5]``.

    If that has none, it favors the keys of the first ignored message.
    """
    value_paths = [subject.path for subject in all_subjects if subject.kind == subjects.VALUE]
    message_paths = [subject.path for subject in all_subjects if subject.kind == subjects.IGNORED]
    keys: Collection[object] = ()
    if value_paths:  # A text in such a path may be the name of an attribute.
        keys = [key for key in value_paths[0][1:] if isinstance(key, int)]
    if message_paths and not keys:
        keys = message_paths[0][1:]
    return DependenceGraph(history, keys, is_provided)


def _add_cause_and_names(why: Why, history: TraceHistory, criterion: SlicingCriterion) -> Why:
    """Add the step and the message to which the stepping views go next, and the devices' names."""
    cause = _find_cause(criterion)
    message = cause.envelope[SERIAL] if cause and cause.envelope else 0
    why = replace(why, step=_find_causing_step(history, criterion), message=message)
    return attach_device_names(why, history.names)


def _find_causing_step(history: TraceHistory, criterion: SlicingCriterion) -> int | None:
    """Return the number of the step that is responsible for a criterion's subject, or None.

    That is the step of a value's last change, of a missed reaction, of an event, or else of the
    decisive line.
    """
    end_step = history.steps + 1  # the stepping views show the end of the run as a step
    if criterion.changes:
        return min(criterion.changes[-1].step, end_step)
    if criterion.cause is not None:
        return criterion.cause.first_step
    if criterion.traced_event is not None:
        return criterion.traced_event.step
    execution = criterion.decisive_execution
    if execution is None or execution.cause.kind == OUTSIDE:
        return None
    return min(execution.step, end_step)


def _find_cause(criterion: SlicingCriterion) -> Cause | None:
    """Return what a device was handling when it made a subject what it is."""
    if criterion.changes and criterion.changes[-1].cause is not None:
        return criterion.changes[-1].cause
    if criterion.cause is not None:
        return criterion.cause
    if criterion.traced_event is not None and criterion.traced_event.cause is not None:
        return criterion.traced_event.cause
    execution = criterion.decisive_execution
    return None if execution is None else execution.cause
