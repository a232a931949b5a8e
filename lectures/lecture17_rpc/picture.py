"""Picture of lecture 17: servers with their stores on the left, clients with their calls."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from emulators.course import Picture
from emulators.course.attributes import index_of, kept


def _column(device: object) -> int:
    """Return 0 for a server with a store, 2 for a client, and 1 for the view server."""
    return 0 if kept(device, "store") is not None else 1 if kept(device, "last_call") is None else 2


def _places(devices: Sequence[object]) -> list[tuple[float, float]]:
    columns = [_column(device) for device in devices]
    return [
        (
            column / 2,
            columns[:index].count(column) / (count - 1) if count > 1 else 0.5 * (column != 1),
        )
        for index, column in enumerate(columns)
        for count in [columns.count(column)]
    ]


def _marks(device: object) -> dict[str, Any]:
    if _column(device) == 2:
        last = str(kept(device, "last_call"))
        return {"role": last, "bold": last.endswith("…"), "shape": "square"}
    store, view = kept(device, "store", dict), kept(device, "view", tuple)
    texts = {key: text for key, text in (store or {}).items() if text}
    if view is None or len(view) != 3:
        return {"role": "server", "values": texts}
    number, primary, backup = view
    if store is None:
        return {"role": "view server", "values": {"view": number}, "points": {"primary": primary}}
    role = {backup: "backup", primary: "primary"}.get(index_of(device), "spare")
    return {"role": role, "bold": role == "primary", "values": {"view": number, **texts}}


PICTURE = Picture(
    places=_places,
    marks=_marks,
    sentences={
        "view": "{device} is in view {value}",
        "x": "{device} now has {value} in x",
        "y": "{device} now has {value} in y",
    },
)
