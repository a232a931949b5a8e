"""Finds out what was sent to each device of a traced run, and what became of it."""

from __future__ import annotations

from emulators.engine.events.envelopes import DESTINATION, SERIAL
from emulators.views.explanation.tracing.history import TracedEvent, TraceHistory

NONBLOCKING_RECEIVE_CALLS = frozenset({"receive()", "receive_all()"})
"""The calls that return nothing only if the inbox is empty, which rules out `receive_from`."""
RECEIVE_CALLS = NONBLOCKING_RECEIVE_CALLS | {
    "receive_from()",
    "wait_for_message()",
    "wait_for_message_from()",
}
"""The methods of `Medium` that take messages, as they appear in `Statement.effects`."""


def find_sends_to(history: TraceHistory, device: int | None) -> list[TracedEvent]:
    """Return the sends of all messages to a device that the network has not lost, in order."""
    lost_serials = {envelope[SERIAL] for _, _, _, envelope in history.iter_events("lose")}
    sends = []
    for serial, send in history.sends.items():
        is_deliverable = send.kind == "send" and serial not in lost_serials
        if is_deliverable and send.envelope[DESTINATION] == device:
            sends.append(send)
    return sends


def find_unread_sends(history: TraceHistory, device: int | None) -> list[TracedEvent]:
    """Return the sends of the messages that a device could have received, but did not."""
    if history.gaps:  # a receipt may lie in a part of the run that was not traced
        return []
    received_serials = {history.find_original(serial) for serial in history.receipts}
    sends = find_sends_to(history, device)
    return [send for send in sends if send.envelope[SERIAL] not in received_serials]


def find_events(history: TraceHistory, device: int | None, kind: str) -> list[TracedEvent]:
    """Return the events of one kind at a device, in order."""
    return [
        event for event in history.traced_events if event.kind == kind and event.device == device
    ]
