"""Small programs whose mistakes need one of the traits of a run."""

import time

from emulators.Device import Device
from emulators.execution.properties.property import Property
from emulators.MessageStub import MessageStub
from emulators.operations import invoke, respond

LONGEST_PAUSE = 2.0
TRIES = 10**9
PATIENCE = 1000
WAITS_BY = "timeout"


class Caller(Device):
    """Device 0 asks device 1 until it has an answer, with pauses that double."""

    is_answered = False

    def run(self):
        while self.index:
            self.medium.send(MessageStub(self.index, self.medium.wait_for_message().source))
        pause = 0.25
        for _ in range(TRIES):
            self.medium.send(MessageStub(0, 1))
            if self.medium.wait_for_message(pause):
                self.is_answered = True
                return
            pause = min(2 * pause, LONGEST_PAUSE)


class Quitter(Device):
    """Device 0 asks device 1 once, and gives up without a word if the answer takes too long."""

    time_unit = "seconds"
    is_answered = False

    def run(self):
        if self.index == 0:
            self.medium.send(MessageStub(0, 1))
            self.is_answered = self.medium.wait_for_message(PATIENCE) is not None
        elif self.index == 1:
            self.medium.send(MessageStub(1, self.medium.wait_for_message().source))


class Answered(Property):
    """In the end device 0 has its answer."""

    def end(self, run):
        if not run.devices[0].is_answered:
            self.violated("device 0 has no answer")


class Hasty(Device):
    """Device 1 answers device 0, and takes for granted that it is thanked within a second."""

    def run(self):
        if self.index == 0:
            self.medium.send(MessageStub(0, 1))
            self.medium.wait_for_message()
            self.medium.send(MessageStub(0, 1))
        else:
            self.medium.wait_for_message()
            self.medium.send(MessageStub(1, 0))
            assert getattr(self, f"by_{WAITS_BY}")()

    def by_timeout(self):
        return self.medium.wait_for_message(0.5)

    def by_sleeping(self):
        time.sleep(0.5)
        return self.medium.receive()

    def by_polling(self):
        end = self.medium.now + 0.5
        while not (message := self.medium.receive()) and self.medium.now < end:
            self.medium.wait_for_next_round()
        return message


class Unhurried(Property):
    """Judges by the clock, and knows of no early timeout."""

    needs_clock = True

    def on_send(self, event):
        pass


class Stamps(Device):
    """The others answer device 0, which takes the time of an answer for its name."""

    def run(self):
        if self.index:
            self.medium.send(MessageStub(self.index, 0))
            return
        times = {self.medium.wait_for_message() and self.medium.now for _ in self.medium.neighbors}
        assert len(times) == len(self.medium.neighbors)


class Chatter(Device):
    """All send to all, again and again."""

    def run(self):
        for _ in range(10):
            for other in self.medium.neighbors:
                self.medium.send(MessageStub(self.index, other))
            time.sleep(0.2)


class Number(MessageStub):
    def __init__(self, source, destination, value):
        super().__init__(source, destination)
        self.value = value


class Counter(Device):
    """Device 0 counts, and device 1 takes for granted that it hears the numbers in order."""

    def run(self):
        for value in range(5):
            if self.index == 0:
                self.medium.send(Number(0, 1, value))
            else:
                assert self.medium.wait_for_message().value == value


class Client(Device):
    """Device 0 reads from device 1. A read takes ten exchanges, and it gives up at a timeout."""

    def run(self):
        while self.index:
            self.medium.wait_for_message()
            self.medium.send(MessageStub(1, 0))
        for _ in range(2):
            invoke(self, "read")
            for _ in range(10):
                time.sleep(0.01)
                self.medium.send(MessageStub(0, 1))
                if not self.medium.wait_for_message(0.5):
                    return
            respond(self, None)
