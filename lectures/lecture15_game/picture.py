"""How a run of the game is drawn: the score, the nodes' values, and the clients' operations.

Every command loads this module, so it imports late what only drawing needs.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek
from emulators.api.lectures import Score as ShownScore
from lectures.lecture15_game.key_moments import RegisterMoments

if TYPE_CHECKING:
    from lectures.lecture15_game.score import Score

_GATEWAY = 0
_BOOKKEEPING = ("_requests", "_handled")
"""The attributes in which every `Server` keeps the messages that it has seen."""

# The x coordinates of the three columns. Both coordinates go from 0 to 1.
_NODE_COLUMN = 0.0
_GATEWAY_COLUMN = 0.6
_CLIENT_COLUMN = 1.0
_MIDDLE = 0.5

_MAX_NODES_ON_FLAT_ARC = 8
_HALF_ELLIPSE_WIDTH = 0.7


# -- the layout


def _arrange_devices(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Place the nodes on the left, the gateway in the middle, and the clients on the right.

    Without exactly one gateway, return no positions, so that the default layout is used.
    """
    columns = [_choose_column(device) for device in devices]
    if columns.count(_GATEWAY_COLUMN) != 1:
        return []
    positions = []
    for index, column in enumerate(columns):
        row = columns[:index].count(column)
        row_count = columns.count(column)
        y = row / (row_count - 1) if row_count > 1 else _MIDDLE
        if column == _NODE_COLUMN:
            positions.append(_place_on_arc(y, row_count))
        else:
            positions.append((column, y))
    return positions


def _choose_column(device: object) -> float:
    """Return the x coordinate of the column for a device's role."""
    if peek.is_a(device, "Gateway"):
        return _GATEWAY_COLUMN
    if peek.is_a(device, "Client"):
        return _CLIENT_COLUMN
    return _NODE_COLUMN


def _place_on_arc(fraction: float, node_count: int) -> tuple[float, float]:
    """Return the position of a node that is this `fraction` of the way from top to bottom.

    In a straight line, the nodes would hide the messages between them. So a few nodes stand on a
    flat parabola, and many on the left half of an ellipse.
    """
    if node_count <= _MAX_NODES_ON_FLAT_ARC:
        return (fraction - _MIDDLE) ** 2, fraction
    angle = math.pi * fraction
    x = _HALF_ELLIPSE_WIDTH - _HALF_ELLIPSE_WIDTH * math.sin(angle)
    y = _MIDDLE - math.cos(angle) / 2
    return x, y


def _list_partners(device: object) -> list[int] | None:
    """Return the devices to which a device is linked in the picture, or None if unknown.

    A client is linked to the gateway. The gateway and the nodes are linked to the nodes.
    """
    if peek.is_a(device, "Client"):
        return [_GATEWAY]
    nodes: list[int] | None = peek.attribute(device, "nodes", list)
    return nodes


# -- devices


def _annotate_device(device: object) -> dict[str, Any]:
    """Show the gateway's leader, a client's latest operation, or a node's value."""
    attributes = peek.variables_of(device)
    if peek.is_a(device, "Gateway"):
        leader = attributes.get("leader")
        arrows = {"leader": leader} if type(leader) is int else None
        return {"role": "gateway", "points": arrows}
    if peek.is_a(device, "Client"):
        operation = str(attributes.get("last", ""))
        # The provided client ends `last` with "…" while it waits for a response.
        is_waiting = operation.endswith("…")
        return {"role": operation.rstrip("… "), "bold": is_waiting}
    return _annotate_node(device)


def _annotate_node(node: object) -> dict[str, Any]:
    """Return annotations with a node's name and the value that it stores.

    The value is found in the attribute `value`, or by searching for values that the gateway's score
    has seen written. If neither exists, there are no annotations.
    """
    from lectures.lecture15_game.stored_value import describe_stored_value

    score = _find_score(_get_all_devices(node))
    if score is None and not peek.has(node, "value"):
        return {}
    written_values = [] if score is None else score.written()
    value = describe_stored_value(node, written_values, _BOOKKEEPING)
    return {"name": f"node {peek.index(node)}", "values": {"value": value}}


def _get_all_devices(device: object) -> Sequence[object]:
    """Return all devices in the same run as `device`, or () if it is not in a simulation."""
    medium = getattr(device, "_medium", None)
    simulation = getattr(medium, "_emulator", None)
    return getattr(simulation, "devices", ())


def _find_score(devices: Sequence[object]) -> Score | None:
    """Return the observer with which the gateway keeps score, or None if it has none."""
    from lectures.lecture15_game.score import Score

    if not devices:
        return None
    score: Score | None = peek.attribute(devices[_GATEWAY], "score", Score)
    return score


def _compute_shown_score(devices: Sequence[object]) -> ShownScore | None:
    """Return the score so far, or None if the gateway keeps no score."""
    score = _find_score(devices)
    return None if score is None else score.so_far()


# -- messages


def _label_message(message: Any) -> str:
    """Return a label such as "Store 301, stamp (1, 4)" for a message between servers.

    Iterating over `message` yields the names of its fields. The label omits `number` and `answers`,
    which only pair a request with its reply.
    """
    class_name = str(message.class_name)
    if class_name == "ServerMessage":  # The lecture's text uses it as an empty reply.
        return "Reply"
    field_names = list(message)
    title = _shorten_class_name(class_name)
    if "value" in field_names:
        title += f" {message.value!r}"
    if not title:
        title = class_name
    details = [
        f"{name} {message[name]!r}"
        for name in field_names
        if name not in ("number", "answers", "value")
    ]
    return ", ".join([title, *details])


def _shorten_class_name(name: str) -> str:
    """Turn "ClientReadRequest" into "Read", and "ClientReadResponse" into "Read reply"."""
    stem = name.removeprefix("Client").removesuffix("Message").removesuffix("Request")
    return stem.replace("Response", " reply").strip()


PICTURE = Picture(
    places=_arrange_devices,
    partners=_list_partners,
    marks=_annotate_device,
    sentences={
        "value": "{device} now stores {value}",
        "leader": "{device} considers {value} the leader",
        "invoke:read": "{device} starts to read",
        "invoke:write": "{device} starts to write {value}",
        "respond:read": "{device} has read {result}",
        "respond:write": "{device} has written {value}",
    },
    score=_compute_shown_score,
    bookkeeping=_BOOKKEEPING,
    key_moments=RegisterMoments,
    labels={
        "ServerMessage+": _label_message,
    },
)
