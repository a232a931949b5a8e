"""Lecture 14: a distributed monitor.

A monitor protects shared state with a lock, but these devices share no memory. Instead, the state
travels in a token, and only the device that has the token may use it. The devices request the token
and pass it on as in the Suzuki-Kasami algorithm.

In `MonitorDevice`, write `request` and `handle_request` (task 2), then `handle_token` and `release`
(task 3). Search for TODO. For the bonus tasks (5 and 6), add your own classes at the end.

Run it:
    python3 exercise_runner.py --lecture 14 --algorithm MonitorDevice --type sync --devices 3

The rules and tasks are in docs/lectures/14.md.
The message and state classes are provided in lectures/lecture14_monitor/given.py.
"""

import random
import struct
from collections.abc import Callable
from typing import Any

from emulators.api.students import Medium, MessageStub, WorkerDevice, todo
from lectures.lecture14_monitor.given import (
    BaseBuffer,
    BaseMonitorDevice,
    Counter,
    IntList,
    MonitorRequest,
    MonitorToken,
)

# Keep these names unchanged. The grader depends on them:
# MonitorDevice (and its methods), BoundedBuffer, BoundedBuffer.received, MonitorRequest,
# MonitorToken, ENTRIES, ITEMS, THINKING, FINISH_ROUNDS
# Keep the imports too.

ENTRIES = 3  # the number of times each MonitorDevice increments the counter
CAPACITY = 5  # the maximum number of items in the BoundedBuffer
ITEMS = 20  # the number of items device 0 puts into the buffer
THINKING = 5  # the longest pause between two tasks, in rounds
FINISH_ROUNDS = 60  # how long a finished device holds the token in case another device requests it


class MonitorDevice(BaseMonitorDevice):
    """A device with a monitor. Its program increments a shared counter ENTRIES times."""

    state_type: Any = Counter

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.state = self.state_type()  # up to date only while this device has the token
        self.rn = [0] * number_of_devices  # the highest request number seen from each device
        self.wanted = False  # whether this device is waiting for the token or using it
        self.token: MonitorToken | Any = None  # None while the token is elsewhere
        if index == 0:
            ln = [0] * number_of_devices
            self.token = MonitorToken(0, 0, queue=[], ln=ln, state=self.state.serialize())

    def request(self):
        """Ask for the token. `acquire` calls this method and then waits for the token."""
        # TODO (task 2, rule 1): `self.medium.ids` lists the indices of all devices.
        todo("MonitorDevice.request: ask all other devices for the token")

    def handle_request(self, message: MonitorRequest):
        # TODO (task 2, rule 2): use `self.wanted`, `self.is_open` and `self.send_token`.
        todo("MonitorDevice.handle_request: update rn and pass the token on if it is idle")

    def handle_token(self, message: MonitorToken):
        # TODO (task 3, rule 3): `self.state.deserialize(data)` restores the state from bytes.
        todo("MonitorDevice.handle_token: keep the token and restore the state")

    def release(self):
        """Leave the monitor. This device has the token but no longer needs it."""
        # TODO (task 3, rule 4): update `self.token.ln` and `self.token.queue`.
        todo("MonitorDevice.release: update ln, queue the open requests, and pass the token on")

    # The rest of this file is provided. Your methods can call the next two helpers.

    def is_open(self, other: int) -> bool:
        """Return True if `other` has an open request. Only the token holder may call this."""
        return self.rn[other] == self.token.ln[other] + 1

    def send_token(self, destination: int):
        """Send the token and the current state to `destination`, and clear `self.token`."""
        token, self.token = self.token, None
        state = self.state.serialize()
        self.medium.send(MonitorToken(self.index, destination, token.queue, token.ln, state))

    # The monitor, which calls your methods

    def execute(self, predicate: Callable[[Any], bool], task: Callable[[Any], None]):
        """Run `task(state)` once this device has the token and `predicate(state)` is true."""
        while True:
            self.acquire()
            if predicate(self.state):
                task(self.state)
                self.do_work()  # a task takes 1 to 4 rounds
                self.entries += 1
                self.finish_task()
                return
            self.false_predicates += 1
            self.finish_task()
            # The state cannot change until another device has had the token.
            while self.token is not None:
                self.medium.wait_for_next_round()
                self.handle_messages()

    def acquire(self):
        """Wait until this device has the token."""
        self.wanted = True
        if self.token is None:
            self.request()
        while self.token is None:
            self.medium.wait_for_next_round()
            self.handle_messages()

    def finish_task(self):
        self.handle_messages()  # lets `release` see requests that arrived during the task
        self.wanted = False
        self.release()

    def handle_messages(self):
        for message in self.medium.receive_all():
            if isinstance(message, MonitorToken):
                self.handle_token(message)
            else:
                self.handle_request(message)

    def die(self):
        """Before terminating, wait a while in case another device requests the token."""
        for _ in range(FINISH_ROUNDS):
            if self.token is None:
                return
            self.medium.wait_for_next_round()
            self.handle_messages()

    # The program, which uses the monitor

    def program(self):
        for _ in range(ENTRIES):
            self.execute(lambda state: True, self.add_one)
            self.think()

    def add_one(self, counter: Counter):
        counter.value += 1

    def think(self):
        """Pause for a random number of rounds while still handling messages."""
        for _ in range(random.randint(0, THINKING)):
            self.medium.wait_for_next_round()
            self.handle_messages()


class BoundedBuffer(BaseBuffer, MonitorDevice):
    """Device 0 puts the numbers 1 to ITEMS into a shared buffer, and the others take them out."""

    state_type = IntList

    def program(self):
        if self.index == 0:
            self.produce()
        else:
            self.consume()

    def produce(self):
        for item in range(1, ITEMS + 1):
            self.execute(
                lambda buffer: len(buffer.values) < CAPACITY,
                lambda buffer, item=item: buffer.values.append(item),
            )
            self.think()

    def consume(self):
        consumers = self.number_of_devices - 1
        share = len(range(self.index - 1, ITEMS, consumers))  # the shares add up to ITEMS
        for _ in range(share):
            self.execute(lambda buffer: len(buffer.values) > 0, self.take_one)
            self.think()

    def take_one(self, buffer: IntList):
        self.received.append(buffer.values.pop(0))
