"""In the style of the original course: a value drawn in `run`, and a decision that is printed."""

import random

from emulators.Device import Device
from emulators.MessageStub import MessageStub


class Propose(MessageStub):
    def __init__(self, value):
        super().__init__(0, 0)
        self._value = value

    def value(self):
        return self._value


class King(Device):
    def b_multicast(self, message):
        message.source = self.index
        for i in self.medium.ids:
            message.destination = i
            self.medium.send(message)

    def run(self):
        n = self.number_of_devices
        f = (n - 1) // 4
        v = random.randint(1, 100)
        for phase in range(f + 1):
            self.b_multicast(Propose(v))
            self.medium.wait_for_next_round()
            heard = {m.source: m.value() for m in self.medium.receive_all()}
            votes = list(heard.values())
            v = max(votes, key=votes.count)
            mult = votes.count(v)
            if mult < n / 2:
                v = 0
            if self.index == phase:
                self.b_multicast(Propose(v))
            self.medium.wait_for_next_round()
            king = [m.value() for m in self.medium.receive_all() if m.source == phase]
            if mult <= n / 2 + f:
                v = king[0] if king else 0
        self._decision = v

    def print_result(self):
        print(f"Device {self.index} decided {self._decision}")
