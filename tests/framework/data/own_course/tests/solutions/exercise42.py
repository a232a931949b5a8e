"""The largest number

Every device draws a number. In the end, each must know the largest of all, and `run` must return.

Run it with: python3 exercise_runner.py --lecture 42 --algorithm Largest --type async
The tasks are in docs/lectures/42.md.
"""

import random

from emulators.Device import Device
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub


class NumberMessage(MessageStub):
    """Tells another device a number."""

    def __init__(self, sender: int, destination: int, number: int) -> None:
        super().__init__(sender, destination)
        self.number = number

    def __str__(self) -> str:
        return f"NumberMessage {self.source} -> {self.destination}: {self.number}"


class Largest(Device):
    """A device that wants to know the largest number."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.number = random.randint(1, 99)  # the grader reads this
        self.largest = self.number  # the grader reads this

    def run(self) -> None:
        # The largest number so far goes around the ring, and then around again to tell everybody.
        last = self.number_of_devices - 1
        right = (self.index + 1) % self.number_of_devices
        if self.index > 0:
            self.largest = max(self.largest, self.medium.wait_for_message().number)
        self.medium.send(NumberMessage(self.index, right, self.largest))
        if self.index < last:
            self.largest = self.medium.wait_for_message().number
        if self.index < last - 1:
            self.medium.send(NumberMessage(self.index, right, self.largest))

    def print_result(self) -> None:
        print(f"Device {self.index}: has {self.number}, and the largest is {self.largest}")
