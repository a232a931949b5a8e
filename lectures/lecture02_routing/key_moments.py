"""The key moments of lecture 2: a route gets shorter or longer, and a packet arrives."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words


class _Route(NamedTuple):
    next_hop: int
    distance: float


_Routes = dict[int, _Route]
"""The routes of a device, by destination."""


class RoutingMoments(KeyMoments):
    """Compares a routing table before and after a turn, and counts the hops of packets."""

    def __init__(self) -> None:
        # For each packet in transit, by serial number: the hops it will have made on arrival.
        self._hops_by_serial: dict[int, int] = {}

    def read(self, device: Any) -> _Routes:
        """Return a device's routes, which `describe` gets as `turn.before` and `turn.after`."""
        return _parse_routes(peek.attribute(device, "routing_table"))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Yield captions for the packets that arrive in a turn, and for the routes that change."""
        yield from self._describe_arrivals(turn)
        if turn.before != turn.after:
            yield from _describe_route_changes(turn)

    def _describe_arrivals(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Yield a caption for each packet that reaches its destination in this turn.

        The caption says how many hops the packet has made. Each hop is a separate message, so a
        sent packet inherits the hop count of the received packet with the same first and last node.
        """
        # The hops of the packets that were received in this turn, by their first and last node.
        hops_by_route: dict[tuple[object, object], int] = {}
        for event in _list_message_events(turn, "RoutableMessage"):
            envelope = event.envelope
            first = peek.whole(envelope.field("first_node"))
            last = peek.whole(envelope.field("last_node"))
            route = (first, last)
            if event.kind == "send":
                if route in hops_by_route or first == turn.actor:
                    self._hops_by_serial[envelope.serial] = hops_by_route.get(route, 0) + 1
            elif envelope.serial in self._hops_by_serial:
                hops_by_route[route] = self._hops_by_serial.pop(envelope.serial)
                if last == turn.actor and first != last:
                    hops = words.plural(hops_by_route[route], "hop")
                    yield event, f"the packet from device {first} reaches device {last} in {hops}"


def _list_message_events(turn: Turn, class_name: str) -> list[Event]:
    """Return the events of a turn in which a message of this class is sent or received."""
    message_events = [event for event in turn.events if event.kind in ("send", "receive")]
    return [event for event in message_events if event.envelope.is_a(class_name)]


def _parse_routes(table: object) -> _Routes:
    """Return those rows of a routing table that are (next hop, distance) pairs."""
    routes: _Routes = {}
    if isinstance(table, dict):
        for destination, row in table.items():
            match destination, row:
                case int(), (int() as next_hop, int() | float() as distance):
                    routes[destination] = _Route(next_hop, distance)
    return routes


def _describe_route_changes(turn: Turn) -> Iterator[tuple[Event, str]]:
    """Yield a caption for each merge in a turn that changes the distance of a route.

    A device may merge several tables in one turn. Its routes between two merges are visible only in
    the tables that it sends, so each sent table is compared with the routes before it.
    """
    routes = turn.before
    last_receipts: dict[int, Event] = {}
    for event in _list_message_events(turn, "RipMessage"):
        envelope = event.envelope
        if event.kind == "receive":
            last_receipts[envelope.sender] = event
        elif last_receipts:
            # Skip the routes that lead through the receiver, because a device may advertise those
            # with an infinite distance ("poisoned reverse").
            sent_routes = {
                destination: route
                for destination, route in _parse_routes(envelope.field("table")).items()
                if route.next_hop != envelope.destination
            }
            if moment := _describe_first_change(routes, sent_routes, last_receipts):
                yield moment
            routes = routes | sent_routes
    if moment := _describe_first_change(routes, turn.after, last_receipts):
        yield moment


def _describe_first_change(
    old_routes: _Routes, new_routes: _Routes, last_receipts: dict[int, Event]
) -> tuple[Event, str] | None:
    """Find the first route whose distance has changed, and return its cause with a caption.

    The cause is the latest receipt of a table from the route's next hop, which `last_receipts` has
    for each neighbor. The route to device 0 is tried first, because the picture shows it. Returns
    None if no received table explains a change.
    """
    for destination in sorted(old_routes.keys() & new_routes.keys()):
        old_hop, old_distance = old_routes[destination]
        next_hop, distance = new_routes[destination]
        receipt = last_receipts.get(next_hop)
        if receipt is None or destination == receipt.device:
            continue
        if distance < old_distance:
            return receipt, (
                f"device {receipt.device} now reaches device {destination} via device {next_hop}: "
                f"distance {distance:g} beats {old_distance:g}"
            )
        if distance > old_distance and next_hop == old_hop:
            return receipt, (
                f"device {receipt.device}'s distance to device {destination} "
                f"rises from {old_distance:g} to {distance:g}: its next hop has bad news"
            )
    return None
