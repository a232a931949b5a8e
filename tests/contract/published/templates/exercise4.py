"""Lecture 4: mutual exclusion and election.

The devices share no memory, but only one of them may be in the critical section at a time. A device
wants to enter when `has_work` is true. The critical section is the call to `do_work()`.

Study the five algorithms in this file: Centralised, TokenRing, RicartAgrawala, Maekawa, and
SuzukiKasami. Only the bonus tasks 5 to 7 require you to write code, at the end of the file.

Run it:
    python3 exercise_runner.py --lecture 4 --algorithm SuzukiKasami --type sync --devices 5

The requirements (ME1 to ME3) and the tasks are in docs/lectures/04.md.
The election algorithms are in lectures/lecture04_mutual_exclusion/leader_election.py.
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

# Keep these names unchanged. The grader depends on them:
# Centralised, TokenRing, RicartAgrawala, Maekawa, SuzukiKasami, SKToken, MutexMessage._type,
# Careful, Hasty, STEPS
# Keep the imports too.

COORDINATOR = 0  # the index of the coordinator in Centralised


class NoLock(WorkerDevice):
    """A deliberately incorrect device that enters without asking for permission."""

    def run(self):
        while True:
            if self.has_work:
                self.do_work()
            self.medium.wait_for_next_round()


class Type(enum.Enum):
    """The type of a MutexMessage."""

    REQUEST = 0
    RELEASE = 1
    GRANT = 2


class MutexMessage(MessageStub):
    """Requests, grants, or releases permission to enter the critical section."""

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
    """The server in Centralised. It grants requests one at a time, in order of arrival."""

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
        self._requested = False  # true between REQUEST and RELEASE
        self._granted = False  # true between GRANT and RELEASE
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
    """A central coordinator decides which device enters next.

    A requester sends a REQUEST to the coordinator, enters when it receives a GRANT, and sends a
    RELEASE when it leaves. Each entry costs only three messages, but the coordinator is a single
    point of failure.
    """

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index == COORDINATOR:
            return Coordinator(index, number_of_devices, medium)
        return Requester(index, number_of_devices, medium)


class TokenRing(WorkerDevice):
    """A single token circulates around the ring 0, 1, ..., n - 1, and only its holder may enter.

    The token is a GRANT message. Device 0 holds it initially. A device passes the token on when it
    leaves the critical section, or immediately if it has no work. If the holder or its successor
    fails, the token is lost and no device can ever enter again (task 5).
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._has_token = index == 0
        self._entries = 0

    def run(self):
        while True:
            self.handle_messages()
            # Check has_work first so that the device can pick up work even without the token.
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
    """A MutexMessage that carries a Lamport timestamp or, in SuzukiKasami, a sequence number."""

    def __init__(self, sender: int, destination: int, message_type: Type, time: int):
        super().__init__(sender, destination, message_type)
        self._stamp = time

    def stamp(self):
        return self._stamp

    def __str__(self):
        return f"{super().__str__()}, stamp {self._stamp}"


class State(enum.Enum):
    """The state of a device: in the critical section, waiting to enter, or idle."""

    HELD = 0
    WANTED = 1
    RELEASED = 3


class RicartAgrawala(WorkerDevice):
    """A device enters once all the other devices have granted its request.

    Each request carries a Lamport timestamp. A device grants a request immediately unless it is in
    the critical section or has an older request of its own pending. In either case, it defers the
    GRANT until it leaves the critical section. Each entry costs 2(n - 1) messages.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._state = State.RELEASED
        self._time = 0  # a Lamport clock that counts only requests
        self._request_time = 0  # the timestamp of this device's latest request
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
        # The request with the lower timestamp goes first. Ties go to the lower index.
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
        # Unlike in the original paper, a GRANT carries a timestamp, which is needed for ME3.
        self.medium.send(StampedMessage(self.index, destination, Type.GRANT, self._time))

    def print_result(self):
        print(f"Device {self.index}: entries {self._entries}, clock {self._time}")


class Maekawa(WorkerDevice):
    """A device enters once every member of its voting set has voted for it.

    Any two voting sets overlap, and each device has only one vote, so two devices can never be in
    the critical section at the same time (ME1). A device votes by sending a GRANT and then queues
    any further requests until a RELEASE returns its vote.

    This is the basic textbook version, which does not satisfy ME2 (task 4).
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._state = State.RELEASED
        self._voted = False  # whether this device has cast its vote
        self._grants = 0
        self._waiting: list[int] = []  # the devices waiting for this device's vote
        self._voting_set = self._row_and_column()
        self._entries = 0

    def _row_and_column(self) -> list[int]:
        """Arrange the devices in a grid and return those in this device's row or column."""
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
    """Only the token holder may enter. A device that needs the token broadcasts a REQUEST.

    Device 0 holds the token initially. When the holder leaves the critical section, it adds the
    devices with outstanding requests to the token's queue and sends the token to the first device
    in the queue. If the queue is empty, the holder keeps the token until a new request arrives.
    Each entry costs n messages, or none if the device already has the token.

    Each device has a vector `_rn`, and the token has a vector `_ln`. Task 1 asks what they are for.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._rn = [0] * number_of_devices
        # The token, or None if this device does not hold it.
        self._token: Any = SKToken(0, 0, [], [0] * number_of_devices) if index == 0 else None
        self._requested = False  # true from acquire() until release()
        self._waiting = False  # whether this device is waiting for the token
        self._working = False  # whether this device is in the critical section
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
                self.handle_messages()  # Requests may have arrived in the meantime.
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
        """Return whether device `other` has an outstanding request."""
        return self._rn[other] == self._token.ln()[other] + 1

    def _send_token(self, destination: int):
        token = self._token
        self._token = None
        self.medium.send(SKToken(self.index, destination, token.queue(), token.ln()))

    def print_result(self):
        token = "" if self._token is None else f", has the token, ln {self._token.ln()}"
        print(f"Device {self.index}: entries {self._entries}, rn {self._rn}{token}")


class Careful(SuzukiKasami):
    """SuzukiKasami for task 7, in which a device has work only if one of your STEPS says so."""

    @property
    def has_work(self) -> bool:
        return self._has_work


class Hasty(Careful):
    """The same algorithm with one mistake. Do not repair it: task 7 asks you to expose it."""

    def handle_request(self, message: StampedMessage):
        sender = message.source
        self._rn[sender] = message.stamp()
        if self._token is not None and not self._requested and self._is_open(sender):
            self._send_token(sender)


# Bonus task 7: list steps such as ("ask", 2), ("hold", 2, 0) and ("release", 2, 0).
STEPS: list[tuple] = []

# Write your classes for bonus tasks 5 and 6 here.
