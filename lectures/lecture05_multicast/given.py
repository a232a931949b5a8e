"""The lecture 5 application and the basic multicast that the other algorithms build on.

The classes form layers. A payload travels down through `send` and up through `deliver`. If a layer
does not recognize the type of a message, it passes the message up through `forward`. The diagram in
docs/lectures/05.md shows the layers of one device.
"""

from __future__ import annotations

import random
import threading
import time
from collections.abc import Callable
from typing import Any

from emulators.api.lectures import choosing
from emulators.api.students import Device, Medium, MessageStub
from lectures.lecture05_multicast.messages import MulticastMessage

__per_run__ = True  # lets --algorithm find BasicMulticast and --set change Multicaster

_MAX_CONTENTS_SHOWN = 12


def _any_parameter_name(method: Callable[..., None]) -> Callable[..., None]:
    """Tell type checkers that an override may name its parameter `content` or `message`.

    Both names appear in published signatures, so neither can be changed.
    """
    return method


class MulticastListener:
    """The layer above a multicast algorithm: either the application or another algorithm."""

    @_any_parameter_name
    def deliver(self, content: Any) -> None:
        """Accept a payload from the layer below, exactly as its sender passed it to `send`."""
        raise NotImplementedError

    def forward(self, message: MessageStub) -> None:
        """Accept a message whose type the layer below does not recognize."""
        raise NotImplementedError

    def summary(self) -> str:
        """Return the text that `print_result` shows for this listener."""
        return type(self).__name__


class MulticastService:
    """The interface that a multicast algorithm offers to the application."""

    def send(self, content: Any) -> None:
        """Multicast a payload to every device in the group, including this one."""
        raise NotImplementedError


class Multicaster(MulticastListener):
    """The application. It runs a thread that multicasts payloads at random intervals.

    A payload consists of the sender's index and a counter. "2#1" is device 2's first payload.
    """

    CONTENTS = 0
    """The number of payloads each device sends, or 0 for no limit."""
    PAUSE = 0.5
    """The average pause before each payload, in simulated seconds."""

    def __init__(self, index: int, multicast: BasicMulticast | LayeredMulticast) -> None:
        self._index = index
        self._multicast = multicast
        self._mid = 0  # the number of payloads sent so far
        self.history: list[tuple[str, str]] = []  # ("send", payload) or ("deliver", payload)
        self._thread = threading.Thread(target=self.run, daemon=True)
        self._thread.start()

    def run(self) -> None:
        """Send the payloads, pausing before each one."""
        while self.CONTENTS == 0 or self._mid < self.CONTENTS:
            time.sleep(random.uniform(0, 2 * self.PAUSE))
            self._mid += 1
            content = f"{self._index}#{self._mid}"
            self.note("send", content)
            with choosing(self._mid):  # `send` may pick a group
                self._multicast.send(content)

    def deliver(self, content: str) -> None:
        """Record the delivery of a payload."""
        self.note("deliver", content)

    def note(self, event: str, content: str) -> None:
        """Add an event to the history and the run's log."""
        self.history.append((event, content))
        self._multicast.medium.log(f"{event} {content}")

    def forward(self, message: MessageStub) -> None:
        """Ignore the message. The application has no message types of its own."""

    def delivered(self) -> list[str]:
        """Return the delivered payloads in order."""
        return [content for event, content in self.history if event == "deliver"]

    def overtaken(self) -> int:
        """Count the payloads that were delivered after a later payload from the same sender."""
        highest_numbers: dict[int, int] = {}  # by sender
        count = 0
        for content in self.delivered():
            sender, number = map(int, content.split("#"))
            if number < highest_numbers.get(sender, 0):
                count += 1
            else:
                highest_numbers[sender] = number
        return count

    def summary(self) -> str:
        """Return the counts, followed by the first few delivered payloads."""
        delivered = self.delivered()
        shown = " ".join(delivered[:_MAX_CONTENTS_SHOWN])
        if len(delivered) > _MAX_CONTENTS_SHOWN:
            shown += " ..."
        counts = f"sent {self._mid}, delivered {len(delivered)}, overtaken {self.overtaken()}"
        return f"{counts}: {shown}"


class BasicMulticast(Device, MulticastService):
    """B-multicast: sends a message to each device and delivers payloads as they arrive.

    Every device delivers each payload exactly once, as long as no message is lost and the sender
    does not crash partway through a multicast ([CDK] 15.4.1). No order is guaranteed.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: MulticastListener | None = None,
    ) -> None:
        super().__init__(index, number_of_devices, medium)
        self._outbox: list[Any] = []
        self._application = Multicaster(index, self) if application is None else application

    def run(self) -> None:
        """In each round, handle incoming messages and then empty the outbox."""
        while True:
            for ingoing in self.medium.receive_all():
                self.handle_ingoing(ingoing)
            while self._outbox:
                self.send_to_all(self._outbox.pop(0))
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> None:
        """Pass an incoming message or its payload to the layer above."""
        if isinstance(ingoing, MulticastMessage):
            self._application.deliver(ingoing.content())
        else:
            self._application.forward(ingoing)

    def send_to_all(self, content: Any) -> None:
        """Send a payload to every device immediately, bypassing the outbox."""
        for device in self.medium.ids:
            self.medium.send(MulticastMessage(self.index, device, content))

    @_any_parameter_name
    def send(self, message: Any) -> None:
        """Put a payload in the outbox for `run` to send. Any thread may call this at any time."""
        self._outbox.append(message)

    def print_result(self) -> None:
        """Print the application's summary."""
        print(f"Device {self.index}: {self._application.summary()}")


class LayeredMulticast(MulticastListener, MulticastService, Device):
    """Base class for algorithms that sit between the application and a `BasicMulticast`.

    A subclass implements `send` and `deliver`. The `BasicMulticast` is an inner device with the
    same index and medium, and it treats this layer as its application.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: MulticastListener | None = None,
    ) -> None:
        super().__init__(index, number_of_devices, medium)
        self._b_multicast = BasicMulticast(index, number_of_devices, medium, application=self)
        self._application = Multicaster(index, self) if application is None else application

    def run(self) -> None:
        """Run the layer below, which calls `deliver` and `forward` as messages arrive."""
        self._b_multicast.run()

    def forward(self, message: MessageStub) -> None:
        """Pass a message on to the application."""
        self._application.forward(message)

    def print_result(self) -> None:
        """Print the application's summary."""
        print(f"Device {self.index}: {self._application.summary()}")
