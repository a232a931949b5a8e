"""Follows the operations that clients record with `invoke` and `respond`, and who answers them.

The adversary knows no message of the program. It takes the last message that a client receives
before it responds for the *answer*, and the sender of that message for the client's server.
"""

from __future__ import annotations

from emulators.engine.events.envelopes import SENDER, RawEnvelope
from emulators.engine.events.model import RawEvent
from emulators.operations import Invocation


class OpenOperations:
    """The operation that each client is in. Pass it the events of a run."""

    def __init__(self) -> None:
        self.by_client: dict[int, Invocation] = {}
        self._last_received: dict[int, RawEnvelope] = {}

    def note_invoke(self, event: RawEvent) -> None:
        """Record that a client has started an operation.

        A quiet invocation only monitors a value, so it does not count as an open operation.
        """
        _, _, client, invocation = event
        self._last_received.pop(client, None)
        if invocation.is_quiet:
            self.by_client.pop(client, None)
        else:
            self.by_client[client] = invocation

    def note_receive(self, event: RawEvent) -> None:
        """Remember a message from another device, which may turn out to be an answer."""
        _, _, device, envelope = event
        if device in self.by_client and envelope[SENDER] != device:
            self._last_received[device] = envelope

    def close(self, client: int) -> RawEnvelope | None:
        """Close a client's operation, and return the message that answered it.

        That is the last message received from another device during the operation, or None if there
        was no such message.
        """
        self.by_client.pop(client, None)
        return self._last_received.pop(client, None)

    def is_writing(self, client: int) -> bool:
        """Return whether a client is in an operation with an argument, which counts as a write."""
        invocation = self.by_client.get(client)
        return invocation is not None and invocation.argument is not None
