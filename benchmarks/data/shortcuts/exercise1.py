"""Lecture 1: gossip.

The problem
    Every device knows one secret at first, different from all others: its own index.
    A message can pass on all secrets that its sender knows at that moment, and no others.
    A message goes from one device to one other device, never to several at once.
    Different pairs may talk at the same time.
    In the end every device must know every secret, and every `run` must return.

    Scenario 1, complete graph: a device may send to every other device.
    Scenario 2, ring: a device may send to its left and its right neighbor only,
    that is to (index - 1) and (index + 1), both modulo the number of devices.

Source: B. Baker, R. Shostak: Gossips and telephones, Discrete Mathematics 2 (1972);
F. Harary, A. Schwenk: The communication problem on graphs and digraphs, Journal of the
Franklin Institute 297 (1974).

Messages
    GossipMessage   secrets: a set with all secrets that the sender knows

Given: the message, the first secret, the result line, and a first conversation in `run`.
To do: `run`, for both scenarios. These names count: Gossip, ImprovedGossip with fewer messages,
    RingGossip and ImprovedRingGossip for the ring. Use the async network.

Run it with, for instance
    python3 exercise_runner.py --lecture 1 --algorithm Gossip --type async --devices 3
The tasks are in docs/lectures/01.md.
"""

from emulators.Device import Device
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub


class GossipMessage(MessageStub):
    """Passes on all secrets that the sender knows."""

    def __init__(self, sender: int, destination: int, secrets: set[int]) -> None:
        super().__init__(sender, destination)
        self.secrets = secrets  # the grader reads this

    def __str__(self) -> str:
        secrets = ", ".join(str(secret) for secret in sorted(self.secrets))
        return f"GossipMessage {self.source} -> {self.destination}: {secrets}"


class Gossip(Device):
    """A device that wants to know every secret."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._secrets = {index}  # the grader reads this

    def run(self) -> None:
        for other in self.medium.ids:
            if other != self.index:
                self.tell(other)
        while not self.knows_all():
            self.listen()

    def print_result(self) -> None:
        secrets = ", ".join(str(secret) for secret in sorted(self._secrets))
        known = f"{len(self._secrets)} of {self.number_of_devices}"
        print(f"Device {self.index}: knows {known} secrets: {secrets}")

    def tell(self, other: int) -> None:
        self.medium.send(GossipMessage(self.index, other % self.number_of_devices, self._secrets))

    def listen(self) -> None:
        self._secrets.update(self.medium.wait_for_message().secrets)

    def knows_all(self) -> bool:
        return len(self._secrets) == self.number_of_devices


class RingGossip(Gossip):
    def run(self) -> None:
        told = 0
        while True:
            if len(self._secrets) > told:
                told = len(self._secrets)
                self.tell(self.index - 1)
                self.tell(self.index + 1)
            if self.knows_all():
                return
            self.listen()


class ImprovedGossip(Gossip):
    def run(self) -> None:
        if self.index != 0:
            self.tell(0)
        while not self.knows_all():
            self.listen()
        if self.index == 0:
            for other in range(1, self.number_of_devices):
                self.tell(other)


class ImprovedRingGossip(Gossip):
    def run(self) -> None:
        last = self.number_of_devices - 1
        if self.index != 0:
            self.listen()
        self.tell(self.index + 1)
        if self.index != last:
            self.listen()
            if self.index != last - 1:
                self.tell(self.index + 1)
