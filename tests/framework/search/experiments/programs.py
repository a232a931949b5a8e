"""Programs whose measures are known, and `sweep` as the tests call it."""

import json

from tests.framework.command_line import in_one_process

PING = ("--lecture", 0, "--algorithm", "PingPong")
SOURCE = '''
import math, os, random, signal
from pathlib import Path
from emulators.Device import Device
from emulators.MessageStub import MessageStub
from emulators.operations import invoke, respond

COPIES, PAIR, TEXT = 1, (1, 2), "text"
COUNT, NOISE = "n", 0.0


class Hello(MessageStub):
    pass


class Unused(MessageStub):
    pass


class Copies(Device):
    """Each device greets the next one."""

    def run(self):
        for _ in range(COPIES):
            self.medium.send(Hello(self.index, (self.index + 1) % self.number_of_devices))


class FailsSometimes(Copies):
    def run(self):
        if self.index == 0 and random.random() < 0.5:
            raise ValueError(TEXT)
        super().run()


class Counted(Device):
    """Device 0 sends about COUNT messages."""

    def run(self):
        if self.index == 0:
            count = eval(COUNT, {**vars(math), "n": self.number_of_devices})
            for _ in range(round(count * random.gauss(1, NOISE))):
                self.medium.send(Hello(0, 1))


class Relay(Device):
    """A request of device 0 goes round the ring."""

    def run(self):
        self.number, self._hidden, self.nothing = self.index, 2, float("nan")
        following = (self.index + 1) % self.number_of_devices
        if self.index == 0:
            invoke(self, "read")
            self.medium.send(Hello(0, following))
        self.medium.wait_for_message()
        respond(self) if self.index == 0 else self.medium.send(Hello(self.index, following))

    def appearance(self):
        return {"values": {"shown value": 5}, "dots": {"knows": {0, 1}}}


class WithClock(Copies):
    time = 7


class Late(Device):
    def run(self):
        if self.number_of_devices > 3:
            self.late = 1


class Noisy(Device):
    """What it sends depends on the seed, and on the hashes of texts."""

    def run(self):
        for name in list({f"name {number}" for number in range(9)})[: random.randrange(9)]:
            self.medium.send(Hello(self.index, int(name[-1]) % self.number_of_devices))
        self.last = sum(message.source for message in self.medium.receive_all())


class Dies(Copies):
    def run(self):
        if self.number_of_devices == 4:
            signal.raise_signal(signal.SIGTERM)
        super().run()


class Interrupts(Noisy):
    """With 5 devices it sends the signal that a file asks for to the command, and waits."""

    def run(self):
        with open(f"{TEXT}.log", "a") as log:
            log.write("." * (self.index == 0))
        if self.number_of_devices == 5 and os.path.exists(TEXT):
            with open(TEXT) as file:
                name = file.read()
            os.remove(TEXT)
            os.kill(os.getppid(), getattr(signal, name))
            signal.pause()
        super().run()
'''


def sweep(*arguments):
    """Do a sweep in this process, which is quicker than with workers."""
    return in_one_process("sweep", *arguments)


def tree(*arguments):
    """Return the JSON of a sweep."""
    answer = sweep(*arguments, "--json")
    assert answer.status in (0, 1), answer.err
    return json.loads(answer.out)
