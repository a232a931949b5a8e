"""The largest number

Each device draws a random number. The devices must exchange messages until they all know the
largest of these numbers.

This is the reference solution, which students do not get.

Run it:
    python3 exercise_runner.py --lecture 42 --algorithm Largest --exercises tests/solutions

The rules and tasks are in docs/lectures/42.md.
"""

import random
from dataclasses import dataclass

from emulators.api.students import Device, Medium, MessageStub

# Keep these names unchanged. The grader depends on them:
# Largest, Largest.number, Largest.largest


@dataclass
class NumberMessage(MessageStub):
    """Carries a number to another device."""

    number: int


class Largest(Device):
    """A device that finds the largest number drawn by any device."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.number = random.randint(1, 99)
        self.largest = self.number  # the largest number seen so far

    def run(self) -> None:
        last = self.number_of_devices - 1
        successor = (self.index + 1) % self.number_of_devices

        # The first lap around the ring collects the largest number and ends at the last device.
        if self.index > 0:
            self.largest = max(self.largest, self.medium.wait_for_message().number)
        self.medium.send(NumberMessage(self.index, successor, self.largest))

        # The second lap announces the result to all the other devices (rule 2).
        if self.index < last:
            self.largest = self.medium.wait_for_message().number
        if self.index < last - 1:
            self.medium.send(NumberMessage(self.index, successor, self.largest))

    def print_result(self) -> None:
        print(f"Device {self.index} drew {self.number}, and the largest is {self.largest}")
