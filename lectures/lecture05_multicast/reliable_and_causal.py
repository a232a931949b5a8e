"""The reliable and causal multicasts of lecture 5, which students can run but need not change."""

from __future__ import annotations

import random
from collections import Counter
from typing import Any

from emulators.api.students import Medium, MessageStub
from lectures.lecture05_multicast.given import BasicMulticast, LayeredMulticast, MulticastListener
from lectures.lecture05_multicast.messages import NACK, MessageId, MulticastMessage, Resend

__per_run__ = True  # so that these algorithms can be run by name, and --set reaches LOSS

StampedContent = tuple[int, list[int], Any]
"""The index of a sender, a vector with one count per device, and a content."""


class ReliableMulticast(LayeredMulticast):
    """Reliable multicast by relaying ([CDK] figure 15.9). It takes n² messages per content.

    When a device receives another device's message for the first time, it B-multicasts the message
    itself, and only then delivers the content. So if any device delivers a content, all correct
    devices do, even if the sender crashes halfway through its multicast.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: MulticastListener | None = None,
    ) -> None:
        super().__init__(index, number_of_devices, medium, application)
        self._seq_number = 0  # how many contents this device has sent
        self._received: set[MessageId] = set()

    def send(self, content: Any) -> None:
        """B-multicast a content with an ID, by which the receivers recognize duplicates."""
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
            # `send` would only queue the message, but it has to be relayed before the delivery.
            self._b_multicast.send_to_all(message)
        self._application.deliver(content)


class IPMulticast(BasicMulticast):
    """A model of IP multicast, in which a message may reach some devices but not others."""

    LOSS = 0.1
    """The probability that a device does not get its copy."""

    def send_to_all(self, content: Any) -> None:
        """Send a content to every device, but lose some of the copies."""
        for device in self.medium.ids:
            if random.random() < self.LOSS:
                self.medium.log(f"the copy for device {device} gets lost: {content}")
            else:
                self.medium.send(MulticastMessage(self.index, device, content))


class ReliableIPMulticast(LayeredMulticast):
    """Reliable FIFO multicast over IP multicast, with negative acknowledgments ([CDK] 15.4.2).

    Each message carries a vector. The sender's entry is the number of the message, and each other
    entry counts the messages that the sender has delivered from that device. A receiver delivers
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
        self._seq_numbers = [0] * number_of_devices  # how many were delivered from each device
        # Messages stay here after their delivery, because a NACK may still ask for them.
        self._received: dict[MessageId, StampedContent] = {}
        self._missed: Counter[MessageId] = Counter()  # how often each one was found to be missing

    def send(self, content: Any) -> None:
        """Multicast a content with its vector, and keep a copy for retransmission."""
        self._sent += 1
        vector = list(self._seq_numbers)
        vector[self.index] = self._sent
        message = (self.index, vector, content)
        self._received[self.index, self._sent] = message
        self._b_multicast.send(message)

    def deliver(self, message: StampedContent) -> None:
        """Store a message, deliver what is ready, and ask for what is missing."""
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
        """Ask for every message that the vector `n_seq` counts but that has not arrived."""
        for sender, newest in enumerate(n_seq):
            for number in range(self._seq_numbers[sender] + 1, newest + 1):
                if (sender, number) not in self._received:
                    self.nack(sender, number)

    def nack(self, sender: int, number: int) -> None:
        """Send a `NACK` the first time that a message is missed, and every nth time after that.

        Asking every time would flood the sender, although the message may only be late.
        """
        if self._missed[sender, number] % self.number_of_devices == 0:
            self.medium.send(NACK(self.index, sender, number))
        self._missed[sender, number] += 1

    def forward(self, message: MessageStub) -> None:
        """Handle a `NACK` or a `Resend`, and pass any other message on."""
        if isinstance(message, NACK):
            requested = self._received[self.index, message.seq_number()]
            self.medium.send(Resend(self.index, message.source, requested))
        elif isinstance(message, Resend):
            self.deliver(message.message())
        else:
            super().forward(message)


class COMulticast(LayeredMulticast):
    """Causally ordered multicast with vector timestamps ([CDK] figure 15.15).

    Each device counts the contents that it has delivered from every device. A message carries its
    sender's counts, except that the sender's own entry is the number of the message. A receiver
    holds the message back until it has delivered all earlier messages from that sender, and
    everything that the sender had delivered.

    In the book, a device delivers its own content as soon as it sends it. Here, a device waits for
    its own message to arrive, and treats it like any other.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: MulticastListener | None = None,
    ) -> None:
        super().__init__(index, number_of_devices, medium, application)
        self._l_seq = 0  # how many contents this device has sent
        self._n_vect = [0] * number_of_devices  # how many were delivered from each device
        self._hb_q: list[StampedContent] = []  # the hold-back queue

    def send(self, content: Any) -> None:
        """B-multicast a content with its timestamp."""
        self._l_seq += 1
        timestamp = list(self._n_vect)
        timestamp[self.index] = self._l_seq
        self._b_multicast.send((self.index, timestamp, content))

    def deliver(self, message: StampedContent) -> None:
        """Hold a message back until its causes have been delivered."""
        self._hb_q.append(message)
        self.try_deliver()

    def try_deliver(self) -> None:
        """Deliver held-back messages until none is ready. Each delivery may release others."""
        while (message := self.next_message()) is not None:
            sender, _, content = message
            self._hb_q.remove(message)
            self._n_vect[sender] += 1
            self._application.deliver(content)

    def next_message(self) -> StampedContent | None:
        """Return a held-back message that can be delivered now, or None."""
        for message in self._hb_q:
            sender, timestamp, _ = message
            if self.is_next(timestamp, sender):
                return message
        return None

    def is_next(self, vec: list[int], index: int) -> bool:
        """Return whether the message with timestamp `vec` from device `index` can be delivered."""
        if vec[index] != self._n_vect[index] + 1:
            return False
        others = (device for device in range(self.number_of_devices) if device != index)
        return all(vec[device] <= self._n_vect[device] for device in others)
