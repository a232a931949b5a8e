"""Finds the devices from which the response to a client's operation has come.

If a read returns a stale value, the diagram can then say which replicas have supplied it.
"""

from __future__ import annotations

from collections.abc import Iterator

from emulators.visualization.description import EventRow
from emulators.visualization.failure.past_events import PastEvents


def find_answer_sources(past: PastEvents, call: EventRow, answer: EventRow) -> set[int]:
    """Return the devices that have supplied the `answer` to an operation that began at `call`.

    If the client has asked several devices itself, those are the sources. Otherwise the sources are
    the device that first sent the answer, and the devices that this sender has consulted. A device
    that has only forwarded the answer does not count.
    """
    origin = _find_origin(past, call, answer)
    sources = set() if origin is answer else _find_repliers(past, call, answer)
    if len(sources) <= 1:
        sources = {origin.device} | _find_repliers(past, call, origin)
    return {source for source in sources if source is not None and source != call.device}


def _find_origin(past: PastEvents, call: EventRow, answer: EventRow) -> EventRow:
    """Return the first send of the message that brought an answer, or the answer if none did."""
    origin = answer
    receipt = next(_iter_receipts_during_call(past, call, answer), None)
    while receipt is not None:
        origin = past.get_message_events(receipt)[0]
        # A sender that has itself received a message with the same text has only forwarded it.
        receipts = _iter_receipts_during_call(past, call, origin)
        receipt = next((other for other in receipts if other.text == origin.text), None)
    return origin


def _iter_receipts_during_call(
    past: PastEvents, call: EventRow, event: EventRow
) -> Iterator[EventRow]:
    """Yield what the device of `event` has received before it, the latest first.

    Only messages that were sent after the invocation `call` count.
    """
    for row in past.iter_before(event.device, event.row):
        if row.row <= call.row:
            return
        if row.kind == "receive":
            send = past.get_message_events(row)[0]
            if send.row > call.row:
                yield row


def _find_repliers(past: PastEvents, call: EventRow, event: EventRow) -> set[int | None]:
    """Return whom a device has asked and then heard from, between a call and its own `event`."""
    later_senders: set[int | None] = set()
    repliers: set[int | None] = set()
    for row in past.iter_before(event.device, event.row):  # backward in time
        if row.row <= call.row:
            break
        if row.kind == "receive":
            later_senders.add(row.source)
        elif row.kind == "send" and row.destination in later_senders:
            repliers.add(row.destination)
    return repliers
