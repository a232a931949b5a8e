"""Picture of lecture 14: the token with its state and its queue, and who waits for it."""

from __future__ import annotations

from collections import deque
from typing import Any

from emulators.course import Picture


def _marks(device: object) -> dict[str, Any]:
    state = vars(device)
    token, entries = state.get("token"), state.get("entries")
    counts = {"entries": entries} if isinstance(entries, int) else {}
    if not token:
        is_waiting = state.get("wanted") is True
        held = ["token"] if _holds_in_library(device) else None
        return {"role": "waits" if is_waiting else None, "holds": held, "values": counts}
    queue, shared = getattr(token, "queue", None), state.get("state")
    value, values = getattr(shared, "value", None), getattr(shared, "values", None)
    cells = {"buffer": values} if isinstance(values, list) else {}
    cells |= {"queue": list(queue)} if isinstance(queue, (list, deque)) and queue else {}
    counter = {"counter": value} if isinstance(value, int) else {}
    order = {"values": counter | counts, "cells": cells}
    return {"holds": ["token"], **(order if counter else dict(reversed(order.items())))}


def _holds_in_library(device: object) -> bool:
    """Return whether a device leaves the token to the library's protocol, which has it."""
    from emulators.monitor.suzuki_kasami import Protocol

    return any(isinstance(part, Protocol) and part.holds for part in vars(device).values())


def _message_marks(message: object) -> dict[str, Any]:
    is_token = any(kind.__name__ == "MonitorToken" for kind in type(message).__mro__)
    return {"holds": ["token"]} if is_token else {}


PICTURE = Picture(
    marks=_marks,
    message_marks=_message_marks,
    sentences={"token": "{device} now has the token"},
)
