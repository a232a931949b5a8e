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

from emulators.api.students import Device, Medium, MessageStub, todo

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
        # TODO (task 1): Replace this example, which sends one message and receives one.
        right = (self.index + 1) % self.number_of_devices
        self.medium.send(GossipMessage(self.index, right, self._secrets))

        # A shorter way to wait is: message = self.medium.wait_for_message()
        message = self.medium.receive()
        while message is None:
            self.medium.wait_for_next_round()
            message = self.medium.receive()
        self._secrets.update(message.secrets)

        todo("Gossip.run: continue until every device knows every secret")

    def print_result(self) -> None:
        secrets = ", ".join(str(secret) for secret in sorted(self._secrets))
        known = f"{len(self._secrets)} of {self.number_of_devices}"
        print(f"Device {self.index}: knows {known} secrets: {secrets}")
