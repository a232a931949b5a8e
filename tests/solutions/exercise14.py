"""Lecture 14, reference solution: a distributed monitor whose state travels in the token.

Rule numbers refer to docs/lectures/14.md. Here is why the solution is correct:

- There is one token, and only its holder enters the monitor. This ensures mutual exclusion.
- The state is sent with the token and restored on arrival, so each task sees the effects of all
  earlier tasks. No update is lost.
- Served requests are recorded in ln. A late copy of a served request is therefore not open and has
  no effect.
- No device starves. Once a request reaches the token holder, it is queued by the next release at
  the latest. The queue is served in order, so at most n - 1 other devices go first.
- A false predicate uses up a request, just as a task does. The next request has a new number.
"""

import random
import struct
import time
from dataclasses import dataclass

import exercises.exercise14 as template
from emulators.api.students import Medium, MessageStub
from emulators.monitor.lost_token_recovery import Note, Send, Timing
from emulators.monitor.suzuki_kasami import Protocol


class MonitorDevice(template.MonitorDevice):
    """A monitor that follows rules 1 to 4."""

    def request(self):
        """Rule 1: send the next request number to all other devices."""
        self.rn[self.index] += 1
        for other in self.medium.ids:
            if other != self.index:
                number = self.rn[self.index]
                self.medium.send(template.MonitorRequest(self.index, other, number))

    def handle_request(self, message: template.MonitorRequest):
        """Rule 2: record the request and pass the token on if this device does not need it."""
        other = message.source
        self.rn[other] = max(self.rn[other], message.number)
        if self.token is not None and not self.wanted and self.is_open(other):
            self.send_token(other)

    def handle_token(self, message: template.MonitorToken):
        """Rule 3: keep the token and restore the state from it."""
        self.token = message
        self.state.deserialize(message.state)

    def release(self):
        """Rule 4: mark this request as served, queue the open ones, and serve the first."""
        queue = self.token.queue
        ln = self.token.ln
        ln[self.index] = self.rn[self.index]
        for other in self.medium.ids:
            if other not in queue and self.is_open(other):
                queue.append(other)
        if queue:
            self.send_token(queue.pop(0))


class BoundedBuffer(MonitorDevice, template.BoundedBuffer):
    """The template's producer and consumers, using the monitor defined above."""


# Task 5 (bonus): readers and writers


class Shelf:
    """A shared number and a count of the devices that are currently reading it."""

    def __init__(self):
        self.readers = 0
        self.value = 0

    def serialize(self) -> bytes:
        return struct.pack(">ii", self.readers, self.value)

    def deserialize(self, data: bytes):
        self.readers, self.value = struct.unpack(">ii", data)

    def __str__(self):
        return f"value {self.value}, {self.readers} readers"


class ReadersWriters(MonitorDevice):
    """Devices with an odd index read, and the others write.

    A reader holds the token only to update the number of readers, so several devices can read at
    the same time. A writer waits until there are no readers and holds the token while it writes.
    A steady stream of readers can starve the writers. To prevent that, the state could also count
    the waiting writers, and new readers could wait for them.
    """

    state_type = Shelf

    def program(self):
        for _ in range(template.ENTRIES):
            if self.index % 2 == 1:
                self.read()
            else:
                self.execute(lambda shelf: shelf.readers == 0, self.write)
                self.medium.log("has written")
            self.think()

    def read(self):
        self.execute(lambda shelf: True, self.start_reading)
        self.think()
        self.execute(lambda shelf: True, self.stop_reading)

    def start_reading(self, shelf: Shelf):
        shelf.readers += 1
        self.medium.log("reads")

    def stop_reading(self, shelf: Shelf):
        self.medium.log("has read")
        shelf.readers -= 1

    def write(self, shelf: Shelf):
        self.medium.log("writes")
        shelf.value += 1


# Task 6 (bonus): lost messages and crashes

SILENCE = 6.0  # seconds of silence after which a device is presumed to have crashed or left


@dataclass
class MonitorFrame(MessageStub):
    """An encoded message from the library's protocol."""

    frame: bytes

    def __str__(self):
        size = len(self.frame)
        return f"MonitorFrame {self.source} -> {self.destination}: {size} bytes"


class SafeMonitorDevice(template.MonitorDevice):
    """Runs the same programs on the fault-tolerant protocol from emulators/monitor.

    The protocol has no clock and does no I/O, so this class supplies the time and sends the
    messages. The protocol resends requests and detects a lost token. In that case, the first
    surviving device asks all the others for the newest state and creates a new token. `undone`
    counts the tasks that were lost with an old token and had to be executed again.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.token = None
        self.protocol = Protocol(
            self.index,
            self.number_of_devices,
            self.state.serialize(),
            0.0,
            incarnation=random.getrandbits(31),
            timing=Timing(presume=SILENCE),
        )
        self.turns = {}  # the protocol's latest notification for each ticket
        self.undone = 0

    def execute(self, predicate, task):
        while not self.try_to_execute(predicate, task):
            self.undone += 1

    def try_to_execute(self, predicate, task) -> bool:
        """Execute the task once. Return False if its effect was lost with the token."""
        ticket = self.protocol.want(time.monotonic())
        while True:
            entered = self.next_turn(ticket)
            self.state.deserialize(entered.state)
            if predicate(self.state):
                break
            self.false_predicates += 1
            self.protocol.refused(ticket, time.monotonic())
        task(self.state)
        self.do_work()
        self.protocol.executed(ticket, self.state.serialize(), time.monotonic())
        if self.next_turn(ticket).lost:
            return False
        self.entries += 1
        return True

    def next_turn(self, ticket):
        """Wait for the protocol's next notification about `ticket` and return it."""
        self.perform_actions()
        while ticket not in self.turns:
            self.medium.wait_for_next_round()
            self.handle_messages()
        return self.turns.pop(ticket)

    def handle_messages(self):
        # Device 0 starts with a token, even if it crashes before announcing it.
        if time.monotonic() > SILENCE:
            self.protocol.recovery.heard_of_token(time.monotonic())
        for message in self.medium.receive_all():
            self.protocol.receive(message.frame, time.monotonic(), message.source)
        if time.monotonic() >= self.protocol.deadline():
            self.protocol.tick(time.monotonic())
        self.perform_actions()

    def perform_actions(self):
        for action in self.protocol.take():
            if isinstance(action, Send):
                receivers = self.medium.ids if action.to is None else [action.to]
                for other in receivers:
                    if other != self.index:
                        self.medium.send(MonitorFrame(self.index, other, action.frame))
            elif isinstance(action, Note):
                self.medium.log(action.text)
            else:
                self.turns[action.ticket] = action

    def die(self):
        self.protocol.leave(time.monotonic())
        for _ in range(template.FINISH_ROUNDS):
            self.perform_actions()
            if self.protocol.finished:
                break
            self.medium.wait_for_next_round()
            self.handle_messages()
        self.protocol.goodbye()
        self.perform_actions()

    def print_result(self):
        self.state.deserialize(self.protocol.newest.state)
        token = ", has the token" if self.protocol.holds else ""
        print(
            f"Device {self.index}: entries {self.entries}, undone {self.undone}, "
            f"knows {self.state}{token}"
        )


class SafeBoundedBuffer(SafeMonitorDevice, template.BoundedBuffer):
    """The buffer on the fault-tolerant monitor. A consumer that crashes loses the items it took."""
