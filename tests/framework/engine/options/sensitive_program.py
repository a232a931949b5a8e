"""A program that writes down whatever an option or a scenario could change for its devices."""

import threading
import time
from pathlib import Path

from emulators.Device import WorkerDevice
from emulators.MessageStub import MessageStub

NOTES = ""
"""The folder in which each device has a file of notes."""
TURNS = 6


class Number(MessageStub):
    def __init__(self, source, destination, value):
        super().__init__(source, destination)
        self.value = value


class Sensitive(WorkerDevice):
    """Sends numbers to its neighbors and to itself, and notes what it sees in each turn."""

    time_unit = "seconds"
    stable = ("lives",)
    lives = 0
    turns_of_all = 0

    def run(self):
        self.lives += 1
        for turn in range(TURNS):
            Sensitive.turns_of_all += 1
            order = []
            thread = threading.Thread(target=order.append, args=("thread",))
            thread.start()
            order.append("main")
            thread.join()
            for destination in (*self.medium.neighbors, self.index):
                for value in (2 * turn, 2 * turn + 1):
                    self.medium.send(Number(self.index, destination, value))
            self.medium.wait_for_next_round()
            received = [(message.source, message.value) for message in self.medium.receive_all()]
            seen = (received, order, self.lives, self.turns_of_all, self.has_work(), time.time())
            with Path(NOTES, str(self.index)).open("a", encoding="utf-8") as notes:
                print(seen, file=notes)
