"""Hosts of a run on several machines: their addresses and keys, and the rendezvous of all devices.

Before the run each device greets all others until they answer. A greeting contains the time of its
sender, by which the clocks are set to the one that is ahead, and a digest of the exercise file,
which must be the same on all machines.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import IntEnum
from typing import Any

import msgspec

from emulators.kernel.time_units import seconds
from emulators.processes.codec import MalformedMessage
from emulators.processes.transport import FrameTransport, MessageFrame


class GreetingKind(IntEnum):
    """Kinds of greetings between devices on different machines, such as a goodbye."""

    HELLO = 0  # I am here: answer me
    ANSWER = 1  # I am here, too
    BYE = 2  # I have ended: do not miss me


_encode = msgspec.msgpack.encode
_decode_digest: Callable[[Any], str] = msgspec.msgpack.Decoder(str).decode
_MOST_STRANGERS = 20


class Rendezvous:
    """Finds the devices on other machines, and reports which are connected or missing.

    `digest` is that of the exercise file. `note` takes lines for the report of the run; `clock`
    returns the time of the run in ticks.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        digest: str,
        clock: Callable[[], int],
        note: Callable[[str], object],
    ) -> None:
        self.absent = set(range(number_of_devices)) - {index}
        self.transport: FrameTransport | None = None
        self._began = False
        self._others = sorted(self.absent)
        self._digest = digest
        self._clock = clock
        self._note = note
        self._ended: set[int] = set()
        self._strangers: set[str] = set()
        self._noted: set[object] = set()  # what is noted only once

    def greet(self, greeting: GreetingKind, others: list[int] | None = None) -> None:
        """Send a greeting to some devices, or to all."""
        assert self.transport is not None
        digest = msgspec.Raw(_encode(self._digest))
        for other in self._others if others is None else others:
            self.transport.send(other, _encode(MessageFrame(0, self._clock(), greeting, digest)))

    def receive_greeting(self, sender: int, frame: MessageFrame) -> None:
        """Note that a device is present or has ended, and answer it. Raises `MalformedMessage`."""
        try:
            greeting, digest = GreetingKind(frame.delay), _decode_digest(frame.message)
        except ValueError as error:
            raise MalformedMessage(str(error)) from None
        if digest != self._digest:
            self._note_once(
                sender, f"Device {sender} runs a different version of the exercise file"
            )
        elif greeting is GreetingKind.BYE:
            self._ended.add(sender)
        else:
            self._ended.discard(sender)
            if sender in self.absent and self._began:
                self._note(f"Device {sender} connected at {self._now()}")
            self.absent.discard(sender)
        if greeting is GreetingKind.HELLO:
            self.greet(GreetingKind.ANSWER, [sender])

    def begin(self) -> None:
        """Start the run, and report which devices are missing."""
        self._began = True
        for other in sorted(self.absent):
            self._note(f"Device {other} is missing: it had not connected by {self._now()}")

    def _now(self) -> str:
        return f"{seconds(self._clock()):.1f} s"

    def _note_once(self, key: object, text: str) -> None:
        if key not in self._noted:
            self._noted.add(key)
            self._note(text)

    # -- called by the transport, from a thread of its own

    def on_connection_changed(self, index: int, lost: bool) -> None:
        """Report that the connection to a device is lost or restored."""
        if index not in self._ended and index not in self.absent:
            how = "has been missing since" if lost else "is back at"
            self._note(f"Device {index} {how} {self._now()}")

    def on_peer_refused(self, address: str) -> None:
        """Report an address that was refused because its key is unknown."""
        if address not in self._strangers and len(self._strangers) < _MOST_STRANGERS:
            self._strangers.add(address)
            self._note(f"Refused an unknown peer from {address}: its key is not known here")

    def on_key_mismatch(self, index: int) -> None:
        """Report that another device refuses the key of this one."""
        if index in self.absent:
            text = f"Device {index} has different keys: copy the same keys to all machines"
            self._note_once(("keys", index), text)
