"""Lecture 4, reference solution: a fault-tolerant token ring and threaded critical sections.

Task 1. Each device has a vector rn, where rn[j] is the highest request number that it has
received from device j. The token has a vector ln, where ln[j] is the number of j's most recently
served request. Device j has an outstanding request if rn[j] = ln[j] + 1.

Task 2.

- A request can arrive after it has been granted. It is sent to n - 1 devices, and the holder may
  pass the token on before the slowest copy arrives. By the time the receiver of that copy gets the
  token, ln[j] has caught up with the request number, so the copy has no effect.
- Only the holder can tell which requests are outstanding because ln travels with the token.
- The queue grows when the holder leaves and appends the devices with outstanding requests. A device
  is in the queue at most once. Whenever the token is sent, its receiver is no longer in the queue.

Task 3.

- ME1 holds because there is only one token. ME2 holds because every request eventually reaches the
  current holder or a later one, and at most n - 1 devices are then ahead of it in the queue. ME3
  does not hold because the queue is filled in index order.
- An entry is free if the device has the token. Otherwise, it costs n messages (n - 1 requests plus
  the token, which carries n numbers) and takes two message delays if there is no contention. A
  handoff from one device to the next takes one message delay.
- If a request is lost, its sender may wait forever unless it resends the request. Request numbers
  make resending safe. If the token is lost or its holder fails, no device can enter again. To
  recover, detect the loss, elect one device, collect the state of all live devices, and create
  exactly one new token.
- Centralised needs 3 messages per entry, RicartAgrawala 2(n - 1), and Maekawa 3 for each member of
  the voting set. TokenRing needs 1 if all devices want to enter and arbitrarily many if few do.

Task 4. With 3 devices, the grid has width 2, and the voting sets are {0, 1, 2}, {0, 1} and {0, 2}.
Suppose that all devices ask at the same time, and that device 0 votes for 1, device 1 for 0, and
device 2 for itself. Then device 0 waits for the votes of 0 and 2, device 1 for the vote of 1, and
device 2 for the vote of 0.

`HeartbeatTokenRing` solves task 5. The classes whose names start with `Async` solve task 6.

Task 7. `Hasty` stores the number of a request without comparing it with the one that it has. A
request that arrives after it was granted can thus erase a newer one from the same device. That
device starves if the token then goes to the device that has forgotten it, and stays there. `STEPS`
at the end of this file brings that about.
"""

import threading
import time
from dataclasses import dataclass

from emulators.api.students import Device, Medium, MessageStub
from exercises.exercise4 import (
    COORDINATOR,
    Bully,  # noqa: F401 (so that it can be run from this folder)
    Careful,  # noqa: F401 (task 7 runs it)
    Centralised,
    ChangRoberts,  # noqa: F401 (so that it can be run from this folder)
    Coordinator,
    Hasty,  # noqa: F401 (task 7 runs it)
    Maekawa,
    NoLock,  # noqa: F401 (so that it can be run from this folder)
    Pinger,  # noqa: F401 (so that it can be run from this folder)
    Requester,
    RicartAgrawala,
    State,
    SuzukiKasami,
    TokenRing,
)

# All times are in virtual seconds. In a synchronous network, a round lasts 0.1 seconds.
CRASHES = {1: 2.0}  # After 2 seconds, device 1 fails the next time it holds the token.
CRASH_WITH_TOKEN = True  # If False, the device fails on schedule, with or without the token.
JOINS = {2: 4.0}  # Device 2 is initially absent and joins after 4 seconds.
HEARTBEAT_EVERY = 0.25
SUSPECT_AFTER = 1.5  # A device that is silent for this long is presumed to have failed.
TOKEN_LOST_AFTER = 2.0  # A token that does not move for this long is presumed lost.


@dataclass
class Heartbeat(MessageStub):
    """Indicates that the sender is alive and carries the newest token stamp it has seen."""

    newest: tuple[int, int]


class Join(MessageStub):
    """Asks the receiver to add the sender to its ring."""


