"""Key moments of lecture 0: a device learns from a message that its pings have arrived."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from emulators.api.lectures import Envelope, Event, KeyMoments, Turn


class _Route(NamedTuple):
    """Where a ping has started, and how many hops it has made when it arrives."""

    origin: int
    hops: int


class PingMoments(KeyMoments):
    """Finds the pong that answers the last open ping, and the ping that completes a ring."""

    def __init__(self) -> None:
        self._pinged: defaultdict[int, set[int]] = defaultdict(set)
        self._unanswered: defaultdict[int, set[int]] = defaultdict(set)
        self._reached: set[tuple[int, int]] = set()  # sender and receiver of pings that arrived
        self._arrived: dict[int, _Route] = {}  # the last ping of each device
        self._in_transit: dict[int, _Route] = {}  # by the serial number of a ping

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Follow the pings and pongs of a turn."""
        for event in turn.events:
            if event.kind not in ("send", "receive") or not event.envelope.is_a("PingMessage"):
                continue
            envelope = event.envelope
            is_ping = envelope.field("is_ping")
            if event.kind == "send" and is_ping:
                self._send_ping(turn.actor, envelope)
            elif event.kind == "receive":
                receive = self._receive_ping if is_ping else self._receive_pong
                if sentence := receive(turn.actor, envelope):
                    yield event, sentence

    def _send_ping(self, device: int, ping: Envelope) -> None:
        self._pinged[device].add(ping.destination)
        self._unanswered[device].add(ping.destination)
        origin, hops = self._arrived.get(device, _Route(device, 0))
        self._in_transit[ping.serial] = _Route(origin, hops + 1)

    def _receive_ping(self, device: int, ping: Envelope) -> str:
        self._reached.add((ping.sender, device))
        route = self._in_transit.pop(ping.serial, None)
        if route is None:
            return ""
        if route.origin != device:
            self._arrived[device] = route
        elif route.hops > 1:
            return f"the ping is back at device {device}, after {route.hops} hops"
        return ""

    def _receive_pong(self, device: int, pong: Envelope) -> str:
        sender = pong.sender
        unanswered = self._unanswered[device]
        if sender not in unanswered or (device, sender) not in self._reached:
            return ""
        unanswered.remove(sender)
        if unanswered:
            return ""
        if len(self._pinged[device]) == 1:
            return f"device {device} has its pong, so it knows that its ping has arrived"
        return f"device {device} has the last pong, so it knows that all pings have arrived"
