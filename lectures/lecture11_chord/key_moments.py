"""The key moments of lecture 11: why a request takes each hop, where it ends, and who joins."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek
from lectures.lecture11_chord.saved_data import parse_items

_REQUEST_CLASSES = ("PutMessage", "GetReqMessage")
_GIVING_UP_PREFIX = "gives up on key "
"""The start of the line that the workload logs if a lookup of the user times out."""


class _NodeAddresses(NamedTuple):
    """The chord ids of a node, of its predecessor, and of its fingers."""

    address: int
    predecessor: int
    fingers: list[int]

    def owns(self, key: int) -> bool:
        """Return whether the node is responsible for a key, as far as it knows."""
        return _is_on_arc(key, self.predecessor, self.address)


def _peek_addresses(device: object) -> _NodeAddresses | None:
    """Return a node's routing data, or None unless it has the form that the template gives it."""
    routing_data = peek.attribute(device, "routing_data")
    address = peek.attribute(routing_data, "chord_id", int)
    fingers = peek.attribute(routing_data, "finger_table", list)
    if address is None or not fingers:
        return None
    chord_ids = []
    for entry in (peek.attribute(routing_data, "prev"), *fingers):
        match entry:
            case (_, int(chord_id)):
                chord_ids.append(chord_id)
            case _:
                return None
    predecessor_id, *finger_ids = chord_ids
    return _NodeAddresses(address, predecessor_id, finger_ids)


def _is_on_arc(address: int, start: int, end: int) -> bool:
    """Return whether an address comes after `start` on the circle, and no later than `end`."""
    if start < end:
        return start < address <= end
    return address > start or address <= end


def _peek_key(event: Event) -> int | None:
    """Return the guid of a message, or None unless it is an integer."""
    return peek.whole(event.envelope.field("guid"))


class ChordMoments(KeyMoments):
    """Follows each request around the ring."""

    max_per_topic = 1  # Each hop of a lookup is a topic, and so is each length of a lookup.

    def __init__(self) -> None:
        self._hops_by_serial: dict[int, int] = {}
        """The hops of each request so far, by the serial number of its message in transit."""

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield captions for what a node does with each request, and for the end of a join."""
        node = _peek_addresses(turn.device)
        if node is None:
            yield from _describe_failed_lookups(turn)
            return
        unmatched_sends = turn.sent(*_REQUEST_CLASSES)
        for receipt in turn.received(*_REQUEST_CLASSES):
            key = _peek_key(receipt)
            if key is None:
                continue
            hop_count = self._hops_by_serial.pop(receipt.envelope.serial, 0)
            send = _pop_forwarding_send(receipt, unmatched_sends)
            if send is not None:
                self._hops_by_serial[send.envelope.serial] = hop_count + 1
                if caption := _explain_hop(turn, node, key, send.envelope.destination):
                    yield send, caption, f"hop {hop_count + 1}"
            elif node.owns(key) and _has_served(turn, receipt, key):
                yield receipt, _describe_arrival(turn.actor, key, hop_count), f"{hop_count} hops"
        for send in turn.sent("JoinDoneMessage"):
            key_range = f"the keys after {node.predecessor}, up to {node.address}"
            yield send, f"device {turn.actor} has joined the ring: it now owns {key_range}", "join"


def _describe_failed_lookups(turn: Turn) -> Iterator[tuple[Event, str, str]]:
    for line in turn.of_kind("log"):
        if str(line.subject).startswith(_GIVING_UP_PREFIX):
            yield line, f"device {turn.actor} {line.subject}: its lookup has timed out", "giving up"


def _pop_forwarding_send(receipt: Event, sends: list[Event]) -> Event | None:
    """Remove and return the first of `sends` that passes on the request in `receipt`, if any."""
    for position, send in enumerate(sends):
        if send.envelope.cls is receipt.envelope.cls and _peek_key(send) == _peek_key(receipt):
            return sends.pop(position)
    return None


def _explain_hop(turn: Turn, node: _NodeAddresses, key: int, receiver: Any) -> str:
    """Return a caption that says why `node` passes the request for `key` to device `receiver`.

    The caption is empty if the hop breaks Chord's routing rules, or if the receiver is not a node
    with readable routing data.
    """
    if receiver not in range(len(turn.devices)) or node.owns(key):
        return ""
    next_node = _peek_addresses(turn.devices[int(receiver)])
    if next_node is None or next_node.address not in node.fingers:
        return ""
    target = next_node.address
    action = f"device {turn.actor} passes key {key} to"
    reaches_key = _is_on_arc(key, node.address, target)
    if reaches_key and target == node.fingers[0]:
        return f"{action} its successor: {key} lies between {node.address} and {target}"
    if target == key:
        return f"{action} device {receiver}, its finger at that address"
    if reaches_key or any(_is_on_arc(finger, target, key) for finger in node.fingers):
        return ""  # The hop goes past the key, or another finger is closer to it.
    return f"{action} device {receiver}, its last finger before {key}"


def _has_served(turn: Turn, receipt: Event, key: int) -> bool:
    """Return whether a node has answered the GET, or stored the PUT, that `receipt` has brought."""
    if receipt.envelope.is_a("GetReqMessage"):
        return any(_peek_key(reply) == key for reply in turn.sent("GetRspMessage"))
    items = parse_items(peek.attribute(turn.device, "saved_data"))
    return any(saved_key == key for saved_key, _ in items)


def _describe_arrival(owner: int, key: int, hop_count: int) -> str:
    """Return the caption for a request that has reached its owner after `hop_count` hops."""
    caption = f"device {owner} owns key {key}: it is the first node at or after {key}"
    if hop_count:
        caption += " (1 hop)" if hop_count == 1 else f" ({hop_count} hops)"
    return caption
