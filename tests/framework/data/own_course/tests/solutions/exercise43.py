"""Every device tells the next one its name."""

from emulators.Device import Device
from lectures.lecture43_ring.given import NAMES, Greeting


class Greeter(Device):
    """A device with a name."""

    heard = None

    def run(self):
        after = (self.index + 1) % self.number_of_devices
        self.medium.send(Greeting(self.index, after, NAMES[self.index]))
        self.heard = self.medium.wait_for_message().name

    def print_result(self):
        print(f"{NAMES[self.index]} has heard {self.heard}")
