"""Lecture 3: clocks.

Devices have no common clock. Logical clocks order events without one, and clock synchronization
keeps a device's physical clock close to the true time.

Complete `LamportClocks` (task 4), `VectorClocks` (tasks 5 and 6), `CristianClient` (task 7) and
`NtpClient` (task 8). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 3 --algorithm LamportClocks --type async --devices 3

The rules and tasks are in docs/lectures/03.md.
The base classes, messages and servers are provided in lectures/lecture03_time.
"""

from emulators.api.students import Medium, System, todo
from lectures.lecture03_time.chat import Chatter, ComparingChatter
from lectures.lecture03_time.time_service import (
    SERVER,
    Answer,
    BusyTimeServer,
    Request,
    TimeClient,
    TimeServer,
)

# Keep these names, because the grader reads them: the classes and methods below, and correction.
# The base classes use the attributes stamps and earlier, so choose other names for your own.

INTERVAL = 5.0  # seconds for which a client pauses after correcting its clock
SAMPLES = 4  # the number of samples that an NTP client takes for each correction
TIMEOUT = 0.6  # seconds for which an NTP client waits for a reply


class WallClocks(Chatter):
    """An example that does not work: it stamps each event with the device's physical clock."""

    def stamp_send(self) -> float:
        return round(self.medium.now, 3)

    def stamp_receive(self, stamp: float) -> float:
        return round(self.medium.now, 3)


class LamportClocks(Chatter):
    """Stamps each event with a number that is larger than the stamps of its causes."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.time = 0

    def stamp_send(self) -> int:
        """Return the stamp of a send event. The message carries this stamp."""
        todo("LamportClocks.stamp_send: advance the clock")  # TODO (task 4, rule 2)
        return self.time

    def stamp_receive(self, stamp: int) -> int:
        """Return the stamp for the receipt of a message that carries `stamp`."""
        todo("LamportClocks.stamp_receive: update the clock")  # TODO (task 4, rules 1 and 2)
        return self.time


class VectorClocks(ComparingChatter):
    """Stamps each event with a vector that counts the known events of every device."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.vector = [0] * number_of_devices

    def stamp_send(self) -> list[int]:
        """Return the stamp of a send event. The message carries a copy of this stamp."""
        todo("VectorClocks.stamp_send: count this event")  # TODO (task 5, rule 4)
        return self.vector

    def stamp_receive(self, stamp: list[int]) -> list[int]:
        """Return the stamp for the receipt of a message that carries `stamp`."""
        todo("VectorClocks.stamp_receive: update the vector")  # TODO (task 5, rules 3 and 4)
        return self.vector

    def happened_before(self, first: list[int], second: list[int]) -> bool:
        """Return whether the event stamped `first` happened before the event stamped `second`."""
        todo("VectorClocks.happened_before: compare two stamps")  # TODO (task 6, rule 5)
        return False


class CristianClient(TimeClient):
    """A client that corrects its clock using the server's reply and the round-trip time."""

    def keep_time(self) -> None:
        # TODO (task 7, rules 6 to 8): Write an infinite loop that sets self.correction.
        todo("CristianClient.keep_time: ask the server, and correct the clock")


class Cristian(System):
    """Runs Cristian's method. Device 0 is a server that replies immediately."""

    roles = {TimeServer: 1, CristianClient: ...}


class NtpClient(TimeClient):
    """A client that corrects its clock using the best of several samples."""

    def keep_time(self) -> None:
        # TODO (task 8, rules 9 to 12): Write an infinite loop that sets self.correction.
        todo("NtpClient.keep_time: take samples, and correct the clock using the best one")


class Ntp(System):
    """Runs NTP. Device 0 is a busy server, and messages may be late or lost."""

    roles = {BusyTimeServer: 1, NtpClient: ...}
