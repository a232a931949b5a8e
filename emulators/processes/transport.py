"""The interface of a transport, the frames that it carries, and its limits."""

from __future__ import annotations

from collections import Counter
from typing import Any, Protocol

import msgspec

MAX_FRAME_BYTES = 16 << 20
"""Bytes of the largest frame that is sent or accepted."""
MAX_BUFFERED_BYTES = 64 << 20
"""Bytes that may wait for a device; to send it more takes until it has read some of them."""
SEND_TIMEOUT = 10.0
"""Seconds without reading, more than a device may compute, after which messages are dropped."""


class MessageFrame(msgspec.Struct, array_like=True, gc=False):
    """A message between two processes: its bytes, its number and its times.

    `number` counts the messages of the sender; below 1 it is a greeting of `rendezvous`. `sent` is
    the time of sending, `delay` the latency that the scenario adds, both in ticks. `message` are
    bytes of a `Codec`; `clock` is the sender's vector clock if the run is recorded.
    """

    number: int
    sent: int
    delay: int
    message: msgspec.Raw
    clock: list[int] | None = None


class FrameTransport(Protocol):
    """Interface of a transport: carries frames from one device to all others and back, in order.
    Only one thread may use it.

    `dropped` counts frames that could not be sent, or were not sent by a device of this run.
    """

    address: str
    dropped: Counter[str]

    def connect(self, addresses: dict[int, str]) -> None:
        """Set the addresses of devices; those that were set before may change."""

    def send(self, destination: int, data: bytes) -> bool:
        """Send a frame, later if the device is slow to read; return False if it was dropped."""

    def wait(self, timeout: float | None) -> list[tuple[int, Any]]:
        """Wait for frames, and return them with their senders.

        Returns when there is one, when `wake` is called, or after `timeout` seconds; sometimes it
        returns an empty list before that.
        """

    def wake(self) -> None:
        """End a call of `wait` from another thread."""

    def flush(self, timeout: float) -> None:
        """Send all frames that are still queued, for at most `timeout` seconds."""

    def close(self) -> None:
        """Close all connections."""
