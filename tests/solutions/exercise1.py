"""Lecture 1, reference solution: gossip on a complete graph and on a ring.

Message counts for n devices:

    Gossip              every device sends to every other device    n * (n - 1)
    ImprovedGossip      device 0 collects and distributes secrets   2n - 2
    TelephoneGossip     two-way telephone calls                     2n - 4 calls for n >= 4
    RingGossip          new secrets go to both neighbors            grows with n * n
    ImprovedRingGossip  almost two laps around the ring             2n - 2

No algorithm can use fewer than 2n - 2 messages. Consider the first time that some device knows
every secret. By then, each of the other n - 1 devices must have sent a message that has already
arrived, or its secret could not have spread. None of those n - 1 devices knows every secret yet, so
each must still receive at least one more message. No message is counted twice.

The well-known bound of 2n - 4 counts telephone calls, in which each side learns what the other
knows. A call takes one message in each direction, so 2n - 4 calls take 4n - 8 messages.
"""

from emulators.api.students import Medium
from exercises.exercise1 import Gossip as Template
from exercises.exercise1 import GossipMessage


class Gossip(Template):
    """Task 1: every device sends its secret to every other device."""

    def run(self) -> None:
        for other in self.medium.ids:
            if other != self.index:
                self.tell(other)
        while not self.knows_everything():
            self.listen()

    def tell(self, other: int) -> None:
        """Send all known secrets to one device."""
        self.medium.send(GossipMessage(self.index, other, self._secrets))

    def listen(self) -> int:
        """Wait for a message, record its secrets, and return the sender's index."""
        message = self.medium.receive()
        while message is None:
            self.medium.wait_for_next_round()
            message = self.medium.receive()
        self._secrets.update(message.secrets)
        return message.source

    def knows_everything(self) -> bool:
        return len(self._secrets) == self.number_of_devices


class ImprovedGossip(Gossip):
    """Tasks 2 and 3: device 0 collects all the secrets and then sends them to the others."""

    def run(self) -> None:
        if self.index == 0:
            self.collect_and_spread()
        else:
            self.tell(0)
            self.listen()

    def collect_and_spread(self) -> None:
        while not self.knows_everything():
            self.listen()
        for other in range(1, self.number_of_devices):
            self.tell(other)


def telephone_calls(number_of_devices: int) -> list[tuple[int, int]]:
    """Return the calls in order, as (caller, callee) pairs.

    First, every device from 4 upward calls device 0. Devices 0 to 3 then need only four calls to
    learn everything: 0-1 and 2-3, followed by 0-2 and 1-3. Finally, device 0 calls the first group
    back. The total is (n - 4) + 4 + (n - 4) calls. With fewer than four devices, this scheme does
    not apply, and 2n - 3 calls are needed.
    """
    if number_of_devices < 4:
        collect = [(other, 0) for other in range(1, number_of_devices)]
        spread = [(0, other) for other in range(1, number_of_devices - 1)]
        return collect + spread
    others = range(4, number_of_devices)
    collect = [(other, 0) for other in others]
    square = [(0, 1), (2, 3), (0, 2), (1, 3)]
    spread = [(0, other) for other in others]
    return collect + square + spread


class TelephoneGossip(Gossip):
    """Gossip with telephone calls, each of which consists of a message and its reply.

    Each device handles its calls in the order given by `telephone_calls`. If a call arrives early,
    the callee remembers it and replies when its turn comes.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._early: list[int] = []  # the senders of messages that arrived early

    def run(self) -> None:
        for caller, callee in telephone_calls(self.number_of_devices):
            if self.index == caller:
                self.tell(callee)
                self.listen_to(callee)
            elif self.index == callee:
                self.listen_to(caller)
                self.tell(caller)

    def listen_to(self, other: int) -> None:
        while other not in self._early:
            self._early.append(self.listen())
        self._early.remove(other)


class RingGossip(Gossip):
    """Task 1b: a device sends its secrets to both neighbors whenever it learns a new one."""

    def run(self) -> None:
        self.tell_neighbors()
        while not self.knows_everything():
            known = len(self._secrets)
            self.listen()
            if len(self._secrets) > known:
                self.tell_neighbors()

    def tell_neighbors(self) -> None:
        # With two devices, both neighbors are the same device. The set removes the duplicate.
        for neighbor in sorted({self.left(), self.right()}):
            self.tell(neighbor)

    def left(self) -> int:
        return (self.index - 1) % self.number_of_devices

    def right(self) -> int:
        return (self.index + 1) % self.number_of_devices


class ImprovedRingGossip(RingGossip):
    """Task 2b: the secrets travel around the ring almost twice.

    On the first lap, 0 -> 1 -> ... -> n-1, each device adds its secret, so the last device learns
    all of them. The second lap, n-1 -> 0 -> ... -> n-2, brings them to all the other devices.
    """

    def run(self) -> None:
        last = self.number_of_devices - 1
        if self.index != 0:
            self.listen()
        self.tell(self.right())  # For the last device, this message starts the second lap.
        if self.index != last:
            self.listen()
            if self.index != last - 1:
                self.tell(self.right())
