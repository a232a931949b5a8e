"""A device whose `run` has returned while the others still needed it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain

from emulators.base.device_names import device_name
from emulators.events.envelopes import CLASS, DESTINATION, SENDER
from emulators.events.value_text import format_message
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.omissions.return_reasons import reasons_for_return
from emulators.explanation.omissions.unsent_messages import message_classes
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.status_text import is_stopped_early
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_text import MAX_MESSAGE_LENGTH, describe_time
from emulators.explanation.tracing.executions import Execution
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.mailboxes import find_events, find_unread_sends
from emulators.explanation.tracing.positions import locate_event
from emulators.properties import subjects


def find_early_return(graph: DependenceGraph, leads: Sequence[Lead]) -> StepDraft | None:
    """Return the step in which a device that a violation names has returned with work undone."""
    for end, reasons in _returns_of(graph, _named_devices(graph.history, leads)):
        if undone := _describe_undone(graph, leads, end, stuck=()):
            return _draft_step(graph.history, end, reasons, undone)
    return None


def find_return_of_partner(graph: DependenceGraph, leads: Sequence[Lead]) -> StepDraft | None:
    """Return the step in which a device has returned that a stuck one may be waiting for.

    The mistake can be on either side: the stuck device may expect too much.
    """
    history = graph.history
    stuck = _stuck_devices(graph, leads)
    devices = chain(_partners_of(graph, stuck), _named_devices(history, leads))
    for end, reasons in _returns_of(graph, devices):
        undone = _describe_undone(graph, leads, end, stuck)
        if stuck or undone or not _is_about_all_devices(history, leads):
            return _draft_step(history, end, reasons, undone)
    return None


def _is_about_all_devices(history: TraceHistory, leads: Sequence[Lead]) -> bool:
    """Return whether a violation names all devices, as one does that has no subjects."""
    named = {lead.subject.device for lead in leads if lead.subject.kind == subjects.DEVICE}
    return named == set(history.devices)


def _returns_of(
    graph: DependenceGraph, devices: Iterable[int | None]
) -> Iterator[tuple[TracedEvent, list[Execution]]]:
    """Yield the end of each of some devices that the student's code has ended, with its reasons."""
    history = graph.history
    for device in dict.fromkeys(devices):
        for end in find_events(history, device, "end")[-1:]:
            reasons = reasons_for_return(graph, end) if end.clock <= history.goal_clock else []
            # If given code has made the decision, the device has stopped as the lecture intends.
            if reasons and not graph.is_provided(reasons[0].statement):
                yield end, reasons


def _draft_step(
    history: TraceHistory, end: TracedEvent, reasons: list[Execution], undone: list[str]
) -> StepDraft:
    _, time, device, _ = end.event
    when = describe_time(history, time, end.number)
    text = " ".join([f"{when}, {device_name(device, history.names)} returns from run().", *undone])
    return StepDraft(locate_event(end), text, device, end.step, evidence=reasons)


def _describe_undone(
    graph: DependenceGraph, leads: Sequence[Lead], end: TracedEvent, stuck: Sequence[int]
) -> list[str]:
    """Return sentences about what a device had not sent, and not read, when it returned."""
    history = graph.history
    _, _, device, _ = end.event
    unread = find_unread_sends(history, device)
    named = [lead.happening for lead in leads if lead.happening and lead.happening in unread]
    unsent = _describe_unsent(history, device, leads, stuck)
    sentences = [unsent] if unsent else []
    if named or (unread and not unsent):
        sentences.append(_describe_unread(history, (named or unread)[0], len(unread) - 1))
    return sentences


def _named_devices(history: TraceHistory, leads: Sequence[Lead]) -> Iterator[int | None]:
    """Yield the devices from which a violation expected more, the most certain one first."""
    for lead in leads:
        send = lead.happening if lead.subject.kind == subjects.IGNORED else None
        if send is not None and send.kind == "send" and not lead.handled:
            destination = send.envelope[DESTINATION]
            if send in find_unread_sends(history, destination):
                yield destination
    for lead in leads:
        if lead.subject.kind in (subjects.DEVICE, subjects.MISSING):
            yield lead.subject.device


