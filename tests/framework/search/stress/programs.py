"""Small programs, right or wrong by a constant, with their properties."""

import threading
import time

from emulators.Device import Device
from emulators.execution.properties.property import Property, when_quiet
from emulators.MessageStub import MessageStub

IS_RIGHT = False


class Word(MessageStub):
    def __init__(self, sender, destination, number, is_answer=False):
        super().__init__(sender, destination)
        self.number, self.is_answer = number, is_answer


class Tickets(Device):
    """Device 0 gives each other device a ticket. The wrong one stores its counter too late."""

    stable = ("issued",)

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.issued, self.ticket = 0, None

    def run(self):
        while self.index == 0:
            asker, number = self.medium.wait_for_message().source, self.issued + 1
            self.issued += IS_RIGHT
            self.medium.send(Word(0, asker, number, True))
            self.issued = number
        while self.ticket is None:
            self.medium.send(Word(self.index, 0, 0))
            answer = self.medium.wait_for_message(0.5)
            self.ticket = answer and answer.number


class Swells(Device):
    """Each word is twice as long as the one before. After ten words, device 0 raises an error."""

    def run(self):
        text = "x"
        for _ in range(10):
            text += text
            self.medium.send(Word(self.index, (self.index + 1) % self.number_of_devices, text))
            self.medium.wait_for_message()
        if self.index == 0:
            raise RuntimeError("too long")


def tickets_differ(devices):
    """No two devices have the same ticket."""
    tickets = [device.ticket for device in devices if device.ticket]
    return len(tickets) == len(set(tickets))


class Stream(Device):
    """Device 0 counts to 30 in a thread; the others poll, and take each number for the latest."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.latest = self.greatest = 0

    def count(self):
        for number in range(1, 31):
            self.medium.broadcast(Word(0, 0, number))
            time.sleep(0.2)

    def run(self):
        if self.index == 0:
            threading.Thread(target=self.count).start()
        while True:
            for word in self.medium.receive_all():
                self.latest, self.greatest = word.number, max(self.greatest, word.number)
            self.medium.wait_for_next_round()


def never_backwards(devices):
    """The latest number is the greatest."""
    return all(device.latest == device.greatest for device in devices)


class Insisting(Device):
    """Device 0 tells all a number. The right one does so until each has answered."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.knows = self.index == 0

    def run(self):
        silent = set(self.medium.neighbors) if self.index == 0 else set()
        while True:
            for other in sorted(silent):
                self.medium.send(Word(0, other, 1))
            silent = silent if IS_RIGHT else set()
            while word := self.medium.wait_for_message(0.5 if silent else None):
                self.knows = True
                silent.discard(word.source)
                if not word.is_answer:
                    self.medium.send(Word(self.index, 0, 1, True))


@when_quiet
def all_know(devices):
    """When the network is quiet, all know the number."""
    return all(device.knows for device in devices)


class Trusting(Device):
    """Each device sends the others two numbers, and believes what it gets."""

    def run(self):
        for number in (1, 2):
            self.medium.broadcast(Word(self.index, 0, number))
        while True:
            self.medium.wait_for_message()


class InOrder(Property):
    """No channel delivers a message before an earlier one."""

    def __init__(self):
        super().__init__()
        self.latest = {}

    def on_receive(self, event):
        channel = (event.envelope.sender, event.device)
        number = event.message.number
        if number < self.latest.get(channel, 0):
            self.violated("overtaken", event)
        self.latest[channel] = number


class Nagging(Device):
    """Device 0 asks device 1 again and again, and never gets an answer."""

    def run(self):
        while True:
            if self.index == 0:
                self.medium.send(Word(0, 1, 1))
            self.medium.wait_for_message(0.2)


class Answered(Property):
    """Somebody answers."""

    name = "answered"

    def end(self, run):
        self.violated("nobody answers")


class NeverEndsItsRound(Device):
    def run(self):
        while True:
            time.sleep(1)
