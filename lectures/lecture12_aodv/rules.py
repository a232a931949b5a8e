"""The rules of AODV that show in a single step: copies are dropped, and routes form no circle."""

from __future__ import annotations

from collections.abc import Hashable
from typing import Any

from emulators.api.lectures import Event, Property, about, frozen, words
from lectures.lecture02_routing.forwarding import NoLoops, read_forward_path

COPIES = 5
"""So often may a device pass one request on to one neighbor, as for a shorter way back."""


class FloodRule(Property):
    """Property that no device passes the same request on again and again.

    A device may forward the same request to the same neighbor up to five times, for example when it
    learns of a shorter reverse route. A request is identified by the fields that its originator
    set. Fields that change along the way, such as a hop count, are ignored.
    """

    name = "flood_rule"
    sentence = "A request that was seen before is dropped."
    vacuous = ("copies", "no request was forwarded")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.given: dict[Hashable, set[Hashable]] = {}  # ends of a path -> fields with their values
        self.copies: dict[Hashable, int] = {}

    def on_send(self, event: Event) -> None:
        """Count a request."""
        sent = event.envelope
        if sent.is_a("AodvRreqMessage"):
            self.count(event, sent.required("first"), sent.required("last"))

    def count(self, event: Event, first: Any, last: Any) -> None:
        """Note what the first device asks, or report a copy too many of another one."""
        device, to = event.device, event.envelope.destination
        fields = {(name, frozen(value)) for name, value in event.envelope.fields.items()}
        given = self.given.setdefault(frozen((first, last)), set())
        if device == first:
            given |= fields
            return
        name = frozen((device, to)), frozenset(fields & given)
        self.copies[name] = self.copies.get(name, 0) + 1
        if self.copies[name] > COPIES:
            self.violated(
                f"device {device} has sent the request of device {first} for device {last} "
                f"to its neighbor {to} {COPIES + 1} times",
                event,
                hint="rule 2: a device drops a request that it has seen before",
                about=about.message(event),
            )

    def looked_at(self) -> str:
        """Return how often requests were passed on."""
        return f"{sum(self.copies.values()):,} forwarded"


class NeverACircle(NoLoops):
    """Property that the next hops never form a loop.

    The routes in `forward_path` are checked whenever they change, so a loop is a violation even if
    a later reply removes it.
    """

    events_only = True
    watches = ("forward_path",)

    def __init__(self) -> None:
        super().__init__()
        self.hops: dict[int, dict[int, int]] = {}

    def on_change(self, event: Event) -> None:
        """Follow each route that a device has changed."""
        device, before = event.device, self.hops.get(event.device, {})
        routes = read_forward_path(self.device[device]).items()
        self.hops[device] = {last: hop for last, hop in routes if isinstance(hop, int)}
        for last, hop in self.hops[device].items():
            if before.get(last) != hop:
                self._judge_route(device, last)

    def on_crash(self, event: Event) -> None:
        """Forget the routes of a device."""
        self.hops.pop(event.device, None)

    # By default, a search pickles a property that inspects devices. That is slow, and it tells
    # tables apart by the order in which they were filled, which multiplies the states.

    def fork(self) -> Property:
        """Return a copy with tables of its own."""
        return super().fork()

    def state(self) -> Hashable:
        """Return the contents of the tables, regardless of their order."""
        return super().state()

    def _judge_route(self, device: int, last: int) -> None:
        way, here = [], device
        while here not in way and here != last and last in self.hops.get(here, ()):
            way.append(here)
            here = self.hops[here][last]
        if way and here == device:
            self.violated(
                f"the next hops of {words.devices(sorted(way))} towards device {last} "
                f"lead in a circle: {' - '.join(map(str, [*way, device]))}",
                hint="rule 6: a route is replaced only by a newer one, or by a shorter one with "
                "the same sequence number",
                about=[about.value(member, "forward_path", last) for member in way],
            )
