"""An exercise file whose recordings hold words of the framework, and a long sleep."""

import time

from emulators.Device import Device
from emulators.MessageStub import MessageStub


class Number(MessageStub):
    def __init__(self, sender, destination, value):
        super().__init__(sender, destination)
        self.value = value


class Logger(Device):
    def run(self):
        self.medium.broadcast(Number(self.index, None, 1))
        while message := self.medium.wait_for_message(1.5):
            self.medium.log(message)


class Careless(Device):
    def run(self):
        self.medium.send(Number(self.index, [None, 99, 0][self.index], 1))
        self.medium.send("text" if self.index else self.medium.receive(1))


class Sleeper(Device):
    def run(self):
        time.sleep(10 * self.index)
        self.medium.send(Number(self.index, 0, 1))
        self.medium.wait_for_next_round()
