"""100,000 messages in a ring of 100 devices, for the benchmark `whole_command`."""

from dataclasses import dataclass

from emulators.api.students import Device, MessageStub


@dataclass
class Ping(MessageStub):
    """A message with the default text."""

    is_ping: bool


class DescribedPing(Ping):
    """A message with its own text."""

    def __str__(self) -> str:
        return f"Ping {self.source} -> {self.destination}: {self.is_ping}"


class Ring(Device):
    """Repeatedly sends a message to the next device, and waits for one from the previous device."""

    message_class = Ping

    def run(self) -> None:
        """Exchange 1,000 messages."""
        neighbor = (self.index + 1) % self.number_of_devices
        for _ in range(1_000):
            self.medium.send(self.message_class(self.index, neighbor, True))
            while self.medium.receive() is None:
                self.medium.wait_for_next_round()

    def print_result(self) -> None:
        """Print nothing."""


class DescribedRing(Ring):
    """The same ring, with messages that define `__str__`."""

    message_class = DescribedPing
