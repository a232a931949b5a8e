"""Declaration of lecture 2, routing with RIP."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Lecture, Limits

if TYPE_CHECKING:
    from emulators.check.factories import Declared


def _properties() -> Sequence[Declared]:
    from emulators.check.factories import plain
    from lectures.lecture02_routing import properties

    return (
        plain(properties.ShortestRoutes, properties.network_of, True),
        properties.Delivery,
        plain(properties.NoLoops, properties.routed, properties.next_hops),
    )


def _after_a_failure() -> Sequence[Declared]:
    from emulators.check.factories import plain
    from lectures.lecture02_routing.properties import ShortestRoutes, links_in_use

    return (plain(ShortestRoutes, links_in_use, True),)


LECTURE = Lecture(
    "Routing with RIP",
    algorithms={
        "RipCommunication": Algorithm(("shortest_routes",)),
        "RoutingRip": Algorithm(("shortest_routes", "delivery")),
        "TerminatingRip": Algorithm(("shortest_routes", "delivery", "termination")),
        "LinkFailureRip": Algorithm(("shortest_routes",), properties=_after_a_failure),
    },
    devices=(3, 10),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_properties,
    reads=("neighbors", "routing_table", "routing_table_complete", "RipMessage", "RoutableMessage"),
)
