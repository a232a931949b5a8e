"""Picture of lecture 15: nodes with their values, clients with their operations, the gateway."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from emulators.course import Picture


def _is_a(device: object, name: str) -> bool:
    return any(kind.__name__ == name for kind in type(device).__mro__)


def _places(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Return the nodes on the left, the gateway in the middle, and the clients on the right."""
    sides = [
        0.5 if _is_a(device, "Gateway") else float(_is_a(device, "Client")) for device in devices
    ]
    if sides.count(0.5) != 1:
        return []
    return [
        (x, sides[:index].count(x) / (sides.count(x) - 1) if sides.count(x) > 1 else 0.5)
        for index, x in enumerate(sides)
    ]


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
    marks=_marks,
    sentences={
        "value": "{device} now has the value {value}",
        "leader": "{device} takes {value} for the leader",
    },
)
