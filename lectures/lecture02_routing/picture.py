"""The picture of routing: the route of each device to device 0, and how many routes it has."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Picture, peek

Marks = dict[str, Any]


def _marks(device: object) -> Marks:
    table, index = peek.attribute(device, "routing_table", dict), peek.index(device)
    if table is None:
        return {}
    routes = {"routes": sum(to != index and row is not None for to, row in table.items())}
    if index == 0:
        return {"values": routes}
    if table.get(0) is None:
        return {"values": {"to 0:": None, **routes}}
    row, neighbors = table[0], peek.attribute(device, "neighbors", peek.COLLECTIONS) or ()
    if not isinstance(row, (tuple, list)) or len(row) != 2 or peek.whole(row[0]) not in neighbors:
        return {"values": routes}  # the row has another form, or its link has failed
    distance = "1 hop" if row[1] == 1 else f"{row[1]} hops"
    return {"values": {"to 0:": distance, **routes}, "points": {"next hop": peek.whole(row[0])}}


def _message_marks(message: object) -> Marks:
    return {"holds": ["packet"] if peek.has(message, "last_node") else []}


# -- labels


def _label_table(message: Any) -> str:
    """Return the rows of a table: ``3 via 2 (4)`` is destination 3, next hop 2, distance 4."""
    rows = []
    for destination in sorted(message.table):
        next_hop, distance = message.table[destination]
        rows.append(f"{destination} via {next_hop} ({distance})")
    return "routes {" + ", ".join(rows) + "}"


PICTURE = Picture(
    marks=_marks,
    message_marks=_message_marks,
    sentences={
        "next hop": "{device} now routes to device 0 through {value}",
        "to 0:": "{device} notes that device 0 is at distance {value}",
        "routes": "{device} now has routes to {value} of the others",
    },
    labels={
        "RipMessage": _label_table,
        "RoutableMessage": "packet {content!r} ({first_node} → {last_node})",
        "QuitMessage": "Quit",
    },
    reasons={
        "* not in routing_table": "it has no route to device {left}",
        "* in routing_table": "it has a route to device {left}",
    },
)
