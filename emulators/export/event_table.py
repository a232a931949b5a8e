"""The events of a run as a table of numbers, from which the text formats are written."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from emulators.export.frozen_text import SENTENCES
from emulators.visualization.description import EventRow

UNREAD = "not received"


def event_table(rows: Iterable[EventRow], devices: int) -> dict[str, Any]:
    """Return the events of a run as JSON values. Kinds and texts are named by their numbers.

    An event is its kind, time, device, message, line of code and text; a message is its sender,
    destination and text; -1 stands for none. `rounds` has each round's first event and number.
    """
    kinds: dict[str, int] = {}
    texts: dict[str, int] = {}
    numbers: dict[int, int] = {}
    events: list[list[int]] = []
    messages: list[list[int]] = []
    rounds: list[tuple[int, int]] = []
    for row in rows:
        if row.kind == "round":
            rounds.append((len(events), int(row.text.rpartition(" ")[2])))
        if row.kind in ("round", "pick"):
            continue
        text = texts.setdefault(row.text, len(texts))
        if row.message and (row.message not in numbers or row.kind == "duplicate"):
            numbers[row.message] = len(messages)
            messages.append([_or_none(row.source), _or_none(row.destination), text])
        kind = "failure" if row.kind == "fail" and row.device is None else row.kind
        number, message = kinds.setdefault(kind, len(kinds)), numbers.get(row.message, -1)
        own = -1 if row.message else text
        events.append([number, row.time, _or_none(row.device), message, row.line, own])
    return {
        "devices": devices,
        "kinds": list(kinds),
        "sentences": {kind: SENTENCES[kind] for kind in kinds if kind in SENTENCES},
        "events": events,
        "messages": messages,
        "rounds": rounds,
        "texts": list(texts),
    }


def _or_none(device: int | None) -> int:
    return -1 if device is None else device


def unread_messages(data: dict[str, Any]) -> set[int]:
    """Return the places of the events that send a message which is neither received nor lost."""
    sent: dict[int, int] = {}
    for place, (kind, _, _, message, _, _) in enumerate(data["events"]):
        if data["kinds"][kind] in ("send", "duplicate"):
            sent[message] = place
        elif data["kinds"][kind] in ("receive", "lose"):
            sent.pop(message, None)
    return set(sent.values())
