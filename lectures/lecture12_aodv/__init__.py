"""Declaration of lecture 12, routing with AODV."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Lecture, Limits

if TYPE_CHECKING:
    from emulators.check.factories import Declared


def _properties() -> Sequence[Declared]:
    from emulators.check.factories import plain
    from lectures.lecture02_routing.properties import NeighborsOnly, NoLoops
    from lectures.lecture12_aodv.properties import DataArrives

    return NeighborsOnly, NoLoops, plain(DataArrives, True)


LECTURE = Lecture(
    "Routing in wireless networks with AODV",
    algorithms={
        # The run ends when all data has arrived, which a crash may prevent.
        "RepairingAodvNode": Algorithm(("neighbors_only", "delivery"), survives=("delay", "crash")),
    },
    promises=("neighbors_only", "no_loops", "delivery", "termination"),
    survives=("delay",),
    devices=(2, 50),
    limits=Limits(rounds=500, time=50.0, messages=1_000_000),
    properties=_properties,
    reads=(
        *("neighbors", "forward_path", "saved_data", "probability_arc"),
        *("AodvRreqMessage", "AodvRrepMessage", "DataMessage", "QuitMessage"),
    ),
)
