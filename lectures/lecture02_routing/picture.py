"""The picture of routing: the route of each device to device 0, and how many routes it has."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture02_routing.key_moments import RoutingMoments

Marks = dict[str, Any]


def _marks(device: object) -> Marks:
    table = peek.attribute(device, "routing_table", dict)
    index = peek.index(device)
    if table is None:
        return {}
    routes = {"routes": sum(to != index and row is not None for to, row in table.items())}
    if index == 0:
        return {"values": routes}
    if table.get(0) is None:
        return {"values": {"to 0:": None, **routes}}
    row = table[0]
    neighbors = peek.attribute(device, "neighbors", peek.COLLECTIONS) or ()
    if not isinstance(row, (tuple, list)) or len(row) != 2 or peek.whole(row[0]) not in neighbors:
        return {"values": routes}  # the row has another form, or its link has failed
    distance = _format_hops(row[1])
    return {"values": {"to 0:": distance, **routes}, "points": {"next hop": peek.whole(row[0])}}


def _format_hops(distance: object) -> str:
    return "1 hop" if distance == 1 else f"{distance} hops"


def _message_marks(message: object) -> Marks:
    return {"holds": ["packet"] if peek.has(message, "last_node") else []}


# -- labels


def _label_table(message: Any) -> str:
    """Return the size of a table, and its distance to device 0, which the picture follows."""
    count = len(message.table)
    routes = "1 route" if count == 1 else f"{count} routes"
    try:
        _next_hop, distance = message.table[0]
    except (LookupError, TypeError, ValueError):  # there is no such row, or it has another form
        return f"Table ({routes})"
    return f"Table ({routes}, {_format_hops(distance)} to 0)"


def _label_packet(packet: Any) -> str:
    return f"Packet {packet.first_node} → {packet.last_node}"


PICTURE = Picture(
    marks=_marks,
    message_marks=_message_marks,
    sentences={
        "next hop": "{device} now routes to device 0 through {value}",
        "to 0:": "{device} is now {value} from device 0",
        "routes": "{device} now has routes to {value} of the others",
    },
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
