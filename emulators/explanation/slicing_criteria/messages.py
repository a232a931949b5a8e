"""The slicing criteria for a message that was sent or ignored, and for any other event."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from emulators.base.source_locations import SourceLocation
from emulators.events.envelopes import FIELDS, SERIAL
from emulators.events.model import MESSAGE_KINDS
from emulators.events.snapshots import snapshot
from emulators.explanation.dependence_kinds import DependenceKind, Edge, rank_edges
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.explanation.slicing_criteria.searches import (
    MAX_ALTERNATIVES,
    drop_repeated_statements,
    find_blocking_conditions,
    find_handler_edges,
    find_recent_action_edges,
    follow_sent_messages,
    rank_blocking_conditions,
)
from emulators.explanation.slicing_criteria.values import collect_write_effects
from emulators.explanation.tracing.executions import Cause, Execution, Write
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.properties.subjects import Subject

_MAX_LOOK_BACK = 20_000
"""How many executions before a send are searched for the origin of a field's value."""


def find_message_criterion(graph: DependenceGraph, subject: Subject) -> SlicingCriterion:
    """Return the criterion for a message that should not have been sent, or not as it was."""
    history = graph.history
    serial = history.find_original(subject.path[0])
    send = history.sends.get(serial)
    criterion = SlicingCriterion(subject, traced_event=send)
    criterion.edges += _find_origin_edges(graph, send)
    if receipt := history.receipts.get(serial):
        criterion.edges += find_handler_edges(graph, receipt, DependenceKind.RECEIVES)
    names_field = len(subject.path) > 1
    if send is not None and names_field:
        writers = _find_writers_of_field_value(history, send, field=str(subject.path[1]))
        criterion.edges += rank_edges(writers, DependenceKind.SAME_FIELD)
    return criterion


def _find_writers_of_field_value(
    history: TraceHistory, send: TracedEvent, field: str
) -> list[Execution]:
    """Return the last executions before a send that stored the value of a field of its message."""
    fields = send.envelope[FIELDS]
    value = snapshot(fields.get(field, fields.get(f"_{field}")))
    if value is None or type(value) is bool:  # too common to tell where it came from
        return []
    start = max(0, send.clock - _MAX_LOOK_BACK)
    writers = [
        execution
        for execution in reversed(history.executions[start : send.clock])
        if any(write.new == value and write.old != value for write in execution.writes)
    ]
    return drop_repeated_statements(writers)[:MAX_ALTERNATIVES]


def _find_origin_edges(graph: DependenceGraph, event: TracedEvent | None) -> Iterator[Edge]:
    """Yield edges to the line that caused an event, and to the student's lines that led to it."""
    student_execution = graph.find_responsible_execution(event)
    if event is None or student_execution is None:
        return
    if event.execution is not None:
        yield Edge(event.execution, DependenceKind.DECIDES)
    if student_execution is not event.execution:  # the event came from provided code
        yield Edge(student_execution, DependenceKind.BEHIND)
        yield from find_handler_edges(graph, student_execution.cause)
    if event.cause is None:
        return
    if sender := graph.find_responsible_execution(graph.find_send(event.cause)):
        yield Edge(sender, DependenceKind.ANSWERED)
    if event.execution is None:
        yield from find_recent_action_edges(graph, event.cause.device, event.clock)


def find_ignored_message_criterion(
    graph: DependenceGraph, subject: Subject, all_subjects: Sequence[Subject]
) -> SlicingCriterion:
    """Return the criterion for a message that should have had an effect, or a different one.

    If `all_subjects` include values of the receiver, the message should have changed those.
    """
    history = graph.history
    serial = subject.path[0]
    send = history.sends.get(history.find_original(serial))
    receipt = history.find_receipt(serial)
    criterion = SlicingCriterion(subject, traced_event=send, cause=receipt)
    if receipt is not None:
        conditions = _find_rejecting_conditions(graph, receipt, all_subjects)
        if conditions:
            criterion.blocking_condition = conditions[0]
        criterion.edges += rank_blocking_conditions(conditions)
        criterion.edges += find_handler_edges(graph, receipt)
        criterion.edges += follow_sent_messages(graph, receipt)
        deferred_handling = _find_deferred_handling(graph, receipt)
        criterion.edges += rank_edges(deferred_handling, DependenceKind.HANDLES)
    if sender := graph.find_responsible_execution(send):
        # If the message never arrived, its send is the only line that can explain anything.
        kind = DependenceKind.DECIDES if receipt is None else DependenceKind.SENT
        criterion.edges.append(Edge(sender, kind))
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


def _find_deferred_handling(graph: DependenceGraph, receipt: Cause) -> list[Execution]:
    """Return the lines that go on handling a message which its receiver has put aside.

    A handler may only store the message in a collection, such as a hold-back queue. The handling is
    assumed to continue where another step next changes that collection.
    """
    for execution in graph.get_executions(receipt):
        for write in execution.writes:
            if write.is_attribute:
                continue
            writer = _find_next_writer(graph.history, write)
            if writer is not None:
                return _list_executions_from(writer)
    return []


def _list_executions_from(first: Execution) -> list[Execution]:
    """Return an execution and the next few of its call, as far as they have the same cause."""
    successors = [other for other in first.call.executions if other.number >= first.number]
    return [other for other in successors[:MAX_ALTERNATIVES] if other.cause is first.cause]


def _find_next_writer(history: TraceHistory, write: Write) -> Execution | None:
    """Return the first execution after `write` that changes the same collection, or None.

    Executions of the same statement, or for the same cause, do not count.
    """
    first_writer = write.execution
    next_writer = None
    # Writes are linked backward in time, so the last match is the earliest one.
    later_write = history.collections.get(id(write.owner))
    while later_write is not None and later_write.execution.number > first_writer.number:
        writer = later_write.execution
        if (
            writer.cause is not first_writer.cause
            and writer.statement is not first_writer.statement
        ):
            next_writer = writer
        later_write = later_write.previous
    return next_writer


def find_event_criterion(graph: DependenceGraph, subject: Subject) -> SlicingCriterion:
    """Return the criterion for an event that should not have happened."""
    history = graph.history
    event = history.find_event(subject)
    criterion = SlicingCriterion(subject, traced_event=event)
    if event is None:
        return criterion

    if event.kind == "fail":
        _, _, _, failure = event.event
        criterion.edges += _find_exception_edges(graph, event, failure.place)
    elif event.kind in ("end", "crash"):
        if last_executions := graph.find_last_executions(event.device, event.clock):
            criterion.edges.append(Edge(last_executions[0], DependenceKind.DECIDES))
    elif event.kind in MESSAGE_KINDS:
        send = history.sends.get(history.find_original(event.envelope[SERIAL]))
        criterion.edges += _find_origin_edges(graph, send)
    else:
        criterion.edges += _find_origin_edges(graph, event)
    return criterion


def _find_exception_edges(
    graph: DependenceGraph, failure: TracedEvent, location: SourceLocation | None
) -> list[Edge]:
    """Point to the execution that raised an exception at `location`, or else to the last one."""
    last_executions = graph.find_last_executions(failure.device, failure.clock)
    if location is not None:
        # The exception may also come from code that ran outside any device, as for a check.
        candidates = graph.find_last_executions(None, len(graph.history.executions))
        if failure.device is not None:
            candidates = last_executions + candidates
        for execution in candidates:
            if location.line in execution.statement.lines:
                return [Edge(execution, DependenceKind.DECIDES)]
    return [Edge(last_executions[0], DependenceKind.HANDLES)] if last_executions else []
