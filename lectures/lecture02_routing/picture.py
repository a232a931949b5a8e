"""The picture of routing: the destinations that each device knows, and its route to device 0."""

from __future__ import annotations

from typing import Any

from emulators.course import Picture
from emulators.course.attributes import SEVERAL, index_of, keeps, kept, whole

Marks = dict[str, Any]


def _destinations(table: dict[Any, Any]) -> list[int]:
    return [to for to, row in table.items() if whole(to) is not None and row is not None]


def _marks(device: object) -> Marks:
    table = kept(device, "routing_table", dict)
    if table is None:
        return {}
    routes = {"dots": {"routes": _destinations(table)}}
    if index_of(device) == 0:
        return {"values": {"hops to 0": 0}, **routes}
    if 0 not in table:
        return {"values": {"hops to 0": None}, **routes}
    row, neighbors = table[0], kept(device, "neighbors", SEVERAL) or ()
    if not isinstance(row, (tuple, list)) or len(row) != 2 or whole(row[0]) not in neighbors:
        return routes  # the row has another form, or its link has failed
    return {"values": {"hops to 0": row[1]}, "points": {"to 0": whole(row[0])}, **routes}


def _message_marks(message: object) -> Marks:
    if keeps(message, "last_node"):
        return {"holds": ["packet"]}
    table = kept(message, "table", dict)
    return {"dots": {"routes": _destinations(table)}} if table else {}


PICTURE = Picture(
    marks=_marks,
    message_marks=_message_marks,
    sentences={
        "to 0": "{device} now routes to device 0 through {value}",
        "hops to 0": "{device} notes the distance {value} to device 0",
        "routes": "{device} learns a route to {value}",
    },
)
