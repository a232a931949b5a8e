"""Picture of lecture 11: nodes at their places on the ring, with their keys and fingers."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Picture, peek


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
        return {"role": "not in the ring"}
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


PICTURE = Picture(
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
        "PutMessage": "Put {data!r} under {guid}",
        "GetReqMessage": lambda request: f"Get {request.guid}",
        "GetRspMessage": "{guid} holds {data!r}",
        "StartJoinMessage": "StartJoin",
        "JoinReqMessage": "JoinReq",
        "JoinRspMessage": "JoinRsp",
        "JoinDoneMessage": "JoinDone",
        "NotifyMessage": "Notify",
        "StabilizeMessage": "Stabilize",
        "RoutingData": lambda node: f"node {node.chord_id}",
        "QuitMessage": "Quit",
    },
    reasons={
        "is_request_for_me(*) is True": "it is responsible for that key",
        "is_request_for_me(*) is False": "it is not responsible for that key",
    },
)
