"""Key moments of lecture 0: a device learns from a message that its pings have arrived."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from emulators.api.lectures import Event, KeyMoments, Turn


class PingMoments(KeyMoments):
    """Finds the pong that answers the last open ping, and the ping that completes a ring."""

    def __init__(self) -> None:
        self._pinged: defaultdict[int, set[int]] = defaultdict(set)
        self._unanswered: defaultdict[int, set[int]] = defaultdict(set)
        self._reached: set[tuple[int, int]] = set()  # sender and receiver of pings that arrived
        self._hops: dict[int, tuple[int, int]] = {}
        """For each device: where the ping that it got has started, and how many hops it took."""

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Follow the pings and pongs of a turn."""
        for event in turn.events:
            if event.kind not in ("send", "receive") or not event.envelope.is_a("PingMessage"):
                continue
            envelope = event.envelope
            is_ping = envelope.field("is_ping")
            if event.kind == "send" and is_ping:
                self._pinged[turn.actor].add(envelope.destination)
                self._unanswered[turn.actor].add(envelope.destination)
            elif event.kind == "receive":
                receive = self._receive_ping if is_ping else self._receive_pong
                if sentence := receive(turn.actor, envelope.sender):
                    yield event, sentence

    def _receive_ping(self, device: int, sender: int) -> str:
        self._reached.add((sender, device))
        origin, hops = self._hops.get(sender, (sender, 0))
        if origin == device:
            return f"the ping is back at device {device}, after {hops + 1} hops" if hops else ""
        self._hops[device] = (origin, hops + 1)
        return ""

    def _receive_pong(self, device: int, sender: int) -> str:
        unanswered = self._unanswered[device]
        if sender not in unanswered or (device, sender) not in self._reached:
            return ""
        unanswered.remove(sender)
        if unanswered:
            return ""
        if len(self._pinged[device]) == 1:
            return f"device {device} has its pong, so it knows that its ping has arrived"
        return f"device {device} has the last pong, so it knows that all pings have arrived"
