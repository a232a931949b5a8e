"""Lecture 16, reference solution: Sanders' algorithm on a network that loses messages.

Task 1. Two devices in the same column have that column in common. If they are in different columns,
at least one column is full because only the last can be short. The full column crosses the other
device's row, and the device at the intersection belongs to both quorums.

Task 2.

- ME1: Two quorums have a voter in common, and it votes for one device at a time. It votes again
  only after a Release or a Relinquish. A device that relinquishes a vote is not in the critical
  section and is left at least one vote short.
- ME2: The request with the smallest (timestamp, index) eventually gets every vote that it needs.
  Each of its voters has either voted for it or asked for the vote back. A waiting device returns
  the vote, and a device that is inside eventually leaves. Later requests have larger timestamps, so
  every request is eventually served or becomes the smallest.
- Late messages do no harm. An Inquire about an earlier request has an old timestamp and is
  ignored. If an Inquire overtakes its Yes, the vote count is one too low until the Yes arrives,
  but it is never too high. A new Request that overtakes the previous Release waits in the queue.

Task 4. One lost message can block every device. If a Yes, Relinquish or Release is lost, the voter
involved never votes again. The devices that wait for its vote hold on to their other votes, and
every quorum intersects theirs.

`ReliableSanders` resends a message until it is acknowledged, so at least one copy arrives. The
receiver remembers which messages it has handled, so it handles at most one copy. The result is a
perfect link (Cachin, Guerraoui and Rodrigues, Introduction to Reliable and Secure Distributed
Programming, section 2.4). A Received is never acknowledged or resent: if it is lost, the message
arrives again and is acknowledged again.
"""

import exercises.exercise16 as template
from emulators.api.students import Medium, MessageStub
from exercises.exercise16 import Maekawa, Received, Sanders

__all__ = ["Maekawa", "ReliableSanders", "Sanders"]

RESEND_AFTER = template.RESEND_AFTER
DELAY = template.DELAY
DELAY_PROBABILITY = template.DELAY_PROBABILITY
MEASURES = template.MEASURES


class ReliableSanders(Sanders):
    """Numbers its messages, resends them until they are acknowledged, and drops duplicates."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.number = 0  # the number of the latest message
        # Maps the number of each unacknowledged message to (round last sent, message).
        self.unanswered: dict[int, tuple[int, MessageStub]] = {}
        self.handled: set[tuple[int, int]] = set()  # (source, number)

    def send(self, message: MessageStub):
        if message.destination != self.index:
            self.number += 1  # rule 1
            message.number = self.number
            self.unanswered[self.number] = (self.current, message)
        super().send(message)

    def messages(self):
        self.send_again()
        for message in super().messages():
            if isinstance(message, Received):
                self.unanswered.pop(message.number, None)
            elif message.source == self.index or self.is_new(message):
                yield message

    def send_again(self):
        """Resend the messages whose acknowledgments are overdue (rule 2)."""
        for number, (sent_at, message) in self.unanswered.items():
            if self.current - sent_at >= RESEND_AFTER:
                self.unanswered[number] = (self.current, message)
                self.medium.send(message)

    def is_new(self, message: MessageStub) -> bool:
        """Acknowledge a message (rule 3). Return True if it is the first copy (rule 4)."""
        self.medium.send(Received(self.index, message.source, message.number))
        key = (message.source, message.number)
        if key in self.handled:
            return False
        self.handled.add(key)
        return True
