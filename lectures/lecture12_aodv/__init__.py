"""The declaration of lecture 12, AODV: a device looks for a route only when it has data to send."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Lecture, Limits
from lectures.lecture12_aodv.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since many commands need none."""
    from emulators.api.lectures import configured
    from lectures.lecture02_routing.properties import NeighborsOnly
    from lectures.lecture12_aodv.properties import DataArrives, SavedOnce
    from lectures.lecture12_aodv.rules import FloodRule, NeverACircle

    is_patient = True  # The user may stop a run while data is still on its way.
    return (
        NeighborsOnly,
        NeverACircle,
        FloodRule,
        configured(DataArrives, is_patient),
        configured(SavedOnce, is_patient),
    )


def _load_workload() -> Workload:
    """Return the lecture's workload. It is imported late, since only stepping needs it."""
    from lectures.lecture12_aodv.workload import WORKLOAD

    return WORKLOAD


_ASSUMPTIONS = Assumptions(
    most_crashes=1,
    devices=(3, 12),
    constants={"probability_arc": (0.4, 0.3)},  # These give alternative routes, and long ones.
    limits=Limits(rounds=400, time=40.0, messages=20_000),
)

LECTURE = Lecture(
    "Routing in wireless networks with AODV",
    algorithms={
        # It does not promise termination: a run ends when all data has arrived, which a crash may
        # prevent.
        "RepairingAodvNode": Algorithm(
            promises=("neighbors_only", "delivery", "saved_once"), survives=("delay", "crash")
        ),
    },
    promises=("neighbors_only", "no_loops", "delivery", "termination", "flood_rule"),
    survives=("delay",),
    assumes=_ASSUMPTIONS,
    devices=(2, 50),
    limits=Limits(rounds=500, time=50.0, messages=1_000_000),
    messages_per_device=4_000,
    properties=_load_properties,
    harness=("TopologyCreator", "probability_arc"),
    reads=(
        "neighbors",
        "forward_path",
        "saved_data",
        "probability_arc",
        "AodvRreqMessage",
        "AodvRrepMessage",
        "DataMessage",
        "QuitMessage",
    ),
    workload=_load_workload,
    picture=PICTURE,
)
