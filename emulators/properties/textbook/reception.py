"""Property of reception: no device ends while a message to it is unread."""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.events.model import AnyEvent, RawEvent
from emulators.inspection.tolerant_readers import class_names
from emulators.properties import subjects as about
from emulators.properties.property import Property

if TYPE_CHECKING:
    from emulators.simulation.run_view import RunView


class AllReceived(Property):
    """Checks that no device ends before it has received the messages that were sent to it.

    Only messages of the class named by `of` count. Devices that crash, or are still running when
    the run is stopped, are exempt.
    """

    name = "all_received"
    sentence = "No device ends before it has received the messages that are sent to it."

    def __init__(self, of: str) -> None:
        super().__init__()
        self._of = of
        self.unread: dict[tuple[int, int], int] = {}  # destination, sender -> how many
        self.crashed: set[int] = set()
        self._latest: dict[tuple[int, int], RawEvent] = {}
        self._sent = self._received = 0

    def on_send(self, event: AnyEvent) -> None:
        """Note a message that its destination has to receive."""
        if self._of in class_names(event[3][4]):
            way = (event[3][3], event[3][2])
            self.unread[way] = self.unread.get(way, 0) + 1
            self._latest[way] = event
            self._sent += 1

    def on_receive(self, event: AnyEvent) -> None:
        """Note that a message is read. A second copy stands for none."""
        way = (event[3][3], event[3][2])
        if way in self.unread and self._of in class_names(event[3][4]):
            self._received += 1
            self.unread[way] -= 1
            if not self.unread[way]:
                del self.unread[way]

    def on_crash(self, event: AnyEvent) -> None:
        """Leave a crashed device out: it need not receive."""
        self.crashed.add(event[2])

    def end(self, run: RunView) -> None:
        """Report a device that has ended too early. One that has not ended may still receive."""
        for device, sender in sorted(self.unread):
            if device not in self.crashed and device not in run.standing:
                self.violated(
                    f"device {device} ends without having received a {self._of} "
                    f"that device {sender} sends to it",
                    self._latest[device, sender],
                    hint=f"what tells device {device} that it is done?",
                    about=[about.device(device), about.ignored(self._latest[device, sender])],
                )

    def not_judged(self) -> str:
        """Return that no such message was received."""
        return "" if self._received else f"no {self._of} was received"

    def looked_at(self) -> str:
        """Return how many of the messages were received."""
        return f"{self._received:,} of {self._sent:,} messages were received"

    def exempt(self) -> dict[int, str]:
        """Return the crashed devices."""
        return dict.fromkeys(self.crashed, "it has crashed")
