"""The key moments of lecture 15: a write reaches a majority, or a read finds a missed write.

Students invent the messages between nodes, so only the answers to the gateway and the template's
attribute `value` are read. A node that keeps its value elsewhere has no key moments.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words

_SERVER_FIELDS = ("number", "answers", "_source", "_destination")
"""The fields that a server fills in when it sends a message."""


class _OpenRequest(NamedTuple):
    """A request from the gateway that a node has not answered yet."""

    receipt: Event
    stored_value: object
    """The node's value when the request arrived."""


class _WriteInterval(NamedTuple):
    """The times at which a node received the request for a write, and confirmed it."""

    start: int
    end: int


class RegisterMoments(KeyMoments):
    """Follows each request from its arrival at a node to that node's answer."""

    def __init__(self) -> None:
        self._open_requests: dict[tuple[int, object], _OpenRequest] = {}
        """The unanswered requests from the gateway, keyed by (node, request number)."""
        self._arrival_times: defaultdict[tuple[int, int], dict[int, int]] = defaultdict(dict)
        """Maps (node, value) to the latest arrival time of that value from each other node."""
        self._confirmed_writes: dict[object, _WriteInterval] = {}
        """For each value, when its write began and when it was confirmed."""
        self._current_reads: dict[int, Event] = {}
        """For each node, the receipt of the read request that it is serving.

        An entry is removed when the read is answered, or when it discovers a missed write.
        """

    def read(self, device: Any) -> object:
        """Return the value that a node stores, which a `Turn` offers as `before` and `after`."""
        return peek.attribute(device, "value", int)

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield captions for a read that finds a newer value, and for a node's answers."""
        nodes = peek.attribute(turn.device, "nodes", list)
        if not nodes or turn.actor not in nodes:
            return
        for receipt in turn.received():
            if receipt.envelope.sender not in nodes:
                self._note_request(turn, receipt)
                continue
            self._note_values(receipt)
            if caption := self._describe_discovery(turn, receipt):
                del self._current_reads[turn.actor]
                yield receipt, caption, "discovery"
        for answer in turn.sent("ClientWriteResponse", "ClientReadResponse"):
            if caption := self._close_request(turn, answer, nodes):
                topic = "write" if answer.envelope.is_a("ClientWriteResponse") else "read"
                yield answer, caption, topic

    def _note_request(self, turn: Turn, receipt: Event) -> None:
        """If a node receives a client's read or write, note it as an open request."""
        message = receipt.envelope
        if message.is_a("ClientWriteRequest", "ClientReadRequest"):
            request = _OpenRequest(receipt, stored_value=turn.before)
            self._open_requests[turn.actor, message.field("number")] = request
        if message.is_a("ClientReadRequest"):
            self._current_reads[turn.actor] = receipt

    def _note_values(self, receipt: Event) -> None:
        """Note which values a node receives from another node, and when."""
        node = receipt.device
        sender = receipt.envelope.sender
        if sender != node:
            for value in _list_possible_values(receipt):
                self._arrival_times[node, value][sender] = receipt.time

    def _close_request(self, turn: Turn, answer: Event, nodes: list[int]) -> str:
        """Note that a node answers a request. Return a caption for that, or an empty string."""
        request_number = answer.envelope.field("answers")
        request = self._open_requests.pop((turn.actor, request_number), None)
        if request is None:
            return ""
        if not answer.envelope.is_a("ClientWriteResponse"):
            self._current_reads.pop(turn.actor, None)
            return self._describe_read(turn, request, answer)
        value = request.receipt.envelope.field("value")
        if type(value) is int:
            self._confirmed_writes[value] = _WriteInterval(request.receipt.time, answer.time)
        return self._describe_write(turn, value, nodes)

    def _describe_discovery(self, turn: Turn, receipt: Event) -> str:
        """Return a caption if a node that serves a read hears of a write that it has missed.

        The message in `receipt` must carry its sender's stored value. That value must be newer than
        the receiver's, and its write must have been confirmed before the read began. In all other
        cases, the result is an empty string.
        """
        read_receipt = self._current_reads.get(turn.actor)
        if read_receipt is None:
            return ""
        sender = receipt.envelope.sender
        value = self.read(turn.devices[sender])
        write = self._confirmed_writes.get(value)
        if write is None or write.end > read_receipt.time:
            return ""
        if value not in _list_possible_values(receipt) or not self._is_older(turn.before, write):
            return ""
        return (
            f"device {turn.actor} missed the write of {value}, "
            f"but its read finds it at device {sender}"
        )

    def _is_older(self, value: object, write: _WriteInterval) -> bool:
        """Return whether a value is the initial one, or was confirmed before `write` began."""
        if value is None:
            return True
        earlier_write = self._confirmed_writes.get(value)
        return earlier_write is not None and earlier_write.end < write.start

    def _describe_write(self, turn: Turn, value: object, nodes: list[int]) -> str:
        """Return a caption if a majority stores the value that a node confirms, or else ""."""
        running_nodes = [node for node in nodes if node not in turn.crashed]
        holders = [node for node in running_nodes if self.read(turn.devices[node]) == value]
        if 2 * len(holders) <= len(nodes):
            return ""  # This need not be a bug, because a later write may have replaced the value.
        if len(holders) == len(nodes):
            share = "every node"
        else:
            share = f"a majority, {len(holders)} of {len(nodes)},"
        # This is not given as its reason, since the node may have heard from fewer.
        return f"device {turn.actor} confirms the write of {value}, which {share} stores"

    def _describe_read(self, turn: Turn, request: _OpenRequest, answer: Event) -> str:
        """Return a caption if a node answers a read with a value that it got from other nodes.

        The value must have arrived during the read, and differ from what the node stored before.
        Otherwise, the result is an empty string.
        """
        value = answer.envelope.field("value")
        if type(value) is not int or value == request.stored_value:
            return ""
        arrival_times = self._arrival_times[turn.actor, value]
        sources = [source for source, time in arrival_times.items() if time >= request.receipt.time]
        # Unless a source has it in `value`, the nodes may store their values somewhere else.
        if not any(self.read(turn.devices[source]) == value for source in sources):
            return ""
        return (
            f"device {turn.actor} missed the write of {value}, "
            f"but reads it from {words.devices(sources)}"
        )


def _list_possible_values(event: Event) -> list[int]:
    """Return the integer fields of an event's message, any of which may be the register's value."""
    fields = event.envelope.fields.items()
    return [value for name, value in fields if type(value) is int and name not in _SERVER_FIELDS]
