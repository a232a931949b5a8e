"""Provided code for lecture 3: the time servers, their messages, and the client base class."""

from __future__ import annotations

from functools import partial
from typing import Any

from emulators.api.students import Device, Medium, MessageStub, invoke, respond

SERVER = 0
"""The index of the time server."""
DURATION = 60
"""The length of a run, in seconds."""
_TOLERANCE = 0.001
"""The allowance for rounding errors at the end of a wait, in seconds."""


class Request(MessageStub):
    """Asks the server what time it is. The reply carries the same `number`."""

    def __init__(self, sender: int, destination: int, number: Any = 0) -> None:
        super().__init__(sender, destination)
        self.number = number

    def __str__(self) -> str:
        return f"Request {self.source} -> {self.destination}: #{self.number}"


class Answer(MessageStub):
    """The server's reply, which records when the request was `received` and the reply `sent`."""

    def __init__(self, sender: int, destination: int, number: Any, received: float, sent: float):
        super().__init__(sender, destination)
        self.number = number
        self.received = received
        self.sent = sent

    def __str__(self) -> str:
        received = f"{self.received:.2f}"
        sent = f"{self.sent:.2f}"
        times = sent if sent == received else f"{received} to {sent}"
        return f"Answer {self.source} -> {self.destination}: #{self.number}, {times}"


class TimeServer(Device):
    """A server that has the true time and replies immediately."""

    time_unit = "seconds"

    def run(self) -> None:
        """Reply to requests for `DURATION` seconds."""
        while (remaining := DURATION - self.medium.now) > _TOLERANCE:
            request = self.medium.wait_for_message(remaining)
            if request is not None:
                self.handle(request)

    def handle(self, request: Request) -> None:
        """Reply to a request."""
        self.answer(request.source, request.number, self.medium.now)

    def answer(self, client: int, number: Any, received: float) -> None:
        """Send the reply to a request that arrived at time `received`."""
        self.medium.send(Answer(self.index, client, number, received, self.medium.now))

    def appearance(self) -> dict[str, Any]:
        """Return the server's name and shape in the visualization."""
        return {"name": "server", "shape": "square"}


class BusyTimeServer(TimeServer):
    """A server that takes up to 0.3 seconds to reply."""

    _WAITS = (0.2, 0.3, 0.02, 0.25, 0.1, 0.3, 0.15)
    _requests = 0

    def handle(self, request: Request) -> None:
        """Reply to a request after a short delay."""
        wait = self._WAITS[self._requests % len(self._WAITS)]
        self._requests += 1
        answer = partial(self.answer, request.source, request.number, self.medium.now)
        self.medium.set_timer(wait, answer)


class TimeClient(Device):
    """A device with an inaccurate clock. Its user reads the corrected clock once a second."""

    time_unit = "seconds"
    serves = True  # A client serves its user until the run ends, so it need not terminate.
    lingers = 0.0

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.correction = 0.0  # added to the device's own clock, in seconds

    def keep_time(self) -> None:
        """Poll the server to keep `correction` up to date."""
        raise NotImplementedError(f"{type(self).__name__} has no method keep_time")

    def pause(self, seconds: float) -> None:
        """Wait for the given number of seconds, discarding any messages that arrive."""
        end = self.medium.now + seconds
        while (remaining := end - self.medium.now) > _TOLERANCE:
            self.medium.wait_for_message(remaining)

    def corrected_time(self) -> float:
        """Return the current time according to the corrected clock."""
        return self.medium.now + self.correction

    def run(self) -> None:
        """Start the periodic clock readings and keep the clock synchronized."""
        self.medium.set_timer(1, self._read_clock)
        self.keep_time()
        # If `keep_time` returns, wait forever so that the user can still read the clock.
        self.medium.wait_for_message_from(())

    def _read_clock(self) -> None:
        invoke(self, "clock")
        respond(self, round(self.corrected_time(), 3))
        self.medium.set_timer(1, self._read_clock)

    def appearance(self) -> dict[str, Any]:
        """Return the client's name in the visualization."""
        return {"name": f"client {self.index}"}

    def print_result(self) -> None:
        """Print the most recent correction."""
        print(f"Client {self.index}: corrects its clock by {self.correction:+.3f} s")
