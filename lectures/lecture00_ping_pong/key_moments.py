"""The key moments of lecture 0: when a device learns that its pings have arrived."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from emulators.api.lectures import Envelope, Event, KeyMoments, Turn


class _PingRoute(NamedTuple):
    """Where a ping has started, and how many hops it has made when it arrives."""

    origin: int
    hops: int


class PingMoments(KeyMoments):
    """Finds the pong that answers the last open ping, and the ping that completes a ring."""

    def __init__(self) -> None:
        # For each device: to whom it has sent a ping, and which of those still owe it a pong.
        self._ping_targets: defaultdict[int, set[int]] = defaultdict(set)
        self._awaited_targets: defaultdict[int, set[int]] = defaultdict(set)
        self._delivered_links: set[tuple[int, int]] = set()  # sender and receiver of each ping
        self._last_route_by_device: dict[int, _PingRoute] = {}
        self._route_by_serial: dict[int, _PingRoute] = {}  # for the pings in transit

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Follow the pings and pongs of a turn, and yield each key moment with its caption."""
        for event in turn.events:
            if event.kind not in ("send", "receive") or not event.envelope.is_a("PingMessage"):
                continue
            envelope = event.envelope
            is_ping = envelope.field("is_ping")
            if event.kind == "send":
                if is_ping:
                    self._note_sent_ping(turn.actor, envelope)
                continue
            if is_ping:
                caption = self._receive_ping(turn.actor, envelope)
            else:
                caption = self._receive_pong(turn.actor, envelope)
            if caption:
                yield event, caption

    def _note_sent_ping(self, device: int, ping: Envelope) -> None:
        """Record that `device` now awaits a pong, and how many hops its ping will have made."""
        self._ping_targets[device].add(ping.destination)
        self._awaited_targets[device].add(ping.destination)
        # A device that has received a ping forwards it. Any other device starts a new one.
        route = self._last_route_by_device.get(device, _PingRoute(origin=device, hops=0))
        self._route_by_serial[ping.serial] = _PingRoute(route.origin, route.hops + 1)

    def _receive_ping(self, device: int, ping: Envelope) -> str:
        """Record that a ping has arrived at `device`, and return a caption or an empty string.

        There is a caption only if the ping has gone around the ring, back to where it started.
        """
        self._delivered_links.add((ping.sender, device))
        route = self._route_by_serial.pop(ping.serial, None)
        if route is None:
            return ""
        # The device will pass on a foreign ping, and the ping that it sends continues this route.
        if route.origin != device:
            self._last_route_by_device[device] = route
        elif route.hops > 1:
            return f"the ping is back at device {device}, after {route.hops} hops"
        return ""

    def _receive_pong(self, device: int, pong: Envelope) -> str:
        """Record that a pong has arrived at `device`, and return a caption or an empty string.

        There is a caption only if this is the last pong that the device was waiting for.
        """
        awaited_targets = self._awaited_targets[device]
        has_ping_arrived = (device, pong.sender) in self._delivered_links
        if pong.sender not in awaited_targets or not has_ping_arrived:
            return ""
        awaited_targets.remove(pong.sender)
        if awaited_targets:
            return ""
        if len(self._ping_targets[device]) == 1:
            return f"device {device} has its pong, so it knows that its ping has arrived"
        return f"device {device} has the last pong, so it knows that all pings have arrived"
