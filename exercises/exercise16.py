"""Lecture 16: mutual exclusion with coteries, after Sanders.

To enter the critical section, a device needs the votes of its quorum (its coterie) rather than of
all devices. `Sanders` is complete, but a single lost message can block every device.

Read `Sanders`, and then write `ReliableSanders.send` and `ReliableSanders.messages` (task 4).
Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 16 --algorithm Sanders --type sync --devices 9

The rules and tasks are in docs/lectures/16.md.
The messages are provided in lectures/lecture16_coteries/given.py.
"""

import random
from math import isqrt
from typing import Any

from emulators.api.students import Medium, MessageStub, WorkerDevice, todo
from lectures.lecture16_coteries.given import (
    LOG_QUEUES,
    DisplayedWorker,
    Inquire,
    Received,
    Release,
    Relinquish,
    Request,
    Yes,
)

# Keep these names, because the grader reads them: Sanders, Maekawa, ReliableSanders, and the
# `number` that you give each message. Keep the imports too.

P = 0.2  # the probability that an idle device asks to enter in a given round
TIME_INSIDE = 5  # the rounds that a device spends in the critical section
DELAY = 3  # the rounds that a delayed message takes; any other message takes one
DELAY_PROBABILITY = 0.5  # the probability that a message is delayed
BY_SENDER = True  # whether the messages of a round are handled in the order of their senders
RESEND_AFTER = 8  # the rounds to wait for an acknowledgment before resending (task 4)
MEASURES = ("relinquishes", "entries", "messages")  # what `sweep` measures by default


def coterie_of(index: int, number_of_devices: int) -> list[int]:
    """Return the quorum of a device: all devices in its row or column of the grid, in order."""
    rows = isqrt(number_of_devices)
    column, row = divmod(index, rows)
    return [i for i in range(number_of_devices) if i % rows == row or i // rows == column]


class Sanders(DisplayedWorker):
    """A device enters when every member of its quorum has voted for it.

    Each device is both a requester and a voter, and it has one vote. If a voter receives a request
    that is older than the one it voted for, it asks for its vote back. This prevents deadlock.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.coterie = coterie_of(index, number_of_devices)
        self.current = 0  # the current round
        self.to_myself: list[MessageStub] = []  # unhandled messages from this device to itself

        # The state of the requester.
        self.waiting = False  # whether it has asked to enter and is not inside yet
        self.inside = False
        self.timestamp = 0  # the round of its latest request
        self.yes_votes = 0
        self.leaves_at = 0  # the round in which it leaves the critical section

        # The state of the voter. A request is a pair (timestamp, index), so older means smaller.
        self.candidate: Any = None  # the request that has the vote, or None
        self.inquired = False  # whether the candidate has been asked to return the vote
        self.queue: list[tuple[int, int]] = []  # the deferred requests

        # Statistics.
        self.entries = 0
        self.relinquishes = 0

    def run(self):
        while True:
            if self.inside and self.current >= self.leaves_at:
                self.leave()
            elif not self.inside and not self.waiting and random.random() < P:
                self.ask()
            for message in self.messages():
                self.handle(message)
            self.current += 1
            self.medium.wait_for_next_round()

    def messages(self):
        """Yield this round's messages. Those that this device sends to itself come first."""
        arrived = self.medium.receive_all()
        if BY_SENDER:
            arrived.sort(key=lambda message: message.source)
        while self.to_myself or arrived:
            if self.to_myself:
                yield self.to_myself.pop(0)
            else:
                yield arrived.pop(0)

    def send(self, message: MessageStub):
        """Send a message. If it is for this device itself, it bypasses the network."""
        if message.destination == self.index:
            self.to_myself.append(message)
        else:
            self.medium.send(message)

    def handle(self, message: MessageStub):
        if isinstance(message, Request):
            self.handle_request(message)
        elif isinstance(message, Inquire):
            self.handle_inquire(message)
        elif isinstance(message, Yes):
            self.handle_yes(message)
        elif isinstance(message, Relinquish):
            self.handle_relinquish(message)
        elif isinstance(message, Release):
            self.handle_release(message)

    # -- the requester

    def ask(self):
        self.waiting = True
        self.yes_votes = 0
        self.timestamp = self.current
        self.ask_to_work()  # The waiting time is measured from here.
        for member in self.coterie:
            self.send(Request(self.index, member, self.timestamp))

    def handle_yes(self, message: Yes):
        self.yes_votes += 1
        if self.yes_votes == len(self.coterie):
            self.enter()

    def handle_inquire(self, message: Inquire):
        # A device that is inside keeps the vote, and an Inquire about an earlier request is stale.
        if self.waiting and message.timestamp == self.timestamp:
            self.yes_votes -= 1
            self.relinquishes += 1
            self.send(Relinquish(self.index, message.source))

    def enter(self):
        self.waiting = False
        self.inside = True
        self.begin_work()  # The run fails if another device is inside.
        self.entries += 1
        self.leaves_at = self.current + TIME_INSIDE

    def leave(self):
        self.end_work()
        self.inside = False
        for member in self.coterie:
            self.send(Release(self.index, member))

    # -- the voter

    def vote(self, request: tuple[int, int] | None):
        """Give the vote to a request, or keep it if the request is None."""
        self.log_queue()
        self.candidate = request
        self.inquired = False
        if request is not None:
            _, requester = request
            self.send(Yes(self.index, requester))

    def take_smallest(self) -> tuple[int, int] | None:
        """Remove and return the oldest request in the queue, or return None if there is none."""
        if not self.queue:
            return None
        smallest = min(self.queue)
        self.queue.remove(smallest)
        return smallest

    def handle_request(self, message: Request):
        request = (message.timestamp, message.source)
        if self.candidate is None:
            self.vote(request)
        else:
            self.queue.append(request)
            self.log_queue()
            if request < self.candidate and not self.inquired:
                self.inquire()

    def inquire(self):
        """Ask the candidate to return the vote."""
        self.inquired = True
        timestamp, candidate = self.candidate
        self.send(Inquire(self.index, candidate, timestamp))

    def handle_relinquish(self, message: Relinquish):
        self.queue.append(self.candidate)
        self.vote(self.take_smallest())

    def handle_release(self, message: Release):
        self.vote(self.take_smallest())


class Maekawa(Sanders):
    """The basic version of Maekawa's algorithm, as in lecture 4: Sanders without Inquire."""

    def inquire(self):
        pass


class ReliableSanders(Sanders):
    """Sanders' algorithm on a network that loses messages.

    The algorithm stays the same. It sends and receives only through the two methods below, so they
    can hide losses and duplicates from it.
    """

    def send(self, message: MessageStub):
        # TODO (task 4, rules 1 and 2): set `message.number`, and keep the message for resending.
        # A message from this device to itself cannot be lost, so it needs no number.
        todo("ReliableSanders.send: number the message, and keep it until it is acknowledged")
        super().send(message)

    def messages(self):
        # TODO (task 4, rules 2 to 4): `run` calls this once per round, and `self.current` counts
        # the rounds. Resend what is overdue, and yield only what the algorithm should handle.
        todo("ReliableSanders.messages: resend, acknowledge, and drop duplicates")
        yield from super().messages()