def _stuck_devices(graph: DependenceGraph, leads: Sequence[Lead]) -> list[int]:
    """Return the waiting devices that a violation names, or else all that the run has left."""
    history = graph.history
    named = [lead.subject.device for lead in leads if lead.subject.kind == subjects.DEVICE]
    if stuck := [device for device in history.waiting if device in named]:
        return stuck
    if not named or is_stopped_early(history):
        return []
    return [
        device
        for device, waiting in history.waiting.items()
        if waiting is not None and not graph.is_provided(waiting.statement)
    ]


def _partners_of(graph: DependenceGraph, stuck: Sequence[int]) -> Iterator[int]:
    """Yield the devices that stuck ones may wait for, first those that they have written to."""
    if not stuck:
        return
    history = graph.history
    returned = [device for _, _, device, _ in history.iter_events("end")]
    for device in returned:
        if any(send.envelope[SENDER] in stuck for send in find_unread_sends(history, device)):
            yield device
    for _, _, sender, envelope in history.iter_events("send"):
        if sender in stuck and envelope[DESTINATION] in returned:
            yield envelope[DESTINATION]
    sends = list(history.iter_events("send"))
    yield from (sender for _, _, sender, envelope in sends if envelope[DESTINATION] in stuck)
    yield from (
        device
        for device in returned
        if graph.find_skipping_conditions(["send()"], device, -1, history.goal_clock)
    )
    # A device that has never sent anything may be one that only listens.
    yield from (sender for _, _, sender, _ in sends)
    yield from returned


def _describe_unsent(
    history: TraceHistory, device: int, leads: Sequence[Lead], stuck: Sequence[int]
) -> str:
    """Return a sentence about what a device has not sent before it returned, or else ""."""
    if history.gaps:
        return ""
    sends = find_events(history, device, "send")
    if not sends and find_events(history, device, "undeliverable"):
        return "None of its messages had a valid address."
    if not sends:
        return "It never sent a message."

    sent_classes = {send.envelope[CLASS].__name__ for send in sends}
    for name in _expected_classes(history, device, leads):
        if name not in sent_classes:
            return f"It never sent any {name}."

    destinations = [send.envelope[DESTINATION] for send in sends]
    for other in stuck:
        if other not in destinations:
            return f"It never sent anything to {device_name(other, history.names)}."

    last_send = sends[-1]
    later_receipts = (
        receipt
        for receipt in reversed(find_events(history, device, "receive"))
        if receipt.number > last_send.number
    )
    last_receipt = next(later_receipts, None)
    # Some device has to receive the last message, so this matters only if another needs more.
    is_about_others = any(
        lead.subject.device not in (None, device)
        for lead in leads
        if lead.subject.kind != subjects.DEVICE
    )
    if last_receipt is None or not (is_about_others or history.waiting):
        return ""
    received = _message_of(last_receipt)
    sent = _message_of(last_send)
    return f"It never sent anything after it received {received}. It last sent {sent}."


def _expected_classes(history: TraceHistory, device: int, leads: Sequence[Lead]) -> Iterator[str]:
    """Yield the classes of messages that the violation misses from a device."""
    known = message_classes(history)
    for lead in leads:
        if lead.subject.kind == subjects.MISSING and lead.subject.device in (device, None):
            name = str(lead.subject.path[0])
            if name in known:
                yield name


def _describe_unread(history: TraceHistory, send: TracedEvent, others: int) -> str:
    """Return a sentence about a message that a device has left unread, with so many `others`."""
    envelope = send.envelope
    is_from_itself = envelope[SENDER] == envelope[DESTINATION]
    sender = "itself" if is_from_itself else device_name(envelope[SENDER], history.names)
    text = f"It never reads {_message_of(send)} from {sender}"
    return f"{text} (and {others:,} more)." if others else f"{text}."


def _message_of(happening: TracedEvent) -> str:
    return format_message(happening.envelope, MAX_MESSAGE_LENGTH)
