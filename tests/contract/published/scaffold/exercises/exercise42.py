"""The largest number

Each device draws a random number. The devices must exchange messages until they all know the
largest of these numbers.

Write `Largest.run` (tasks 1 and 2). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 42 --algorithm Largest --type async

The rules and tasks are in docs/lectures/42.md.
"""

import random
from dataclasses import dataclass

from emulators.api.students import Device, Medium, MessageStub, todo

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
        # This example shows how to send and receive a message.
        successor = (self.index + 1) % self.number_of_devices
        self.medium.send(NumberMessage(self.index, successor, self.number))
        message = self.medium.wait_for_message()
        self.largest = max(self.largest, message.number)

        # TODO (tasks 1 and 2, rules 1 and 2): Replace the example with your solution.
        todo("Largest.run: continue until every device knows the largest number")

    def print_result(self) -> None:
        print(f"Device {self.index} drew {self.number}, and the largest is {self.largest}")
