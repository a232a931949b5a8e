"""Given code of lecture 3: time servers, their messages, and the frame of a client."""

from __future__ import annotations

from functools import partial
from typing import Any

from emulators.api.students import Device, Medium, MessageStub, invoke, respond

SERVER = 0
"""The index of the time server."""
DURATION = 60
"""Seconds for which the server works. Then the run ends."""
_MOMENT = 0.001


class Request(MessageStub):
    """Asks the server what time it is. The answer repeats its `number`."""

    def __init__(self, sender: int, destination: int, number: Any = 0) -> None:
        super().__init__(sender, destination)
        self.number = number

    def __str__(self) -> str:
        return f"Request {self.source} -> {self.destination}: #{self.number}"


class Answer(MessageStub):
    """What the server's clock showed when it `received` a request, and when it `sent` this."""

    def __init__(self, sender: int, destination: int, number: Any, received: float, sent: float):
        super().__init__(sender, destination)
        self.number = number
        self.received = received
        self.sent = sent

    def __str__(self) -> str:
        times = " to ".join(dict.fromkeys(f"{time:.2f}" for time in (self.received, self.sent)))
        return f"Answer {self.source} -> {self.destination}: #{self.number}, {times}"


class TimeServer(Device):
    """A server whose clock has the true time, and which answers at once."""

    time_unit = "seconds"

    def run(self) -> None:
        """Answer the requests that come in `DURATION` seconds."""
        while (left := DURATION - self.medium.now) > _MOMENT:
            if (request := self.medium.wait_for_message(left)) is not None:
                self.handle(request)

    def handle(self, request: Request) -> None:
        """See to it that a request is answered."""
        self.answer(request.source, request.number, self.medium.now)

    def answer(self, client: int, number: Any, received: float) -> None:
        """Send the answer to a request that came at the time `received`."""
        self.medium.send(Answer(self.index, client, number, received, self.medium.now))

    def appearance(self) -> dict[str, Any]:
        """Return what the picture shows of the server."""
        return {"name": "server", "shape": "square"}


class BusyTimeServer(TimeServer):
    """A server that needs up to 0.3 seconds to answer."""

    _WAITS = (0.2, 0.3, 0.02, 0.25, 0.1, 0.3, 0.15)
    _requests = 0

    def handle(self, request: Request) -> None:
        """Answer a request a little later."""
        wait = self._WAITS[self._requests % len(self._WAITS)]
        self._requests += 1
        answer = partial(self.answer, request.source, request.number, self.medium.now)
        self.medium.set_timer(wait, answer)


class TimeClient(Device):
    """A device with a wrong clock, whose user reads the corrected clock once a second."""

    time_unit = "seconds"
    serves = True  # its user, for as long as the run lasts
    lingers = 0.0

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.correction = 0.0  # seconds to add to its own clock

    def keep_time(self) -> None:
        """Ask the server again and again, and keep `correction` up to date."""
        raise NotImplementedError(f"{type(self).__name__} has no method keep_time")

    def pause(self, seconds: float) -> None:
        """Do nothing for some seconds. Messages that come meanwhile are dropped."""
        end = self.medium.now + seconds
        while (left := end - self.medium.now) > _MOMENT:
            self.medium.wait_for_message(left)

    def corrected_time(self) -> float:
        """Return what the corrected clock shows."""
        return self.medium.now + self.correction

    def run(self) -> None:
        """Keep the time while the user reads it."""
        self.medium.set_timer(1, self._read_clock)
        self.keep_time()
        self.medium.wait_for_message_from(())  # for ever: the user goes on

    def _read_clock(self) -> None:
        invoke(self, "clock")
        respond(self, round(self.corrected_time(), 3))
        self.medium.set_timer(1, self._read_clock)

    def appearance(self) -> dict[str, Any]:
        """Return what the picture calls this client."""
        return {"name": f"client {self.index}"}

    def print_result(self) -> None:
        """Print the last correction."""
        print(f"Device {self.index}: corrects its clock by {self.correction:+.3f} s")
