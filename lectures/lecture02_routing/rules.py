"""The rules of a merge in RIP: every row is backed by an offer, and no better offer is skipped.

An *offer* is a row in a table that a neighbor has sent. The numbers of the rules are those in the
lecture's text.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from emulators.api.lectures import Event, Property, about, table, words
from lectures.lecture02_routing.tables import INFINITY, get_distance

_Row = tuple[int, int]
"""A next hop and a distance."""
_Rows = dict[int, _Row]
"""The rows of a routing table, by destination."""


def _is_template_row(destination: object, row: Any) -> bool:
    """Return whether an entry of a table maps an integer to a plain pair of integers."""
    if type(row) not in (tuple, list) or len(row) != 2:
        return False
    return all(type(number) is int for number in (destination, *row))


class OfferRule(Property):
    """Property that no row is shorter than the offer of its next hop, plus one link.

    The rule applies only to tables in the template's format, with links that cost 1. The check
    recognizes that format from the first tables that a program sends, in which the neighbors are at
    distance 1. For any other program, only the resulting routes are checked. Rows with an infinite
    distance are exempt.
    """

    name = "offer_rule"
    sentence = "A route is at least one link longer than the route that its next hop offered."
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        # For each device, the shortest distance that it was offered, by neighbor and destination.
        self.best_offers: dict[int, dict[tuple[int, int], int]] = {}
        self.has_template_format: bool | None = None  # None until a table shows the format.
        self._table_count = 0

    def on_receive(self, event: Event) -> None:
        """Remember the offers in a table that a device receives."""
        neighbor = event.envelope.sender
        for destination, (_, distance) in self._read_rows(event).items():
            offers = self.best_offers.setdefault(event.device, {})
            previous_offer = offers.get((neighbor, destination), distance)
            offers[neighbor, destination] = min(distance, previous_offer)

    def on_send(self, event: Event) -> None:
        """Check that each row of a sent table follows from an offer that the sender has received.

        A table that a device sends before it has received any offer cannot be checked. Such a table
        is used to detect whether the program has the template's format.
        """
        rows = {
            destination: row
            for destination, row in self._read_rows(event).items()
            if destination != event.device
        }
        if event.device not in self.best_offers:
            self._detect_format(rows)
        elif self.has_template_format and rows:
            self._table_count += 1
            infinity = min(self.number_of_devices, INFINITY)
            for destination, (next_hop, distance) in rows.items():
                is_direct_link = next_hop == destination and distance == 1
                if not is_direct_link and distance < infinity:
                    self._check_row(event, destination, next_hop, distance)

    def _read_rows(self, event: Event) -> _Rows:
        """Return the routing table in the message of an event, or {} if there is none to check.

        A message in an unknown format may carry offers that the check cannot see. Such a message
        therefore sets `has_template_format` to False, which turns the check off.
        """
        if self.has_template_format is False:
            return {}
        envelope = event.envelope
        rows = envelope.fields.get("table") if envelope.is_a("RipMessage") else None
        if isinstance(rows, dict) and all(_is_template_row(*entry) for entry in rows.items()):
            return rows
        if not envelope.is_a("RoutableMessage"):
            self.has_template_format = False
        return {}

    def _detect_format(self, first_rows: _Rows) -> None:
        """Infer the format from a table that a device sends before it has received any offer.

        In the template's format, each row of such a table is (neighbor, 1).
        """
        if any(tuple(row) != (neighbor, 1) for neighbor, row in first_rows.items()):
            self.has_template_format = False
        elif any(neighbor != 1 for neighbor in first_rows):
            # The row (1, 1) alone proves nothing: it also fits the order (distance, next hop).
            self.has_template_format = True

    def _check_row(self, event: Event, destination: int, next_hop: int, distance: int) -> None:
        """Report a row of a sent table unless it is longer than the best offer of its next hop."""
        offer = self.best_offers[event.device].get((next_hop, destination))
        if offer == distance + 1:
            # The program gives this link the cost -1, as task 7 asks, so the rule does not apply.
            self.has_template_format = False
        elif offer is None or distance <= offer:
            offer_text = "made no such offer" if offer is None else f"offered {offer} at best"
            self.violated(
                f"device {event.device} has device {destination} at distance {distance} via device "
                f"{next_hop}, which {offer_text}",
                event,
                hint="the next hop is the neighbor that made the offer, and the destination is "
                "one link farther from this device than from that neighbor (rule 3)",
                about=about.value(event.device, "routing_table", destination),
            )

    def not_judged(self) -> str:
        """Return why no table was checked, or an empty string if one was."""
        if self.has_template_format is False:
            return "the program uses its own tables, messages or link costs"
        return "" if self._table_count else "no table was sent after an offer"

    def looked_at(self) -> str:
        """Summarize how many tables were checked."""
        return words.plural(self._table_count, "table")


class _Merge(NamedTuple):
    """A table that a device has received, and the rows that the device can gain from it."""

    receipt: Event
    better_rows: _Rows
    unique_rows: _Rows
    """The better rows that no earlier table has offered. Taking one proves that the merge began."""


class WholeMerge(Property):
    """Property that a device which takes one offer from a table also takes the other better ones.

    A merge that skips offers works as long as each table brings only one update. It loses routes
    when a table overtakes an earlier one. The rule applies only to a ring with tables in the
    template's format. A device may postpone a whole table, and may skip routes that lead halfway
    around the ring or farther.
    """

    name = "whole_merge"
    sentence = "A device that merges a table takes every new or shorter route in it."
    vacuous = ("_merge_count", "no merged table offered several new or shorter routes")

    def __init__(self) -> None:
        super().__init__()
        self._open_merges: dict[int, _Merge] = {}
        self._past_offers: set[tuple[int, int, _Row]] = set()  # A device, a destination and a row.
        self._merge_count = 0

    def on_receive(self, event: Event) -> None:
        """Check the device's previous merge, which is over by now, and begin the next one."""
        previous_merge = self._open_merges.pop(event.device, None)
        if previous_merge is not None:
            self._check_merge(previous_merge)
        if event.envelope.is_a("RipMessage"):
            self._begin_merge(event)

    def on_crash(self, event: Event) -> None:
        """Forget the merge that a crash has interrupted."""
        self._open_merges.pop(event.device, None)

    def _read_current_rows(self, device: int) -> _Rows:
        """Return the current routing table of a device, or {} if the rule does not apply to it.

        The rule applies only if the table has the template's row (neighbor, 1) for both of the
        device's neighbors on the ring.
        """
        rows = _parse_rows(table(self.device[device], "routing_table"))
        neighbors = [(device + step) % self.number_of_devices for step in (-1, 1)]
        if all(rows.get(neighbor) == (neighbor, 1) for neighbor in neighbors):
            return rows
        return {}

    def _begin_merge(self, receipt: Event) -> None:
        """Record which rows of a received table are better than those that the device has.

        `_check_merge` later looks whether the device has taken them. A merge with a single better
        row is not recorded, because it cannot be done in part.
        """
        device = receipt.device
        current_rows = self._read_current_rows(device)
        offers = _parse_rows(receipt.envelope.fields.get("table"))
        better_rows: _Rows = {}
        unique_rows: _Rows = {}
        for destination, (next_hop, distance) in offers.items():
            row = (receipt.envelope.sender, distance + 1)
            # A route that leads to this device, or back through it, is of no use to it.
            is_usable = device not in (destination, next_hop)
            if is_usable and _is_better(row, current_rows.get(destination)):
                better_rows[destination] = row
                # If the device takes this row, it can only be from this table.
                if (device, destination, row) not in self._past_offers:
                    unique_rows[destination] = row
            self._past_offers.add((device, destination, row))
        if current_rows and len(better_rows) > 1:
            self._open_merges[device] = _Merge(receipt, better_rows, unique_rows)

    def _check_merge(self, merge: _Merge) -> None:
        """Report a finished merge in which the device took one better row and skipped another."""
        current_rows = self._read_current_rows(merge.receipt.device)
        updated_destinations = [
            destination
            for destination, row in merge.unique_rows.items()
            if current_rows.get(destination) == row
        ]
        # Without a row that only this table has offered, the device may have postponed the merge.
        if not updated_destinations:
            return
        self._merge_count += 1
        for destination, row in merge.better_rows.items():
            # A route that leads halfway around the ring or farther may be skipped, because the
            # other direction is at least as short.
            is_less_than_halfway = 2 * get_distance(row) < self.number_of_devices
            if is_less_than_halfway and _is_better(row, current_rows.get(destination)):
                device = merge.receipt.device
                improvement = "shorter" if destination in current_rows else "new"
                skipped_row = about.value(device, "routing_table", destination)
                self.violated(
                    f"device {device} takes the route to device {updated_destinations[0]} from a "
                    f"table of device {merge.receipt.envelope.sender}, but skips the {improvement} "
                    f"route to device {destination} in the same table",
                    merge.receipt,
                    hint="one table can bring several updates: go through all its rows, and "
                    "collect the changes in one table before you return it (rule 4)",
                    about=[skipped_row, about.ignored(merge.receipt)],
                )
                return

    def looked_at(self) -> str:
        """Summarize how many merges were checked."""
        return f"{words.plural(self._merge_count, 'table')} with several updates"


def _parse_rows(routing_table: object) -> _Rows:
    """Return those rows of a table that are pairs of integers, as tuples."""
    if not isinstance(routing_table, dict):
        return {}
    return {
        destination: tuple(row)
        for destination, row in routing_table.items()
        if _is_template_row(destination, row)
    }


def _is_better(offered_row: _Row, current_row: _Row | None) -> bool:
    """Return whether an offered route is new, or shorter than the current one."""
    if current_row is None:
        return True
    _, offered_distance = offered_row
    _, current_distance = current_row
    return offered_distance < current_distance
