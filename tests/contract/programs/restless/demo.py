"""An exercise file whose devices send, receive and wait in every way there is, in a drawn order."""

import random
import threading
import time

from emulators.Device import Device, WorkerDevice
from emulators.MessageStub import MessageStub


class Note(MessageStub):
    def __str__(self):
        return f"Note {self.source} -> {self.destination}"


class Restless(WorkerDevice):
    def run(self):
        ways = [self.tell] * 4 + [self.poll, self.listen, self.choose, self.nap, self.work]
        ways += [self.medium.receive_all, self.medium.wait_for_next_round, self.alarm, self.fork]
        for _ in range(12):
            random.choice(ways)()

    def tell(self):
        self.medium.send(Note(self.index, random.randrange(self.number_of_devices)))

    def poll(self):
        for _ in range(4):
            self.medium.receive()

    def listen(self):
        self.medium.wait_for_message(random.choice([0, 0.004, 0.5, 1, 1.5]))

    def choose(self):
        for _ in range(3):
            self.medium.receive_from([0, 1])

    def nap(self):
        time.sleep(random.choice([0.01, 0.25]))

    def work(self):
        if self.index == 0 and self.has_work:
            self.begin_work()
            self.tell()
            self.end_work()

    def alarm(self):
        self.medium.set_timer(random.choice([0.02, 1]), self.tell)

    def fork(self):
        threading.Thread(target=random.choice([self.listen, self.poll, self.tell])).start()


class TwoReaders(Device):
    """Two threads of device 0 look for one message."""

    def run(self):
        self.read = []
        if self.index:
            self.medium.send(Note(self.index, 0))
            return
        reader = threading.Thread(target=self.look)
        reader.start()
        self.look()
        reader.join()
        assert len(self.read) < self.number_of_devices, "more was read than sent"

    def look(self):
        self.read += filter(None, [self.medium.receive()])
