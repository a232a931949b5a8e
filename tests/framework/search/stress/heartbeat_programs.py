"""A program with heartbeats, for the tests of runs that come to rest."""

import time

from emulators.api.lectures import Property
from emulators.api.students import Device, MessageStub

LATE = 0.0
"""The time before which no server adopts the value of the client."""


class Beat(MessageStub):
    def __init__(self, sender, destination, value):
        super().__init__(sender, destination)
        self.value = value


class Server(Device):
    time_unit = "seconds"
    serves, lingers = True, 6
    value = heard = 0

    def run(self):
        while True:
            time.sleep(0.1)
            self.medium.send(Beat(self.index, 1 - self.index, self.value))
            self.heard |= any(beat.value for beat in self.medium.receive_all())
            self.value = self.heard * (self.medium.now > LATE)


class Client(Device):
    time_unit = "seconds"

    def run(self):
        self.medium.send(Beat(self.index, 0, 1))
        time.sleep(0.5)


class Beating:
    def __new__(cls, index, number_of_devices, medium):
        return (Server if index < 2 else Client)(index, number_of_devices, medium)


class Adopted(Property):
    """In the end, both servers have the value."""

    def end(self, run):
        if not all(server.value for server in self.devices[:2]):
            self.violated("a server lacks the value")


class AdoptedSoon(Adopted):
    """The same, and it says when it holds."""

    def holds_at_rest(self):
        return all(server.value for server in self.devices[:2])


class Careless(Adopted):
    """It fails to say whether it holds."""

    def holds_at_rest(self):
        return 1 / 0
