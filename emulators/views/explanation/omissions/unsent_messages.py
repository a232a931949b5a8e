"""Finds a message that never went where it was needed: it was not sent, or sent to its sender."""

from __future__ import annotations

from collections.abc import Sequence

from emulators.engine.events.envelopes import CLASS, SENDER
from emulators.execution.properties import subjects
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.slicing_criteria.calls import find_callers
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.step_text import describe_sends, draft_action_step
from emulators.views.explanation.tracing.executions import CallRecord, Execution
from emulators.views.explanation.tracing.history import TraceHistory
from emulators.views.explanation.tracing.mailboxes import find_unread_sends


def find_unsent_message(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion]
) -> StepDraft | None:
    """Return the step in which a device creates a message but never sends it, or None.

    Only a class that the violation reports as missing counts, and only if no device ever sent it.
    """
    history = graph.history
    if history.gaps:  # it may have been sent in a part of the run that was not traced
        return None
    unsent_classes = collect_message_classes(history) - _collect_sent_classes(history)
    for criterion in criteria:
        subject = criterion.subject
        if subject.kind != subjects.MISSING or subject.path[0] not in unsent_classes:
            continue
        class_name = str(subject.path[0])
        creator = _find_creator(graph, criterion, class_name)
        if creator is not None:
            action = f"creates a {class_name}, but never sends it"
            return draft_action_step(history, creator, action)
    return None


def _find_creator(
    graph: DependenceGraph, criterion: SlicingCriterion, class_name: str
) -> Execution | None:
    """Return the execution in which a device constructed `class_name` to no effect, or None."""
    for execution in find_callers(graph, criterion.subject):
        if graph.is_provided(execution.statement):  # provided code may keep a message on purpose
            continue
        is_in_device = execution.cause.device is not None
        if is_in_device and _constructs(execution, class_name):
            return execution
    return None


def _constructs(execution: Execution, class_name: str) -> bool:
    calls = [child for child in execution.children or () if isinstance(child, CallRecord)]
    return any(
        call.function.class_name == class_name and call.function.name == "__init__"
        for call in calls
    )


def collect_message_classes(history: TraceHistory) -> set[str]:
    """Return the names of the message classes that a program has defined or sent."""
    names = _collect_sent_classes(history)
    for functions in history.functions.values():
        # The body of a class counts as a function, and only it has bases.
        class_bodies = [function for function in functions if "MessageStub" in function.bases]
        names.update(body.class_name or body.name for body in class_bodies)
    return names


def _collect_sent_classes(history: TraceHistory) -> set[str]:
    return {send.envelope[CLASS].__name__ for send in history.sends.values()}


def find_message_to_itself(graph: DependenceGraph, device: int | None) -> StepDraft | None:
    """Return the step in which a device sent a message to itself by mistake, or None.

    A mistake is assumed if the device has left messages unread, and all of them are its own.
    """
    history = graph.history
    unread_sends = find_unread_sends(history, device)
    if not unread_sends or any(send.envelope[SENDER] != device for send in unread_sends):
        return None
    send = unread_sends[0]
    if send.execution is None or graph.is_provided(send.execution.statement):
        return None
    # If the same line also sent other messages, it is a harmless loop over all devices.
    statement = send.execution.statement
    for other in history.sends.values():
        is_same_line = other.execution is not None and other.execution.statement is statement
        if is_same_line and other.device == device and other not in unread_sends:
            return None
    return draft_action_step(history, send.execution, describe_sends(history, [send]))
