"""What was sent to each device of a traced run, and what became of it."""

from __future__ import annotations

from emulators.events.envelopes import DESTINATION, SERIAL
from emulators.explanation.tracing.history import TracedEvent, TraceHistory

NONBLOCKING_RECEIVE_CALLS = frozenset({"receive()", "receive_all()"})
"""Without `receive_from`, which may find nothing although the mailbox is full."""
RECEIVE_CALLS = NONBLOCKING_RECEIVE_CALLS | {
    "receive_from()",
    "wait_for_message()",
    "wait_for_message_from()",
}
"""The methods of `Medium` that take messages, as `Statement.effects` names them."""


def find_sends_to(history: TraceHistory, device: int | None) -> list[TracedEvent]:
    """Return the sends of the messages to a device that the network has not lost, in order."""
    lost = {envelope[SERIAL] for _, _, _, envelope in history.iter_events("lose")}
    return [
        send
        for serial, send in history.sends.items()
        if send.kind == "send" and serial not in lost and send.envelope[DESTINATION] == device
    ]


def find_unread_sends(history: TraceHistory, device: int | None) -> list[TracedEvent]:
    """Return the sends of the messages that a device could have received, but did not."""
    if history.gaps:  # the receipt may lie in a part of the run that was not traced
        return []
    received = {history.find_original(serial) for serial in history.receipts}
    return [
        send for send in find_sends_to(history, device) if send.envelope[SERIAL] not in received
    ]


def find_events(history: TraceHistory, device: int | None, kind: str) -> list[TracedEvent]:
    """Return the events of one kind at a device, in order."""
    return [
        happening
        for happening in history.traced_events
        if happening.kind == kind and happening.device == device
    ]
