"""The rules of the merge: every row rests on an offer, and no better offer is skipped."""

from __future__ import annotations

from typing import Any, NamedTuple

from emulators.api.lectures import Event, Property, about, table
from lectures.lecture02_routing.properties import counted

Rows = dict[int, tuple[int, int]]


def _is_row(destination: object, row: Any) -> bool:
    is_pair = type(row) in (tuple, list) and len(row) == 2
    return is_pair and type(destination) is type(row[0]) is type(row[1]) is int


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
        self.offers: dict[int, dict[tuple[int, int], int]] = {}  # the best, by hop and destination
        self.is_as_given: bool | None = None  # None as long as the tables fit either order of a row
        self._tables = 0

    def _rows(self, event: Event) -> Rows:
        if self.is_as_given is False:
            return {}
        sent = event.envelope
        rows = sent.fields.get("table") if sent.is_a("RipMessage") else None
        if isinstance(rows, dict) and all(map(_is_row, rows, rows.values())):
            return rows
        if not sent.is_a("RoutableMessage"):  # it may carry offers in another form
            self.is_as_given = False
        return {}

    def on_receive(self, event: Event) -> None:
        """Note the offers in a table."""
        hop = event.envelope.sender
        for destination, (_, distance) in self._rows(event).items():
            offers = self.offers.setdefault(event.device, {})
            offers[hop, destination] = min(distance, offers.get((hop, destination), distance))

    def on_send(self, event: Event) -> None:
        """Report a row that no offer explains."""
        device, rows = event.device, self._rows(event)
        others = {to: tuple(row) for to, row in rows.items() if to != device}
        if device not in self.offers:
            if any(row != (to, 1) for to, row in others.items()):
                self.is_as_given = False
            elif others.keys() - {1}:
                self.is_as_given = True
        elif self.is_as_given and others:
            self._tables += 1
            for to, (hop, distance) in others.items():
                is_link = (hop, distance) == (to, 1)
                if not is_link and distance < min(self.number_of_devices, 16):  # not infinite
                    self._judge(event, to, hop, distance)

    def _judge(self, event: Event, to: int, hop: int, distance: int) -> None:
        offer = self.offers[event.device].get((hop, to))
        if offer == distance + 1:  # the link costs -1, as in task 7
            self.is_as_given = False
        elif offer is None or distance <= offer:
            offered = "made no such offer" if offer is None else f"offered {offer} at best"
            self.violated(
                f"device {event.device} has device {to} at distance {distance} via device "
                f"{hop}, which {offered}",
                event,
                hint="the next hop is the neighbor that made the offer, and the destination is "
                "one link farther from this device than from that neighbor (rule 3)",
                about=about.value(event.device, "routing_table", to),
            )

    def not_judged(self) -> str:
        """Return why no table was judged."""
        if self.is_as_given is False:
            return "the program uses its own tables, messages or link costs"
        return "" if self._tables else "no table was sent after an offer"

    def looked_at(self) -> str:
        """Return how many tables were judged."""
        return f"{self._tables:,} table{'s' * (self._tables > 1)}"


class _Merge(NamedTuple):
    """A table that a device has received, and the rows that the device can gain from it."""

    event: Event
    better_rows: Rows
    unique_rows: Rows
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
    vacuous = ("_judged", "no merged table offered several new or shorter routes")

    def __init__(self) -> None:
        super().__init__()
        self._merges: dict[int, _Merge] = {}
        self._offered: set[tuple[int, int, tuple[int, int]]] = set()  # device, destination, row
        self._judged = 0

    def on_receive(self, event: Event) -> None:
        """Judge the device's previous merge, which is over by now, and note the next one."""
        previous = self._merges.pop(event.device, None)
        if previous is not None:
            self._judge(previous)
        if event.envelope.is_a("RipMessage"):
            self._note_offers(event)

    def on_crash(self, event: Event) -> None:
        """Forget the merge that a crash has interrupted."""
        self._merges.pop(event.device, None)

    def _own_rows(self, device: int) -> Rows:
        """Return a device's table, or no rows unless it has the template's format on a ring."""
        rows = _as_rows(table(self.device[device], "routing_table"))
        neighbors = [(device + step) % self.number_of_devices for step in (-1, 1)]
        if all(rows.get(neighbor) == (neighbor, 1) for neighbor in neighbors):
            return rows
        return {}

    def _note_offers(self, event: Event) -> None:
        device = event.device
        sender = event.envelope.sender
        own_rows = self._own_rows(device)
        better_rows: Rows = {}
        unique_rows: Rows = {}
        for to, (hop, distance) in _as_rows(event.envelope.fields.get("table")).items():
            row = (sender, distance + 1)
            # A route that leads to this device, or back through it, is of no use to it.
            if device not in (to, hop) and _is_better(row, own_rows.get(to)):
                better_rows[to] = row
                if (device, to, row) not in self._offered:
                    unique_rows[to] = row
            self._offered.add((device, to, row))
        if own_rows and len(better_rows) > 1:
            self._merges[device] = _Merge(event, better_rows, unique_rows)

    def _judge(self, merge: _Merge) -> None:
        device = merge.event.device
        own_rows = self._own_rows(device)
        taken = [to for to, row in merge.unique_rows.items() if own_rows.get(to) == row]
        if not taken:
            return
        self._judged += 1
        for to, row in merge.better_rows.items():
            sender, distance = row
            if 2 * distance < self.number_of_devices and _is_better(row, own_rows.get(to)):
                self.violated(
                    f"device {device} takes the route to device {taken[0]} from a table of device "
                    f"{sender}, but skips the {'shorter' if to in own_rows else 'new'} route to "
                    f"device {to} in the same table",
                    merge.event,
                    hint="one table can bring several updates: go through all its rows, and "
                    "collect the changes in one table before you return it (rule 4)",
                    about=[about.value(device, "routing_table", to), about.ignored(merge.event)],
                )
                return

    def looked_at(self) -> str:
        """Return how many merges were judged."""
        return f"{counted(self._judged, 'table')} with several updates"


def _as_rows(rows: object) -> Rows:
    """Return the rows of a table that are pairs of integers."""
    if not isinstance(rows, dict):
        return {}
    return {to: (row[0], row[1]) for to, row in rows.items() if _is_row(to, row)}


def _is_better(offered: tuple[int, int], known: tuple[int, int] | None) -> bool:
    return known is None or offered[1] < known[1]
