"""Provided code of lecture 3: devices that exchange messages and stamp each event."""

from __future__ import annotations

from copy import deepcopy
from itertools import product
from typing import Any

from emulators.api.lectures import mix
from emulators.api.students import Device, Medium, MessageStub

MESSAGES = 3
"""How many messages each device sends, and how many it receives."""
_BACKLOG = 6
"""Replaces `MESSAGES` in runs with a long backlog, so that the stamps reach two digits."""
_PAUSES = (0.03, 0.25, 0.08, 0.15)

Name = tuple[int, int]
"""Identifies an event by its device and its position among that device's events, counted from 1."""


def written(stamp: object) -> str:
    """Format a stamp compactly."""
    if isinstance(stamp, float):
        return f"{stamp:g}"
    return repr(stamp).replace(", ", ",")


class Chat(MessageStub):
    """Carries the stamp of its send event, and that event's position among the sender's events."""

    def __init__(self, sender: int, destination: int, event: int, stamp: Any) -> None:
        super().__init__(sender, destination)
        self.event = event
        self.stamp = stamp

    def __str__(self) -> str:
        return f"Chat {self.source} -> {self.destination}: stamp {written(self.stamp)}"


class Chatter(Device):
    """A device that sends a few messages, and stamps each send and each receipt."""

    time_unit = "seconds"

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.stamps: list[Any] = []  # the stamps of this device's events, in order
        self._heard: dict[Name, Any] = {}  # the stamps of the messages received, by send event

    def stamp_send(self) -> Any:
        """Return the stamp of a send event."""
        raise NotImplementedError(f"{type(self).__name__} has no method stamp_send")

    def stamp_receive(self, stamp: Any) -> Any:
        """Return the stamp for the receipt of a message that carries `stamp`."""
        raise NotImplementedError(f"{type(self).__name__} has no method stamp_receive")

    def run(self) -> None:
        """Send to the other devices in turn, and receive their messages along the way."""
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
        """Compare the stamps that this device has seen, if its clock supports that."""

    def print_result(self) -> None:
        """Print the stamps of this device's events."""
        print(f"Device {self.index}: stamps {' '.join(map(written, self.stamps))}")


class ComparingChatter(Chatter):
    """A chatter that finishes by comparing every pair of stamps that it has seen."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        # For each pair of events, this records whether the first happened before the second.
        self.earlier: dict[tuple[Name, Name], bool] = {}

    def happened_before(self, first: Any, second: Any) -> bool:
        """Return whether the event stamped `first` happened before the event stamped `second`."""
        raise NotImplementedError(f"{type(self).__name__} has no method happened_before")

    def run(self) -> None:
        """Exchange the messages, and then compare the stamps."""
        super().run()
        self._compare()

    def _compare(self) -> None:
        local = {(self.index, number): stamp for number, stamp in enumerate(self.stamps, start=1)}
        seen = local | self._heard
        self.earlier = {
            (first, second): bool(self.happened_before(seen[first], seen[second]))
            for first, second in product(seen, repeat=2)
        }
