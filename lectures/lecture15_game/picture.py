"""Picture of lecture 15: nodes with their values, clients with their operations, the gateway."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

from emulators.course import Picture
from emulators.course.attributes import kept

_MOST_ON_A_FLAT_ARC = 8


def _is_a(device: object, name: str) -> bool:
    return any(kind.__name__ == name for kind in type(device).__mro__)


def _places(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Return the nodes on the left, the gateway in the middle, and the clients on the right."""
    sides = [
        0.6 if _is_a(device, "Gateway") else float(_is_a(device, "Client")) for device in devices
    ]
    if sides.count(0.6) != 1:
        return []
    places = []
    for index, side in enumerate(sides):
        y = sides[:index].count(side) / (sides.count(side) - 1) if sides.count(side) > 1 else 0.5
        if not side and sides.count(side) > _MOST_ON_A_FLAT_ARC:
            places.append((0.7 - 0.7 * math.sin(math.pi * y), 0.5 - math.cos(math.pi * y) / 2))
        else:  # on an arc, nodes do not hide their messages
            places.append((side or (y - 0.5) ** 2, y))
    return places


def _partners(device: object) -> list[int] | None:
    return [0] if _is_a(device, "Client") else kept(device, "nodes", list)


def _marks(device: object) -> dict[str, Any]:
    state = vars(device)
    if _is_a(device, "Gateway"):
        leader = state.get("leader")
        return {"role": "gateway", "points": {"leader": leader} if type(leader) is int else None}
    if _is_a(device, "Client"):
        last = str(state.get("last", ""))
        return {"role": last, "bold": last.endswith("…")}
    return {"values": {"value": str(state["value"])}} if "value" in state else {}


PICTURE = Picture(
    places=_places,
    partners=_partners,
    marks=_marks,
    sentences={
        "value": "{device} now has the value {value}",
        "leader": "{device} takes {value} for the leader",
    },
)
