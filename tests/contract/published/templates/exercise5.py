"""Lecture 5: multicast.

When a device multicasts a payload, every device in the group delivers it, including the sender.
Messages can arrive out of order, so a receiver may have to hold some of them back.

Read `TOSEQMulticast`, then write `FifoTOSEQMulticast` (task 3). The bonus tasks are
`FifoOverlapMulticast` (task 4) and `ISISMulticast` (task 5). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 5 --algorithm FifoTOSEQMulticast --type async --quiet

The rules and tasks are in docs/lectures/05.md.
The application, messages, and other algorithms are in lectures/lecture05_multicast/.
"""

import random
from collections import Counter

from emulators.api.students import Device, Medium, MessageStub, todo
from lectures.lecture05_multicast.given import (
    BasicMulticast,
    LayeredMulticast,
    Multicaster,
    MulticastListener,
    MulticastService,
)
from lectures.lecture05_multicast.messages import NACK, MulticastMessage, Order, Resend, Vote
from lectures.lecture05_multicast.reliable_and_causal import (
    COMulticast,
    IPMulticast,
    ReliableIPMulticast,
    ReliableMulticast,
)

# Keep these names unchanged. The grader depends on them:
# TOSEQMulticast, FifoTOSEQMulticast, FifoOverlapMulticast, ISISMulticast,
# TOSEQMulticast.send, TOSEQMulticast.deliver, ISISMulticast.send, ISISMulticast.deliver
# Keep the imports too.


class TOSEQMulticast(LayeredMulticast):
    """Total order with a sequencer (rules 1 to 3).

    Device 0 numbers the messages as they arrive, and all devices deliver them in that order.
    The order is not FIFO because one message can overtake another on the way to the sequencer.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._l_seq = 0  # local: the number of payloads this device has sent
        self._g_seq = 0  # global: the next sequence number to deliver
        self._s_seq = 0  # sequencer only: the next sequence number to assign
        self._order = {}  # sequence number -> message ID
        self._received = {}  # the hold-back queue: message ID -> payload

    def send(self, content) -> None:
        """Multicast the application's payload (rule 1)."""
        self._l_seq += 1
        message_id = (self.index, self._l_seq)
        self._b_multicast.send((message_id, content))

    def deliver(self, message) -> None:
        """Handle an Order or a (message ID, payload) pair from the layer below."""
        if isinstance(message, Order):
            self._order[message.order()] = message.message_id()
        else:
            message_id, content = message
            self._received[message_id] = content
            if self.index == 0:
                self.give_order(message_id)
        self.try_deliver()

    def give_order(self, message_id: tuple[int, int]) -> None:
        """Assign the next sequence number to a message. Only the sequencer does this (rule 2)."""
        self._b_multicast.send(Order(message_id, self._s_seq))
        self._s_seq += 1

    def try_deliver(self) -> None:
        """Deliver all payloads that are ready, in sequence number order (rule 3)."""
        # Either the message or its Order may arrive first, so check for both.
        while self._g_seq in self._order and self._order[self._g_seq] in self._received:
            message_id = self._order.pop(self._g_seq)
            content = self._received.pop(message_id)
            self._g_seq += 1
            self._application.deliver(content)


class FifoTOSEQMulticast(TOSEQMulticast):
    """Total order that also preserves each sender's FIFO order."""

    def give_order(self, message_id: tuple[int, int]) -> None:
        # TODO (task 3): Deliver each sender's payloads in the order they were sent. You can change
        # this method or override others, including __init__.
        todo("FifoTOSEQMulticast: preserve each sender's order")
        super().give_order(message_id)


# ---------------------------------------------------------------- Bonus task 4: overlapping groups


