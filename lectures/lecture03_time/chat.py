"""Given code of lecture 3: devices that chat, and let a logical clock stamp each event."""

from __future__ import annotations

from copy import deepcopy
from itertools import product
from typing import Any

from emulators.api.lectures import mix
from emulators.api.students import Device, Medium, MessageStub

MESSAGES = 3
"""How many messages each device sends, and how many it receives."""
_BACKLOG = 6
"""The same with a long backlog, in which stamps and entries get two digits."""
_PAUSES = (0.03, 0.25, 0.08, 0.15)

Name = tuple[int, int]
"""Name of an event: its device, and its number among the events of that device, from 1."""


def written(stamp: object) -> str:
    """Return a stamp as a short text."""
    return f"{stamp:g}" if isinstance(stamp, float) else repr(stamp).replace(", ", ",")


class Chat(MessageStub):
    """A message with the stamp of its sending, which is the `event`-th event of its sender."""

    def __init__(self, sender: int, destination: int, event: int, stamp: Any) -> None:
        super().__init__(sender, destination)
        self.event = event
        self.stamp = stamp

    def __str__(self) -> str:
        return f"Chat {self.source} -> {self.destination}: stamp {written(self.stamp)}"


class Chatter(Device):
    """A device that sends a few messages, and stamps each sending and each receipt."""

    time_unit = "seconds"

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.stamps: list[Any] = []  # of its events, in their order; the grader reads this
        self._heard: dict[Name, Any] = {}  # the stamps that came with messages

    def stamp_send(self) -> Any:
        """Return the stamp for sending a message."""
        raise NotImplementedError(f"{type(self).__name__} has no method stamp_send")

    def stamp_receive(self, stamp: Any) -> Any:
        """Return the stamp for receiving a message that carries `stamp`."""
        raise NotImplementedError(f"{type(self).__name__} has no method stamp_receive")

    def run(self) -> None:
        """Send to the other devices in turn, and listen before, between and after."""
        messages = mix.count(MESSAGES, _BACKLOG)
        for turn in range(messages):
            pause = mix.pause(_PAUSES[(self.index + turn) % len(_PAUSES)])
            while (chat := self.medium.wait_for_message(pause)) is not None:
                self._receive(chat)
            distance = 1 + turn % max(1, self.number_of_devices - 1)
            self._send((self.index + distance) % self.number_of_devices)
        while len(self._heard) < messages:
            self._receive(self.medium.wait_for_message())

    def _send(self, destination: int) -> None:
        stamp = deepcopy(self.stamp_send())
        self.medium.send(Chat(self.index, destination, len(self.stamps) + 1, stamp))
        self.stamps.append(stamp)

    def _receive(self, chat: Chat) -> None:
        self._heard[chat.source, chat.event] = deepcopy(chat.stamp)
        self.stamps.append(deepcopy(self.stamp_receive(chat.stamp)))

    def _compare(self) -> None:
        """Compare the stamps that this device has seen, if its clock can do that."""

    def print_result(self) -> None:
        """Print the stamps of the events of this device."""
        print(f"Device {self.index}: stamps {' '.join(map(written, self.stamps))}")


class ComparingChatter(Chatter):
    """A chatter that in the end compares each two stamps that it has seen."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.earlier: dict[tuple[Name, Name], bool] = {}  # did the first happen before the second?

    def happened_before(self, first: Any, second: Any) -> bool:
        """Return whether the event with the stamp `first` happened before that with `second`."""
        raise NotImplementedError(f"{type(self).__name__} has no method happened_before")

    def run(self) -> None:
        """Chat, and then compare."""
        super().run()
        self._compare()

    def _compare(self) -> None:
        own = {(self.index, number): stamp for number, stamp in enumerate(self.stamps, start=1)}
        seen = own | self._heard
        self.earlier = {
            (first, second): bool(self.happened_before(seen[first], seen[second]))
            for first, second in product(seen, repeat=2)
        }
