"""The interface of a transport, the frames that it carries, and the limits on them.

`unix_sockets` implements it for one machine, and `zeromq` for one or many.
"""

from __future__ import annotations

from collections import Counter
from typing import Any, Protocol

import msgspec

MAX_FRAME_BYTES = 16 << 20
"""The size of the largest frame that is sent or accepted."""
MAX_BUFFERED_BYTES = 64 << 20
"""The bytes that may be queued for a device. Beyond that, a sender waits for it to read some."""
SEND_TIMEOUT = 10.0
"""The seconds after which messages to a device that does not read are dropped. This is longer than
a device may compute."""


class MessageFrame(msgspec.Struct, array_like=True, gc=False):
    """A message on its way between two processes."""

    number: int
    """Counts the sender's messages. A number below 1 marks a greeting (see `rendezvous`)."""
    sent: int
    """The time of sending, in ticks."""
    delay: int
    """The latency that the scenario adds, in ticks. A greeting has its kind here instead."""
    message: msgspec.Raw
    """The message as a `Codec` has encoded it."""
    clock: list[int] | None = None
    """The sender's vector clock, if the run is being recorded."""


class FrameTransport(Protocol):
    """Carries frames, in order, between one device and all the others.

    Except for `wake`, only one thread may use a transport.
    """

    address: str
    """Where the other devices reach this one."""
    dropped: Counter[str]
    """Counts by reason the frames that could not be sent, or came from no device of this run."""

    def connect(self, addresses: dict[int, str]) -> None:
        """Add the addresses of some devices, or replace them if they are already known."""

    def send(self, destination: int, data: bytes) -> bool:
        """Send a frame, or queue it if the device reads slowly. Return False if it was dropped."""

    def wait(self, timeout: float | None) -> list[tuple[int, Any]]:
        """Wait for frames, and return them as (sender, bytes).

        This returns when a frame arrives, when `wake` is called, or after `timeout` seconds. It may
        also return an empty list before any of these.
        """

    def wake(self) -> None:
        """Make `wait` return. This is meant to be called from another thread."""

    def flush(self, timeout: float) -> None:
        """Spend at most `timeout` seconds on sending the frames that are still queued."""

    def close(self) -> None:
        """Close all connections."""
