"""The picture of multicast: what each device has delivered, in order, and what it holds back."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek
from lectures.lecture05_multicast.key_moments import (
    MulticastMoments,
    contents_in,
    history_of,
    hold_back_queue,
)

if TYPE_CHECKING:
    from emulators.api.students import Device

Marks = dict[str, Any]


def _delivered(device: object) -> list[Any] | None:
    history = history_of(device)
    if history is None:
        return None
    pairs = (entry for entry in history if type(entry) is tuple and len(entry) == 2)
    return [content for event, content in pairs if event == "deliver"]


def _waits(key: object, counts: list[Any], index: int | None) -> bool:
    """Return whether a (sender, number) of another device is beyond those delivered from it."""
    if type(key) is not tuple or len(key) != 2 or None in map(peek.whole, (*key, *counts)):
        return False
    sender, number = key
    return bool(sender != index and sender < len(counts) and number > counts[sender])


def _held_back(device: object) -> list[str] | None:
    """Return the payloads that have come and must wait; None if the device has no such queue."""
    queue = hold_back_queue(device)
    if queue is not None:
        return contents_in(queue)
    # Over IP multicast, a device keeps all messages in one table, even those it has delivered.
    received = peek.attribute(device, "received", dict)
    counts = peek.attribute(device, "seq_numbers", list)
    if received is None or not counts:
        return None
    index = peek.index(device)
    return contents_in([message for key, message in received.items() if _waits(key, counts, index)])


def _role(device: object) -> str:
    index = peek.index(device)
    groups = peek.attribute(device, "groups", dict) or {}
    if peek.has(device, "s_seq") and index == 0:
        return "sequencer"
    mine = (
        name
        for name, group in groups.items()
        if isinstance(group, peek.COLLECTIONS) and index in group
    )
    return ", ".join(map(str, mine))


def _marks(device: object) -> Marks:
    delivered = _delivered(device)
    final = None if delivered is None else (delivered, len(delivered))
    rows = {"delivered": final, "held back": _held_back(device)}
    vector = peek.attribute(device, "n_vect", list)
    return {
        "role": _role(device),
        "cells": {name: row for name, row in rows.items() if row is not None},
        "values": {"V": _format_vector(vector)} if vector else {},
    }


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    from emulators.api.lectures import layout

    return layout.column(devices) if len(devices) <= 12 else ()


# -- labels


def _format_id(message_id: Any) -> str:
    """Return the id ``(2, 1)`` as ``2#1``, which is how the application names its payloads."""
    sender, number = message_id
    if type(sender) is not int or type(number) is not int:
        raise TypeError("not the id of a message")
    return f"{sender}#{number}"


def _format_vector(vector: Any) -> str:
    return f"[{','.join(map(str, vector))}]"


def _format_content(content: Any) -> str:
    """Return a payload with what the provided multicasts wrap around it: an id, vector or group."""
    if isinstance(content, str):  # its letters must not be taken for the parts of a tuple
        return content
    with suppress(LookupError, TypeError):
        if len(content) == 2 and isinstance(content[1], str):
            message_id = _format_id(content[0])
            text = content[1]
            return text if text == message_id else f"{text} (id {message_id})"
        if len(content) == 3 and str(content[2]).startswith(f"{content[0]}#"):
            return f"{content[2]} {_format_vector(content[1])}"
        if len(content) == 3 and isinstance(content[0], str) and isinstance(content[2], str):
            return f"{content[2]} ({content[0]} group)"
    return str(content)


def _label_multicast(message: Any) -> str | None:
    if list(message) != ["content"]:  # the default shows the fields that a student has added
        return None
    if getattr(message.content, "class_name", "") == "Order":
        return str(message.content)
    return f"Message {_format_content(message.content)}"


def _label_resend(resend: Any) -> str | None:
    return f"Resend {_format_content(resend.message)}" if list(resend) == ["message"] else None


def _label_order(order: Any) -> str | None:
    if set(order) != {"message_id", "order"}:
        return None
    # ISIS may break ties with a pair of number and proposer, which textbooks write as 3.1.
    place = order.order if isinstance(order.order, int) else ".".join(map(str, order.order))
    return f"Order {place} for {_format_id(order.message_id)}"


def _label_vote(vote: Any) -> str:
    return f"Vote {vote.order[0]} for {_format_id(vote.message_id)}"


PICTURE = Picture(
    places=_places,
    marks=_marks,
    final="delivered",
    sentences={
        "delivered": "{device} delivers {value}",
        "held back": "{device} holds back {value}",
    },
    key_moments=MulticastMoments,
    labels={
        "MulticastMessage": _label_multicast,
        "NACK": "NACK #{seq_number}",
        "Resend": _label_resend,
        "Order": _label_order,
        "Vote": _label_vote,
    },
    reasons={
        "message_id in received": "it has received that message before",
        "(sender, number) in received": "it has received that message before",
        "smallest not in agreed": "the number of the first message in its queue is not yet agreed",
        "len(votes) != number_of_devices": "it has only {left} of {right} votes",
        "len(votes) == number_of_devices": "all devices have voted",
        "missed[sender, number] % number_of_devices == 0": "it is missing a message",
        "missed[sender, number] % number_of_devices != 0": (
            "it has recently asked for the missing message"
        ),
    },
)
