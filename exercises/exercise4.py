"""Lecture 4: mutual exclusion and election.

Only one device at a time may be in the critical section, and the devices share no memory. A device
wants to enter when `has_work` is true, and `do_work()` is the critical section.

This file has five complete algorithms to study: Centralised, TokenRing, RicartAgrawala, Maekawa and
SuzukiKasami. You write code only for the bonus tasks 5 and 6, at the end of the file.

Run it:
    python3 exercise_runner.py --lecture 4 --algorithm SuzukiKasami --type sync --devices 5

The requirements (ME1 to ME3) and the tasks are in docs/lectures/04.md.
The elections are provided in lectures/lecture04_mutual_exclusion/leader_election.py.
"""

import enum
from math import ceil, sqrt
from typing import Any

from emulators.api.students import Device, Medium, MessageStub, System, WorkerDevice
from lectures.lecture04_mutual_exclusion.given import PINGS, Ping, Pinger
from lectures.lecture04_mutual_exclusion.leader_election import (
    ANSWER_ROUNDS,
    RING_STEP,
    STARTER,
    Bully,
    ChangRoberts,
    Vote,
)

# Keep these names, because the grader reads them: Centralised, TokenRing, RicartAgrawala, Maekawa,
# SuzukiKasami, SKToken, MutexMessage and its _type. Keep the imports too.

COORDINATOR = 0  # the index of the coordinator in Centralised


class NoLock(WorkerDevice):
    """Enters whenever it has work, without asking anybody. This is deliberately wrong."""

    def run(self):
        while True:
            if self.has_work:
                self.do_work()
            self.medium.wait_for_next_round()


class Type(enum.Enum):
    """The kinds of MutexMessage."""

    REQUEST = 0
    RELEASE = 1
    GRANT = 2


class MutexMessage(MessageStub):
    """Requests, grants or releases the permission to enter the critical section."""

    def __init__(self, sender: int, destination: int, message_type: Type):
        super().__init__(sender, destination)
        self._type = message_type

    def is_request(self):
        return self._type == Type.REQUEST

    def is_grant(self):
        return self._type == Type.GRANT

    def is_release(self):
        return self._type == Type.RELEASE

    def __str__(self):
        kind = type(self).__name__
        return f"{kind} {self.source} -> {self.destination}: {self._type.name}"


class Coordinator(Device):
    """The server in Centralised. It grants one request at a time, in the order of arrival."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._granted = None  # the device that has permission to enter
        self._waiting: list[int] = []  # the devices whose requests are queued
        self._grants = 0

    def run(self):
        while True:
            for message in self.medium.receive_all():
                if message.is_request():
                    self._waiting.append(message.source)
                elif message.is_release():
                    self._granted = None
            if self._granted is None and self._waiting:
                self._granted = self._waiting.pop(0)
                self._grants += 1
                self.medium.send(MutexMessage(self.index, self._granted, Type.GRANT))
            self.medium.wait_for_next_round()

    def print_result(self):
        print(
            f"Device {self.index}, the coordinator: grants {self._grants}, waiting {self._waiting}"
        )


class Requester(WorkerDevice):
    """A client in Centralised. It asks the coordinator for permission before it enters."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._requested = False  # true from the REQUEST until the RELEASE
        self._granted = False  # true from the GRANT until the RELEASE
        self._entries = 0

    def run(self):
        while True:
            self.handle_messages()
            if self.has_work and not self._requested:
                self.acquire()
            if self._granted:
                self.do_work()
                self._entries += 1
                self.release()
            self.medium.wait_for_next_round()

    def handle_messages(self):
        for message in self.medium.receive_all():
            if message.is_grant():
                self._granted = True

    def acquire(self):
        self._requested = True
        self.medium.send(MutexMessage(self.index, COORDINATOR, Type.REQUEST))

    def release(self):
        self._requested = False
        self._granted = False
        self.medium.send(MutexMessage(self.index, COORDINATOR, Type.RELEASE))

    def print_result(self):
        print(f"Device {self.index}: entries {self._entries}")


class Centralised(System):
    """One device, the coordinator, decides who enters.

    A device sends it a REQUEST, enters when the GRANT arrives, and sends a RELEASE when it leaves.
    An entry costs three messages, but the coordinator is a single point of failure.
    """

    roles = {Coordinator: 1, Requester: ...}  # one coordinator, and all others are requesters

    @classmethod
    def classes(cls, number_of_devices: int):
        """Return the class of each device, with the coordinator at the index COORDINATOR."""
        coordinator, requester = cls.roles
        indices = range(number_of_devices)
        return tuple(coordinator if index == COORDINATOR else requester for index in indices)


