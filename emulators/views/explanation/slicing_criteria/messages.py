"""The slicing criteria for a message that was sent or ignored, and for any other event."""

from __future__ import annotations

from collections.abc import Hashable, Sequence

from emulators.engine.events.envelopes import SERIAL
from emulators.engine.events.model import MESSAGE_KINDS
from emulators.execution.properties.subjects import Subject
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.slicing_criteria.handling import (
    find_blocking_conditions,
    list_handler_executions,
)
from emulators.views.explanation.slicing_criteria.values import collect_write_effects
from emulators.views.explanation.tracing.executions import Cause, Execution
from emulators.views.explanation.tracing.history import TracedEvent, TraceHistory


def find_message_criterion(graph: DependenceGraph, subject: Subject) -> SlicingCriterion:
    """Return the criterion for a message that should not have been sent, or not as it was."""
    send = _find_send(graph.history, subject.path[0])
    criterion = SlicingCriterion(subject, traced_event=send)
    _add_origin(graph, criterion, send)
    return criterion


def _find_send(history: TraceHistory, serial: Hashable) -> TracedEvent | None:
    return history.sends.get(history.find_original(serial))


def _add_origin(
    graph: DependenceGraph, criterion: SlicingCriterion, event: TracedEvent | None
) -> None:
    """Start at the line that caused an event, and at the student's line that led to it."""
    student_execution = graph.find_responsible_execution(event)
    if event is not None and student_execution is not None:
        criterion.origin = event.execution
        criterion.suspects.append(student_execution)


def find_ignored_message_criterion(
    graph: DependenceGraph, subject: Subject, all_subjects: Sequence[Subject]
) -> SlicingCriterion:
    """Return the criterion for a message that should have had an effect, or a different one.

    If `all_subjects` include values of the receiver, the message should have changed those.
    """
    history = graph.history
    serial = subject.path[0]
    send = _find_send(history, serial)
    receipt = history.find_receipt(serial)
    criterion = SlicingCriterion(subject, traced_event=send, cause=receipt)
    if receipt is None:  # its send is then the only line that can explain anything
        criterion.origin = graph.find_responsible_execution(send)
        return criterion
    conditions = _find_rejecting_conditions(graph, receipt, all_subjects)
    if conditions:
        criterion.blocking_condition = conditions[0]
    criterion.suspects = conditions + list_handler_executions(graph, receipt)
    if not criterion.suspects and (sender := graph.find_responsible_execution(send)):
        criterion.suspects.append(sender)
    return criterion


def _find_rejecting_conditions(
    graph: DependenceGraph, receipt: Cause, all_subjects: Sequence[Subject]
) -> list[Execution]:
    """Return the conditions that kept a received message from having an effect.

    Conditions that skipped a write to one of the receiver's values in `all_subjects` are preferred.
    If there are none, any condition that skipped a lasting effect counts.
    """
    watched_values = graph.history.values
    effects: set[str] = set()
    for subject in all_subjects:
        if subject in watched_values and subject.device == receipt.device:
            effects |= collect_write_effects(watched_values[subject])
    if conditions := find_blocking_conditions(graph, receipt, effects):
        return conditions
    return find_blocking_conditions(graph, receipt)


def find_event_criterion(graph: DependenceGraph, subject: Subject) -> SlicingCriterion:
    """Return the criterion for an event that should not have happened."""
    history = graph.history
    event = history.find_event(subject)
    criterion = SlicingCriterion(subject, traced_event=event)
    if event is None:
        return criterion

    last_executions = graph.find_last_executions(event.device, event.clock)
    if event.kind == "fail":
        criterion.origin = _find_raiser(graph, event)
        criterion.suspects = [] if criterion.origin else last_executions[:1]
    elif event.kind in ("end", "crash"):
        criterion.origin = last_executions[0] if last_executions else None
    elif event.kind in MESSAGE_KINDS:
        send = _find_send(history, event.envelope[SERIAL])
        _add_origin(graph, criterion, send)
    else:
        _add_origin(graph, criterion, event)
    return criterion


def _find_raiser(graph: DependenceGraph, event: TracedEvent) -> Execution | None:
    """Return the execution that raised the exception of a "fail" event, if it was traced."""
    _, _, _, failure = event.event
    if failure.place is None:
        return None
    # The exception may also come from code that ran outside any device, as for a check.
    candidates = graph.find_last_executions(None, len(graph.history.executions))
    if event.device is not None:
        candidates = graph.find_last_executions(event.device, event.clock) + candidates
    for execution in candidates:
        if failure.place.line in execution.statement.lines:
            return execution
    return None
