"""A right solution of lecture 1 on the template of the original course."""

from emulators.Device import Device
from emulators.MessageStub import MessageStub

# given as in the original course: a set of secrets, and a condition that says when a device is done


class GossipMessage(MessageStub):
    def __init__(self, sender, destination, secrets):
        super().__init__(sender, destination)
        self.secrets = secrets

    def __str__(self):
        return f"{self.source} -> {self.destination} : {self.secrets}"


class Gossip(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._secrets = set([index])

    def run(self):
        for i in range(0, self.number_of_devices):
            if i != self.index:
                self.medium.send(GossipMessage(self.index, i, self._secrets))
        while True:
            if len(self._secrets) == self.number_of_devices:
                return
            ingoing = self.medium.receive()
            if ingoing is not None:
                self._secrets = self._secrets.union(ingoing.secrets)
            self.medium.wait_for_next_round()

    def print_result(self):
        print(f"\tDevice {self.index} got secrets: {self._secrets}")


class ImprovedGossip(Gossip):
    def run(self):
        if self.index != 0:
            self.medium.send(GossipMessage(self.index, 0, self._secrets))
        while len(self._secrets) != self.number_of_devices:
            for ingoing in self.medium.receive_all():
                self._secrets.update(ingoing.secrets)
            self.medium.wait_for_next_round()
        if self.index == 0:
            for i in range(1, self.number_of_devices):
                self.medium.send(GossipMessage(0, i, self._secrets))


class RingGossip(Gossip):
    def run(self):
        right = (self.index + 1) % self.number_of_devices
        self.medium.send(GossipMessage(self.index, right, self._secrets))
        sent = len(self._secrets)
        while sent != self.number_of_devices:
            for ingoing in self.medium.receive_all():
                self._secrets.update(ingoing.secrets)
            if len(self._secrets) > sent:
                sent = len(self._secrets)
                self.medium.send(GossipMessage(self.index, right, self._secrets))
            self.medium.wait_for_next_round()
