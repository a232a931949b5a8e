"""The warm-up of lecture 4: `Pinger` shows what rounds guarantee about the arrival of messages."""

from emulators.api.students import Device, Medium, MessageStub

__per_run__ = True  # so that `--set` reaches the constant, and `Pinger` can be run by name

PINGS = 5
"""The number of pings that each device sends."""


class Ping(MessageStub):
    """Shows that its sender is alive."""

    def __init__(self, sender: int, destination: int) -> None:
        super().__init__(sender, destination)

    def __str__(self) -> str:
        return f"Ping {self.source} -> {self.destination}"


class Pinger(Device):
    """Sends a ping to the next device in one round, and checks for pings in the round after that.

    In a synchronous network, each check finds exactly one ping, so silence would mean a crash. In
    an asynchronous network, a check may also find none or several. This is the starting point for
    a failure detector.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._output_ping = True  # whether to send in this round, rather than receive
        self._heard: list[int] = []  # the number of pings that each check has found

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
        """Print how many pings each check has found."""
        print(f"Device {self.index}: pings received per check {self._heard}")
