"""Lecture 1, with small lambdas and state in the locals of `run`."""

from dataclasses import dataclass

from emulators.api.students import Device, Medium, MessageStub


@dataclass(eq=False)
class GossipMessage(MessageStub):
    """A message with a set of secrets: `GossipMessage(sender, destination, secrets)`."""

    secrets: set[int]

    def __str__(self) -> str:
        secrets = ", ".join(str(secret) for secret in sorted(self.secrets))
        return f"GossipMessage {self.source} -> {self.destination}: {secrets}"


class Gossip(Device):
    """A device that wants to know every secret."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._secrets = {index}  # the secrets this device knows so far (rule 1)

    def tell(self, *receivers: int) -> None:
        for receiver in receivers:
            self.medium.send(GossipMessage(self.index, receiver, set(self._secrets)))

    def missing(self) -> list[int]:
        return [secret for secret in self.medium.ids if secret not in self._secrets]

    def run(self) -> None:
        self.tell(*(other for other in self.medium.ids if other != self.index))
        while self.missing():
            self._secrets |= self.medium.wait_for_message().secrets

    def print_result(self) -> None:
        secrets = ", ".join(str(secret) for secret in sorted(self._secrets))
        known = f"{len(self._secrets)} of {self.number_of_devices}"
        print(f"Device {self.index}: knows {known} secrets: {secrets}")


class RingGossip(Gossip):
    def run(self) -> None:
        size = self.number_of_devices
        sides = sorted({(self.index + step) % size for step in (-1, 1)})
        told = set()
        while True:
            if self._secrets - told:
                self.tell(*sides)
                told = set(self._secrets)
            if len(told) == size:
                break
            letter = self.medium.wait_for_message()
            self._secrets = self._secrets | letter.secrets


class ImprovedGossip(Gossip):
    def run(self) -> None:
        hub, *spokes = self.medium.ids
        collect = lambda count: [self.medium.wait_for_message() for _ in range(count)]
        if self.index == hub:
            letters = collect(len(spokes))
            self._secrets.update(secret for letter in letters for secret in letter.secrets)
            self.tell(*spokes)
        else:
            self.tell(hub)
            (answer,) = collect(1)
            self._secrets.update(answer.secrets)
