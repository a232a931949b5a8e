"""Declares lecture 42. Its title is the first line of exercises/exercise42.py."""

from emulators.api.lectures import ClientRequest, Lecture, Limits, Property, Workload


def nothing_invented(devices):
    """`largest` is always a number that some device has drawn (rule 1)."""
    numbers = {device.number for device in devices}
    for device in devices:
        assert device.largest in numbers, f"device {device.index} invents {device.largest}"


class LargestKnown(Property):
    """In the end, every device knows the largest number (rule 2)."""

    def __init__(self):
        super().__init__()
        self.inputs = {}

    def on_change(self, event):
        # A program could overwrite its input, so keep the value from before `run` starts.
        self.inputs.setdefault(event.device, self.device[event.device].number)

    def on_request(self, event):
        # The user gives the device another input: see `begin_with`.
        self.inputs.pop(event.device, None)

    def end(self, run):
        largest = max(self.inputs.get(device.index, device.number) for device in self.devices)
        for index, device in self.device.items():
            assert device.largest == largest, (
                f"device {index} ends with {device.largest}, not {largest}"
            )


def begin_with(device, number):
    """Set a device's number. With --live, the run starts once you pick this in a device's menu."""
    device.number = device.largest = number


BEGIN = ClientRequest(begin_with, {"number": (100,)}, words="begin with {number}", begins_run=True)

LECTURE = Lecture(
    promises=("nothing_invented", "largest_known", "termination"),
    properties=(nothing_invented, LargestKnown),
    survives=("delay",),
    devices=(2, 8),
    limits=Limits(rounds=200, time=20.0, messages=10_000),
    reads=("number", "largest"),
    workload=Workload({"begin": BEGIN}),
)
