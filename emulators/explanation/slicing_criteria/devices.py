"""The slicing criterion for a device that is stuck, or that has ended when it should not have."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from emulators.events.envelopes import CLASS, SERIAL
from emulators.explanation.dependence_kinds import DependenceKind, Edge, rank_edges
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import is_idle, is_in_constructor
from emulators.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.explanation.slicing_criteria.searches import (
    find_blocking_conditions,
    find_handler_edges,
    find_recent_action_edges,
    follow_sent_messages,
    rank_blocking_conditions,
)
from emulators.explanation.tracing.executions import Execution
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.mailboxes import find_events
from emulators.properties import subjects
from emulators.properties.subjects import Subject

_MAX_CONDITIONS_PER_RECEIPT = 2


def find_device_criterion(
    graph: DependenceGraph, subject: Subject, all_subjects: Sequence[Subject]
) -> SlicingCriterion:
    """Return the criterion for a device: where it stopped, and what it last received and sent."""
    history = graph.history
    device = subject.device
    assert device is not None
    criterion = SlicingCriterion(subject)
    if device in history.waiting:
        criterion.edges += _find_wait_edges(graph, device)
    elif final_action := _find_final_action(graph, device, all_subjects):
        criterion.edges.append(Edge(final_action, DependenceKind.DECIDES))

    receipt = _find_last_event(history, device, "receive")
    if receipt is not None and receipt.cause is not None:
        criterion.cause = receipt.cause
        conditions = find_blocking_conditions(graph, receipt.cause)
        if conditions:
            criterion.blocking_condition = conditions[0]
        criterion.edges += rank_blocking_conditions(conditions)
        criterion.edges += find_handler_edges(graph, receipt.cause)

    send = _find_last_event(history, device, "send")
    if send is not None and send.cause is not None:
        if send.execution is not None:
            criterion.edges.append(Edge(send.execution, DependenceKind.FOLLOWS))
        criterion.edges += follow_sent_messages(graph, send.cause)

    criterion.edges += find_recent_action_edges(graph, device, history.goal_clock)
    criterion.edges += _find_last_send_edges(graph)
    return criterion


def _find_wait_edges(graph: DependenceGraph, device: int) -> Iterator[Edge]:
    """Yield edges to the line at which a device waits, and to the conditions that led there."""
    wait = graph.history.waiting[device]
    if wait is None:  # it waits in code that is not traced
        return
    yield Edge(wait, DependenceKind.WAITS)
    conditions = [
        other
        for other in graph.find_last_executions(device, graph.history.goal_clock)
        if other.cause is wait.cause and other.outcome is not None and not is_idle(other)
    ]
    yield from rank_edges(conditions, DependenceKind.TURNS_AWAY)


def _find_final_action(
    graph: DependenceGraph, device: int, all_subjects: Sequence[Subject]
) -> Execution | None:
    """Return the execution that stands for a device that has ended. Usually that is its last one.

    If a violation names only devices and all of them have ended, it is about their final state.
    Then the last write is preferred.
    """
    history = graph.history
    last_executions = graph.find_last_executions(device, history.goal_clock)
    candidates = [execution for execution in last_executions if not is_in_constructor(execution)]
    names_only_devices = all(subject.kind == subjects.DEVICE for subject in all_subjects)
    if names_only_devices and not history.waiting:
        for execution in candidates:
            if execution.writes:
                return execution
    return candidates[0] if candidates else None


def _find_last_event(history: TraceHistory, device: int, kind: str) -> TracedEvent | None:
    """Return the last event of a kind at a device, up to the history's `goal_clock`."""
    for event in reversed(find_events(history, device, kind)):
        if event.clock <= history.goal_clock:
            return event
    return None


def _find_last_send_edges(graph: DependenceGraph) -> Iterator[Edge]:
    """Yield edges to the last send of each message class, and to what blocked its receiver.

    When a run is stuck, some kind of message has often ceased to be sent. So the class that has not
    been sent for the longest time comes first.
    """
    history = graph.history
    last_by_class = {
        send.envelope[CLASS]: send
        for send in history.sends.values()
        if send.clock <= history.goal_clock
    }
    last_sends = sorted(last_by_class.values(), key=lambda send: send.number)
    for rank, send in enumerate(last_sends):
        if sender := graph.find_responsible_execution(send):
            yield Edge(sender, DependenceKind.LAST_TIME, rank)
        if receipt := history.find_receipt(send.envelope[SERIAL]):
            for condition in find_blocking_conditions(graph, receipt)[:_MAX_CONDITIONS_PER_RECEIPT]:
                yield Edge(condition, DependenceKind.LAST_TIME, rank)
