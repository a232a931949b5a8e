"""Lecture 16: Sanders' algorithm for quorum-based mutual exclusion.

To enter the critical section, a device needs votes only from its quorum, which the code calls a
coterie. The `Sanders` class is complete, but a single lost message can block every device.

Read `Sanders` first, then write `ReliableSanders.send` and `ReliableSanders.messages` (task 4).
Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 16 --algorithm Sanders --type sync --devices 9

The rules and tasks are in docs/lectures/16.md.
The message classes are in lectures/lecture16_coteries/given.py.
"""

import random
from math import isqrt
from typing import Any, Optional

from emulators.api.students import Medium, MessageStub, WorkerDevice, todo
from lectures.lecture16_coteries.given import (
    LOG_QUEUES,
    BaseSanders,
    Inquire,
    Received,
    Release,
    Relinquish,
    Request,
    Yes,
)

# Keep these names unchanged. The grader depends on them:
# Sanders, Maekawa, ReliableSanders, message.number
# Keep the imports too.

P = 0.2  # the probability that an idle device asks to enter in a given round
TIME_INSIDE = 5  # the number of rounds a device spends in the critical section
DELAY = 3  # the number of rounds a delayed message takes (other messages take one round)
DELAY_PROBABILITY = 0.5  # the probability that a message is delayed
BY_SENDER = True  # whether each round's messages are sorted by sender before they are handled
RESEND_AFTER = 8  # the number of rounds to wait for an acknowledgment before resending (task 4)
MEASURES = ("relinquishes", "entries", "messages")  # what `sweep` measures by default


def coterie_of(index: int, number_of_devices: int) -> list[int]:
    """Return the quorum of device `index`: a sorted list of the devices in its row or column."""
    rows = isqrt(number_of_devices)
    column, row = divmod(index, rows)
    return [i for i in range(number_of_devices) if i % rows == row or i // rows == column]


class Sanders(BaseSanders):
    """A device enters once every member of its quorum has voted for it.

    Each device is both a requester and a voter with a single vote. If a voter receives a request
    that is older than the one it voted for, it asks for its vote back. This prevents deadlock.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.coterie = coterie_of(index, number_of_devices)
        self.current = 0  # the current round
        self.to_myself: list[MessageStub] = []  # unhandled messages from this device to itself

        # Requester state.
        self.waiting = False  # whether this device is waiting to enter
        self.inside = False
        self.timestamp = 0  # the round in which the latest request was made
        self.yes_votes = 0
        self.leaves_at = 0  # the round in which this device will leave the critical section

        # Voter state. Requests are (timestamp, index) pairs, so older requests sort first.
        self.candidate: Any = None  # the request that currently holds the vote, or None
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
        """Yield this round's messages, starting with any that this device has sent to itself."""
        arrived = self.medium.receive_all()
        if BY_SENDER:
            arrived.sort(key=lambda message: message.source)
        while self.to_myself or arrived:
            if self.to_myself:
                yield self.to_myself.pop(0)
            else:
                yield arrived.pop(0)

    def send(self, message: MessageStub):
        """Send a message. Messages from a device to itself bypass the network."""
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
        # Ignore the message if it is about an old request or if this device has already entered.
        if self.waiting and message.timestamp == self.timestamp:
            self.yes_votes -= 1
            self.relinquishes += 1
            self.send(Relinquish(self.index, message.source))

    def enter(self):
        self.waiting = False
        self.inside = True
        self.begin_work()  # The run fails if another device is in the critical section.
        self.entries += 1
        self.leaves_at = self.current + TIME_INSIDE

    def leave(self):
        self.end_work()
        self.inside = False
        for member in self.coterie:
            self.send(Release(self.index, member))

    # -- the voter

    def vote(self, request: tuple[int, int] | None):
        """Vote for `request`. If `request` is None, the vote becomes available again."""
        self.log_queue()
        self.candidate = request
        self.inquired = False
        if request is not None:
            _, requester = request
            self.send(Yes(self.index, requester))

    def take_smallest(self) -> tuple[int, int] | None:
        """Remove and return the oldest queued request. Return None if the queue is empty."""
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
    """The basic Maekawa algorithm from lecture 4. It is `Sanders` without Inquire messages."""

    def inquire(self):
        pass


class ReliableSanders(Sanders):
    """Sanders' algorithm on a network that loses messages.

    The algorithm itself does not change. All of its messages pass through the two methods below,
    which are responsible for hiding losses and duplicates.
    """

    def send(self, message: MessageStub):
        # TODO (task 4, rules 1 and 2): Set `message.number` and save the message for resending.
        # Messages from a device to itself are never lost, so they do not need numbers.
        todo("ReliableSanders.send: number the message and keep it until it is acknowledged")
        super().send(message)

    def messages(self):
        # TODO (task 4, rules 2 to 4): Resend overdue messages, and yield only the incoming messages
        # that the algorithm should handle. `run` calls this method once per round.
        todo("ReliableSanders.messages: resend and acknowledge messages, and drop duplicates")
        yield from super().messages()
