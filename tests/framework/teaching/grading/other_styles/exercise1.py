import random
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
    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._secrets = set([f"what {index} knows"])
        self.told = set()

    def run(self):
        n = self.number_of_devices()
        # tell random partners whatever is known, until everybody must have heard from me
        todo = [i for i in self.medium().ids() if i != self.index()]
        random.shuffle(todo)
        while True:
            ingoing = self.medium().receive()
            while ingoing is not None:
                self._secrets |= set(ingoing.secrets)
                ingoing = self.medium().receive()
            if todo:
                self.medium().send(GossipMessage(self.index(), todo.pop(), list(self._secrets)))
            elif len(self._secrets) == n:
                return
            self.medium().wait_for_next_round()

    def print_result(self) -> None:
        secrets = ", ".join(str(secret) for secret in sorted(self._secrets))
        known = f"{len(self._secrets)} of {self.number_of_devices}"
        print(f"Device {self.index}: knows {known} secrets: {secrets}")


class ImprovedGossip(Gossip):
    """A chain up to the last device and back again."""

    def run(self):
        me, last = self.index(), self.number_of_devices() - 1
        if me > 0:
            self.wait()
        if me < last:
            self.medium().send(GossipMessage(me, me + 1, self._secrets))
            self.wait()
        if me > 0:
            self.medium().send(GossipMessage(me, me - 1, self._secrets))

    def wait(self):
        while True:
            m = self.medium().receive()
            if m is not None:
                self._secrets = self._secrets.union(m.secrets)
                return  # no waiting in between: this is for the async network


class RingGossip(Gossip):
    def run(self):
        n = self.number_of_devices()
        right = (self.index() + 1) % n
        for step in range(n - 1):
            self.medium().send(GossipMessage(self.index(), right, frozenset(self._secrets)))
            before = None
            while before is None:
                before = self.medium().receive()
                if before is None:
                    self.medium().wait_for_next_round()
            self._secrets.update(before.secrets)
        # latecomers may have overtaken
        while len(self._secrets) < n:
            m = self.medium().receive()
            if m:
                self._secrets.update(m.secrets)
            else:
                self.medium().wait_for_next_round()


class ImprovedRingGossip(ImprovedGossip):
    pass
