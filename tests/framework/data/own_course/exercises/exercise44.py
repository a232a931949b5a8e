"""Lecture 44: Silence.

This lecture has no other file.
"""

from emulators.Device import Device


class Silent(Device):
    """A device that says nothing."""

    def run(self):
        pass

    def print_result(self):
        print(f"Device {self.index} has said nothing")
