"""Provided code for lecture 4: `Pinger`, a warm-up that shows what rounds guarantee."""

from emulators.api.students import Device, Medium, MessageStub

__per_run__ = True  # so that `--set` can change the constant and `Pinger` can be run by name

PINGS = 5
"""The number of pings that each device sends."""


class Ping(MessageStub):
    """Indicates that the sender is alive."""

    def __init__(self, sender: int, destination: int) -> None:
        super().__init__(sender, destination)

    def __str__(self) -> str:
        return f"Ping {self.source} -> {self.destination}"


class Pinger(Device):
    """Pings the next device in one round and checks for incoming pings in the following round.

    In a synchronous network, each check finds exactly one ping, so silence would mean a crash. In
    an asynchronous network, a check may also find none or several. This is the starting point for
    a failure detector.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._output_ping = True  # true in sending rounds, false in receiving rounds
        self._heard: list[int] = []  # the number of pings found by each check

    def run(self) -> None:
        """Alternate between sending and receiving."""
        for _ in range(2 * PINGS):
            if self._output_ping:
                self.medium.send(Ping(self.index, (self.index + 1) % self.number_of_devices))
            else:
                self._heard.append(len(self.medium.receive_all()))
            self._output_ping = not self._output_ping
            self.medium.wait_for_next_round()

    def print_result(self) -> None:
        """Print the number of pings found by each check."""
        print(f"Device {self.index}: pings received per check {self._heard}")
