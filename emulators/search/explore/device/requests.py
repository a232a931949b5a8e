"""The requests at which an isolated device is suspended until the search responds.

A request says what a task is waiting for, and thereby which steps the search may take next. A
*receive* request can always be answered with "no message". A *listen* request blocks.
"""

from __future__ import annotations

from typing import NamedTuple


class DeviceRequest(NamedTuple):
    """What a suspended task of a device is waiting for."""

    kind: str
    senders: tuple[int, ...] = ()
    """For `RECEIVE_FROM` and `LISTEN_FROM`: the devices whose messages the task accepts."""
    tried_outcomes: int = 0
    """For `DRAW`: how many outcomes the search tries."""
    possible_outcomes: int = 0
    """For `DRAW`: how many outcomes there are, which may be more."""


# The kinds of the requests that have arguments.
RECEIVE_FROM = "receive from"
LISTEN_FROM = "listen from"
DRAW = "draw"

BEGIN = DeviceRequest("begin")
"""The task is ready to run, and waits for its turn."""
RECEIVE = DeviceRequest("receive")
"""The task takes one message, if one has arrived."""
RECEIVE_ALL = DeviceRequest("receive all")
"""The task takes all messages that have arrived, as one batch."""
RECEIVE_FIRST = DeviceRequest("first")
"""A loop over ``receive_all()`` asks for its first message."""
RECEIVE_NEXT = DeviceRequest("next")
"""Such a loop asks for a further message. No other device may act in the meantime."""
LISTEN = DeviceRequest("listen")
"""The task blocks until a message arrives."""
LISTEN_WITH_TIMEOUT = DeviceRequest("listen with timeout")
"""The task blocks until a message arrives or its timeout expires."""
WAIT = DeviceRequest("wait")
"""The task sleeps, or waits for the next round."""
SWITCH = DeviceRequest("switch")
"""A thread is at a switch point, where it may be in the middle of changing its device."""
PARKED = DeviceRequest("parked")
"""Only another task or a timer of the device can wake the task, as when it waits for a lock."""
ENDED = DeviceRequest("over")
"""The device has ended or crashed, and requests nothing any more."""

_BLOCKING_KINDS = frozenset({LISTEN.kind, LISTEN_WITH_TIMEOUT.kind, LISTEN_FROM, PARKED.kind})


def is_blocking(request: DeviceRequest) -> bool:
    """Return whether the request lasts until a message, another task or a timeout ends it."""
    return request.kind in _BLOCKING_KINDS
