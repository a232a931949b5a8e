"""How a run of multicast is drawn: what each device has delivered, and what it holds back."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek
from lectures.lecture05_multicast.key_moments import (
    MulticastMoments,
    extract_payloads,
    has_sequencer,
    peek_history,
    peek_hold_back_queue,
)

if TYPE_CHECKING:
    from emulators.api.students import Device

Marks = dict[str, Any]
"""The annotations of a device, by their kind."""

_MAX_DEVICES_IN_COLUMN = 12


# -- devices


def _is_pair(value: Any) -> bool:
    return type(value) is tuple and len(value) == 2


def _list_delivered_payloads(device: object) -> list[Any] | None:
    """Return what a device has delivered, in order, or None if its application has no history."""
    history = peek_history(device)
    if history is None:
        return None
    entries = [entry for entry in history if _is_pair(entry)]
    return [payload for action, payload in entries if action == "deliver"]


def _is_undelivered(message_id: Any, delivery_counts: list[Any], receiver: int | None) -> bool:
    """Return whether the device `receiver` has yet to deliver a message from another device.

    `message_id` should be a (sender, number) pair, and `delivery_counts` says how many messages
    `receiver` has delivered from each sender. The result is False if either has another form.
    """
    if not _is_pair(message_id):
        return False
    sender, number = message_id
    if any(peek.whole(value) is None for value in (sender, number, *delivery_counts)):
        return False
    if sender == receiver or sender >= len(delivery_counts):
        return False
    return bool(number > delivery_counts[sender])


def _list_held_back_payloads(device: object) -> list[str] | None:
    """Return the payloads that have arrived and must wait, or None if they cannot be found."""
    queue = peek_hold_back_queue(device)
    if queue is not None:
        return extract_payloads(queue)
    # Over IP multicast, a device keeps all messages in one table, even those it has delivered.
    messages = peek.attribute(device, "received", dict)
    delivery_counts = peek.attribute(device, "seq_numbers", list)
    if messages is None or not delivery_counts:
        return None
    index = peek.index(device)
    waiting_messages = [
        message
        for message_id, message in messages.items()
        if _is_undelivered(message_id, delivery_counts, index)
    ]
    return extract_payloads(waiting_messages)


def _describe_role(device: object) -> str:
    """Return "sequencer" for the sequencer, and otherwise the names of a device's groups."""
    index = peek.index(device)
    if has_sequencer(device) and index == 0:
        return "sequencer"
    groups = peek.attribute(device, "groups", dict) or {}
    group_names = [
        str(name)
        for name, members in groups.items()
        if isinstance(members, peek.COLLECTIONS) and index in members
    ]
    return ", ".join(group_names)


def _annotate_device(device: object) -> Marks:
    """Show a device's role, its delivered and its held-back payloads, and its vector timestamp."""
    cells: dict[str, Any] = {}
    delivered_payloads = _list_delivered_payloads(device)
    if delivered_payloads is not None:
        final_count = len(delivered_payloads)  # A delivery is never undone.
        cells["delivered"] = (delivered_payloads, final_count)
    held_back_payloads = _list_held_back_payloads(device)
    if held_back_payloads is not None:
        cells["held back"] = held_back_payloads

    values = {}
    if vector := peek.attribute(device, "n_vect", list):
        values["V"] = _format_vector(vector)
    return {"role": _describe_role(device), "cells": cells, "values": values}


def _arrange_devices(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    """Return positions in a column, so that the lists of deliveries line up.

    For many devices, the result is empty, which selects the default layout.
    """
    from emulators.api.lectures import layout

    return layout.column(devices) if len(devices) <= _MAX_DEVICES_IN_COLUMN else ()


# -- labels of messages


def _format_id(message_id: Any) -> str:
    """Return the ID `(2, 1)` as `2#1`, which is how the application names its payloads.

    An ID that is not a pair of integers raises an exception.
    """
    sender, number = message_id
    if type(sender) is not int or type(number) is not int:
        raise TypeError("not the id of a message")
    return f"{sender}#{number}"


def _format_vector(vector: Any) -> str:
    entries = ",".join(map(str, vector))
    return f"[{entries}]"


def _format_content(content: Any) -> str:
    """Return the content of a multicast message as text for its label.

    The content is a plain payload, or a tuple in which a provided algorithm has added an ID, a
    vector timestamp or a group to the payload. Any other content is formatted with `str`.
    """
    if isinstance(content, str):  # Its letters must not be taken for the parts of a tuple.
        return content
    with suppress(LookupError, TypeError):  # A student's content may have any other form.
        # Labels get a read-only view instead of the tuple. `match` needs a real sequence.
        parts = [content[position] for position in range(len(content))]
        match parts:
            case (message_id, str() as payload):
                id_text = _format_id(message_id)
                return payload if payload == id_text else f"{payload} (id {id_text})"
            case (sender, vector, payload) if str(payload).startswith(f"{sender}#"):
                return f"{payload} {_format_vector(vector)}"
            case (str() as group, _, str() as payload):
                return f"{payload} ({group} group)"
    return str(content)


def _label_multicast(message: Any) -> str | None:
    """Return the label of a `MulticastMessage`, or None if a student has added fields to it."""
    field_names = list(message)
    if field_names != ["content"]:
        return None
    if getattr(message.content, "class_name", "") == "Order":
        return str(message.content)
    return f"Multicast {_format_content(message.content)}"


def _label_resend(resend: Any) -> str | None:
    """Return the label of a `Resend`, or None if a student has added fields to it."""
    field_names = list(resend)
    if field_names != ["message"]:
        return None
    return f"Resend {_format_content(resend.message)}"


def _label_order(order: Any) -> str | None:
    """Return the label of an `Order`, or None if a student has added fields to it."""
    field_names = set(order)
    if field_names != {"message_id", "order"}:
        return None
    position = order.order
    if not isinstance(position, int):
        # ISIS may break ties with a pair of number and proposer, which textbooks write as 3.1.
        position = ".".join(map(str, position))
    return f"Order {position} for {_format_id(order.message_id)}"


def _label_vote(vote: Any) -> str:
    proposed_number = vote.order[0]  # The rest is the proposer, which is the sender.
    return f"Vote {proposed_number} for {_format_id(vote.message_id)}"


PICTURE = Picture(
    places=_arrange_devices,
    marks=_annotate_device,
    final="delivered",
    sentences={
        "delivered": "{device} delivers {value}",
        "held back": "{device} holds back {value}",
    },
    results={"delivered": "{devices} delivered {count:message}"},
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
