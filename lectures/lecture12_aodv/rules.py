"""The rules of AODV that a single step can break: copies are dropped, and routes form no loop."""

from __future__ import annotations

from collections.abc import Hashable
from typing import Any

from emulators.api.lectures import Event, Property, about, frozen, words
from lectures.lecture02_routing.forwarding import NoLoops

MAX_COPIES = 5
"""How often a device may forward one request to one neighbor, as it learns of shorter paths."""


class FloodRule(Property):
    """Property that no device passes the same request on again and again.

    A device may forward the same request to the same neighbor up to five times, for example when it
    learns of a shorter reverse route. A request is identified by the fields that its originator
    set. Fields that change along the way, such as a hop count, are ignored.
    """

    name = "flood_rule"
    sentence = "A request that was seen before is dropped."
    vacuous = ("copy_counts", "no request was forwarded")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        # The (name, value) pairs that originators have sent, by the two ends of the route.
        self.original_fields: dict[Hashable, set[Hashable]] = {}
        self.copy_counts: dict[Hashable, int] = {}  # by link and request

    def on_send(self, event: Event) -> None:
        """Count a route request."""
        envelope = event.envelope
        if envelope.is_a("AodvRreqMessage"):
            self.count(event, envelope.required("first"), envelope.required("last"))

    def count(self, event: Event, first: Any, last: Any) -> None:
        """Count one send of a route request, and report a device that forwards it too often.

        The request is that of device `first` for a route to device `last`.
        """
        sender = event.device
        receiver = event.envelope.destination
        fields = {(name, frozen(value)) for name, value in event.envelope.fields.items()}
        original_fields = self.original_fields.setdefault(frozen((first, last)), set())
        if sender == first:
            original_fields.update(fields)
            return

        link = frozen((sender, receiver))
        # Copies of one request share the values that its originator set. Values that have changed
        # on the way, such as a hop count, are left out.
        request_id = frozenset(fields & original_fields)
        copy_count = self.copy_counts.get((link, request_id), 0) + 1
        self.copy_counts[link, request_id] = copy_count
        if copy_count > MAX_COPIES:
            self.violated(
                f"device {sender} has sent the request of device {first} for device {last} "
                f"to its neighbor {receiver} again and again ({copy_count} times)",
                event,
                hint="rule 2: a device drops a request that it has seen before",
                about=about.message(event),
            )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "120 forwarded"."""
        return f"{sum(self.copy_counts.values()):,} forwarded"


class NeverACircle(NoLoops):
    """Property that the next hops never form a loop.

    The routes in `forward_path` are checked whenever they change, so a loop is a violation even if
    a later reply removes it.
    """

    events_only = True
    watches = ("forward_path",)

    def __init__(self) -> None:
        super().__init__()
        self.next_hops: dict[int, dict[int, int]] = {}  # by device, and then by destination

    def on_change(self, event: Event) -> None:
        """Check each route that a device has added or changed."""
        device = event.device
        previous_hops = self.next_hops.get(device, {})
        self.next_hops[device] = self._read_valid_hops(self.device[device])
        for last, next_hop in self.next_hops[device].items():
            if next_hop != previous_hops.get(last):
                self._check_route(device, last)

    def on_crash(self, event: Event) -> None:
        """Forget the routes of a crashed device."""
        self.next_hops.pop(event.device, None)

    # A search pickles a property that inspects devices, unless it overrides these two methods. That
    # is slow, and it tells tables apart by the order of their entries, which multiplies the states.

    def fork(self) -> Property:
        """Return the default copy of this property, which has its own routing tables.

        A search pickles a property unless it overrides this method, and pickling is slow.
        """
        return super().fork()

    def state(self) -> Hashable:
        """Return the default state of this property, which ignores the order of table entries.

        Without this override, a search would compare pickles, in which that order matters.
        """
        return super().state()

    def _check_route(self, start: int, last: int) -> None:
        """Report a loop if the next hops toward device `last` lead from `start` back to itself."""
        path = []
        device = start
        while device not in path:
            routes = self.next_hops.get(device, {})
            if device == last or last not in routes:
                return
            path.append(device)
            device = routes[last]
        if device != start:  # This loop existed before the route of `start` was changed.
            return
        loop_text = " - ".join(str(member) for member in [*path, start])
        self.violated(
            f"the next hops of {words.devices(sorted(path))} towards device {last} "
            f"lead in a circle: {loop_text}",
            hint="rule 6: a route is replaced only by a newer one, or by a shorter one with "
            "the same sequence number",
            about=[about.value(member, "forward_path", last) for member in path],
        )
