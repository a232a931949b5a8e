"""Encodes the events of a run as a compact table of JSON values, and reads them back.

The table is part of the data of a run. The text formats are rendered from it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from emulators.views.export.frozen_text import SENTENCES
from emulators.views.visualization.description import EventRow

NOT_RECEIVED_LABEL = "not received"
ABSENT = -1
"""Takes the place of a device, a message or a text that an event does not have."""
OMITTED_KINDS = ("round", "pick")
"""The kinds of events that the table does not list."""


class TableMessage(NamedTuple):
    """A message in the table. Messages are numbered from 0, in the order in which they appear."""

    number: int
    sender: int
    destination: int
    text: str


class TableEvent(NamedTuple):
    """An event in the table, with its kind, its message and its text looked up."""

    kind: str
    time: int
    device: int
    """The device at which the event happens, or `ABSENT`."""
    message: TableMessage | None
    line: int
    """The line of the program, or 0 if that is unknown."""
    text: str
    """The event's own text. This is empty if it has a message."""


def build_event_table(rows: Iterable[EventRow], devices: int) -> dict[str, Any]:
    """Return the events of a run as JSON values. `devices` is the number of its devices.

    Each of the "events" lists its kind, time, device, message, line of code and text. Each of the
    "messages" lists its sender, destination and text. Kinds, messages and texts are given as
    indices into their lists. "rounds" pairs the index of each round's first event with its number.
    """
    kind_indices: dict[str, int] = {}
    text_indices: dict[str, int] = {}
    message_indices: dict[int, int] = {}
    events: list[list[int]] = []
    messages: list[list[int]] = []
    rounds: list[tuple[int, int]] = []
    for row in rows:
        # The text of a round ends with its number.
        if row.kind == "round":
            _, _, round_number = row.text.rpartition(" ")
            rounds.append((len(events), int(round_number)))
        if row.kind in OMITTED_KINDS:
            continue

        text_index = text_indices.setdefault(row.text, len(text_indices))
        is_new_message = row.message not in message_indices or row.kind == "duplicate"
        if row.message and is_new_message:
            message_indices[row.message] = len(messages)
            messages.append(
                [_encode_device(row.source), _encode_device(row.destination), text_index]
            )

        kind = "failure" if row.kind == "fail" and row.device is None else row.kind
        kind_index = kind_indices.setdefault(kind, len(kind_indices))
        device = _encode_device(row.device)
        message_index = message_indices.get(row.message, ABSENT)
        # An event about a message needs no text, because the entry of the message has it.
        own_text_index = ABSENT if row.message else text_index
        events.append([kind_index, row.time, device, message_index, row.line, own_text_index])
    return {
        "devices": devices,
        "kinds": list(kind_indices),
        "sentences": {kind: SENTENCES[kind] for kind in kind_indices if kind in SENTENCES},
        "events": events,
        "messages": messages,
        "rounds": rounds,
        "texts": list(text_indices),
    }


def _encode_device(device: int | None) -> int:
    return ABSENT if device is None else device


def decode_event(table: dict[str, Any], encoded_event: Sequence[int]) -> TableEvent:
    """Look up the indices in one of the "events" of a table."""
    kind_index, time, device, message_index, line, text_index = encoded_event
    texts = table["texts"]
    message = None
    if message_index != ABSENT:
        sender, destination, message_text_index = table["messages"][message_index]
        message = TableMessage(message_index, sender, destination, texts[message_text_index])
    text = "" if text_index == ABSENT else texts[text_index]
    return TableEvent(table["kinds"][kind_index], time, device, message, line, text)


def iter_events(table: dict[str, Any]) -> Iterator[TableEvent]:
    """Yield the events of a table in order."""
    for encoded_event in table["events"]:
        yield decode_event(table, encoded_event)


def find_unreceived_sends(data: dict[str, Any]) -> set[int]:
    """Return the indices of the events that send a message which is never received or lost."""
    send_index_by_message: dict[int, int] = {}
    for index, event in enumerate(iter_events(data)):
        if event.message is None:
            continue
        if event.kind in ("send", "duplicate"):
            send_index_by_message[event.message.number] = index
        elif event.kind in ("receive", "lose"):
            send_index_by_message.pop(event.message.number, None)
    return set(send_index_by_message.values())
