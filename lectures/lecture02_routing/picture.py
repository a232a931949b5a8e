"""How a run of RIP is drawn: each device's route to device 0, and how many routes it has."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture02_routing.key_moments import RoutingMoments

Marks = dict[str, Any]
"""The annotations of a device or a message, by their kind."""


def _annotate_device(device: object) -> Marks:
    """Show how many routes a device has, and the distance and next hop of its route to device 0."""
    table = peek.attribute(device, "routing_table", dict)
    if table is None:
        return {}
    index = peek.index(device)
    destinations = [destination for destination, row in table.items() if row is not None]
    route_count = sum(1 for destination in destinations if destination != index)
    if index == 0:
        return {"values": {"routes": route_count}}
    row = table.get(0)
    if row is None:
        return {"values": {"to 0:": None, "routes": route_count}}

    if isinstance(row, (tuple, list)) and len(row) == 2:
        next_hop, distance = row
        neighbors = peek.attribute(device, "neighbors", peek.COLLECTIONS) or ()
        if peek.whole(next_hop) in neighbors:
            return {
                "values": {"to 0:": _format_hops(distance), "routes": route_count},
                "points": {"next hop": peek.whole(next_hop)},
            }
    # The row has a form of the student's own, or the link to its next hop has failed.
    return {"values": {"routes": route_count}}


def _format_hops(distance: object) -> str:
    return "1 hop" if distance == 1 else f"{distance} hops"


def _annotate_message(message: object) -> Marks:
    """Mark a routed message as a packet, so that it stands out among the tables."""
    is_routed = peek.has(message, "last_node")
    return {"holds": ["packet"] if is_routed else []}


def _label_table(message: Any) -> str:
    """Return the label of a `RipMessage`: the size of its table, and its distance to device 0."""
    count = len(message.table)
    routes = "1 route" if count == 1 else f"{count} routes"
    try:
        _next_hop, distance = message.table[0]
    except LookupError, TypeError, ValueError:  # There is no such row, or it has another form.
        return f"Table ({routes})"
    return f"Table ({routes}, {_format_hops(distance)} to 0)"


def _label_packet(packet: Any) -> str:
    return f"Packet {packet.first_node} → {packet.last_node}"


PICTURE = Picture(
    marks=_annotate_device,
    message_marks=_annotate_message,
    sentences={
        "next hop": "{device} now routes to device 0 through {value}",
        "to 0:": "{device} is now {value} from device 0",
        "routes": "{device} now has routes to {value} of the others",
    },
    results={"routes": "{devices} ended with a table of {count:route}"},
    key_moments=RoutingMoments,
    labels={
        "RipMessage": _label_table,
        "RoutableMessage": _label_packet,
        "QuitMessage": "Quit",
    },
    reasons={
        "*.source not in neighbors": "the sender is not its neighbor",
        "*.source in neighbors": "",
        "* not in routing_table": "it has no route to device {left}",
        "* in routing_table": "it has a route to device {left}",
    },
)
