"""Lecture 3, reference solution: Lamport and vector clocks, Cristian's method, and NTP."""

from typing import NamedTuple

import exercises.exercise3 as given
from emulators.api.students import System
from exercises.exercise3 import INTERVAL, SAMPLES, TIMEOUT, WallClocks
from lectures.lecture03_time.time_service import (
    SERVER,
    BusyTimeServer,
    Request,
    TimeClient,
    TimeServer,
)

# The provided example can be run from this module too.
__all__ = ["WallClocks"]


class LamportClocks(given.LamportClocks):
    """Stamps each event with a number larger than the stamps of its causes (rules 1 and 2)."""

    def stamp_send(self) -> int:
        self.time += 1
        return self.time

    def stamp_receive(self, stamp: int) -> int:
        self.time = max(self.time, stamp) + 1
        return self.time


class VectorClocks(given.VectorClocks):
    """Stamps each event with a vector of event counts, one per device (rules 3 to 5)."""

    def stamp_send(self) -> list[int]:
        return self.count_event()

    def stamp_receive(self, stamp: list[int]) -> list[int]:
        self.vector = [max(mine, theirs) for mine, theirs in zip(self.vector, stamp, strict=True)]
        return self.count_event()

    def count_event(self) -> list[int]:
        """Count a local event and return its stamp."""
        self.vector[self.index] += 1
        return list(self.vector)

    def happened_before(self, first: list[int], second: list[int]) -> bool:
        entries = zip(first, second, strict=True)
        return first != second and all(left <= right for left, right in entries)


class CristianClient(TimeClient):
    """Corrects its clock using the server's reply and the round-trip time (rules 6 to 8)."""

    def keep_time(self) -> None:
        while True:
            asked = self.medium.now
            self.medium.send(Request(self.index, SERVER))
            answer = self.medium.wait_for_message()
            round_trip = self.medium.now - asked
            self.correction = answer.sent + round_trip / 2 - self.medium.now
            self.pause(INTERVAL)


class Cristian(System):
    """Runs Cristian's method. Device 0 is a server that replies immediately."""

    roles = {TimeServer: 1, CristianClient: ...}


class Sample(NamedTuple):
    """The measurements from one request and its reply."""

    round_trip: float
    offset: float


class NtpClient(TimeClient):
    """Corrects its clock using the best of several samples (rules 9 to 12)."""

    number = 0  # the number of the most recent request

    def keep_time(self) -> None:
        while True:
            samples: list[Sample] = []
            while len(samples) < SAMPLES:
                sample = self.take_sample()
                if sample is not None:
                    samples.append(sample)
            self.correction = min(samples, key=lambda sample: sample.round_trip).offset
            self.pause(INTERVAL)

    def take_sample(self) -> Sample | None:
        """Take one sample. Return None if the matching reply does not arrive in time."""
        self.number += 1
        t1 = self.medium.now
        self.medium.send(Request(self.index, SERVER, self.number))
        while (answer := self.medium.wait_for_message(TIMEOUT)) is not None:
            if answer.number == self.number:
                t2 = answer.received
                t3 = answer.sent
                t4 = self.medium.now
                round_trip = (t4 - t1) - (t3 - t2)
                offset = ((t2 - t1) + (t3 - t4)) / 2
                return Sample(round_trip, offset)
        return None


class Ntp(System):
    """Runs NTP. Device 0 is a busy server, and messages may be delayed or lost."""

    roles = {BusyTimeServer: 1, NtpClient: ...}
