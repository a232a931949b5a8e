"""The declaration of lecture 2, routing with RIP: devices learn routes from their neighbors."""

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

_ALLOWS_EARLY_STOP = True
"""Wrong tables are not a violation if the user's limit stops a run while updates are in transit."""

# The functions below import their modules late, since many commands need none of them.


def _load_properties() -> Sequence[Declared]:
    from emulators.api.lectures import configured
    from lectures.lecture02_routing.forwarding import (
        Delivery,
        NoLoops,
        identify_routed_message,
        read_next_hops,
    )
    from lectures.lecture02_routing.network import read_network
    from lectures.lecture02_routing.properties import AllRoutes, ShortestRoutes
    from lectures.lecture02_routing.rules import OfferRule, WholeMerge

    return (
        configured(ShortestRoutes, read_network, _ALLOWS_EARLY_STOP),
        OfferRule,
        WholeMerge,
        AllRoutes,
        Delivery,
        configured(NoLoops, identify_routed_message, read_next_hops),
    )


def _load_link_failure_properties() -> Sequence[Declared]:
    from emulators.api.lectures import configured
    from lectures.lecture02_routing.properties import ShortestRoutes, read_working_links

    return (configured(ShortestRoutes, read_working_links, _ALLOWS_EARLY_STOP),)


def _load_workload() -> Workload:
    from lectures.lecture02_routing.workload import ROUTER_WORKLOAD

    return ROUTER_WORKLOAD


def _load_terminating_workload() -> Workload:
    from lectures.lecture02_routing.workload import TERMINATING_ROUTER_WORKLOAD

    return TERMINATING_ROUTER_WORKLOAD


def _measure_rounds_to_settle(run: MeasuredRun) -> float | None:
    from lectures.lecture02_routing.measures import measure_rounds_to_settle

    return measure_rounds_to_settle(run)


# The tasks allow any delay. Long delays expose a device that stops too soon.
_RING_ASSUMPTIONS = Assumptions(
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
            ("all_routes", "delivery", "termination"),
            assumes=_RING_ASSUMPTIONS,
            workload=_load_terminating_workload,
        ),
        # This class may count rounds, and simulates the failure itself, so it gets no faults.
        "LinkFailureRip": Algorithm(
            ("shortest_routes",),
            survives=(),
            properties=_load_link_failure_properties,
            assumes=_RING_ASSUMPTIONS,
        ),
    },
    survives=("delay",),
    assumes=_RING_ASSUMPTIONS._replace(limits=Limits(rounds=100, time=10.0, messages=4_000)),
    devices=(3, 10),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_load_properties,
    reads=(
        "neighbors",
        "routing_table",
        "merge_tables",
        "routing_table_complete",
        "RipMessage",
        "RoutableMessage",
    ),
    workload=_load_workload,
    picture=PICTURE,
    measures={
        "rounds_to_settle": Measure(_measure_rounds_to_settle, "rounds until no table changes")
    },
    harness=(),
)
