"""What was sent to each device of a traced run, and what became of it."""

from __future__ import annotations

from emulators.events.envelopes import DESTINATION, SERIAL, RawEnvelope
from emulators.explanation.history import Happening, History

READS_WITHOUT_WAITING = frozenset({"receive()", "receive_all()"})
"""Without `receive_from`, which may find nothing although the mailbox is full."""
READS_OF_MAIL = READS_WITHOUT_WAITING | {
    "receive_from()",
    "wait_for_message()",
    "wait_for_message_from()",
}
"""The methods of `Medium` that take messages, as `Statement.effects` names them."""


def envelope_of(happening: Happening) -> RawEnvelope:
    """Return the message that an event is about."""
    _, _, _, envelope = happening.event
    message: RawEnvelope = envelope
    return message


def sends_to(history: History, device: int | None) -> list[Happening]:
    """Return the sends of the messages to a device that the network has not lost, in order."""
    lost = {envelope[SERIAL] for _, _, _, envelope in history.events("lose")}
    return [
        send
        for serial, send in history.sends.items()
        if send.kind == "send" and serial not in lost and envelope_of(send)[DESTINATION] == device
    ]


def unread_by(history: History, device: int | None) -> list[Happening]:
    """Return the sends of the messages that a device could have received, but did not."""
    if history.gaps:  # the receipt may lie in a part of the run that was not traced
        return []
    received = {history.original_of(serial) for serial in history.receipts}
    return [send for send in sends_to(history, device) if envelope_of(send)[SERIAL] not in received]


def events_of(history: History, device: int | None, kind: str) -> list[Happening]:
    """Return the events of one kind at a device, in order."""
    return [
        happening
        for happening in history.happenings
        if happening.kind == kind and happening.device == device
    ]
