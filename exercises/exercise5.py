"""Lecture 5: multicast.

One device sends a content, and every device in the group delivers it, including the sender.
A multicast can hold messages back, so that their contents are delivered in the right order.

Read `TOSEQMulticast`, and then write `FifoTOSEQMulticast` (task 3). The bonus tasks are
`FifoOverlapMulticast` (task 4) and `ISISMulticast` (task 5). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 5 --algorithm FifoTOSEQMulticast --type async --quiet

The rules and tasks are in docs/lectures/05.md.
The application, the messages and the other multicasts are in lectures/lecture05_multicast/.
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

# Keep these names, because the grader reads them: TOSEQMulticast, FifoTOSEQMulticast,
# FifoOverlapMulticast, ISISMulticast, and their methods send and deliver. Keep the imports too.


class TOSEQMulticast(LayeredMulticast):
    """Total order with a sequencer (rules 1 to 3).

    Device 0 numbers the messages as they arrive, and all devices deliver them in that order.
    This is not FIFO order, because a message can overtake another on its way to the sequencer.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._l_seq = 0  # local: how many contents this device has sent
        self._g_seq = 0  # global: the sequence number to deliver next
        self._s_seq = 0  # sequencer only: the sequence number to assign next
        self._order = {}  # sequence number -> message ID
        self._received = {}  # the hold-back queue: message ID -> content

    def send(self, content) -> None:
        """Multicast a content for the application (rule 1)."""
        self._l_seq += 1
        message_id = (self.index, self._l_seq)
        self._b_multicast.send((message_id, content))

    def deliver(self, message) -> None:
        """Handle what the layer below has received: an Order, or a message ID with its content."""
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
        """Deliver contents to the application for as long as the next one is ready (rule 3)."""
        # A message and its Order can arrive in either order, so check for both.
        while self._g_seq in self._order and self._order[self._g_seq] in self._received:
            message_id = self._order.pop(self._g_seq)
            content = self._received.pop(message_id)
            self._g_seq += 1
            self._application.deliver(content)


class FifoTOSEQMulticast(TOSEQMulticast):
    """Total order that is also FIFO order."""

    def give_order(self, message_id: tuple[int, int]) -> None:
        # TODO (task 3): Make sure that each sender's contents are delivered in the order in which
        # they were sent. You can do that here, or override other methods, including __init__.
        todo("FifoTOSEQMulticast: preserve each sender's order")
        super().give_order(message_id)


# ---------------------------------------------------------------- Bonus task 4: overlapping groups


class FifoGroupMulticast(BasicMulticast):
    """FIFO order within each of two groups, but not between them.

    The group "low" is the first two thirds of the devices, and "high" is the last two thirds, so
    the devices in the middle belong to both. A sender numbers its contents separately for each
    group, and a receiver holds a content back until its number is next.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        devices = sorted(medium.ids)
        size = (2 * number_of_devices + 2) // 3  # two thirds, rounded up
        self._groups = {"low": devices[:size], "high": devices[-size:]}
        self._sent = {"low": 0, "high": 0}  # how many contents this device has sent to each group
        self._delivered = Counter()  # (sender, group) -> how many contents were delivered here
        self._hb_q = []  # the hold-back queue of (sender, group, stamp, content)

    def my_groups(self) -> list[str]:
        return [group for group, members in self._groups.items() if self.index in members]

    def send(self, message) -> None:
        """Multicast the application's message to one of this device's groups, chosen at random."""
        group = random.choice(self.my_groups())
        self._sent[group] += 1
        self._outbox.append((group, self.stamp(group), message))

    def send_to_all(self, content) -> None:
        """Send an entry of the outbox to the members of its group. `run` calls this method."""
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
        # One delivery can release further messages, so keep going until none is ready.
        while (message := self.next_message()) is not None:
            sender, group, _, content = message
            self._hb_q.remove(message)
            self._delivered[sender, group] += 1
            self._application.deliver(content)

    def next_message(self):
        """Return a held-back message that can be delivered now, or None."""
        for message in self._hb_q:
            sender, group, stamp, _ = message
            if self.is_next(sender, group, stamp):
                return message
        return None

    def stamp(self, group: str) -> dict[str, int]:
        """Return the stamp for a new message to a group. `_sent` already includes that message."""
        return {group: self._sent[group]}

    def is_next(self, sender: int, group: str, stamp: dict[str, int]) -> bool:
        """Return whether the message with this stamp can be delivered now."""
        return stamp[group] == self._delivered[sender, group] + 1


class FifoOverlapMulticast(FifoGroupMulticast):
    """FIFO order for each sender, no matter which groups it sends to."""

    def is_next(self, sender: int, group: str, stamp: dict[str, int]) -> bool:
        # TODO (task 4): What must a stamp contain, and when can a message be delivered?
        # Override `stamp` as well.
        todo("FifoOverlapMulticast: preserve each sender's order across groups")
        return super().is_next(sender, group, stamp)


# ---------------------------------------------------------------- Bonus task 5: ties in ISIS


class ISISMulticast(LayeredMulticast):
    """Total order without a sequencer (rules 4 to 8).

    Every device proposes a sequence number for each message, and the largest proposal wins.
    A message's number can therefore only grow. Once the message with the smallest number is
    agreed, no other message can move ahead of it, unless their numbers are equal.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._l_seq = 0  # how many contents this device has sent
        self._g_seq = 0  # how many contents it has delivered
        self._a_seq = 0  # A: the largest agreed number that it has seen
        self._p_seq = 0  # P: the largest number that it has proposed
        self._hb_q = {}  # the hold-back queue: message ID -> content
        self._order = {}  # message ID -> its proposed or agreed number
        self._agreed = set()  # the IDs of the held-back messages whose numbers are agreed
        self._votes = {}  # ID of a message that this device has sent -> the votes for it

    def send(self, content) -> None:
        """Multicast a content for the application (rule 4)."""
        self._l_seq += 1
        message_id = (self.index, self._l_seq)
        self._b_multicast.send((message_id, content))

    def deliver(self, message) -> None:
        """Handle what the layer below has received: an Order, or a message ID with its content."""
        # An Order cannot overtake its message, because it requires this device's vote.
        if isinstance(message, Order):
            self.agree(message.message_id(), message.order())
        else:
            message_id, content = message
            self.propose(message_id, content)

    def propose(self, message_id: tuple[int, int], content) -> None:
        """Hold a new message back, and propose a number to its sender (rule 5)."""
        self._p_seq = max(self._a_seq, self._p_seq) + 1
        self._hb_q[message_id] = content
        self._order[message_id] = self._p_seq
        sender, _ = message_id
        self.medium.send(Vote(self.index, sender, (self._p_seq, self.index), message_id))

    def forward(self, message) -> None:
        """Collect the votes for this device's messages, and announce each result (rule 6)."""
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
        """Replace the proposed number of a message with the agreed one (rule 7)."""
        # TODO (task 5): If two messages get the same number, each device first delivers the one
        # that it received first. Break such ties. You may change any method of this class.
        todo("ISISMulticast: break ties between equal numbers")
        self._a_seq = max(self._a_seq, order)
        self._order[message_id] = order
        self._agreed.add(message_id)
        self.try_deliver()

    def try_deliver(self) -> None:
        """Deliver contents to the application for as long as the next one is agreed (rule 8)."""
        while self._hb_q:
            smallest = min(self._hb_q, key=lambda message_id: self._order[message_id])
            if smallest not in self._agreed:
                return
            self._agreed.remove(smallest)
            del self._order[smallest]
            self._g_seq += 1
            self._application.deliver(self._hb_q.pop(smallest))
