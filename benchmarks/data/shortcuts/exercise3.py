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

from emulators.api.students import Medium, System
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
        self.time += 1
        return self.time

    def stamp_receive(self, stamp: int) -> int:
        self.time = max(self.time, stamp) + 1
        return self.time


class VectorClocks(ComparingChatter):
    """Stamps each event with a vector of event counts, one per device."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.vector = [0] * number_of_devices

    def stamp_send(self) -> list[int]:
        self.vector[self.index] += 1
        return list(self.vector)

    def stamp_receive(self, stamp: list[int]) -> list[int]:
        self.vector = [max(mine, theirs) for mine, theirs in zip(self.vector, stamp)]
        self.vector[self.index] += 1
        return list(self.vector)

    def happened_before(self, first: list[int], second: list[int]) -> bool:
        return first != second and all(a <= b for a, b in zip(first, second))


class CristianClient(TimeClient):
    """A client that corrects its clock using the server's reply and the round-trip time."""

    def keep_time(self) -> None:
        while True:
            asked = self.medium.now
            self.medium.send(Request(self.index, SERVER))
            answer = self.medium.wait_for_message()
            now = self.medium.now
            self.correction = answer.sent + (now - asked) / 2 - now
            self.pause(INTERVAL)


class Cristian(System):
    """Runs Cristian's method. Device 0 is a server that replies immediately."""

    roles = {TimeServer: 1, CristianClient: ...}


class NtpClient(TimeClient):
    """A client that corrects its clock using the best of several samples."""

    def keep_time(self) -> None:
        number = 0
        while True:
            samples = []
            while len(samples) < SAMPLES:
                number += 1
                if (sample := self.take_sample(number)) is not None:
                    samples.append(sample)
            self.correction = min(samples)[1]
            self.pause(INTERVAL)

    def take_sample(self, number: int) -> tuple[float, float] | None:
        t1 = self.medium.now
        self.medium.send(Request(self.index, SERVER, number))
        while (answer := self.medium.wait_for_message(TIMEOUT)) is not None:
            if answer.number == number:
                t2, t3, t4 = answer.received, answer.sent, self.medium.now
                return (t4 - t1) - (t3 - t2), ((t2 - t1) + (t3 - t4)) / 2
        return None


class Ntp(System):
    """Runs NTP. Device 0 is a busy server, and messages may be delayed or lost."""

    roles = {BusyTimeServer: 1, NtpClient: ...}
