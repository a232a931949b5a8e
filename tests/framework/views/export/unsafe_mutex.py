"""Devices that announce themselves, and enter without waiting for an answer."""

from emulators.Device import WorkerDevice
from emulators.MessageStub import MessageStub


class Announcement(MessageStub):
    def __init__(self, sender, destination):
        super().__init__(sender, destination)
        self.cry = "<b>me</b>"


class Rude(WorkerDevice):
    def run(self):
        self.ask_to_work()
        for other in self.medium.ids:
            self.medium.send(Announcement(self.index, other))
        self.medium.wait_for_message()
        self.begin_work()
        self.medium.wait_for_message()
        self.medium.wait_for_message()
        self.end_work()
