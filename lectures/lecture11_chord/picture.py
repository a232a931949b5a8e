"""Picture of lecture 11: nodes at their places on the ring, with their keys and fingers."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments


def _address(device: object) -> int | None:
    address = getattr(peek.variables_of(device).get("routing_data"), "chord_id", None)
    return address if isinstance(address, int) else None


def _addresses(device: object) -> int:
    """Return the size of the ring, by the `address_size` in the file of the routing data."""
    return 1 << (
        peek.constant(peek.attribute(device, "routing_data"), "__init__", "address_size") or 6
    )


def _fingers(device: object) -> list[int] | None:
    table = getattr(peek.variables_of(device).get("routing_data"), "finger_table", None)
    try:
        return [int(node[0]) for node in table] if table else None
    except (TypeError, ValueError, LookupError):  # a student keeps it in another way
        return None


def _marks(device: object) -> dict[str, Any]:
    stored, found = peek.attribute(device, "stored", dict), peek.attribute(device, "found", dict)
    if stored and found:
        return {"pips": {"found": (len(found), len(stored))}}
    if peek.attribute(device, "connected") is False and _address(device) is None:
        return {"name": f"newcomer {peek.index(device)}"}
    fingers = [finger for finger in _fingers(device) or () if finger != peek.index(device)]
    keys = _keys(peek.attribute(device, "saved_data"))
    return {**keys, "points": {"fingers": fingers} if fingers else None}


def _keys(saved: object) -> dict[str, Any]:
    """Return the guids that a node stores; only their number where it keeps data without them."""
    from lectures.lecture11_chord.properties import pairs_in

    guids = [guid for guid, _ in pairs_in(saved)]
    if not all(isinstance(guid, int) for guid in guids):
        return {"values": {"stored": len(guids)}}
    return {"cells": {"keys": sorted(guids)}} if guids else {}


# -- labels

_NODE_FIELDS = ("newcomer", "successor", "prev")


def _format_field(name: str, value: Any) -> str:
    """Return a field. A node, which is `RoutingData` or (index, chord id), is shown by its id."""
    if name in _NODE_FIELDS:
        if hasattr(value, "chord_id"):
            return f"{name} {value.chord_id}"
        if pair := re.fullmatch(r"\(\d+, (\d+)\)", str(value)):
            return f"{name} {pair[1]}"
    return f"{name}={value!r}"


def _label_with_nodes(message: Any) -> str:
    """Return a message of the join protocol, to which students add the fields."""
    kind = str(message.class_name).removesuffix("Message")
    fields = ", ".join(_format_field(name, message[name]) for name in message)
    return f"{kind} ({fields})" if fields else kind


def _key_moments() -> KeyMoments:
    from lectures.lecture11_chord.key_moments import ChordMoments

    return ChordMoments()


PICTURE = Picture(
    key_moments=_key_moments,
    partners=_fingers,
    address=_address,
    addresses=_addresses,
    marks=_marks,
    sentences={
        "keys": "{device} stores key {value}",
        "fingers": "{device} now has a finger to {value}",
        "found": "{device} has found {value} keys",
    },
    labels={
        "PutMessage": "Put {data!r} (key {guid})",
        "GetReqMessage": lambda request: f"Get (key {request.guid})",
        "GetRspMessage": "Reply {data!r} (key {guid})",
        "StartJoinMessage": "StartJoin",
        "JoinReqMessage": _label_with_nodes,
        "JoinRspMessage": _label_with_nodes,
        "JoinDoneMessage": "JoinDone",
        "NotifyMessage": _label_with_nodes,
        "StabilizeMessage": _label_with_nodes,
        "RoutingData": lambda node: f"node {node.chord_id}",
        "QuitMessage": "Quit",
    },
    reasons={
        "is_request_for_me(*) is True": "it owns that address",
        "is_request_for_me(*) is False": "it does not own that address",
    },
)
