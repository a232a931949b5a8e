"""Lecture 5, with a helper class that holds messages back, and a generator."""

from collections import defaultdict

from emulators.api.students import Medium
from lectures.lecture05_multicast.given import (  # noqa: F401
    BasicMulticast,
    LayeredMulticast,
    Multicaster,
    MulticastListener,
    MulticastService,
)
from lectures.lecture05_multicast.messages import NACK, MulticastMessage, Order, Resend, Vote  # noqa: F401
from lectures.lecture05_multicast.reliable_and_causal import (  # noqa: F401
    COMulticast,
    IPMulticast,
    ReliableIPMulticast,
    ReliableMulticast,
)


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


class Lane:
    """The numbers of one sender that have reached the sequencer."""

    def __init__(self):
        self.expected = 1
        self.early = set()

    def admit(self, number):
        """Yield the numbers whose turn has come."""
        self.early.add(number)
        while self.expected in self.early:
            self.early.remove(self.expected)
            yield self.expected
            self.expected += 1


class FifoTOSEQMulticast(TOSEQMulticast):
    """Total order that is a FIFO order too."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self.lanes = defaultdict(Lane)

    def give_order(self, message_id: tuple) -> None:
        sender, number = message_id
        ready = [(sender, turn) for turn in self.lanes[sender].admit(number)]
        for ready_id in ready:
            super().give_order(ready_id)
