"""Provided code for lecture 3: devices that exchange messages and stamp each event."""

from __future__ import annotations

from copy import deepcopy
from itertools import product
from typing import Any

from emulators.api.lectures import mix
from emulators.api.students import Device, Medium, MessageStub

MESSAGES = 3
"""The number of messages that each device sends and receives."""
_BACKLOG = 6
"""Replaces `MESSAGES` in runs with a long backlog, so that the stamps reach two digits."""
_PAUSES = (0.03, 0.25, 0.08, 0.15)

Name = tuple[int, int]
"""Identifies an event as (device, event number). Each device numbers its events from 1."""


def written(stamp: object) -> str:
    """Format a stamp compactly."""
    if isinstance(stamp, float):
        return f"{stamp:g}"
    return repr(stamp).replace(", ", ",")


class Chat(MessageStub):
    """A message that carries the number and stamp of its send event."""

    def __init__(self, sender: int, destination: int, event: int, stamp: Any) -> None:
        super().__init__(sender, destination)
        self.event = event
        self.stamp = stamp

    def __str__(self) -> str:
        return f"Chat {self.source} -> {self.destination}: stamp {written(self.stamp)}"


class Chatter(Device):
    """A device that exchanges a few messages and stamps every send and receive event."""

    time_unit = "seconds"

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.stamps: list[Any] = []  # the stamps of this device's events, in order
        self._heard: dict[Name, Any] = {}  # received stamps, keyed by send event

    def stamp_send(self) -> Any:
        """Return the stamp for a send event."""
        raise NotImplementedError(f"{type(self).__name__} has no method stamp_send")

    def stamp_receive(self, stamp: Any) -> Any:
        """Return the stamp for a receive event, given the incoming message's `stamp`."""
        raise NotImplementedError(f"{type(self).__name__} has no method stamp_receive")

    def run(self) -> None:
        """Send messages to the other devices in turn, handling incoming messages along the way."""
        message_count = mix.count(MESSAGES, _BACKLOG)
        for turn in range(message_count):
            pause = mix.pause(_PAUSES[(self.index + turn) % len(_PAUSES)])
            while (chat := self.medium.wait_for_message(pause)) is not None:
                self._receive(chat)
            distance = 1 + turn % max(1, self.number_of_devices - 1)
            self._send((self.index + distance) % self.number_of_devices)
        while len(self._heard) < message_count:
            self._receive(self.medium.wait_for_message())

    def _send(self, destination: int) -> None:
        stamp = deepcopy(self.stamp_send())
        self.medium.send(Chat(self.index, destination, len(self.stamps) + 1, stamp))
        self.stamps.append(stamp)

    def _receive(self, chat: Chat) -> None:
        self._heard[chat.source, chat.event] = deepcopy(chat.stamp)
        self.stamps.append(deepcopy(self.stamp_receive(chat.stamp)))

    def _compare(self) -> None:
        """Compare the stamps this device has seen. Does nothing unless overridden."""

    def print_result(self) -> None:
        """Print the stamps of this device's events."""
        print(f"Device {self.index}: stamps {' '.join(map(written, self.stamps))}")


class ComparingChatter(Chatter):
    """A chatter that finishes by comparing every pair of stamps it has seen."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        # For each pair of events, this records whether the first happened before the second.
        self.earlier: dict[tuple[Name, Name], bool] = {}

    def happened_before(self, first: Any, second: Any) -> bool:
        """Return True if the event stamped `first` happened before the one stamped `second`."""
        raise NotImplementedError(f"{type(self).__name__} has no method happened_before")

    def run(self) -> None:
        """Exchange messages, then compare the stamps."""
        super().run()
        self._compare()

    def _compare(self) -> None:
        local = {(self.index, number): stamp for number, stamp in enumerate(self.stamps, start=1)}
        seen = local | self._heard
        self.earlier = {
            (first, second): bool(self.happened_before(seen[first], seen[second]))
            for first, second in product(seen, repeat=2)
        }
