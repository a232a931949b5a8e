"""Declaration of lecture 42. Its title is the first line of exercises/exercise42.py."""

from emulators.api.lectures import Lecture, Limits, Property


def nothing_invented(devices):
    """No device takes a number for the largest that nobody has."""
    numbers = {device.number for device in devices}
    return all(device.largest in numbers for device in devices)


class LargestKnown(Property):
    """In the end, every device knows the largest number."""

    def end(self, run):
        largest = max(device.number for device in self.devices)
        for index, device in self.device.items():
            if device.largest != largest:
                self.violated(f"device {index} ends with {device.largest}, not {largest}")


LECTURE = Lecture(
    promises=("nothing_invented", "largest_known", "termination"),
    properties=(nothing_invented, LargestKnown),
    survives=("delay",),
    devices=(2, 8),
    limits=Limits(rounds=200, time=20.0, messages=10_000),
    reads=("number", "largest"),
)
