"""Key moments of lecture 2: a route gets shorter or longer, and a packet arrives."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from emulators.api.lectures import Event, KeyMoments, Turn, peek

Routes = dict[int, tuple[int, float]]
"""The next hop and the distance, by destination."""


class RoutingMoments(KeyMoments):
    """Compares a routing table before and after a turn, and counts the hops of packets."""

    def __init__(self) -> None:
        self._hops: dict[int, int] = {}
        """For each packet in transit, by its serial number: the hops that it will have made."""

    def read(self, device: Any) -> Routes:
        """Return the routes of a device."""
        return _routes_in(peek.attribute(device, "routing_table"))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report the packets that arrive, and a route that a neighbor's table has changed."""
        yield from self._follow_packets(turn)
        if turn.before != turn.after:
            yield from _changed_routes(turn)

    def _follow_packets(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        arrived: dict[tuple[object, object], int] = {}  # hops, by the ends of a packet's route
        for event in turn.events:
            if event.kind not in ("send", "receive") or not event.envelope.is_a("RoutableMessage"):
                continue
            envelope = event.envelope
            first = peek.whole(envelope.field("first_node"))
            last = peek.whole(envelope.field("last_node"))
            if event.kind == "send":
                if (first, last) in arrived or first == turn.actor:
                    self._hops[envelope.serial] = arrived.get((first, last), 0) + 1
            elif hops := self._hops.pop(envelope.serial, 0):
                arrived[first, last] = hops
                if last == turn.actor and first != last:
                    distance = "1 hop" if hops == 1 else f"{hops} hops"
                    yield (
                        event,
                        f"the packet from device {first} reaches device {last} in {distance}",
                    )


def _routes_in(table: object) -> Routes:
    """Return the rows of a table that have the form of the template."""
    routes: Routes = {}
    if isinstance(table, dict):
        for destination, row in table.items():
            match destination, row:
                case int(), (int() as next_hop, int() | float() as distance):
                    routes[destination] = (next_hop, distance)
    return routes


def _changed_routes(turn: Turn) -> Iterator[tuple[Event, str]]:
    """Report the tables that change a route. What a device sends shows its routes in between."""
    routes = turn.before
    receipts: dict[int, Event] = {}  # the latest from each neighbor
    for event in turn.events:
        if event.kind not in ("send", "receive") or not event.envelope.is_a("RipMessage"):
            continue
        if event.kind == "receive":
            receipts[event.envelope.sender] = event
        elif receipts:
            # A device may advertise a route as infinite to its next hop, although it has it.
            advertised = _routes_in(event.envelope.field("table")).items()
            known = {to: row for to, row in advertised if row[0] != event.envelope.destination}
            yield from _compare(routes, known, receipts)
            routes = routes | known
    yield from _compare(routes, turn.after, receipts)


def _compare(old: Routes, new: Routes, receipts: dict[int, Event]) -> Iterator[tuple[Event, str]]:
    """Report one changed route. That to device 0 comes first, because the picture shows it."""
    for destination in sorted(old.keys() & new.keys()):
        old_hop, old_distance = old[destination]
        next_hop, distance = new[destination]
        receipt = receipts.get(next_hop)
        if receipt is None or destination == receipt.device:
            continue
        if distance < old_distance:
            route = (
                f"device {receipt.device} now reaches device {destination} via device {next_hop}"
            )
            yield receipt, f"{route}: distance {distance:g} beats {old_distance:g}"
            return
        if distance > old_distance and next_hop == old_hop:
            route = f"device {receipt.device}'s distance to device {destination}"
            change = f"rises from {old_distance:g} to {distance:g}"
            yield receipt, f"{route} {change}: its next hop has bad news"
            return
