"""The key moments of lecture 12: a route request is answered, and the reply completes the route."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from emulators.api.lectures import Event, KeyMoments, Turn, peek

_Moments = Iterator[tuple[Event, str, str]]


class RouteMoments(KeyMoments):
    """Finds the two ends of a route discovery: where the flood turns back, and where it began."""

    def read(self, device: Any) -> dict[Any, Any]:
        """Return a copy of a device's next hops. A `Turn` has that in `before` and `after`."""
        return dict(_peek_next_hops(device))

    def describe(self, turn: Turn) -> _Moments:
        """Yield the key moments in one turn of a device, each with its caption."""
        yield from _describe_new_replies(turn)
        yield from _describe_completed_routes(turn)


def _describe_new_replies(turn: Turn) -> _Moments:
    """Yield a caption for each reply that a device creates itself, saying why it can answer."""
    requested_ends = {_peek_ends(event) for event in turn.received("AodvRreqMessage")}
    forwarded_ends = {_peek_ends(event) for event in turn.received("AodvRrepMessage")}
    for reply in turn.sent("AodvRrepMessage"):
        ends = _peek_ends(reply)
        if ends not in requested_ends or ends in forwarded_ends:
            continue
        _, last = ends
        if last == turn.actor:
            receiver = reply.envelope.destination
            caption = f"the RREQ has found device {last}, which replies to device {receiver}"
            yield reply, caption, "reply"
        elif last in turn.before:
            caption = f"device {turn.actor} replies for device {last}: it has a route there"
            yield reply, caption, "reply for another"


def _describe_completed_routes(turn: Turn) -> _Moments:
    """Yield a caption with the whole route when a reply reaches the device that asked for it.

    There is a caption only if the reply has changed that device's next hop.
    """
    for reply in turn.received("AodvRrepMessage"):
        first, last = _peek_ends(reply)
        if first != turn.actor or last is None:
            continue
        next_hop = turn.after.get(last)
        if next_hop == turn.before.get(last) or next_hop != reply.envelope.sender:
            continue
        if route := _follow_route(turn.devices, turn.actor, last):
            route_text = " → ".join(str(device) for device in route)
            yield reply, f"the RREP is back, so device {first} has a route: {route_text}", "route"


def _peek_next_hops(device: object) -> dict[Any, Any]:
    """Return a device's next hop for each destination, or {} if it has no `forward_path`."""
    return peek.attribute(device, "forward_path", dict) or {}


def _peek_ends(event: Event) -> tuple[int | None, int | None]:
    """Return `first` and `last` of an event's message. Each is None unless it is an index."""
    envelope = event.envelope
    return peek.whole(envelope.field("first")), peek.whole(envelope.field("last"))


def _follow_route(devices: Sequence[object], first: int, last: int) -> list[int]:
    """Return the devices on the route from `first` to `last`, or [] if it has a gap or a loop."""
    route = [first]
    while route[-1] != last:
        next_hops = _peek_next_hops(devices[route[-1]])
        next_hop = peek.whole(next_hops.get(last))
        if next_hop is None or next_hop >= len(devices) or next_hop in route:
            return []
        route.append(next_hop)
    return route
