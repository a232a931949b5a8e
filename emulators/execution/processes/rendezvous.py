"""How the devices of a run on several machines find each other.

Before the run, each device greets all the others and waits for their answers. A greeting contains
the sender's time, so that all clocks can be set to the one that is furthest ahead. It also contains
a digest of the exercise file, which must be the same on all machines.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import IntEnum
from typing import Any

import msgspec

from emulators.execution.processes.codec import MalformedMessage
from emulators.execution.processes.transport import FrameTransport, MessageFrame
from emulators.support.base.time_units import seconds


class GreetingKind(IntEnum):
    """The kinds of greetings between devices on different machines."""

    HELLO = 0  # the sender is here, and asks for an answer
    ANSWER = 1  # the sender is here too
    BYE = 2  # the sender has ended, and should not be reported as missing


_encode = msgspec.msgpack.encode
_decode_digest: Callable[[Any], str] = msgspec.msgpack.Decoder(str).decode
_MAX_REPORTED_PEERS = 20
"""At most this many refused addresses are reported."""


class Rendezvous:
    """Finds the devices on other machines, and reports which are connected or missing."""

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        digest: str,
        clock: Callable[[], int],
        note: Callable[[str], object],
    ) -> None:
        """Prepare device `index` to meet the others.

        `digest` is the hash of the exercise file, which all devices must share. `clock` returns the
        time of the run in ticks, and `note` adds a line to the report of the run.
        """
        self.absent = set(range(number_of_devices)) - {index}
        """The devices that have not greeted this one yet."""
        self.transport: FrameTransport | None = None
        """Carries the greetings. It must be set before the first call of `greet`."""
        self._has_begun = False
        self._other_devices = sorted(self.absent)
        self._digest = digest
        self._clock = clock
        self._note = note
        self._ended_devices: set[int] = set()
        self._refused_addresses: set[str] = set()
        self._reported_problems: set[str] = set()

    def greet(self, greeting: GreetingKind, others: list[int] | None = None) -> None:
        """Send a greeting to the devices in `others`, or by default to all other devices."""
        assert self.transport is not None
        if others is None:
            others = self._other_devices
        digest = msgspec.Raw(_encode(self._digest))
        for other in others:
            # Number 0 marks the frame as a greeting, whose kind travels in the field `delay`.
            frame = MessageFrame(number=0, sent=self._clock(), delay=greeting, message=digest)
            self.transport.send(other, _encode(frame))

    def receive_greeting(self, sender: int, frame: MessageFrame) -> None:
        """Record that a device is present or has ended, and answer it if it asks for that.

        A greeting carries the hash of the sender's exercise file. A device with another version
        is reported, and does not count as present. Raises `MalformedMessage` if the frame is not a
        valid greeting.
        """
        try:
            greeting = GreetingKind(frame.delay)  # a greeting has its kind in this field
            digest = _decode_digest(frame.message)
        except ValueError as error:
            raise MalformedMessage(str(error)) from None
        if digest != self._digest:
            self._note_once(f"Device {sender} runs a different version of the exercise file")
        elif greeting is GreetingKind.BYE:
            self._ended_devices.add(sender)
        else:
            self._ended_devices.discard(sender)
            if sender in self.absent and self._has_begun:
                self._note(f"Device {sender} connected at {self._format_time()}")
            self.absent.discard(sender)
        if greeting is GreetingKind.HELLO:
            self.greet(GreetingKind.ANSWER, [sender])

    def begin(self) -> None:
        """Record that the run begins, and report the devices that are still missing."""
        self._has_begun = True
        for other in sorted(self.absent):
            self._note(f"Device {other} is missing: it had not connected by {self._format_time()}")

    def _format_time(self) -> str:
        return f"{seconds(self._clock()):.1f} s"

    def _note_once(self, text: str) -> None:
        if text not in self._reported_problems:
            self._reported_problems.add(text)
            self._note(text)

    # -- called by the transport, from its own thread

    def on_connection_changed(self, index: int, lost: bool) -> None:
        """Report that the connection to a running device has been lost or restored."""
        if index in self._ended_devices or index in self.absent:
            return
        if lost:
            self._note(f"Device {index} has been missing since {self._format_time()}")
        else:
            self._note(f"Device {index} is back at {self._format_time()}")

    def on_peer_refused(self, address: str) -> None:
        """Report an address that was refused because its key is unknown."""
        is_new = address not in self._refused_addresses
        if is_new and len(self._refused_addresses) < _MAX_REPORTED_PEERS:
            self._refused_addresses.add(address)
            self._note(f"Refused an unknown peer from {address}: its key is not known here")

    def on_key_mismatch(self, index: int) -> None:
        """Report that device `index` refuses the key of this device."""
        if index in self.absent:
            self._note_once(
                f"Device {index} has different keys: copy the same keys to all machines"
            )
