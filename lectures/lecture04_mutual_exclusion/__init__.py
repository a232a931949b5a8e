"""Declaration of lecture 4, mutual exclusion and election."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Lecture, Limits, Picture

if TYPE_CHECKING:
    from emulators.check.factories import Declared
    from emulators.Device import Device


def _properties() -> Sequence[Declared]:
    from emulators.check.election import EveryoneKnows, OneLeader, RightLeader, leader_of
    from emulators.check.factories import plain

    return [plain(kind, leader_of, ()) for kind in (EveryoneKnows, OneLeader, RightLeader)]


def _voting_set(device: Device) -> Iterable[int] | None:
    return vars(device).get("_voting_set")


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    from emulators.course.layout import matrix

    return [(x, y) for y, x in matrix(devices, _voting_set)]


_ENTRY = ("mutual_exclusion", "deadlock", "everyone_enters", "fairness")
_LEADER = ("leader_known", "one_leader", "largest_leads", "termination")
_CAN_DEADLOCK = Algorithm(breaks=_ENTRY[1:])

LECTURE = Lecture(
    "Mutual exclusion and election",
    algorithms={
        "Device": Algorithm(promises=()),  # only a WorkerDevice has a critical section
        "WorkerDevice": Algorithm(),
        "Pinger": Algorithm(("termination",)),
        "Centralised": Algorithm(roles=("Coordinator", "Requester")),
        "Coordinator": Algorithm(),
        "HeartbeatTokenRing": Algorithm(("mutual_exclusion", "deadlock"), survives=("crash",)),
        "RicartAgrawala": Algorithm((*_ENTRY, "entry_order")),
        "AsyncRicartAgrawala": Algorithm((*_ENTRY, "entry_order")),
        "Maekawa": _CAN_DEADLOCK,
        "AsyncMaekawa": _CAN_DEADLOCK,
        "ChangRoberts": Algorithm(_LEADER),
        "Bully": Algorithm(_LEADER),
    },
    promises=_ENTRY,
    devices=(2, 8),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_properties,
    reads=("leader",),
    picture=Picture(places=_places, partners=_voting_set),
)
