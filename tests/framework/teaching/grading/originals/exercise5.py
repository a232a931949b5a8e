"""In the style of the original course: methods for values, a sequencer that hands up all it has."""

import random
import threading
import time

from emulators.Device import Device
from emulators.MessageStub import MessageStub


class Carried(MessageStub):
    def __init__(self, sender, destination, content):
        super().__init__(sender, destination)
        self.content = content


class Application:
    def __init__(self, index, multicast):
        self.me = index
        self.multicast = multicast
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        number = 0
        while True:
            time.sleep(random.uniform(0.1, 2))
            self.multicast.send(f"content {number} of {self.me}")
            number += 1

    def deliver(self, content):
        print(self.me, "is given", content)


class TotalFifo(Device):
    """Device 0 gives each content its place, each sender's in the order of their numbers."""

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._outbox = []
        self._sent = 0
        self._held = {}
        self._next = [0] * number_of_devices
        self._placed = {}
        self._place = 0
        self._application = Application(index, self)

    def send(self, content):
        self._outbox.append((self.index, self._sent, content))
        self._sent += 1

    def run(self):
        while True:
            for ingoing in self.medium.receive_all():
                self.take(ingoing.content)
            while self._outbox:
                self.medium.send(Carried(self.index, 0, self._outbox.pop(0)))
            self.medium.wait_for_next_round()

    def take(self, message):
        if self.index == 0:
            sender, number, _ = message
            self._held[sender, number] = message
            while (sender, self._next[sender]) in self._held:
                self.give_place(self._held.pop((sender, self._next[sender])))
                self._next[sender] += 1
        else:
            place, content = message
            self._placed[place] = content
            while self._place in self._placed:
                self._application.deliver(self._placed.pop(self._place))
                self._place += 1

    def give_place(self, message):
        for device in self.medium.ids:
            if device != 0:
                self.medium.send(Carried(0, device, (self._place, message[2])))
        self._place += 1
        self._application.deliver(message)

    def print_result(self):
        print("Done!")
