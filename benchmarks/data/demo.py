"""Two devices that send one message back and forth."""

import time

from emulators.Device import Device
from emulators.MessageStub import MessageStub

TRIPS = 1000


class Ping(MessageStub):
    """The message of one round trip."""

    def __init__(self, sender: int, destination: int, number: int) -> None:
        super().__init__(sender, destination)
        self.number = number


class PingPong(Device):
    """Device 0 sends and waits for the answer, device 1 answers."""

    rate = 0.0

    def run(self):
        """Time the round trips as device 0, or answer them as device 1."""
        if self.index == 1:
            for _ in range(TRIPS + 1):
                message = self.medium.wait_for_message()
                self.medium.send(Ping(1, 0, message.number))
            return
        self.make_round_trip(0)  # The first round trip opens the connection, and is not timed.
        start = time.perf_counter()
        for number in range(TRIPS):
            self.make_round_trip(number)
        self.rate = TRIPS / (time.perf_counter() - start)

    def make_round_trip(self, number):
        """Send a message to device 1, and wait for the answer."""
        self.medium.send(Ping(0, 1, number))
        self.medium.wait_for_message()

    def print_result(self):
        """Print the round trips per second."""
        if self.index == 0:
            print(f"{self.rate:.1f} round trips a second")
