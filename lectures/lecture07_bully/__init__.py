"""Declaration of lecture 7, the Bully algorithm."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Assumptions, Lecture, Limits

if TYPE_CHECKING:
    from emulators.check.factories import Declared


def _properties() -> Sequence[Declared]:
    from lectures.lecture07_bully.properties import OF_ALL

    return OF_ALL


LECTURE = Lecture(
    "Replication: the Bully algorithm",
    algorithms={"BullyWithLateFailure": Algorithm(("termination",))},
    promises=("leader_known", "one_leader", "largest_leads", "election_ends"),
    survives=("crash",),
    assumes=Assumptions(
        most_crashes=lambda devices: devices - 1, devices=(2, 6), constants={"STARTER": (0, -1, 1)}
    ),
    devices=(2, 9),
    limits=Limits(rounds=500, time=50.0, messages=1_000_000),
    properties=_properties,
    reads=("leader", "Vote", "STARTER", "FAILED"),
)
