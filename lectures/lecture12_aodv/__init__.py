"""Declaration of lecture 12, routing with AODV."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Lecture, Limits
from lectures.lecture12_aodv.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from emulators.api.lectures import configured
    from lectures.lecture02_routing.properties import NeighborsOnly
    from lectures.lecture12_aodv.properties import DataArrives, SavedOnce
    from lectures.lecture12_aodv.rules import FloodRule, NeverACircle

    of_data = configured(DataArrives, True), configured(SavedOnce, True)
    return NeighborsOnly, NeverACircle, FloodRule, *of_data


def _workload() -> Workload:
    from lectures.lecture12_aodv.workload import OF_NODES

    return OF_NODES


_NETWORKS = Assumptions(
    most_crashes=1,
    devices=(3, 12),
    constants={"probability_arc": (0.4, 0.3)},  # so that there are several ways, and long ones
    limits=Limits(rounds=400, time=40.0, messages=20_000),
)

LECTURE = Lecture(
    "Routing in wireless networks with AODV",
    algorithms={
        # The run ends when all data has arrived, which a crash may prevent.
        "RepairingAodvNode": Algorithm(
            ("neighbors_only", "delivery", "saved_once"), survives=("delay", "crash")
        ),
    },
    promises=("neighbors_only", "no_loops", "delivery", "termination", "flood_rule"),
    survives=("delay",),
    assumes=_NETWORKS,
    devices=(2, 50),
    limits=Limits(rounds=500, time=50.0, messages=1_000_000),
    properties=_properties,
    harness=("TopologyCreator", "probability_arc"),
    reads=(
        *("neighbors", "forward_path", "saved_data", "probability_arc"),
        *("AodvRreqMessage", "AodvRrepMessage", "DataMessage", "QuitMessage"),
    ),
    workload=_workload,
    picture=PICTURE,
)
