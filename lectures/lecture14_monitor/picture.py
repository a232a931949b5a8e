"""Picture of lecture 14: the token with its state and its queue, and who waits for it."""

from __future__ import annotations

import struct
from collections import deque
from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture04_mutual_exclusion.picture import format_queue
from lectures.lecture14_monitor.key_moments import MonitorMoments

_MAX_NUMBERS_IN_LABEL = 4
_MAX_PLAUSIBLE_NUMBER = 1 << 20
"""Text or a pickle, if read as numbers, gives larger ones."""


def _marks(device: object) -> dict[str, Any]:
    return {"name": _name(device), **_monitor_marks(device)}


def _name(device: object) -> str:
    """Return what a device is called in the programs whose devices do different things."""
    index = peek.index(device)
    if index is None:
        return ""
    if peek.is_a(device, "BoundedBuffer"):
        return f"consumer {index}" if index > 0 else "producer 0"
    if peek.is_a(device, "ReadersWriters"):
        return f"reader {index}" if index % 2 else f"writer {index}"
    return ""


def _monitor_marks(device: object) -> dict[str, Any]:
    token = peek.attribute(device, "token")
    entries = peek.attribute(device, "entries", int)
    counts = {} if entries is None else {"tasks done": entries}
    taken = peek.attribute(device, "received", list)
    items = {"taken": taken} if taken else {}
    if taken is not None:  # with a buffer, the items say more than their number
        counts = {}
    if not token:
        is_waiting = peek.attribute(device, "wanted", bool)
        held = ["token"] if _holds_in_library(device) else None
        return {
            "role": "waits" if is_waiting else None,
            "holds": held,
            "values": counts,
            "cells": items,
        }
    queue = peek.attribute(token, "queue", (list, deque))
    state = peek.attribute(device, "state")
    queued = {"queue": queue} if queue else {}
    if (buffer := peek.attribute(state, "values", list)) is not None:
        return {
            "holds": ["token"],
            "cells": {"buffer": buffer, **items, **queued},
            "values": counts,
        }
    counter = {} if (value := peek.attribute(state, "value", int)) is None else {"counter": value}
    return {"holds": ["token"], "values": counter | counts, "cells": queued}


def _holds_in_library(device: object) -> bool:
    """Return whether a device leaves the token to the library's protocol, which has it."""
    parts = peek.variables_of(
        device
    ).values()  # not by its class: an import would hand the library out
    return any(peek.attribute(part, "holds") is True for part in parts)


def _message_marks(message: object) -> dict[str, Any]:
    return {"holds": ["token"]} if peek.is_a(message, "MonitorToken") else {}


# -- labels


def _label_token(token: Any) -> str:
    parts = []
    if isinstance(state := getattr(token, "state", None), bytes):
        parts.append(f"state: {_format_state(state)}")
    if token.queue:
        parts.append(format_queue(token.queue))
    return f"Token ({'; '.join(parts)})" if parts else "Token"


def _format_state(state: bytes) -> str:
    """Return the numbers of the template's counter or buffer, or else the size of the state."""
    count, rest = divmod(len(state), 4)
    if rest == 0 and count <= _MAX_NUMBERS_IN_LABEL:
        numbers = struct.unpack(f">{count}i", state)
        if all(abs(number) <= _MAX_PLAUSIBLE_NUMBER for number in numbers):
            return ", ".join(map(str, numbers)) or "empty"
    return "1 byte" if len(state) == 1 else f"{len(state)} bytes"


PICTURE = Picture(
    marks=_marks,
    message_marks=_message_marks,
    sentences={"token": "{device} now has the token"},
    key_moments=MonitorMoments,
    labels={
        "MonitorRequest": "Request #{number}",
        "MonitorToken": _label_token,
        "MonitorFrame": lambda message: f"Frame of {len(message.frame)} bytes",
    },
    reasons={
        "token is None": "it has no token",
        "wanted is True": "it needs the token itself",
        "is_open(*) is True": "that request has not been served yet",
        "is_open(*) is False": "that request has already been served",
    },
)
