"""Matches requests and replies to the calls that they belong to, by their numbers.

The student's client chooses the numbers, so they are learned from its requests, and may be values
of any type. The properties for the numbered rules of the lecture build on this.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from emulators.api.lectures import Event
from lectures.lecture17_rpc.given import Operation
from lectures.lecture17_rpc.properties import CallProperty


class NumberedCall(NamedTuple):
    """A call that has returned, with the number that its requests had."""

    number: Any
    operation: Operation


class NumberedCallProperty(CallProperty):
    """The base class of properties that know the number of each open call, and its replies.

    A subclass has to pass requests to `note_request`, and received replies to `note_reply`.
    """

    def __init__(self) -> None:
        super().__init__()
        # Each of these is by client.
        self.call_numbers: dict[int, Any] = {}  # of its open call, once it has sent a request
        self.previous_calls: dict[int, NumberedCall] = {}
        self.received_results: dict[int, set[str]] = {}  # for its latest call, each as its `repr`

    def on_invoke(self, event: Event) -> None:
        """Note a new call, which has no number and no reply yet."""
        super().on_invoke(event)
        self.received_results[event.device] = set()

    def on_respond(self, event: Event) -> None:
        """Note that a call has returned, so that its number is used up."""
        client = event.device
        if client in self.call_numbers:
            number = self.call_numbers.pop(client)
            self.previous_calls[client] = NumberedCall(number, self.open_calls[client])
        super().on_respond(event)

    def on_crash(self, event: Event) -> None:
        """Forget the calls of a client that has crashed."""
        self.open_calls.pop(event.device, None)
        self.call_numbers.pop(event.device, None)
        self.previous_calls.pop(event.device, None)

    def note_request(self, send: Event) -> None:
        """Learn the number of an open call from the first `Request` that is sent for it."""
        client = send.device
        if client not in self.open_calls:
            return
        number = send.envelope.field("number")
        previous_call = self.previous_calls.get(client)
        # A request with the previous number is a late retry, and says nothing about this call.
        if previous_call is None or number != previous_call.number:
            self.call_numbers.setdefault(client, number)

    def note_reply(self, receipt: Event) -> bool:
        """Note a `Reply` that a client receives, and return whether it is for its open call."""
        client = receipt.device
        if not self.is_for_open_call(client, receipt):
            return False
        self.received_results[client].add(repr(receipt.envelope.field("result")))
        return True

    def is_for_open_call(self, client: int, event: Event) -> bool:
        """Return whether the message in an event has the number of a client's open call."""
        if client not in self.call_numbers:
            return False
        return bool(event.envelope.field("number") == self.call_numbers[client])

    def is_for_unanswered_call(self, client: int, event: Event) -> bool:
        """Return whether a message is for a client's open call, and no reply has arrived yet."""
        return self.is_for_open_call(client, event) and not self.received_results[client]
