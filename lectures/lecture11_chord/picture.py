"""How Chord is drawn: each node at its address on the circle, with its keys and fingers."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments

_DEFAULT_BITS = 6
_NODE_FIELDS = ("newcomer", "successor", "prev")
"""The fields of join messages that are likely to hold a node."""


def _peek_routing_field(device: object, name: str) -> Any:
    """Return an attribute of a device's routing data, or None if either is missing."""
    routing_data = peek.variables_of(device).get("routing_data")
    return getattr(routing_data, name, None)


def _peek_address(device: object) -> int | None:
    """Return a device's chord id, or None if it is not in the ring."""
    chord_id = _peek_routing_field(device, "chord_id")
    return chord_id if isinstance(chord_id, int) else None


def _count_addresses(device: object) -> int:
    """Return the size of the circle, from `address_size` in the file that defines `RoutingData`."""
    routing_data = peek.attribute(device, "routing_data")
    bits = peek.constant(routing_data, "__init__", "address_size") or _DEFAULT_BITS
    return 1 << bits


def _list_finger_devices(device: object) -> list[int] | None:
    """Return the indices of the devices that a node's fingers point to, or None if unknown."""
    fingers = _peek_routing_field(device, "finger_table")
    try:
        # A finger is a pair of a device index and a chord id.
        return [int(finger[0]) for finger in fingers] if fingers else None
    except TypeError, ValueError, LookupError:  # The student stores fingers in another form.
        return None


def _annotate_device(device: object) -> dict[str, Any]:
    """Return the annotations of a device, which depend on its role.

    The client shows how many keys it has found. A node that has yet to join is named as a newcomer.
    A node in the ring shows its keys and its fingers.
    """
    stored_data = peek.attribute(device, "stored", dict)
    found_data = peek.attribute(device, "found", dict)
    if stored_data and found_data:
        return {"pips": {"found": (len(found_data), len(stored_data))}}

    index = peek.index(device)
    if peek.attribute(device, "connected") is False and _peek_address(device) is None:
        return {"name": "newcomer"}  # A number would be taken for a chord id.

    fingers = _list_finger_devices(device) or []
    other_devices = [finger for finger in fingers if finger != index]
    annotations = _annotate_keys(peek.attribute(device, "saved_data"))
    annotations["points"] = {"fingers": other_devices} if other_devices else None
    return annotations


def _annotate_keys(saved_data: object) -> dict[str, Any]:
    """Return annotations with the guids that a node stores, or a count if it keeps no guids."""
    from lectures.lecture11_chord.saved_data import parse_items

    guids = [guid for guid, _ in parse_items(saved_data)]
    if not all(isinstance(guid, int) for guid in guids):
        return {"values": {"stored": len(guids)}}
    return {"cells": {"keys": sorted(guids)}} if guids else {}


def _format_field(name: str, value: Any) -> str:
    """Format a field of a message for its label.

    If the field holds a node, as `RoutingData` or as a pair (index, id), only the id is shown.
    """
    if name in _NODE_FIELDS:
        if hasattr(value, "chord_id"):
            return f"{name} {value.chord_id}"
        if match := re.fullmatch(r"\(\d+, (?P<chord_id>\d+)\)", str(value)):
            return f"{name} {match['chord_id']}"
    return f"{name}={value!r}"


def _label_join_message(message: Any) -> str:
    """Label a message of the join protocol with all the fields that the student has given it."""
    kind = str(message.class_name).removesuffix("Message")
    fields = ", ".join(_format_field(name, message[name]) for name in message)
    return f"{kind} ({fields})" if fields else kind


def _label_get_reply(reply: Any) -> str:
    if reply.data in ("", None):
        return f"GetRsp (nothing under key {reply.guid})"
    return f"GetRsp {reply.data!r} (key {reply.guid})"


def _create_key_moments() -> KeyMoments:
    """Create the source of captions, which is imported only when a run is drawn."""
    from lectures.lecture11_chord.key_moments import ChordMoments

    return ChordMoments()


PICTURE = Picture(
    results={
        "keys": "the ring stores {total:key}",
        "stored": "the ring stores {total:key}",
    },
    key_moments=_create_key_moments,
    partners=_list_finger_devices,
    address=_peek_address,
    addresses=_count_addresses,
    marks=_annotate_device,
    sentences={
        "keys": "{device} stores key {value}",
        "fingers": "{device} now has a finger to {value}",
        "found": "{device} has found {value} keys",
    },
    labels={
        "PutMessage": "Put {data!r} (key {guid})",
        "GetReqMessage": lambda request: f"GetReq (key {request.guid})",
        "GetRspMessage": _label_get_reply,
        "StartJoinMessage": "StartJoin",
        "JoinReqMessage": _label_join_message,
        "JoinRspMessage": _label_join_message,
        "JoinDoneMessage": "JoinDone",
        "NotifyMessage": _label_join_message,
        "StabilizeMessage": _label_join_message,
        "RoutingData": lambda node: f"node {node.chord_id}",
        "QuitMessage": "Quit",
    },
    reasons={
        "is_request_for_me(*) is True": "it owns that address",
        "is_request_for_me(*) is False": "it does not own that address",
    },
)
