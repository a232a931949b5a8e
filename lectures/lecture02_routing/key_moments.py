"""The key moments of lecture 2: routes are found or change, the tables settle, a packet arrives."""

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

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield captions for the packets that arrive in a turn, and for the routes that change."""
        yield from self._describe_arrivals(turn)
        if turn.before != turn.after:
            yield from _describe_route_changes(turn)
            yield from self._describe_tables(turn)

    def _describe_tables(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield a caption if a change to one table makes all of them complete, or final."""
        running = [index for index in range(len(turn.devices)) if index not in turn.crashed]
        tables = {}
        for index in running:
            tables[index] = self.read(turn.devices[index])
            if any(other not in tables[index] for other in running if other != index):
                return

        caption = f"all {len(tables)} tables are complete"
        if all(_has_best_routes(turn.devices[index], index, tables) for index in running):
            yield turn.last, f"{caption}, and no neighbor knows a shorter route", "final tables"
        elif any(other not in turn.before for other in running if other != turn.actor):
            yield turn.last, f"{caption}: device {turn.actor} has its last route", "full tables"

    def _describe_arrivals(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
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
                    caption = f"the packet from device {first} reaches device {last} in {hops}"
                    yield event, caption, "packet"


def _has_best_routes(device: object, index: int, tables: dict[int, _Routes]) -> bool:
    """Return whether each route of a device is one hop longer than the best of its neighbors'."""
    neighbors = peek.attribute(device, "neighbors", peek.COLLECTIONS) or ()
    running_neighbors = [other for other in tables if other in neighbors]
    for destination in tables.keys() - {index}:
        offers = [
            0 if neighbor == destination else tables[neighbor][destination].distance
            for neighbor in running_neighbors
        ]
        if not offers or tables[index][destination].distance != min(offers) + 1:
            return False
    return True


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


def _describe_route_changes(turn: Turn) -> Iterator[tuple[Event, str, str]]:
    """Yield a caption for each merge in a turn that adds a route, or changes its distance.

    A device may merge several tables in one turn. Its routes between two merges are visible only in
    the tables that it sends, so each sent table is compared with the routes before it.
    """
    routes = turn.before
    last_receipts: dict[int, Event] = {}
    for event in _list_message_events(turn, "RipMessage"):
        envelope = event.envelope
        if event.kind == "receive":
            # A table that only repeats the previous one cannot be the cause of a change.
            previous = last_receipts.get(envelope.sender)
            if previous is None or previous.envelope.field("table") != envelope.field("table"):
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
) -> tuple[Event, str, str] | None:
    """Find the first route that has changed or else is new, and return its cause with a caption.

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
        device = f"device {receipt.device}"
        if distance < old_distance:
            route = f"{device} now reaches device {destination} via device {next_hop}"
            caption = f"{route}: distance {distance:g} beats {old_distance:g}"
            return receipt, caption, "shorter route"
        if distance > old_distance and next_hop == old_hop:
            subject = f"{device}'s distance to device {destination}"
            change = f"{subject} rises from {old_distance:g} to {distance:g}"
            return receipt, f"{change}: its next hop has bad news", "longer route"

    for destination in sorted(new_routes.keys() - old_routes.keys()):
        next_hop, distance = new_routes[destination]
        receipt = last_receipts.get(next_hop)
        if receipt is not None and destination not in (receipt.device, next_hop):
            action = f"device {receipt.device} learns a route to device {destination}"
            return receipt, f"{action} via device {next_hop}: distance {distance:g}", "new route"
    return None
