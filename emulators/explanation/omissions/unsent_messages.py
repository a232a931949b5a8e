"""Messages that never went where they were needed: not sent at all, or sent to the sender."""

from __future__ import annotations

from collections.abc import Sequence

from emulators.base.device_names import device_name
from emulators.events.envelopes import CLASS, SENDER
from emulators.explanation.dependence_kinds import DependenceKind
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_text import describe_time, prepare_describer, shorten_message
from emulators.explanation.tracing.calls import TracedCall
from emulators.explanation.tracing.executions import Execution
from emulators.explanation.tracing.history import TraceHistory
from emulators.explanation.tracing.mailboxes import find_unread_sends
from emulators.explanation.tracing.positions import locate_event, locate_execution
from emulators.properties import subjects


def message_classes(history: TraceHistory) -> set[str]:
    """Return the names of the classes of messages that a program has defined or sent."""
    names = {send.envelope[CLASS].__name__ for send in history.sends.values()}
    for functions in history.functions.values():
        names.update(
            body.class_name or body.name for body in functions if "MessageStub" in body.bases
        )
    return names


def find_unsent_message(graph: DependenceGraph, leads: Sequence[Lead]) -> StepDraft | None:
    """Return the step in which a device creates a message of a class that is then never sent."""
    history = graph.history
    sent = {send.envelope[CLASS].__name__ for send in history.sends.values()}
    unsent = set() if history.gaps else message_classes(history) - sent
    for lead in leads:
        if lead.subject.kind != subjects.MISSING or lead.subject.path[0] not in unsent:
            continue
        name = str(lead.subject.path[0])
        for execution, link, _ in lead.starts:
            if graph.is_provided(
                execution.statement
            ):  # provided code may keep a message on purpose
                continue
            cause = execution.cause
            if (
                link is DependenceKind.LEAVES
                and _constructs(execution, name)
                and cause.device is not None
            ):
                when = describe_time(history, cause.time, cause.number)
                who = device_name(cause.device, history.names)
                text = f"{when}, {who} creates a {name}, but never sends it."
                position = locate_execution(history, execution)
                return StepDraft(position, text, cause.device, execution.step, evidence=[execution])
    return None


def _constructs(execution: Execution, class_name: str) -> bool:
    functions = (
        inner.function for inner in execution.children or () if isinstance(inner, TracedCall)
    )
    return any(
        (function.class_name, function.name) == (class_name, "__init__") for function in functions
    )


def find_message_to_itself(graph: DependenceGraph, device: int | None) -> StepDraft | None:
    """Return the step in which a device that later returns sends itself what it never reads."""
    history = graph.history
    unread = find_unread_sends(history, device)
    if not unread or any(send.envelope[SENDER] != device for send in unread):
        return None
    send = unread[0]
    if send.execution is None or graph.is_provided(send.execution.statement):
        return None
    # A loop over all devices sends its own device a copy, which does no harm.
    for other in history.sends.values():
        is_same_line = other.execution and other.execution.statement is send.execution.statement
        if is_same_line and other.device == device and other not in unread:
            return None
    clause = shorten_message(prepare_describer(history, send).clause(send.event), send.event)
    text = f"{describe_time(history, send.time, send.number)}, {clause}."
    return StepDraft(locate_event(send), text, device, send.step, evidence=[send.execution])
