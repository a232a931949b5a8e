"""Lecture 3: clocks.

Devices do not share a clock. Logical clocks let them order events anyway, and clock
synchronization keeps each device's physical clock close to the true time.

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

# Keep these names unchanged. The grader depends on them:
# LamportClocks, LamportClocks.stamp_send, LamportClocks.stamp_receive, VectorClocks,
# VectorClocks.stamp_send, VectorClocks.stamp_receive, VectorClocks.happened_before, Cristian,
# CristianClient.keep_time, CristianClient.correction, Ntp, NtpClient.keep_time,
# NtpClient.correction
# Do not overwrite `self.stamps` or `self.earlier`, which belong to the base classes.

INTERVAL = 5.0  # the pause after each clock correction, in seconds
SAMPLES = 4  # the number of samples an NTP client takes per correction
TIMEOUT = 0.6  # how long an NTP client waits for a reply, in seconds


class WallClocks(Chatter):
    """A deliberately broken example that stamps each event with the device's local time."""

    def stamp_send(self) -> float:
        return round(self.medium.now, 3)

    def stamp_receive(self, stamp: float) -> float:
        return round(self.medium.now, 3)


class LamportClocks(Chatter):
    """Stamps each event with a number larger than the stamps of its causes."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.time = 0

    def stamp_send(self) -> int:
        """Return the stamp for a send event. The outgoing message carries this stamp."""
        todo("LamportClocks.stamp_send: advance the clock")  # TODO (task 4, rule 2)
        return self.time

    def stamp_receive(self, stamp: int) -> int:
        """Return the stamp for a receive event, given the incoming message's `stamp`."""
        todo("LamportClocks.stamp_receive: update the clock")  # TODO (task 4, rules 1 and 2)
        return self.time


class VectorClocks(ComparingChatter):
    """Stamps each event with a vector of event counts, one per device."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.vector = [0] * number_of_devices

    def stamp_send(self) -> list[int]:
        """Return the stamp for a send event. The outgoing message carries a copy of it."""
        todo("VectorClocks.stamp_send: count this event")  # TODO (task 5, rule 4)
        return self.vector

    def stamp_receive(self, stamp: list[int]) -> list[int]:
        """Return the stamp for a receive event, given the incoming message's `stamp`."""
        todo("VectorClocks.stamp_receive: update the vector")  # TODO (task 5, rules 3 and 4)
        return self.vector

    def happened_before(self, first: list[int], second: list[int]) -> bool:
        """Return True if the event stamped `first` happened before the one stamped `second`."""
        todo("VectorClocks.happened_before: compare two stamps")  # TODO (task 6, rule 5)
        return False


class CristianClient(TimeClient):
    """A client that corrects its clock using the server's reply and the round-trip time."""

    def keep_time(self) -> None:
        # TODO (task 7, rules 6 to 8): Write an infinite loop that sets self.correction.
        todo("CristianClient.keep_time: ask the server for the time and correct the clock")


class Cristian(System):
    """Runs Cristian's method. Device 0 is a server that replies immediately."""

    roles = {TimeServer: 1, CristianClient: ...}


class NtpClient(TimeClient):
    """A client that corrects its clock using the best of several samples."""

    def keep_time(self) -> None:
        # TODO (task 8, rules 9 to 12): Write an infinite loop that sets self.correction.
        todo("NtpClient.keep_time: take samples and use the best one to correct the clock")


class Ntp(System):
    """Runs NTP. Device 0 is a busy server, and messages may be delayed or lost."""

    roles = {BusyTimeServer: 1, NtpClient: ...}
