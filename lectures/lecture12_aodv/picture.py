"""How a run of AODV is drawn: who seeks a route, the reverse and forward paths, and the data."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture12_aodv.key_moments import RouteMoments
from lectures.lecture12_aodv.layout import place_devices


def _annotate_device(device: object) -> dict[str, Any]:
    """Show which routes a device seeks, its next hops, and how much data it has received."""
    saved_data = peek.attribute(device, "saved_data", list)
    return {
        "role": _describe_sought_routes(device),
        "bold": True,
        "points": _label_next_hops(device),
        "values": {"data received": len(saved_data)} if saved_data else None,
    }


def _describe_sought_routes(device: object) -> str | None:
    """Return a text such as "seeks 2, 5" for the data that waits at a device, or None."""
    waiting_messages = peek.attribute(device, "outgoing_message_cache", list) or []
    destinations = set()
    for message in waiting_messages:
        last = peek.whole(peek.attribute(message, "last"))
        if last is not None:
            destinations.add(last)
    if not destinations:
        return None
    return "seeks " + ", ".join(str(last) for last in sorted(destinations))


def _label_next_hops(device: object) -> dict[str, int]:
    """Return the arrows to draw from a device, as a map from label to next hop.

    The arrows show the device's routes. A device without routes shows only its newest reverse path,
    because all reverse paths together would clutter the picture.
    """
    if routes := _list_paths(peek.attribute(device, "forward_path")):
        return {f"to {last}": next_hop for last, next_hop in routes}
    if reverse_paths := _list_paths(peek.attribute(device, "reverse_path")):
        first, next_hop = reverse_paths[-1]
        return {f"back to {first}": next_hop}
    return {}


def _list_paths(table: object) -> list[tuple[int, int]]:
    """Return the readable entries of a student's table of paths, as (destination, next hop)."""
    if not isinstance(table, Mapping):
        return []
    paths = []
    for key, next_hop in table.items():
        # A reverse path may be stored under the pair (first, broadcast id) of its request.
        destination = key[0] if isinstance(key, tuple) and key else key
        if type(destination) is int and type(next_hop) is int:
            paths.append((destination, next_hop))
    return paths


def _annotate_message(message: object) -> dict[str, Any]:
    """Show that a `DataMessage` carries data."""
    return {"holds": ["data"]} if peek.is_a(message, "DataMessage") else {}


_FIELD_FORMATS = {"broadcast_id": "#{!r}", "sequence_number": "seq {!r}", "hops": "hops {!r}"}
"""Short forms for the usual fields that students add. Any other is shown as ``name=value``."""


def _label_discovery(abbreviation: str, message: Any, hidden_fields: Sequence[str] = ()) -> str:
    """Return the label of a request or a reply, as in "RREQ 0→3 #1, hops 2".

    `message` gives access to the fields of the message, and iterating over it yields their names.
    """
    parts = [f"{abbreviation} {message.first}→{message.last}"]
    for name in message:
        if name not in ("first", "last", *hidden_fields):
            field_format = _FIELD_FORMATS.get(name, name + "={!r}")
            parts.append(field_format.format(message[name]))
    return ", ".join(parts).replace(", #", " #")  # The broadcast id needs no comma before it.


PICTURE = Picture(
    places=place_devices,
    marks=_annotate_device,
    message_marks=_annotate_message,
    sentences={
        "to *": "{device} now has a route {name} through {value}",
        "back to *": "{device} notes that the way {name} is through {value}",
        "data received": "{device} has its data",
    },
    results={"data received": "{total:data message} arrived"},
    key_moments=RouteMoments,
    labels={
        "AodvRreqMessage": lambda request: _label_discovery("RREQ", request),
        "AodvRrepMessage": lambda reply: _label_discovery(
            "RREP", reply, hidden_fields=["broadcast_id"]
        ),
        "DataMessage+": lambda message: f"Data for {message.last}",
        "QuitMessage": "Quit",
    },
    reasons={
        "* not in bcast_ids": "it has not seen this request before",
        "* in bcast_ids": "it has seen this request before",
        "data_arrived(*) is True": "the last data have arrived",
    },
)
