"""The declaration of lecture 4: algorithms for mutual exclusion, and two for electing a leader.

Properties and workloads are imported late, since many commands need none of them.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture, Limits
from lectures.lecture04_mutual_exclusion.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _load_election_properties() -> Sequence[Declared]:
    """Return the properties of an election, set up to read the leader from each device."""
    from emulators.api.lectures import configured, election

    property_classes = (election.EveryoneKnows, election.OneLeader, election.RightLeader)
    # By default, these properties take a device that ends without sending for a failed one.
    failed_devices = ()
    return [configured(cls, election.leader_of, failed_devices) for cls in property_classes]


def _load_ring_properties() -> Sequence[Declared]:
    from lectures.lecture04_mutual_exclusion.properties import CarriesOn

    return (CarriesOn,)


def _load_thread_properties() -> Sequence[Declared]:
    from lectures.lecture04_mutual_exclusion.rules import KeptWhileInside

    return (KeptWhileInside,)


def _load_election_workload() -> Workload:
    from lectures.lecture04_mutual_exclusion.workload import ELECTION_WORKLOAD

    return ELECTION_WORKLOAD


_LIVENESS_PROMISES = ("deadlock", "everyone_enters", "fairness")
_MUTEX_PROMISES = ("mutual_exclusion", *_LIVENESS_PROMISES)
_ELECTION_PROMISES = ("leader_known", "one_leader", "largest_leads", "termination")

_MUTEX_ASSUMPTIONS = Assumptions(
    devices=(2, 5), limits=Limits(rounds=100, time=8.0, messages=10_000)
)
_ELECTION_ASSUMPTIONS = Assumptions(
    devices=(2, 6), constants={"STARTER": (-1, 0), "RING_STEP": (1, -1)}
)

_MAEKAWA = Algorithm(breaks=_LIVENESS_PROMISES, laws={"messages_per_entry": "about 3(2√n - 1)"})
_RICART_AGRAWALA = Algorithm(
    (*_MUTEX_PROMISES, "entry_order"), laws={"messages_per_entry": "2(n - 1)"}
)
_THREADED_MUTEX = Algorithm(
    (*_MUTEX_PROMISES, "kept_while_inside"),
    properties=_load_thread_properties,
    assumes=_MUTEX_ASSUMPTIONS._replace(corners={"low_load": Corner()}),
)

LECTURE = Lecture(
    "Mutual exclusion and election",
    algorithms={
        "Device": Algorithm(promises=(), survives=()),  # It has no critical section.
        "WorkerDevice": Algorithm(),
        "Pinger": Algorithm(("termination",)),
        "Centralised": Algorithm(
            roles=("Coordinator", "Requester"), laws={"messages_per_entry": "3"}
        ),
        "Coordinator": Algorithm(),
        "HeartbeatTokenRing": Algorithm(
            ("mutual_exclusion", "deadlock", "carries_on"),
            survives=("crash",),
            properties=_load_ring_properties,
            assumes=Assumptions(
                most_crashes=lambda devices: devices // 2,
                devices=(3, 5),
                limits=Limits(rounds=320, time=32.0, messages=100_000),
            ),
        ),
        "RicartAgrawala": _RICART_AGRAWALA,
        "SuzukiKasami": Algorithm(laws={"messages_per_entry": "at most n"}),
        # These two do nothing unless the steps of task 7 give them work.
        "Careful": Algorithm(only_extended=True),
        "Hasty": Algorithm(only_extended=True, breaks=_LIVENESS_PROMISES),
        "AsyncCentralised": _THREADED_MUTEX,
        "AsyncTokenRing": _THREADED_MUTEX,
        "AsyncRicartAgrawala": _THREADED_MUTEX._replace(
            promises=(*_MUTEX_PROMISES, "entry_order", "kept_while_inside"),
            laws=_RICART_AGRAWALA.laws,
        ),
        "AsyncSuzukiKasami": _THREADED_MUTEX,
        "Maekawa": _MAEKAWA,
        "AsyncMaekawa": _MAEKAWA,
        "ChangRoberts": Algorithm(
            _ELECTION_PROMISES, assumes=_ELECTION_ASSUMPTIONS, workload=_load_election_workload
        ),
        "Bully": Algorithm(
            _ELECTION_PROMISES,
            survives=(),
            in_rounds=True,
            assumes=_ELECTION_ASSUMPTIONS,
            workload=_load_election_workload,
        ),
    },
    promises=_MUTEX_PROMISES,
    survives=("delay",),
    assumes=_MUTEX_ASSUMPTIONS,
    devices=(2, 8),
    limits=Limits(rounds=200, time=20.0, messages=100_000),
    properties=_load_election_properties,
    editable=(
        "Centralised",
        "Coordinator",
        "Requester",
        "Type",
        "TokenRing",
        "RicartAgrawala",
        "SuzukiKasami",
        "STEPS",
    ),
    reads=("leader", "STEPS"),
    picture=PICTURE,
    harness=(),
)
