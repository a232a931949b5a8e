"""Every device tells the next one its name."""

from emulators.Device import Device
from emulators.todo import todo
from lectures.lecture43_ring.given import NAMES


class Greeter(Device):
    """A device with a name."""

    heard = None

    def run(self):
        todo("Greeter.run: greet the next device, and listen")

    def print_result(self):
        print(f"{NAMES[self.index]} has heard {self.heard}")
