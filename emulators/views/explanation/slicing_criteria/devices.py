"""The slicing criterion for a device that is stuck, or that has ended when it should not have."""

from __future__ import annotations

from collections.abc import Sequence

from emulators.execution.properties import subjects
from emulators.execution.properties.subjects import Subject
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.execution_traits import is_in_constructor
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.slicing_criteria.handling import (
    find_blocking_conditions,
    list_handler_executions,
)
from emulators.views.explanation.tracing.executions import Execution
from emulators.views.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.views.explanation.tracing.mailboxes import find_events


def find_device_criterion(
    graph: DependenceGraph, subject: Subject, all_subjects: Sequence[Subject]
) -> SlicingCriterion:
    """Return the criterion for a device: where it stopped, and what it last received and sent."""
    history = graph.history
    device = subject.device
    assert device is not None
    criterion = SlicingCriterion(subject)
    if device not in history.waiting:
        criterion.origin = _find_final_action(graph, device, all_subjects)
    elif wait := history.waiting[device]:
        criterion.suspects += list_handler_executions(graph, wait.cause)

    receipt = _find_last_event(history, device, "receive")
    if receipt is not None and receipt.cause is not None:
        criterion.cause = receipt.cause
        conditions = find_blocking_conditions(graph, receipt.cause)
        if conditions:
            criterion.blocking_condition = conditions[0]
        criterion.suspects += conditions + list_handler_executions(graph, receipt.cause)

    if sender := graph.find_responsible_execution(_find_last_event(history, device, "send")):
        criterion.suspects.append(sender)
    return criterion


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
