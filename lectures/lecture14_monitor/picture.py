"""How a run of the monitor is drawn: the token with its state and queue, and who waits for it."""

from __future__ import annotations

import struct
from collections import deque
from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture04_mutual_exclusion.picture import format_queue
from lectures.lecture14_monitor.key_moments import MonitorMoments

_BYTES_PER_NUMBER = 4
_MAX_NUMBERS_IN_LABEL = 4
_MAX_PLAUSIBLE_NUMBER = 1 << 20
"""If bytes decode to a larger number, they are more likely to be text or a pickle."""


# -- devices


def _annotate_device(device: object) -> dict[str, Any]:
    """Show a device's name and progress. Only the holder of the token shows the shared state."""
    token = peek.attribute(device, "token")
    annotations = _annotate_holder(device, token) if token else _annotate_without_token(device)
    return {"name": _name_device(device), **annotations}


def _name_device(device: object) -> str:
    """Return a name such as "consumer 2", or "" in a program whose devices are all alike."""
    index = peek.index(device)
    if index is None:
        return ""
    if peek.is_a(device, "BoundedBuffer"):
        return f"consumer {index}" if index > 0 else "producer 0"
    if peek.is_a(device, "ReadersWriters"):
        return f"reader {index}" if index % 2 == 1 else f"writer {index}"
    return ""


def _annotate_holder(device: object, token: object) -> dict[str, Any]:
    """Show the token with its queue, and the buffer or the counter that it protects."""
    state = peek.attribute(device, "state")
    queue = peek.attribute(token, "queue", (list, deque))
    queue_cells = {"queue": queue} if queue else {}
    values = _annotate_task_count(device)

    buffer = peek.attribute(state, "values", list)
    if buffer is not None:
        cells = {"buffer": buffer, **_annotate_taken_items(device), **queue_cells}
        return {"holds": ["token"], "cells": cells, "values": values}
    counter = peek.attribute(state, "value", int)
    if counter is not None:
        values = {"counter": counter, **values}
    return {"holds": ["token"], "values": values, "cells": queue_cells}


def _annotate_without_token(device: object) -> dict[str, Any]:
    """Return the annotations of a device whose attribute `token` is empty or missing.

    They show its progress, and whether it waits. A device that uses the library's protocol may
    still hold the token, since the library stores it elsewhere.
    """
    is_waiting = peek.attribute(device, "wanted", bool)
    return {
        "role": "waits" if is_waiting else None,
        "holds": ["token"] if _has_token_in_library(device) else None,
        "values": _annotate_task_count(device),
        "cells": _annotate_taken_items(device),
    }


def _annotate_task_count(device: object) -> dict[str, Any]:
    """Show how many tasks a device has done. A program with a buffer shows its items instead."""
    entries = peek.attribute(device, "entries", int)
    uses_buffer = peek.attribute(device, "received", list) is not None
    if entries is None or uses_buffer:
        return {}
    return {"tasks done": entries}


def _annotate_taken_items(device: object) -> dict[str, Any]:
    """Show the items that a consumer has taken from the buffer, if there are any."""
    items = peek.attribute(device, "received", list)
    return {"taken": items} if items else {}


def _has_token_in_library(device: object) -> bool:
    """Return whether a device holds the token through a protocol object of `emulators.monitor`."""
    # Importing the protocol's class to test for it would put the library into students' handouts.
    attributes = peek.variables_of(device).values()
    return any(peek.attribute(value, "holds") is True for value in attributes)


# -- messages


def _annotate_message(message: object) -> dict[str, Any]:
    """Draw the token on the message that carries it."""
    return {"holds": ["token"]} if peek.is_a(message, "MonitorToken") else {}


def _label_token(token: Any) -> str:
    """Label a token with its state, and with its queue unless that is empty."""
    details = []
    state = getattr(token, "state", None)
    if isinstance(state, bytes):
        details.append(f"state: {_format_state(state)}")
    if token.queue:
        details.append(format_queue(token.queue))
    if not details:
        return "Token"
    return f"Token ({'; '.join(details)})"


def _format_state(state: bytes) -> str:
    """Return a short text for a serialized state, such as "3, 4", "empty" or "20 bytes".

    The numbers are shown only if the bytes look like a few small 32-bit integers.
    """
    count, extra_bytes = divmod(len(state), _BYTES_PER_NUMBER)
    if extra_bytes == 0 and count <= _MAX_NUMBERS_IN_LABEL:
        numbers = struct.unpack(f">{count}i", state)
        if all(abs(number) <= _MAX_PLAUSIBLE_NUMBER for number in numbers):
            return ", ".join(map(str, numbers)) or "empty"
    return "1 byte" if len(state) == 1 else f"{len(state)} bytes"


PICTURE = Picture(
    marks=_annotate_device,
    message_marks=_annotate_message,
    sentences={"token": "{device} now has the token"},
    results={
        "tasks done": "{devices} did {total:task} in all",
        "taken": "{devices} took {total:item} in all",
    },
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
