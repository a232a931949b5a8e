"""Says what a device had not sent, and had not read, when it returned from `run`."""

from __future__ import annotations

from collections.abc import Sequence

from emulators.engine.events.envelopes import CLASS, DESTINATION, SENDER
from emulators.engine.events.value_text import format_message
from emulators.execution.properties import subjects
from emulators.support.base.device_names import device_name
from emulators.views.explanation.omissions.unsent_messages import collect_message_classes
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.step_text import MAX_MESSAGE_LENGTH
from emulators.views.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.views.explanation.tracing.mailboxes import find_events, find_unread_sends


def describe_unfinished_work(
    history: TraceHistory, device: int, criteria: Sequence[SlicingCriterion]
) -> str:
    """Return up to two sentences: on what a device never sent, and on what it never read."""
    sentences = []
    if sentence := _describe_missing_send(history, device, criteria):
        sentences.append(sentence)

    unread_sends = find_unread_sends(history, device)
    events = [criterion.traced_event for criterion in criteria]
    named_sends = [event for event in events if event is not None and event in unread_sends]
    if named_sends or (unread_sends and not sentences):
        envelope = (named_sends or unread_sends)[0].envelope
        is_from_itself = envelope[SENDER] == envelope[DESTINATION]
        sender = "itself" if is_from_itself else device_name(envelope[SENDER], history.names)
        text = f"It never reads {format_message(envelope, MAX_MESSAGE_LENGTH)} from {sender}"
        other_count = len(unread_sends) - 1
        sentences.append(f"{text} (and {other_count:,} more)." if other_count else f"{text}.")
    return " ".join(sentences)


def _describe_missing_send(
    history: TraceHistory, device: int, criteria: Sequence[SlicingCriterion]
) -> str:
    """Return a sentence about what a device should have sent before it returned, or ""."""
    if history.gaps:  # it may have sent anything in a part of the run that was not traced
        return ""
    sends = find_events(history, device, "send")
    if not sends:
        if find_events(history, device, "undeliverable"):
            return "None of its messages had a valid address."
        return "It never sent a message."

    sent_classes = {send.envelope[CLASS].__name__ for send in sends}
    unsent_classes = collect_message_classes(history) - sent_classes
    for criterion in criteria:
        subject = criterion.subject
        is_owed = subject.kind == subjects.MISSING and subject.device in (device, None)
        if is_owed and subject.path[0] in unsent_classes:  # It may also name a method.
            return f"It never sent any {subject.path[0]}."

    # Some device has to receive the last message, so that matters only if another one needs more.
    if history.waiting or _is_about_other_device(criteria, device):
        return _describe_missing_reply(history, device, last_send=sends[-1])
    return ""


def _is_about_other_device(criteria: Sequence[SlicingCriterion], device: int) -> bool:
    """Return whether a violation names a value, an event or a call of another device."""
    return any(
        criterion.subject.kind != subjects.DEVICE and criterion.subject.device not in (None, device)
        for criterion in criteria
    )


def _describe_missing_reply(history: TraceHistory, device: int, last_send: TracedEvent) -> str:
    """Return two sentences if a device received a message after its last send, and otherwise ""."""
    receipts = find_events(history, device, "receive")
    if not receipts or receipts[-1].number <= last_send.number:
        return ""
    received_text = format_message(receipts[-1].envelope, MAX_MESSAGE_LENGTH)
    sent_text = format_message(last_send.envelope, MAX_MESSAGE_LENGTH)
    return f"It never sent anything after it received {received_text}. It last sent {sent_text}."
