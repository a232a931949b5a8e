"""Lecture 3: clocks. The rules are in docs/lectures/03.md.

Logical clocks put events into an order. The given `Chatter` sends and receives a few messages, and
asks your methods for the stamp of each of these events. It keeps the results in `stamps` and
`earlier`: the grader reads these, so give other names to attributes of your own.

    WallClocks     given, and wrong: stamps events with the device's own clock
    LamportClocks  task 4: begin here
    VectorClocks   tasks 5 and 6

Physical clocks tell the time. Device 0 is a given server with the true time. All others are
clients whose clocks, `self.medium.now`, are wrong and drift. A client's corrected clock is
`self.medium.now + self.correction`; the grader reads it once a second. All times are seconds.

    Cristian       task 7: complete CristianClient
    Ntp            task 8: complete NtpClient

    Request(sender, SERVER, number)  asks for the time; you choose the number
    Answer                           has that `number`, and the server's times `received` and `sent`
    self.pause(seconds)              waits, and drops what comes meanwhile

To do: look for `todo(`. The given code is in lectures/lecture03_time.

    python3 exercise_runner.py --lecture 3 --algorithm LamportClocks --type async --devices 3
"""

from emulators.Medium import Medium
from emulators.System import System
from lectures.lecture03_time.chat import Chatter, ComparingChatter
from lectures.lecture03_time.time_service import (
    SERVER,
    Answer,
    BusyTimeServer,
    Request,
    TimeClient,
    TimeServer,
)

__all__ = ["SERVER", "Answer", "Request"]

INTERVAL = 5.0  # seconds from setting the clock to asking again
SAMPLES = 4  # Ntp: answers of which the best is used
TIMEOUT = 0.6  # Ntp: seconds after which a request is given up


# --- logical clocks -----------------------------------------------------------------------------


class WallClocks(Chatter):
    """Each event is stamped with what the clock of its device shows."""

    def stamp_send(self) -> float:
        return round(self.medium.now, 3)

    def stamp_receive(self, stamp: float) -> float:
        return round(self.medium.now, 3)


class LamportClocks(Chatter):
    """Each event is stamped with a number that is larger than those of its causes."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.time = 0

    def stamp_send(self) -> int:
        self.time += 1
        return self.time

    def stamp_receive(self, stamp: int) -> int:
        self.time = max(self.time, stamp) + 1
        return self.time


class VectorClocks(ComparingChatter):
    """Each event is stamped with how many events of each device it knows of."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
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


# --- physical clocks ----------------------------------------------------------------------------


class CristianClient(TimeClient):
    """A client that sets its clock by the server's answer and the round trip."""

    def keep_time(self) -> None:
        while True:
            asked = self.medium.now
            self.medium.send(Request(self.index, SERVER))
            answer = self.medium.wait_for_message()
            now = self.medium.now
            self.correction = answer.sent + (now - asked) / 2 - now
            self.pause(INTERVAL)


class Cristian(System):
    """Cristian's method, with a server that answers at once."""

    roles = {TimeServer: 1, CristianClient: ...}


class NtpClient(TimeClient):
    """A client that sets its clock by the best of several samples of four time stamps."""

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
    """The method of NTP, with a busy server, and messages that may be late or lost."""

    roles = {BusyTimeServer: 1, NtpClient: ...}