class FifoGroupMulticast(BasicMulticast):
    """FIFO order within each of two groups, but not across groups.

    The "low" group contains the first two-thirds of the devices and the "high" group contains the
    last two-thirds, so the devices in the middle belong to both. Senders number their payloads
    separately for each group. Receivers hold each payload back until its number comes up.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        devices = sorted(medium.ids)
        size = (2 * number_of_devices + 2) // 3  # two-thirds, rounded up
        self._groups = {"low": devices[:size], "high": devices[-size:]}
        self._sent = {"low": 0, "high": 0}  # group -> number of payloads sent
        self._delivered = Counter()  # (sender, group) -> number of payloads delivered
        self._hb_q = []  # the hold-back queue: (sender, group, stamp, payload) tuples

    def my_groups(self) -> list[str]:
        return [group for group, members in self._groups.items() if self.index in members]

    def send(self, content) -> None:
        """Multicast the application's payload to one of this device's groups, chosen at random."""
        group = random.choice(self.my_groups())
        self._sent[group] += 1
        self._outbox.append((group, self.stamp(group), content))

    def send_to_all(self, content) -> None:
        """Send an outbox entry to every member of its group. Called by `run`."""
        group, _, _ = content
        for device in self._groups[group]:
            self.medium.send(MulticastMessage(self.index, device, content))

    def handle_ingoing(self, ingoing: MessageStub) -> None:
        if isinstance(ingoing, MulticastMessage):
            group, stamp, content = ingoing.content()
            self._hb_q.append((ingoing.source, group, stamp, content))
            self.try_deliver()
        else:
            self._application.forward(ingoing)

    def try_deliver(self) -> None:
        # One delivery can unblock other messages, so keep going until none is ready.
        while (message := self.next_message()) is not None:
            sender, group, _, content = message
            self._hb_q.remove(message)
            self._delivered[sender, group] += 1
            self._application.deliver(content)

    def next_message(self):
        """Return a held-back message that is ready for delivery, or None."""
        for message in self._hb_q:
            sender, group, stamp, _ = message
            if self.is_next(sender, group, stamp):
                return message
        return None

    def stamp(self, group: str) -> dict[str, int]:
        """Return the stamp for a new message to `group`. `_sent` already counts this message."""
        return {group: self._sent[group]}

    def is_next(self, sender: int, group: str, stamp: dict[str, int]) -> bool:
        """Return True if the message carrying `stamp` is ready for delivery."""
        return stamp[group] == self._delivered[sender, group] + 1


class FifoOverlapMulticast(FifoGroupMulticast):
    """FIFO order for each sender, even across groups."""

    def is_next(self, sender: int, group: str, stamp: dict[str, int]) -> bool:
        # TODO (task 4): Decide what a stamp must contain and when a message can be delivered.
        # You will also need to override `stamp`.
        todo("FifoOverlapMulticast: preserve each sender's order across groups")
        return super().is_next(sender, group, stamp)


# ---------------------------------------------------------------- Bonus task 5: ties in ISIS


class ISISMulticast(LayeredMulticast):
    """Total order without a sequencer (rules 4 to 8).

    Every device proposes a sequence number for each message, and the largest proposal wins.
    A message's number can therefore never decrease. Once the lowest-numbered message has its
    agreed number, no other message can move ahead of it, except in a tie.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._l_seq = 0  # the number of payloads sent
        self._g_seq = 0  # the number of payloads delivered
        self._a_seq = 0  # A: the largest agreed number seen so far
        self._p_seq = 0  # P: the largest number this device has proposed
        self._hb_q = {}  # the hold-back queue: message ID -> payload
        self._order = {}  # message ID -> proposed or agreed number
        self._agreed = set()  # IDs of held-back messages that have an agreed number
        self._votes = {}  # message ID -> votes received (only for this device's messages)

    def send(self, content) -> None:
        """Multicast the application's payload (rule 4)."""
        self._l_seq += 1
        message_id = (self.index, self._l_seq)
        self._b_multicast.send((message_id, content))

    def deliver(self, message) -> None:
        """Handle an Order or a (message ID, payload) pair from the layer below."""
        # An Order never arrives before its message, since this device has to vote first.
        if isinstance(message, Order):
            self.agree(message.message_id(), message.order())
        else:
            message_id, content = message
            self.propose(message_id, content)

    def propose(self, message_id: tuple[int, int], content) -> None:
        """Hold back a new message and propose a number to its sender (rule 5)."""
        self._p_seq = max(self._a_seq, self._p_seq) + 1
        self._hb_q[message_id] = content
        self._order[message_id] = self._p_seq
        sender, _ = message_id
        self.medium.send(Vote(self.index, sender, (self._p_seq, self.index), message_id))

    def forward(self, message) -> None:
        """Collect the votes on this device's messages and announce each result (rule 6)."""
        if not isinstance(message, Vote):
            super().forward(message)
            return
        votes = self._votes.setdefault(message.message_id(), [])
        votes.append(message.order())
        if len(votes) == self.number_of_devices:
            self._b_multicast.send(self.count_votes(message.message_id()))

    def count_votes(self, message_id: tuple[int, int]) -> Order:
        number, _ = max(self._votes.pop(message_id))
        return Order(message_id, number)

    def agree(self, message_id: tuple[int, int], order: int) -> None:
        """Replace a message's proposed number with the agreed one (rule 7)."""
        # TODO (task 5): If two messages get the same number, each device delivers them in the order
        # they arrived. Break ties the same way on every device. You may change any method.
        todo("ISISMulticast: break ties between equal numbers")
        self._a_seq = max(self._a_seq, order)
        self._order[message_id] = order
        self._agreed.add(message_id)
        self.try_deliver()

    def try_deliver(self) -> None:
        """Deliver payloads until the lowest-numbered message has no agreed number (rule 8)."""
        while self._hb_q:
            smallest = min(self._hb_q, key=lambda message_id: self._order[message_id])
            if smallest not in self._agreed:
                return
            self._agreed.remove(smallest)
            del self._order[smallest]
            self._g_seq += 1
            self._application.deliver(self._hb_q.pop(smallest))
