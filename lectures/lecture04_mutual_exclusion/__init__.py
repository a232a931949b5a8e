"""Declaration of lecture 4, mutual exclusion and election."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture, Limits
from lectures.lecture04_mutual_exclusion.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from emulators.api.lectures import configured, election

    return [
        configured(kind, election.leader_of, ())
        for kind in (election.EveryoneKnows, election.OneLeader, election.RightLeader)
    ]


def _of_ring() -> Sequence[Declared]:
    from lectures.lecture04_mutual_exclusion.properties import CarriesOn

    return (CarriesOn,)


def _of_threads() -> Sequence[Declared]:
    from lectures.lecture04_mutual_exclusion.rules import KeptWhileInside

    return (KeptWhileInside,)


def _of_elections() -> Workload:
    from lectures.lecture04_mutual_exclusion.workload import ELECTION_WORKLOAD

    return ELECTION_WORKLOAD


_ENTRY = ("mutual_exclusion", "deadlock", "everyone_enters", "fairness")
_LEADER = ("leader_known", "one_leader", "largest_leads", "termination")
_CAN_DEADLOCK = Algorithm(breaks=_ENTRY[1:], laws={"messages_per_entry": "about 3(2√n - 1)"})
_ASKS_ALL = Algorithm((*_ENTRY, "entry_order"), laws={"messages_per_entry": "2(n - 1)"})
_OF_LOCKS = Assumptions(devices=(2, 5), limits=Limits(rounds=100, time=8.0, messages=10_000))
_IN_THREAD = Algorithm(
    (*_ENTRY, "kept_while_inside"),
    properties=_of_threads,
    assumes=_OF_LOCKS._replace(corners={"low_load": Corner()}),
)
_ELECTION = Assumptions(devices=(2, 6), constants={"STARTER": (-1, 0), "RING_STEP": (1, -1)})

LECTURE = Lecture(
    "Mutual exclusion and election",
    algorithms={
        "Device": Algorithm(promises=(), survives=()),  # it has no critical section
        "WorkerDevice": Algorithm(),
        "Pinger": Algorithm(("termination",)),
        "Centralised": Algorithm(
            roles=("Coordinator", "Requester"), laws={"messages_per_entry": "3"}
        ),
        "Coordinator": Algorithm(),
        "HeartbeatTokenRing": Algorithm(
            ("mutual_exclusion", "deadlock", "carries_on"),
            survives=("crash",),
            properties=_of_ring,
            assumes=Assumptions(
                most_crashes=lambda devices: devices // 2,
                devices=(3, 5),
                limits=Limits(rounds=320, time=32.0, messages=100_000),
            ),
        ),
        "RicartAgrawala": _ASKS_ALL,
        "SuzukiKasami": Algorithm(laws={"messages_per_entry": "at most n"}),
        "AsyncCentralised": _IN_THREAD,
        "AsyncTokenRing": _IN_THREAD,
        "AsyncRicartAgrawala": _IN_THREAD._replace(
            promises=(*_ENTRY, "entry_order", "kept_while_inside"), laws=_ASKS_ALL.laws
        ),
        "AsyncSuzukiKasami": _IN_THREAD,
        "Maekawa": _CAN_DEADLOCK,
        "AsyncMaekawa": _CAN_DEADLOCK,
        "ChangRoberts": Algorithm(_LEADER, assumes=_ELECTION, workload=_of_elections),
        "Bully": Algorithm(
            _LEADER, survives=(), in_rounds=True, assumes=_ELECTION, workload=_of_elections
        ),
    },
    promises=_ENTRY,
    survives=("delay",),
    assumes=_OF_LOCKS,
    devices=(2, 8),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_properties,
    editable=(
        "Centralised",
        "Coordinator",
        "Requester",
        "Type",
        "TokenRing",
        "RicartAgrawala",
        "SuzukiKasami",
    ),
    reads=("leader",),
    picture=PICTURE,
)