@dataclass
class NumberedToken(MessageStub):
    """The token. Its stamp is the pair (generation, number of times it has been passed on)."""

    stamp: tuple[int, int]

    def appearance(self):
        return {"holds": ["token"]}


class HeartbeatTokenRing(TokenRing):
    """A token ring with failure detection. A device fails permanently by returning from `run`.

    Part 1: Each device sends heartbeats to the other members of its ring and removes any member
    that is silent for SUSPECT_AFTER. The token visits the members in index order and then wraps
    around.

    Part 2: The token's stamp increases each time it is passed on, and heartbeats spread the newest
    stamp. If the stamp does not increase for TOKEN_LOST_AFTER, the lowest-numbered member creates a
    token with the next generation number. If an older token reappears, it is dropped.

    Part 3: A new device sends Join to all the others. A device adds any unknown sender to its ring,
    so the new device learns about the others from their heartbeats.

    Message delays and critical sections must be short compared with the two timeouts. Otherwise, a
    slow device is mistaken for a failed one, and there may be two tokens.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        initial_members = [other for other in self.medium.ids if other not in JOINS]
        self._has_token = self.index == initial_members[0]
        self._now = time.monotonic()
        self._last_heard = {other: self._now for other in initial_members if other != self.index}
        self._newest = (0, 0)  # the newest known token stamp
        self._moved_at = self._now  # when this device learned of that stamp
        self._beat_at = 0.0  # when it last sent heartbeats
        self._status = "alive"

    def run(self):
        if self.index in JOINS:
            self.join()
        while True:
            self._now = time.monotonic()
            self.handle_messages()
            if self.fails_now():
                self._status = "failed"
                self.medium.log("fails with the token" if self._has_token else "fails")
                return
            self.remove_silent_devices()
            self.replace_lost_token()
            self.send_heartbeats()
            self.use_token()
            self.medium.wait_for_next_round()

    def fails_now(self) -> bool:
        due = self._now >= CRASHES.get(self.index, float("inf"))
        return due and (self._has_token or not CRASH_WITH_TOKEN)

    # -- the ring

    def ring(self) -> list[int]:
        return sorted([self.index, *self._last_heard])

    def successor(self) -> int:
        ring = self.ring()
        return ring[(ring.index(self.index) + 1) % len(ring)]

    def join(self):
        self._status = "not started"
        while time.monotonic() < JOINS[self.index]:
            self.medium.wait_for_next_round()
        self._status = "alive"
        self.medium.receive_all()  # Discard any messages that arrived before joining.
        self._last_heard = {}
        self._moved_at = time.monotonic()
        self.medium.log("joins")
        for other in self.medium.ids:
            if other != self.index:
                self.medium.send(Join(self.index, other))

    def send_heartbeats(self):
        if self._now - self._beat_at >= HEARTBEAT_EVERY:
            self._beat_at = self._now
            for other in self._last_heard:
                self.medium.send(Heartbeat(self.index, other, self._newest))

    def remove_silent_devices(self):
        for other in self.ring():
            if other != self.index and self._now - self._last_heard[other] > SUSPECT_AFTER:
                del self._last_heard[other]
                self.medium.log(f"removes device {other} from the ring")

    # -- the token

    def handle_messages(self):
        for message in self.medium.receive_all():
            if message.source not in self._last_heard:
                self.medium.log(f"adds device {message.source} to the ring")
            self._last_heard[message.source] = self._now
            if isinstance(message, Heartbeat):
                self.record_stamp(message.newest)
            elif isinstance(message, NumberedToken) and message.stamp >= self._newest:
                self.record_stamp(message.stamp)
                self._has_token = True

    def record_stamp(self, stamp: tuple[int, int]):
        if stamp > self._newest:
            self._newest = stamp
            self._moved_at = self._now
            self._has_token = False  # Any token that this device holds is out of date.

    def replace_lost_token(self):
        lost = not self._has_token and self._now - self._moved_at > TOKEN_LOST_AFTER
        if lost and self.index == self.ring()[0]:
            generation, _ = self._newest
            self.record_stamp((generation + 1, 0))
            self._has_token = True
            self.medium.log(f"creates a new token, generation {generation + 1}")

    def use_token(self):
        if self.has_work and self._has_token:
            self.do_work()
            self._entries += 1
        if self._has_token:
            self.release()

    def release(self):
        if self.successor() == self.index:
            return  # This device is the only member, so it keeps the token.
        generation, passed_on = self._newest
        self.record_stamp((generation, passed_on + 1))
        self._has_token = False
        self.medium.send(NumberedToken(self.index, self.successor(), self._newest))

    def print_result(self):
        print(
            f"Device {self.index}: entries {self._entries}, {self._status},"
            f" ring {self.ring()}, token generation {self._newest[0]}"
        )


class AsyncWork:
    """A mixin whose `do_work` starts a thread that does the work and then calls `release`.

    The algorithms need two changes:

    - A device keeps running while it works, so it needs `_busy` to avoid entering a second time.
    - `release` and `handle_messages` run in different threads, so they share a lock. Without it, a
      request that arrives in the middle of `release` could be deferred and never answered.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._busy = False
        self._lock = threading.Lock()

    def run(self):
        while True:
            with self._lock:
                self.handle_messages()
                self.step()
            self.medium.wait_for_next_round()

    def step(self):
        """Request entry or start working, depending on the current state."""
        raise NotImplementedError

    def do_work(self):
        self._busy = True
        threading.Thread(target=self.work_and_release).start()

    def work_and_release(self):
        super().do_work()
        with self._lock:
            self._entries += 1
            self._busy = False
            self.release()


