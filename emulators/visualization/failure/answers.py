"""Sources of the answer to an operation: who has given it, and whom that device has heard."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import takewhile

from emulators.visualization.description import EventRow
from emulators.visualization.failure.focus import Past


def sources_of(past: Past, call: EventRow, answer: EventRow) -> set[int]:
    """Return the devices behind an answer. One that only passes it on is none of them."""

    def receipts(event: EventRow) -> Iterator[EventRow]:
        rows = takewhile(lambda row: row.row > call.row, past.before(event.device, event.row))
        return (row for row in rows if row.kind == "receive" and past.arrow(row)[0].row > call.row)

    origin, receipt = answer, next(receipts(answer), None)
    while receipt is not None:
        origin = past.arrow(receipt)[0]
        copies = (row for row in receipts(origin) if row.text == origin.text)
        receipt = next(copies, None)
    sources = _replies(past, call, answer) if origin is not answer else set()
    if len(sources) < 2:
        sources = {origin.device, *_replies(past, call, origin)}
    return {source for source in sources if source is not None and source != call.device}


def _replies(past: Past, call: EventRow, event: EventRow) -> set[int | None]:
    """Return whom a device has asked and then heard, between a call and one of its events."""
    heard: set[int | None] = set()
    replied = set()
    for row in takewhile(lambda row: row.row > call.row, past.before(event.device, event.row)):
        if row.kind == "receive":
            heard.add(row.source)
        elif row.kind == "send" and row.destination in heard:
            replied.add(row.destination)
    return replied
