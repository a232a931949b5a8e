"""The message types for lecture 5, plus `Order`, which travels inside a message."""

from typing import Any

from emulators.api.students import MessageStub

MessageId = tuple[int, int]
"""A (sender, number) pair. Each sender numbers its messages starting from 1."""


class MulticastMessage(MessageStub):
    """Carries a payload to one device. `BasicMulticast` never inspects the payload."""

    def __init__(self, sender: int, destination: int, content: Any) -> None:
        super().__init__(sender, destination)
        self._content = content

    def content(self) -> Any:
        """Return the payload."""
        return self._content

    def __str__(self) -> str:
        return f"MulticastMessage {self.source} -> {self.destination}: {self._content}"


class NACK(MessageStub):
    """A negative acknowledgment, which asks a sender to retransmit one of its messages."""

    def __init__(self, sender: int, destination: int, seq_number: int) -> None:
        super().__init__(sender, destination)
        self._seq_number = seq_number

    def seq_number(self) -> int:
        """Return the number of the missing message."""
        return self._seq_number

    def __str__(self) -> str:
        return f"NACK {self.source} -> {self.destination}: number {self._seq_number} is missing"


class Resend(MessageStub):
    """The reply to a `NACK`."""

    def __init__(self, sender: int, destination: int, message: Any) -> None:
        super().__init__(sender, destination)
        self._message = message

    def message(self) -> Any:
        """Return the retransmitted message."""
        return self._message

    def __str__(self) -> str:
        return f"Resend {self.source} -> {self.destination}: {self._message}"


class Order:
    """Announces the position of a message in the total order.

    An `Order` is not a message itself. It is multicast as the payload of a `MulticastMessage`.
    """

    def __init__(self, message_id: MessageId, order: Any) -> None:
        self._message_id = message_id
        self._order = order

    def order(self) -> Any:
        """Return the position. The provided algorithms use a sequence number."""
        return self._order

    def message_id(self) -> MessageId:
        """Return the ID of the message at this position."""
        return self._message_id

    def __repr__(self) -> str:
        return f"Order({self._message_id} is number {self._order})"


class Vote(MessageStub):
    """Proposes a sequence number for a message in ISIS."""

    def __init__(
        self, sender: int, destination: int, order: tuple[int, int], message_id: MessageId
    ) -> None:
        super().__init__(sender, destination)
        self._order = order
        self._message_id = message_id

    def order(self) -> tuple[int, int]:
        """Return the proposed number and the proposer's index."""
        return self._order

    def message_id(self) -> MessageId:
        """Return the ID of the message being voted on."""
        return self._message_id

    def __str__(self) -> str:
        return (
            f"Vote {self.source} -> {self.destination}: "
            f"{self._message_id} as number {self._order[0]}"
        )
