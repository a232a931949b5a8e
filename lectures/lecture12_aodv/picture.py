"""Picture of lecture 12: who seeks a route, the ways back, the routes, and the data."""

from __future__ import annotations

import cmath
from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture12_aodv.key_moments import RouteMoments

_MOST_PLACED = 50
_MOVES = 60


def _places(devices: Sequence[object]) -> Sequence[tuple[float, float]]:
    known = [peek.variables_of(device).get("neighbors") for device in devices]
    lists = [near for near in known if isinstance(near, (list, set, tuple))]
    if not 2 < len(lists) == len(devices) <= _MOST_PLACED:
        return ()
    return _map(tuple(tuple(at for at in range(len(lists)) if at in near) for near in lists))


@lru_cache(maxsize=4)
def _map(neighbors: tuple[tuple[int, ...], ...]) -> Sequence[tuple[float, float]]:
    """Return places whose distances are near to the numbers of hops (stress majorization)."""
    from lectures.lecture02_routing.network import compute_distances

    count = len(neighbors)
    links = dict(enumerate(neighbors))
    hops = [compute_distances(links, index) for index in range(count)]
    points = [cmath.rect(count, cmath.tau * index / count) for index in range(count)]
    for move in range(_MOVES):
        for index, here in enumerate(points):
            pull = 0j
            weights = 0.0
            for other, there in enumerate(points):
                if other != index:
                    wanted = hops[index].get(other, 3)
                    weight = wanted ** (-2 * move / _MOVES)  # far ones first: that untangles it
                    pull += weight * (there + cmath.rect(wanted, cmath.phase(here - there)))
                    weights += weight
            points[index] = pull / weights
    middle = sum(points) / count
    turn = cmath.rect(1, -cmath.phase(sum((point - middle) ** 2 for point in points)) / 2)
    points = [(point - middle) * turn for point in points]  # its long side lies flat
    if points[0].real > 0:
        points = [-point for point in points]
    xs = _stretched([point.real for point in points])
    ys = _stretched([p.imag for p in points])
    return tuple(zip(xs, ys, strict=True))


def _stretched(positions: Sequence[float]) -> list[float]:
    """Return positions from 0 to 1; those that are less than a hop apart stay in the middle."""
    low = min(positions)
    high = max(positions)
    return [min(1, max(0, 0.5 + (at - (low + high) / 2) / max(high - low, 1))) for at in positions]


def _marks(device: object) -> dict[str, Any]:
    waiting = peek.attribute(device, "outgoing_message_cache", list)
    saved = peek.attribute(device, "saved_data", list)
    sought = {
        last
        for data in waiting or ()
        if (last := peek.whole(peek.attribute(data, "last"))) is not None
    }
    routes = {f"to {last}": hop for last, hop in _next_hops(peek.attribute(device, "forward_path"))}
    newest = _next_hops(peek.attribute(device, "reverse_path"))[
        -1:
    ]  # all of them would fill the picture
    return {
        "role": f"seeks {', '.join(map(str, sorted(sought)))}" if sought else None,
        "bold": True,
        "points": routes or {f"back to {first}": hop for first, hop in newest},
        "values": {"data received": len(saved)} if saved else None,
    }


def _next_hops(table: object) -> list[tuple[int, int]]:
    """Return the ends of the paths in a table, each with its next hop.

    A way back may be kept by the name of its request, which is (first, broadcast id).
    """
    entries = table.items() if isinstance(table, Mapping) else ()
    paths = ((key[0] if isinstance(key, tuple) and key else key, hop) for key, hop in entries)
    return [(end, hop) for end, hop in paths if type(end) is int and type(hop) is int]


def _message_marks(message: object) -> dict[str, Any]:
    is_data = any(kind.__name__ == "DataMessage" for kind in type(message).__mro__)
    return {"holds": ["data"]} if is_data else {}


# -- labels

_FIELD_TEXTS = {"broadcast_id": "#{!r}", "sequence_number": "seq {!r}", "hops": "hops {!r}"}
"""For the fields of AODV that students add. Any other field is shown as ``name=value``."""


def _label_route(kind: str, message: Any, left_out: Sequence[str] = ()) -> str:
    texts = [f"{kind} {message.first}→{message.last}"]
    for name in message:
        if name not in ("first", "last", *left_out):
            template = _FIELD_TEXTS.get(name, name + "={!r}")
            texts.append(template.format(message[name]))
    return ", ".join(texts).replace(", #", " #")


PICTURE = Picture(
    places=_places,
    marks=_marks,
    message_marks=_message_marks,
    sentences={
        "to *": "{device} now has a route {name} through {value}",
        "back to *": "{device} notes that the way {name} is through {value}",
        "data received": "{device} has its data",
    },
    key_moments=RouteMoments,
    labels={
        "AodvRreqMessage": lambda request: _label_route("RREQ", request),
        "AodvRrepMessage": lambda reply: _label_route("RREP", reply, left_out=["broadcast_id"]),
        "DataMessage+": lambda message: f"Data for {message.last}",
        "QuitMessage": "Quit",
    },
    reasons={
        "* not in bcast_ids": "it has not seen this request before",
        "* in bcast_ids": "it has seen this request before",
        "data_arrived(*) is True": "the last data have arrived",
    },
)
