"""Key moments of lecture 12: a route request is answered, and the reply completes the route."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from emulators.api.lectures import Envelope, Event, KeyMoments, Turn, peek


class RouteMoments(KeyMoments):
    """Finds the two ends of a route discovery: where the flood turns back, and where it began."""

    def read(self, device: Any) -> dict[Any, Any]:
        """Return the next hops of a device, by destination."""
        return dict(peek.attribute(device, "forward_path", dict) or {})

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report a new reply, and one that gives the device which has asked a new route."""
        replies = turn.received("AodvRrepMessage")
        requested = {_ends(event.envelope) for event in turn.received("AodvRreqMessage")}
        passed_on = {_ends(event.envelope) for event in replies}
        for event in turn.sent("AodvRrepMessage"):
            _, last = ends = _ends(event.envelope)
            if ends not in requested or ends in passed_on:
                continue
            if last == turn.actor:
                way_back = f"device {event.envelope.destination}"
                yield event, f"the RREQ has found device {last}, which replies to {way_back}"
            elif last in turn.before:
                yield event, f"device {turn.actor} replies for device {last}: it has a route there"

        for event in replies:
            first, last = _ends(event.envelope)
            if first != turn.actor or last is None:
                continue
            is_new = turn.before.get(last) != turn.after.get(last) == event.envelope.sender
            if is_new and (route := _route(turn.devices, turn.actor, last)):
                path = " → ".join(map(str, route))
                yield event, f"the RREP is back, so device {first} has a route: {path}"


def _ends(envelope: Envelope) -> tuple[int | None, int | None]:
    return peek.whole(envelope.field("first")), peek.whole(envelope.field("last"))


def _route(devices: Sequence[object], first: int, last: int) -> list[int]:
    """Follow the next hops from one device to another; return an empty list if they fail."""
    route = [first]
    while route[-1] != last:
        next_hops = peek.attribute(devices[route[-1]], "forward_path", dict) or {}
        hop = peek.whole(next_hops.get(last))
        if hop is None or hop >= len(devices) or hop in route:
            return []
        route.append(hop)
    return route
