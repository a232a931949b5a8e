"""Lecture 3, reference solution: Lamport and vector clocks, Cristian's method and that of NTP."""

from typing import NamedTuple

import exercises.exercise3 as given
from emulators.System import System
from exercises.exercise3 import INTERVAL, SAMPLES, TIMEOUT, WallClocks
from lectures.lecture03_time.time_service import (
    SERVER,
    BusyTimeServer,
    Request,
    TimeClient,
    TimeServer,
)

__all__ = ["WallClocks"]


class LamportClocks(given.LamportClocks):
    """Each event is stamped with a number that is larger than those of its causes."""

    def stamp_send(self) -> int:
        self.time += 1
        return self.time

    def stamp_receive(self, stamp: int) -> int:
        self.time = max(self.time, stamp) + 1
        return self.time


class VectorClocks(given.VectorClocks):
    """Each event is stamped with how many events of each device it knows of."""

    def stamp_send(self) -> list[int]:
        return self.count_event()

    def stamp_receive(self, stamp: list[int]) -> list[int]:
        self.vector = [max(mine, theirs) for mine, theirs in zip(self.vector, stamp, strict=True)]
        return self.count_event()

    def count_event(self) -> list[int]:
        """Count an event of this device, and return its stamp."""
        self.vector[self.index] += 1
        return list(self.vector)

    def happened_before(self, first: list[int], second: list[int]) -> bool:
        entries = zip(first, second, strict=True)
        return first != second and all(left <= right for left, right in entries)


class CristianClient(TimeClient):
    """A client that sets its clock by the server's answer and the round trip."""

    def keep_time(self) -> None:
        while True:
            asked = self.medium.now
            self.medium.send(Request(self.index, SERVER))
            answer = self.medium.wait_for_message()
            round_trip = self.medium.now - asked
            self.correction = answer.sent + round_trip / 2 - self.medium.now
            self.pause(INTERVAL)


class Cristian(System):
    """Cristian's method, with a server that answers at once."""

    roles = {TimeServer: 1, CristianClient: ...}


class Sample(NamedTuple):
    """What one exchange has measured."""

    round_trip: float
    offset: float


class NtpClient(TimeClient):
    """A client that sets its clock by the best of several samples of four time stamps."""

    number = 0  # of the last request

    def keep_time(self) -> None:
        while True:
            samples: list[Sample] = []
            while len(samples) < SAMPLES:
                if (sample := self.take_sample()) is not None:
                    samples.append(sample)
            self.correction = min(samples, key=lambda sample: sample.round_trip).offset
            self.pause(INTERVAL)

    def take_sample(self) -> Sample | None:
        """Ask the server once. Return None if no answer to this request comes in time."""
        self.number += 1
        t1 = self.medium.now
        self.medium.send(Request(self.index, SERVER, self.number))
        while (answer := self.medium.wait_for_message(TIMEOUT)) is not None:
            if answer.number == self.number:
                t2, t3, t4 = answer.received, answer.sent, self.medium.now
                return Sample((t4 - t1) - (t3 - t2), ((t2 - t1) + (t3 - t4)) / 2)
        return None


class Ntp(System):
    """The method of NTP, with a busy server, and messages that may be late or lost."""

    roles = {BusyTimeServer: 1, NtpClient: ...}
