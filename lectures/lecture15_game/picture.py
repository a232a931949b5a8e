"""Picture of lecture 15: the score, nodes with their values, and clients with their operations."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek
from emulators.api.lectures import Score as ShownScore
from lectures.lecture15_game.key_moments import RegisterMoments

if TYPE_CHECKING:  # a run without a picture needs none of it
    from lectures.lecture15_game.score import Score

_MOST_ON_A_FLAT_ARC = 8
_BOOKKEEPING = ("_requests", "_handled")
"""What every server keeps of the messages that it has seen: see server.py."""


def _places(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Return the nodes on the left, the gateway in the middle, and the clients on the right."""
    sides = [
        0.6 if peek.is_a(device, "Gateway") else float(peek.is_a(device, "Client"))
        for device in devices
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
    return [0] if peek.is_a(device, "Client") else peek.attribute(device, "nodes", list)


def _marks(device: object) -> dict[str, Any]:
    state = peek.variables_of(device)
    if peek.is_a(device, "Gateway"):
        leader = state.get("leader")
        return {"role": "gateway", "points": {"leader": leader} if type(leader) is int else None}
    if peek.is_a(device, "Client"):
        last = str(state.get("last", ""))
        return {"role": last.rstrip("… "), "bold": last.endswith("…")}
    return _marks_of_node(device)


def _marks_of_node(node: object) -> dict[str, Any]:
    from lectures.lecture15_game.stored_value import stored_value

    run = getattr(getattr(node, "_medium", None), "_emulator", None)
    keeper = _keeper(getattr(run, "devices", ()))
    if keeper is None and not peek.has(node, "value"):
        return {}
    written = [] if keeper is None else keeper.written()
    value = stored_value(node, written, _BOOKKEEPING)
    return {"name": f"node {peek.index(node)}", "values": {"value": value}}


def _keeper(devices: Sequence[object]) -> Score | None:
    """Return what keeps the score at the gateway."""
    from lectures.lecture15_game.score import Score

    keeper: Score | None = peek.attribute(devices[0], "score", Score) if devices else None
    return keeper


def _score(devices: Sequence[object]) -> ShownScore | None:
    keeper = _keeper(devices)
    return None if keeper is None else keeper.so_far()


# -- labels


def _label_without_numbers(message: Any) -> str:
    """Return a message without the two numbers that pair a request with its answer."""
    if message.class_name == "ServerMessage":  # the lecture text uses it as an empty reply
        return "Reply"
    name = str(message.class_name).removeprefix("Client").removesuffix("Message")
    name = name.removesuffix("Request").replace("Response", " reply").strip()
    fields = [field for field in message if field not in ("number", "answers", "value")]
    if "value" in list(message):
        name += f" {message.value!r}"
    return ", ".join(
        [name or message.class_name, *(f"{field} {message[field]!r}" for field in fields)]
    )


PICTURE = Picture(
    places=_places,
    partners=_partners,
    marks=_marks,
    sentences={
        "value": "{device} now stores {value}",
        "leader": "{device} considers {value} the leader",
        "invoke:read": "{device} starts to read",
        "invoke:write": "{device} starts to write {value}",
        "respond:read": "{device} has read {result}",
        "respond:write": "{device} has written {value}",
    },
    score=_score,
    bookkeeping=_BOOKKEEPING,
    key_moments=RegisterMoments,
    labels={
        "ServerMessage+": _label_without_numbers,
    },
)
