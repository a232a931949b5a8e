"""The requests at which an isolated device is suspended."""

from __future__ import annotations

from typing import Any

DeviceRequest = tuple[Any, ...]
"""What a task of a device waits for: a word, and for random draws the numbers of alternatives."""
BEGIN: DeviceRequest = ("begin",)
RECEIVE: DeviceRequest = ("receive",)
RECEIVE_ALL: DeviceRequest = ("receive all",)
RECEIVE_FIRST: DeviceRequest = ("first",)
RECEIVE_NEXT: DeviceRequest = ("next",)
LISTEN: DeviceRequest = ("listen",)
LISTEN_WITH_TIMEOUT: DeviceRequest = ("listen", "for a time")
RECEIVE_FROM, LISTEN_FROM = "receive from", "listen from"
"""Words of requests for a message of certain senders, whose indices follow."""
WAIT: DeviceRequest = ("wait",)
SWITCH: DeviceRequest = ("switch",)
"""That of a thread at a switch point: it may be in the middle of a change of its device."""
PARKED: DeviceRequest = ("parked",)
ENDED: DeviceRequest = ("over",)


def is_blocking(request: DeviceRequest) -> bool:
    """Return whether only a message, another task or a timeout ends a request."""
    return request[0] in (LISTEN[0], LISTEN_FROM, PARKED[0])
