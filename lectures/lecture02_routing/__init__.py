"""Declaration of lecture 2, routing with RIP."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import (
    Algorithm,
    Assumptions,
    Corner,
    Lecture,
    Limits,
    Measure,
    MeasuredRun,
)
from lectures.lecture02_routing.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from emulators.api.lectures import configured
    from lectures.lecture02_routing import properties, rules

    return (
        configured(properties.ShortestRoutes, properties.network_of, True),
        rules.OfferRule,
        rules.WholeMerge,
        properties.AllRoutes,
        properties.Delivery,
        configured(properties.NoLoops, properties.routed, properties.next_hops),
    )


def _after_a_failure() -> Sequence[Declared]:
    from emulators.api.lectures import configured
    from lectures.lecture02_routing.properties import ShortestRoutes, links_in_use

    return (configured(ShortestRoutes, links_in_use, True),)


def _workload() -> Workload:
    from lectures.lecture02_routing.workload import OF_ROUTERS

    return OF_ROUTERS


def _workload_with_end() -> Workload:
    from lectures.lecture02_routing.workload import OF_ROUTERS_THAT_END

    return OF_ROUTERS_THAT_END


def _rounds_to_settle(run: MeasuredRun) -> float | None:
    from lectures.lecture02_routing.measures import rounds_to_settle

    return rounds_to_settle(run)


# Any delay is allowed. Long ones in a run that goes on to its end show who stops too soon.
_RINGS = Assumptions(
    longest_delay=20.0,
    devices=(3, 8),
    corners={"two_digit_indices": Corner(devices=11, share=0.05)},
)

LECTURE = Lecture(
    "Routing with RIP",
    algorithms={
        "RipCommunication": Algorithm(("shortest_routes", "offer_rule")),
        "RoutingRip": Algorithm(("shortest_routes", "delivery")),
        "TerminatingRip": Algorithm(
            ("all_routes", "delivery", "termination"), assumes=_RINGS, workload=_workload_with_end
        ),
        # It counts rounds, and brings its own fault.
        "LinkFailureRip": Algorithm(
            ("shortest_routes",), survives=(), properties=_after_a_failure, assumes=_RINGS
        ),
    },
    survives=("delay",),
    assumes=_RINGS._replace(limits=Limits(rounds=100, time=10.0, messages=4_000)),
    devices=(3, 10),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_properties,
    reads=("neighbors", "routing_table", "routing_table_complete", "RipMessage", "RoutableMessage"),
    workload=_workload,
    picture=PICTURE,
    measures={"rounds_to_settle": Measure(_rounds_to_settle, "rounds until no table changes")},
)