class AsyncRequester(AsyncWork, Requester):
    """Asks the coordinator before it enters."""

    def step(self):
        if self.has_work and not self._requested:
            self.acquire()
        if self._granted and not self._busy:
            self.do_work()


class AsyncCentralised(Centralised):
    """The coordinator never enters the critical section, so only the requesters have to change."""

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index == COORDINATOR:
            return Coordinator(index, number_of_devices, medium)
        return AsyncRequester(index, number_of_devices, medium)


class AsyncTokenRing(AsyncWork, TokenRing):
    """Keeps the token while it works."""

    def step(self):
        wants_to_enter = self.has_work  # The device can pick up work even without the token.
        if self._has_token and not self._busy:
            if wants_to_enter:
                self.do_work()
            else:
                self.release()


class AsyncRicartAgrawala(AsyncWork, RicartAgrawala):
    """Stays in the HELD state while it works, so it defers all requests until `release`."""

    def step(self):
        if self.has_work and self._state == State.RELEASED:
            self.acquire()
        if self._state == State.HELD and not self._busy:
            self.do_work()


class AsyncMaekawa(AsyncWork, Maekawa):
    """Keeps handling messages while it works. Like `Maekawa`, it can deadlock."""

    def step(self):
        if self.has_work and self._state == State.RELEASED:
            self.acquire()
        if self._state == State.HELD and not self._busy:
            self.do_work()


class AsyncSuzukiKasami(AsyncWork, SuzukiKasami):
    """Records requests while it works. `_requested` keeps it from giving the token away."""

    def step(self):
        if self.has_work and not self._requested:
            self.acquire()
        if self._requested and self._token is not None and not self._busy:
            self._working = True
            self.do_work()


STEPS = [
    ("hold", 1, 2),
    ("ask", 1),  # Device 0 grants this request, while its copy for device 2 is held back.
    ("ask", 0),  # The token leaves device 1, which therefore has to send a second request.
    ("hold", 1, 0),
    ("ask", 1),  # Only device 2 gets the second request in time.
    ("release", 1, 2),  # The first request arrives, and a hasty device 2 forgets the second.
    ("ask", 2),  # Device 2 gets the token, and keeps it.
    ("release", 1, 0),  # Device 0 learns of the second request, but has no token to give.
]
