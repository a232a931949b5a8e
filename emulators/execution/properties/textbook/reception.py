"""The property that no device ends while a message to it is still unread."""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.engine.events.envelopes import CLASS, DESTINATION, SENDER
from emulators.engine.events.model import AnyEvent, RawEvent
from emulators.engine.inspection.tolerant_readers import class_names
from emulators.execution.properties import subjects as about
from emulators.execution.properties.property import Property

if TYPE_CHECKING:
    from emulators.engine.simulation.run_view import RunView


class AllReceived(Property):
    """Checks that no device ends before it has received the messages that were sent to it.

    Only messages of the class named by `of` count. Devices that crash, or are still running when
    the run is stopped, are exempt.
    """

    name = "all_received"
    sentence = "No device ends before it has received the messages that are sent to it."

    def __init__(self, of: str) -> None:
        """Watch the messages whose class, or one of its bases, has the name `of`."""
        super().__init__()
        self._class_name = of
        self.unread: dict[tuple[int, int], int] = {}
        """The number of unread messages on each channel, which is a (destination, sender) pair."""
        self.crashed: set[int] = set()
        self._latest_sends: dict[tuple[int, int], RawEvent] = {}
        self._sent_count = 0
        self._received_count = 0

    def on_send(self, event: AnyEvent) -> None:
        """Note a message that its destination has to receive."""
        _, _, _, envelope = event
        if self._class_name in class_names(envelope[CLASS]):
            channel = (envelope[DESTINATION], envelope[SENDER])
            self.unread[channel] = self.unread.get(channel, 0) + 1
            self._latest_sends[channel] = event
            self._sent_count += 1

    def on_receive(self, event: AnyEvent) -> None:
        """Count a message as read. A duplicate is ignored if its channel has nothing unread."""
        _, _, _, envelope = event
        channel = (envelope[DESTINATION], envelope[SENDER])
        if channel in self.unread and self._class_name in class_names(envelope[CLASS]):
            self._received_count += 1
            self.unread[channel] -= 1
            if not self.unread[channel]:
                del self.unread[channel]

    def on_crash(self, event: AnyEvent) -> None:
        """Exempt a crashed device from having to receive its messages."""
        _, _, device, _ = event
        self.crashed.add(device)

    def end(self, run: RunView) -> None:
        """Report a device that has ended with unread messages. A running one may yet read them."""
        for device, sender in sorted(self.unread):
            is_running = device in run.standing
            if device not in self.crashed and not is_running:
                send_event = self._latest_sends[device, sender]
                self.violated(
                    f"device {device} ends without having received a {self._class_name} "
                    f"that device {sender} sends to it",
                    send_event,
                    hint="a device may return only when no more of these messages can come",
                    about=[about.device(device), about.ignored(send_event)],
                )

    def not_judged(self) -> str:
        """Return why there is nothing to check if no message was received, or an empty string."""
        return "" if self._received_count else f"no {self._class_name} was received"

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "8 of 9 messages were received"."""
        return f"{self._received_count:,} of {self._sent_count:,} messages were received"

    def exempt(self) -> dict[int, str]:
        """Return the crashed devices, each with the reason why it is exempt."""
        return dict.fromkeys(self.crashed, "it has crashed")
