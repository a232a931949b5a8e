"""Lecture 0: a first example with pings and pongs.

Device 0 sends a ping to every other device, and each one replies with a pong.
This program is already complete. Read it, starting with `PingPong.run`, and then experiment.

Run it:
    python3 exercise_runner.py --lecture 0 --algorithm PingPong --type async --devices 3

The rules and tasks are in docs/lectures/00.md.
"""

from dataclasses import dataclass

from emulators.api.students import Device, Medium, MessageStub

# Keep these names unchanged. The checks and the visualization depend on them:
# PingPong, PingMessage, PingMessage.is_ping


@dataclass(eq=False)
class PingMessage(MessageStub):
    """A ping or a pong. Create one with `PingMessage(sender, destination, is_ping)`."""

    is_ping: bool

    def __str__(self) -> str:
        text = "ping" if self.is_ping else "pong"
        return f"PingMessage {self.source} -> {self.destination}: {text}"


class PingPong(Device):
    """Device 0 sends the pings, and all the other devices reply."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._is_ping = index == 0  # whether this device sends the pings
        self._rec_ping = 0  # the number of pings received so far
        self._rec_pong = 0  # the number of pongs received so far

    def run(self) -> None:
        """Run the main loop. The device stops when this method returns."""
        if self._is_ping:
            self.send_pings()
        while not self.is_done():
            message = self.medium.receive()
            if message is None:  # No message has arrived yet, so let time pass.
                self.medium.wait_for_next_round()
            else:
                self.handle(message)

    def send_pings(self) -> None:
        for other in self.medium.ids:
            if other != self.index:
                self.medium.send(PingMessage(self.index, other, is_ping=True))

    def handle(self, message: PingMessage) -> None:
        if message.is_ping:
            self._rec_ping += 1
            self.medium.send(PingMessage(self.index, message.source, is_ping=False))
        else:
            self._rec_pong += 1

    def is_done(self) -> bool:
        if self._is_ping:
            return self._rec_pong == self.number_of_devices - 1
        return self._rec_ping == 1

    def print_result(self) -> None:
        """Print a summary. The framework calls this method on each device after the run."""
        if self._is_ping:
            others = self.number_of_devices - 1
            print(f"Device {self.index}: got {self._rec_pong} of {others} pongs")
        else:
            print(f"Device {self.index}: got {self._rec_ping} ping and answered it")