class TokenRing(WorkerDevice):
    """A single token circulates around the ring 0, 1, ..., n - 1, and only its holder may enter.

    The token is a GRANT message, and it starts at device 0. A device passes it on after leaving the
    critical section, or immediately if it has no work. If the holder or its successor fails, the
    token is lost and no device can enter again (task 5).
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._has_token = index == 0
        self._entries = 0

    def run(self):
        while True:
            self.handle_messages()
            # Check has_work first, so that a device can find work while the token is elsewhere.
            if self.has_work and self._has_token:
                self.do_work()
                self._entries += 1
            if self._has_token:
                self.release()
            self.medium.wait_for_next_round()

    def handle_messages(self):
        for message in self.medium.receive_all():
            if message.is_grant():
                self._has_token = True

    def release(self):
        self._has_token = False
        successor = (self.index + 1) % self.number_of_devices
        self.medium.send(MutexMessage(self.index, successor, Type.GRANT))

    def print_result(self):
        print(f"Device {self.index}: entries {self._entries}")


class StampedMessage(MutexMessage):
    """A MutexMessage with a stamp: a Lamport time, or a sequence number in SuzukiKasami."""

    def __init__(self, sender: int, destination: int, message_type: Type, time: int):
        super().__init__(sender, destination, message_type)
        self._stamp = time

    def stamp(self):
        return self._stamp

    def __str__(self):
        return f"{super().__str__()}, stamp {self._stamp}"


class State(enum.Enum):
    """Whether a device is inside the critical section, is waiting to enter, or neither."""

    HELD = 0
    WANTED = 1
    RELEASED = 3


class RicartAgrawala(WorkerDevice):
    """A device enters when all the others have granted its request.

    Each request is stamped with a Lamport time. A device grants a request immediately, unless it is
    inside or is waiting with an older request of its own. In those cases, it defers the GRANT until
    it leaves. An entry costs 2(n - 1) messages.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._state = State.RELEASED
        self._time = 0  # a Lamport clock that ticks only for requests: the highest stamp seen
        self._request_time = 0  # the stamp of this device's latest request
        self._grants = 0
        self._waiting: list[int] = []  # the devices whose requests are deferred
        self._entries = 0

    def run(self):
        while True:
            self.handle_messages()
            if self.has_work and self._state == State.RELEASED:
                self.acquire()
            if self._state == State.HELD:
                self.do_work()
                self._entries += 1
                self.release()
            self.medium.wait_for_next_round()

    def handle_messages(self):
        while (message := self.medium.receive()) is not None:
            self._time = max(self._time, message.stamp())
            if message.is_request():
                self.handle_request(message)
            elif message.is_grant():
                self.handle_grant(message)

    def handle_request(self, message: StampedMessage):
        # The smaller stamp goes first, and the smaller index breaks a tie.
        mine = (self._request_time, self.index)
        theirs = (message.stamp(), message.source)
        if self._state == State.HELD or (self._state == State.WANTED and mine < theirs):
            self._waiting.append(message.source)
        else:
            self._grant(message.source)

    def handle_grant(self, message: StampedMessage):
        self._grants += 1
        if self._grants == self.number_of_devices - 1:
            self._state = State.HELD

    def acquire(self):
        self._state = State.WANTED
        self._grants = 0
        self._time += 1
        self._request_time = self._time
        for other in self.medium.ids:
            if other != self.index:
                message = StampedMessage(self.index, other, Type.REQUEST, self._request_time)
                self.medium.send(message)

    def release(self):
        self._state = State.RELEASED
        for other in self._waiting:
            self._grant(other)
        self._waiting = []

    def _grant(self, destination: int):
        # In the original paper, a GRANT has no stamp. Without one, ME3 can be violated.
        self.medium.send(StampedMessage(self.index, destination, Type.GRANT, self._time))

    def print_result(self):
        print(f"Device {self.index}: entries {self._entries}, clock {self._time}")


