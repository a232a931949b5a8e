"""Reliable and causal multicast for lecture 5. You can run these algorithms as they are."""

from __future__ import annotations

import random
from collections import Counter
from typing import Any

from emulators.api.students import Medium, MessageStub
from lectures.lecture05_multicast.given import BasicMulticast, LayeredMulticast, MulticastListener
from lectures.lecture05_multicast.messages import NACK, MessageId, MulticastMessage, Resend

__per_run__ = True  # lets --algorithm find these classes and --set change LOSS

StampedContent = tuple[int, list[int], Any]
"""A (sender, vector, payload) tuple. The vector has one count per device."""


class ReliableMulticast(LayeredMulticast):
    """Reliable multicast by relaying ([CDK] figure 15.9). It takes n² messages per payload.

    When a device receives another device's message for the first time, it B-multicasts the message
    before delivering the payload. As a result, if any device delivers a payload, all correct
    devices do, even if the sender crashes partway through the multicast.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: MulticastListener | None = None,
    ) -> None:
        super().__init__(index, number_of_devices, medium, application)
        self._seq_number = 0  # the number of payloads sent
        self._received: set[MessageId] = set()

    def send(self, content: Any) -> None:
        """B-multicast a payload with an ID that lets receivers detect duplicates."""
        self._seq_number += 1
        self._b_multicast.send(((self.index, self._seq_number), content))

    def deliver(self, message: tuple[MessageId, Any]) -> None:
        """Relay and deliver a new message, or ignore a duplicate."""
        message_id, content = message
        if message_id in self._received:
            return
        self._received.add(message_id)
        sender, _ = message_id
        if sender != self.index:
            # `send` would only queue the message, but it must be relayed before it is delivered.
            self._b_multicast.send_to_all(message)
        self._application.deliver(content)


class IPMulticast(BasicMulticast):
    """A model of IP multicast, in which a message may reach some devices but not others."""

    LOSS = 0.1
    """The probability that a device does not get its copy."""

    def send_to_all(self, content: Any) -> None:
        """Send a payload to every device, dropping some copies at random."""
        for device in self.medium.ids:
            if random.random() < self.LOSS:
                self.medium.log(f"the copy for device {device} gets lost: {content}")
            else:
                self.medium.send(MulticastMessage(self.index, device, content))


class ReliableIPMulticast(LayeredMulticast):
    """Reliable FIFO multicast over IP multicast, with negative acknowledgments ([CDK] 15.4.2).

    Each message carries a vector. The sender's entry is the message's sequence number. Every other
    entry counts the messages the sender has delivered from that device. A receiver delivers
    each sender's messages in order. If a vector reveals that a message is missing, the receiver
    sends a `NACK` to the sender of that message, which replies with a `Resend`.

    There are two limitations. A loss is noticed only if some device sends a later message, and a
    sender that has crashed cannot retransmit anything.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: MulticastListener | None = None,
    ) -> None:
        super().__init__(index, number_of_devices, medium, application)
        self._b_multicast = IPMulticast(index, number_of_devices, medium, application=self)
        self._sent = 0
        self._seq_numbers = [0] * number_of_devices  # delivery count for each sender
        # Messages are kept after delivery because a NACK may still ask for them.
        self._received: dict[MessageId, StampedContent] = {}
        self._missed: Counter[MessageId] = Counter()  # times each message was found missing

    def send(self, content: Any) -> None:
        """Multicast a payload with its vector and keep a copy for retransmission."""
        self._sent += 1
        vector = list(self._seq_numbers)
        vector[self.index] = self._sent
        message = (self.index, vector, content)
        self._received[self.index, self._sent] = message
        self._b_multicast.send(message)

    def deliver(self, message: StampedContent) -> None:
        """Store a message, deliver any that are ready, and request any that are missing."""
        sender, vector, _ = message
        self._received[sender, vector[sender]] = message
        self.try_deliver()
        self.nack_missing(vector)

    def try_deliver(self) -> None:
        """Deliver each sender's messages up to the first gap."""
        for sender in range(self.number_of_devices):
            while (sender, self._seq_numbers[sender] + 1) in self._received:
                self._seq_numbers[sender] += 1
                _, _, content = self._received[sender, self._seq_numbers[sender]]
                self._application.deliver(content)

    def nack_missing(self, n_seq: list[int]) -> None:
        """Request every message that is counted in the vector `n_seq` but has not arrived."""
        for sender, newest in enumerate(n_seq):
            for number in range(self._seq_numbers[sender] + 1, newest + 1):
                if (sender, number) not in self._received:
                    self.nack(sender, number)

    def nack(self, sender: int, number: int) -> None:
        """Send a `NACK` the first time a message is found missing and every nth time after that.

        Asking every time would flood the sender with requests for messages that are merely late.
        """
        if self._missed[sender, number] % self.number_of_devices == 0:
            self.medium.send(NACK(self.index, sender, number))
        self._missed[sender, number] += 1

    def forward(self, message: MessageStub) -> None:
        """Handle a `NACK` or a `Resend`. Forward any other message."""
        if isinstance(message, NACK):
            requested = self._received[self.index, message.seq_number()]
            self.medium.send(Resend(self.index, message.source, requested))
        elif isinstance(message, Resend):
            self.deliver(message.message())
        else:
            super().forward(message)


class COMulticast(LayeredMulticast):
    """Causally ordered multicast with vector timestamps ([CDK] figure 15.15).

    Each device counts the payloads that it has delivered from every device. A message carries its
    sender's counts, except that the sender's own entry is the message's number. A receiver
    holds the message back until it has delivered all earlier messages from that sender and
    everything the sender had delivered before sending it.

    In the book, a device delivers its own payload as soon as it sends it. Here, a device waits for
    its own message to arrive and treats it like any other.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: MulticastListener | None = None,
    ) -> None:
        super().__init__(index, number_of_devices, medium, application)
        self._l_seq = 0  # the number of payloads sent
        self._n_vect = [0] * number_of_devices  # delivery count for each sender
        self._hb_q: list[StampedContent] = []  # the hold-back queue

    def send(self, content: Any) -> None:
        """B-multicast a payload with its timestamp."""
        self._l_seq += 1
        timestamp = list(self._n_vect)
        timestamp[self.index] = self._l_seq
        self._b_multicast.send((self.index, timestamp, content))

    def deliver(self, message: StampedContent) -> None:
        """Hold a message back until its causes have been delivered."""
        self._hb_q.append(message)
        self.try_deliver()

    def try_deliver(self) -> None:
        """Deliver held-back messages until none is ready. Each delivery may unblock others."""
        while (message := self.next_message()) is not None:
            sender, _, content = message
            self._hb_q.remove(message)
            self._n_vect[sender] += 1
            self._application.deliver(content)

    def next_message(self) -> StampedContent | None:
        """Return a held-back message that is ready for delivery, or None."""
        for message in self._hb_q:
            sender, timestamp, _ = message
            if self.is_next(timestamp, sender):
                return message
        return None

    def is_next(self, vec: list[int], index: int) -> bool:
        """Return True if the message with timestamp `vec` from device `index` is deliverable."""
        if vec[index] != self._n_vect[index] + 1:
            return False
        others = (device for device in range(self.number_of_devices) if device != index)
        return all(vec[device] <= self._n_vect[device] for device in others)
