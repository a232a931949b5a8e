"""Gossip in bytes, beside messages to oneself and messages with numbers that are no secrets."""

from dataclasses import dataclass

from emulators.api.students import Device, MessageStub


@dataclass(eq=False)
class GossipMessage(MessageStub):
    """A message with a set of secrets: `GossipMessage(sender, destination, secrets)`."""

    secrets: set[int]

    def __str__(self) -> str:
        secrets = ", ".join(str(secret) for secret in sorted(self.secrets))
        return f"GossipMessage {self.source} -> {self.destination}: {secrets}"


class Status(MessageStub):
    def __init__(self, sender, destination):
        super().__init__(sender, destination)
        self.text = "version 2, port 8080"
        self.window = (0, 1, 99)


class Gossip(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._secrets = {index}

    def run(self):
        for other in self.medium.ids:
            self.medium.send(Status(self.index, other))
            self.tell(other)
        while len(self._secrets) < self.number_of_devices:
            self.listen()

    def tell(self, other):
        packed = ",".join(map(str, sorted(self._secrets))).encode()
        self.medium.send(GossipMessage(self.index, other % self.number_of_devices, packed))

    def listen(self):
        message = self.medium.wait_for_message()
        if isinstance(message, GossipMessage):
            self._secrets.update(map(int, message.secrets.split(b",")))


class RingGossip(Gossip):
    def run(self):
        self.medium.send(Status(self.index, self.index))
        told = 0
        while told < self.number_of_devices:
            if len(self._secrets) > told:
                told = len(self._secrets)
                self.tell(self.index + 1)
            else:
                self.listen()


class ImprovedGossip(Gossip):
    def run(self):
        if self.index != 0:
            self.tell(0)
        while len(self._secrets) < self.number_of_devices:
            self.listen()
        if self.index == 0:
            for other in range(1, self.number_of_devices):
                self.tell(other)