class Maekawa(WorkerDevice):
    """A device enters when every member of its voting set has voted for it.

    Any two voting sets share a device, and that device has only one vote, so two devices are never
    inside at once (ME1). A vote is a GRANT message, and a RELEASE returns it. While its vote is
    given away, a device queues further requests.

    This is the basic version from the textbook, and it does not satisfy ME2 (task 4).
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._state = State.RELEASED
        self._voted = False  # whether this device's vote is given away
        self._grants = 0
        self._waiting: list[int] = []  # the devices that are waiting for that vote
        self._voting_set = self._row_and_column()
        self._entries = 0

    def _row_and_column(self) -> list[int]:
        """Arrange the devices in a grid, and return those in this device's row or column."""
        width = ceil(sqrt(self.number_of_devices))
        row, column = divmod(self.index, width)
        return [i for i in self.medium.ids if i // width == row or i % width == column]

    def run(self):
        while True:
            self.handle_messages()
            if self.has_work and self._state == State.RELEASED:
                self.acquire()
            if self._state == State.HELD:
                self.do_work()
                self._entries += 1
                self.release()
            self.medium.wait_for_next_round()

    def handle_messages(self):
        for message in self.medium.receive_all():
            if message.is_request():
                self.handle_request(message)
            elif message.is_release():
                self.handle_release(message)
            else:
                self.handle_grant(message)

    def acquire(self):
        self._state = State.WANTED
        self._grants = 0
        for member in self._voting_set:
            self.medium.send(MutexMessage(self.index, member, Type.REQUEST))

    def handle_grant(self, message: MutexMessage):
        self._grants += 1
        if self._grants == len(self._voting_set):
            self._state = State.HELD

    def release(self):
        self._state = State.RELEASED
        for member in self._voting_set:
            self.medium.send(MutexMessage(self.index, member, Type.RELEASE))

    def handle_request(self, message: MutexMessage):
        self._waiting.append(message.source)
        self._vote_if_possible()

    def handle_release(self, message: MutexMessage):
        self._voted = False
        self._vote_if_possible()

    def _vote_if_possible(self):
        if self._waiting and not self._voted:
            self._voted = True
            self.medium.send(MutexMessage(self.index, self._waiting.pop(0), Type.GRANT))

    def print_result(self):
        state = self._state.name
        print(
            f"Device {self.index}: entries {self._entries}, {state}, grants {self._grants}"
            f" of {len(self._voting_set)}, voting set {self._voting_set}"
        )


class SKToken(MessageStub):
    """The token in SuzukiKasami. It carries a queue of devices and the vector `_ln`."""

    def __init__(self, sender: int, destination: int, queue: list[int], ln: list[int]):
        super().__init__(sender, destination)
        self._queue = queue
        self._ln = ln

    def queue(self):
        return self._queue

    def ln(self):
        return self._ln

    def __str__(self):
        return f"SKToken {self.source} -> {self.destination}: queue {self._queue}, ln {self._ln}"


class SuzukiKasami(WorkerDevice):
    """There is a single token, and a device that needs it sends a REQUEST to all the others.

    Only the holder of the token may enter, and the token starts at device 0. When the holder
    leaves, it adds the devices with outstanding requests to the token's queue, and sends the token
    to the first device in that queue. If the queue is empty, it keeps the token until it is needed.
    An entry costs n messages, or none if the device already has the token.

    Each device has a vector `_rn`, and the token has a vector `_ln`. Task 1 asks what they are for.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._rn = [0] * number_of_devices
        # The token, or None while it is elsewhere.
        self._token: Any = SKToken(0, 0, [], [0] * number_of_devices) if index == 0 else None
        self._requested = False  # whether this device wants to enter or is inside
        self._waiting = False  # whether it is waiting for the token
        self._working = False  # whether it is inside
        self._entries = 0

    def run(self):
        while True:
            self.handle_messages()
            if self.has_work and not self._requested:
                self.acquire()
            if self._requested and self._token is not None:
                self._working = True
                self.do_work()
                self._entries += 1
                self.handle_messages()  # Requests may have arrived during the work.
                self.release()
            self.medium.wait_for_next_round()

    def handle_messages(self):
        for message in self.medium.receive_all():
            if isinstance(message, SKToken):
                self._token = message
                self._waiting = False
            else:
                self.handle_request(message)

    def handle_request(self, message: StampedMessage):
        other = message.source
        self._rn[other] = max(self._rn[other], message.stamp())
        if self._token is not None and not self._requested and self._is_open(other):
            self._send_token(other)

    def acquire(self):
        self._requested = True
        if self._token is not None:
            return
        self._waiting = True
        self._rn[self.index] += 1
        for other in self.medium.ids:
            if other != self.index:
                number = self._rn[self.index]
                self.medium.send(StampedMessage(self.index, other, Type.REQUEST, number))

    def release(self):
        self._working = False
        self._requested = False
        self._token.ln()[self.index] = self._rn[self.index]
        queue = self._token.queue()
        for other in self.medium.ids:
            if other not in queue and self._is_open(other):
                queue.append(other)
        if queue:
            self._send_token(queue.pop(0))

    def _is_open(self, other: int) -> bool:
        """Return whether a device has an outstanding request."""
        return self._rn[other] == self._token.ln()[other] + 1

    def _send_token(self, destination: int):
        token = self._token
        self._token = None
        self.medium.send(SKToken(self.index, destination, token.queue(), token.ln()))

    def print_result(self):
        token = "" if self._token is None else f", has the token, ln {self._token.ln()}"
        print(f"Device {self.index}: entries {self._entries}, rn {self._rn}{token}")


# Write your classes for the bonus tasks 5 and 6 here.
