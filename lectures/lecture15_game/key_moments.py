"""Key moments of lecture 15: a write is on a majority, and a read finds a write that it missed.

Students invent the messages between nodes, so only the answers to the gateway and the template's
attribute `value` are read. A node that keeps its value elsewhere has no key moments.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words

_NO_CONTENT = ("number", "answers", "_source", "_destination")
"""The fields that every message of a server has."""


class _OpenRequest(NamedTuple):
    receipt: Event
    stored: object
    """The node's value when the request arrived."""


class _Write(NamedTuple):
    """When a node received the request for a write, and when it confirmed it."""

    start: int
    end: int


class RegisterMoments(KeyMoments):
    """Follows each request from its arrival at a node to that node's answer."""

    def __init__(self) -> None:
        self._open: dict[tuple[int, object], _OpenRequest] = {}  # by node and number
        self._heard: defaultdict[tuple[int, int], dict[int, int]] = defaultdict(dict)
        """By node and value: when each other node has last sent it that value."""
        self._writes: dict[object, _Write] = {}  # by value
        self._reads: dict[int, Event] = {}
        """By node: the receipt of its latest read, until that finds a write or is answered."""

    def read(self, device: Any) -> object:
        """Return the value that a node stores."""
        return peek.attribute(device, "value", int)

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report a read that finds a newer value, and the answers that other nodes explain."""
        nodes = peek.attribute(turn.device, "nodes", list)
        if not nodes or turn.actor not in nodes:
            return
        for event in turn.received():
            self._note_receipt(event, turn, nodes)
            if sentence := self._explain_discovery(event, turn, nodes):
                del self._reads[turn.actor]
                yield event, sentence
        for event in turn.sent("ClientWriteResponse", "ClientReadResponse"):
            request = self._open.pop((turn.actor, event.envelope.field("answers")), None)
            if request is None:
                continue
            if event.envelope.is_a("ClientWriteResponse"):
                value = request.receipt.envelope.field("value")
                if type(value) is int:
                    self._writes[value] = _Write(request.receipt.time, event.time)
                sentence = self._explain_write(turn, request, nodes)
            else:
                self._reads.pop(turn.actor, None)
                sentence = self._explain_read(turn, request, event)
            if sentence:
                yield event, sentence

    def _note_receipt(self, event: Event, turn: Turn, nodes: list[int]) -> None:
        envelope = event.envelope
        if envelope.sender not in nodes:
            if envelope.is_a("ClientWriteRequest", "ClientReadRequest"):
                self._open[turn.actor, envelope.field("number")] = _OpenRequest(event, turn.before)
            if envelope.is_a("ClientReadRequest"):
                self._reads[turn.actor] = event
        elif envelope.sender != turn.actor:
            for value in _numbers_in(event):
                self._heard[turn.actor, value][envelope.sender] = event.time

    def _explain_discovery(self, receipt: Event, turn: Turn, nodes: list[int]) -> str:
        """Say that a reading node hears of a write that was complete before the read began."""
        sender = receipt.envelope.sender
        read = self._reads.get(turn.actor)
        if read is None or sender not in nodes:
            return ""
        value = self.read(turn.devices[sender])
        write = self._writes.get(value)
        if write is None or write.end > read.time or value not in _numbers_in(receipt):
            return ""
        own_write = self._writes.get(turn.before)
        is_behind = turn.before is None or (own_write is not None and own_write.end < write.start)
        if not is_behind:
            return ""
        missed = f"device {turn.actor} missed the write of {value}"
        return f"{missed}, but its read finds it at device {sender}"

    def _explain_write(self, turn: Turn, request: _OpenRequest, nodes: list[int]) -> str:
        value = request.receipt.envelope.field("value")
        copies = sum(self.read(turn.devices[node]) == value for node in nodes)
        if 2 * copies <= len(nodes):  # a later write may have replaced it, so this proves nothing
            return ""
        share = "every node" if copies == len(nodes) else f"a majority, {copies} of {len(nodes)},"
        return f"device {turn.actor} confirms the write: {share} stores {value}"

    def _explain_read(self, turn: Turn, request: _OpenRequest, answer: Event) -> str:
        value = answer.envelope.field("value")
        if type(value) is not int or value == request.stored:
            return ""
        heard = self._heard[turn.actor, value]
        sources = [source for source, time in heard.items() if time >= request.receipt.time]
        # Unless a source has it in `value`, the nodes may store their values somewhere else.
        if not any(self.read(turn.devices[source]) == value for source in sources):
            return ""
        missed = f"device {turn.actor} missed the write of {value}"
        return f"{missed}, but reads it from {words.devices(sources)}"


def _numbers_in(event: Event) -> list[int]:
    """Return the fields of a message that may be the register's value."""
    fields = event.envelope.fields.items()
    return [value for name, value in fields if type(value) is int and name not in _NO_CONTENT]
