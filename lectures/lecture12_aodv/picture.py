"""Picture of lecture 12: who seeks a route, the ways back, the routes, and the data."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from emulators.course import Picture


def _marks(device: object) -> dict[str, Any]:
    state = vars(device)
    cache, saved = state.get("outgoing_message_cache"), state.get("saved_data")
    waiting = cache if isinstance(cache, list) else []
    sought = {last for data in waiting if isinstance(last := getattr(data, "last", None), int)}
    routes = {f"to {last}": hop for last, hop in _next_hops(state.get("forward_path"))}
    newest = _next_hops(state.get("reverse_path"))[-1:]  # all floods at once would hide the routes
    return {
        "role": f"seeks {', '.join(map(str, sorted(sought)))}" if sought else None,
        "bold": True,
        "points": routes or {f"back to {first}": hop for first, hop in newest},
        "values": {"data received": len(saved)} if isinstance(saved, list) and saved else None,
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


PICTURE = Picture(
    marks=_marks,
    message_marks=_message_marks,
    sentences={
        "to *": "{device} now has a route {name}, through {value}",
        "back to *": "{device} notes that the way {name} is through {value}",
        "data received": "{device} receives data that is meant for it",
    },
)
