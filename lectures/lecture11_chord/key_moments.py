"""Key moments of lecture 11: why a request takes each hop, where it ends, and who joins."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek
from lectures.lecture11_chord.properties import pairs_in

Moments = Iterator[tuple[Event, str]]

_REQUESTS = ("PutMessage", "GetReqMessage")


class _Node(NamedTuple):
    """The addresses that a node knows."""

    address: int
    predecessor: int
    fingers: list[int]


def _read_node(device: object) -> _Node | None:
    """Return a node's routing data, or None unless it has the form that the template gives it."""
    data = peek.attribute(device, "routing_data")
    address = peek.attribute(data, "chord_id", int)
    pairs = [peek.attribute(data, "prev"), *(peek.attribute(data, "finger_table", list) or ())]
    addresses = []
    for pair in pairs:
        match pair:
            case (_, int(other_address)):
                addresses.append(other_address)
            case _:
                return None
    if address is None or len(addresses) < 2:
        return None
    return _Node(address, addresses[0], addresses[1:])


def _is_on_arc(address: int, start: int, end: int) -> bool:
    """Return whether an address comes after `start` on the circle, and no later than `end`."""
    if start < end:
        return start < address <= end
    return address > start or address <= end


def _key(event: Event) -> int | None:
    return peek.whole(event.envelope.field("guid"))


class ChordMoments(KeyMoments):
    """Follows each request around the ring."""

    def __init__(self) -> None:
        self._hops: dict[int, int] = {}
        """The hops of a request between nodes, by the serial of its message in transit."""

    def describe(self, turn: Turn) -> Moments:
        """Yield what a node does with each request, and the end of a join."""
        node = _read_node(turn.device)
        if node is None:
            return
        forwarded = turn.sent(*_REQUESTS)
        for receipt in turn.received(*_REQUESTS):
            key = _key(receipt)
            if key is None:
                continue
            hops = self._hops.pop(receipt.envelope.serial, 0)
            send = _take_forwarded(receipt, forwarded)
            if send is not None:
                self._hops[send.envelope.serial] = hops + 1
                if sentence := _explain_hop(turn, node, key, send.envelope.destination):
                    yield send, sentence
            elif _is_on_arc(key, node.predecessor, node.address):
                yield from _describe_arrival(turn, receipt, key, hops)
        for send in turn.sent("JoinDoneMessage"):
            owned = f"the keys after {node.predecessor}, up to {node.address}"
            yield send, f"device {turn.actor} has joined the ring: it now owns {owned}"


def _take_forwarded(receipt: Event, sends: list[Event]) -> Event | None:
    """Remove the send that passes a received request on from a list, and return it."""
    for position, send in enumerate(sends):
        if send.envelope.cls is receipt.envelope.cls and _key(send) == _key(receipt):
            return sends.pop(position)
    return None


def _explain_hop(turn: Turn, node: _Node, key: int, receiver: Any) -> str:
    """Say why a node passes a key to a device, or nothing if the rules of Chord do not say so."""
    if receiver not in range(len(turn.devices)) or _is_on_arc(key, node.predecessor, node.address):
        return ""
    next_node = _read_node(turn.devices[int(receiver)])
    if next_node is None or next_node.address not in node.fingers:
        return ""
    target = next_node.address
    passes = f"device {turn.actor} passes key {key} to"
    if _is_on_arc(key, node.address, target):
        if target == node.fingers[0]:
            return f"{passes} its successor: {key} lies between {node.address} and {target}"
        return f"{passes} device {receiver}, its finger at that address" if target == key else ""
    if any(_is_on_arc(finger, target, key) for finger in node.fingers):
        return ""
    return f"{passes} device {receiver}, its last finger before {key}"


def _describe_arrival(turn: Turn, receipt: Event, key: int, hops: int) -> Moments:
    """Say that the owner of a key has stored it, or has answered for it."""
    owns = f"device {turn.actor} owns key {key}: it is the first node at or after {key}"
    if hops:
        owns += " (1 hop)" if hops == 1 else f" ({hops} hops)"
    if receipt.envelope.is_a("GetReqMessage"):
        is_served = any(_key(reply) == key for reply in turn.sent("GetRspMessage"))
    else:
        saved = pairs_in(peek.attribute(turn.device, "saved_data"))
        is_served = any(saved_key == key for saved_key, _ in saved)
    if is_served:
        yield receipt, owns
