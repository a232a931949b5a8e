"""Lecture 1: gossip.

Each device starts with one secret. The goal is for every device to learn every secret, using as
few messages as possible.

Write `Gossip.run` (task 1). Search for TODO. For the later tasks, add the classes `RingGossip`,
`ImprovedGossip` and `ImprovedRingGossip` at the end of this file.

Run it:
    python3 exercise_runner.py --lecture 1 --algorithm Gossip --type async --devices 3

The rules and tasks are in docs/lectures/01.md.
"""

from dataclasses import dataclass

from emulators.api.students import Device, Medium, MessageStub

# Keep these names unchanged. The grader depends on them:
# Gossip, Gossip._secrets, GossipMessage, GossipMessage.secrets


@dataclass(eq=False)
class GossipMessage(MessageStub):
    """A message with a set of secrets: `GossipMessage(sender, destination, secrets)`."""

    secrets: set[int]

    def __str__(self) -> str:
        secrets = ", ".join(str(secret) for secret in sorted(self.secrets))
        return f"GossipMessage {self.source} -> {self.destination}: {secrets}"


class Gossip(Device):
    """A device that must learn every secret."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._secrets = {index}  # the secrets this device knows so far (rule 1)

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
