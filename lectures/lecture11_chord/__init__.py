"""Declaration of lecture 11, Chord."""

from __future__ import annotations

from collections.abc import Sequence
from types import ModuleType
from typing import TYPE_CHECKING

from emulators.api.lectures import (
    Algorithm,
    Assumptions,
    Corner,
    Lecture,
    Limits,
    Measure,
    MeasuredRun,
    UsageError,
)
from lectures.lecture11_chord.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


ADDRESS_BITS = 4096
"""The most that an address may have."""


def _properties() -> Sequence[Declared]:
    from lectures.lecture11_chord import properties as own
    from lectures.lecture11_chord.rules import RoutingRule

    kinds = own.KeysAtOwners, own.RightRing, own.FewHops, own.DataFound, RoutingRule
    return [kind.sized() for kind in kinds]


def _workload() -> Workload:
    from lectures.lecture11_chord.workload import OF_CLIENT

    return OF_CLIENT


def _requires(devices: int, module: ModuleType) -> str:
    bits = getattr(module, "address_size", 6)
    if bits > ADDRESS_BITS:
        raise UsageError(f"address_size is too large: the limit is {ADDRESS_BITS:,} bits")
    most = 2**bits + 1
    if devices > most:
        return f"has addresses for at most {most} devices (--set address_size=…)"
    if devices >= 4:
        return ""
    return "needs at least 4 devices: a client, a node that joins, and two nodes in the ring"


def _hops(run: MeasuredRun) -> float | None:
    from lectures.lecture11_chord.properties import FewHops

    return run.judge.hops_of_a_get() if isinstance(run.judge, FewHops) else None


LECTURE = Lecture(
    "Chord",
    algorithms={
        "ChordNetwork": Algorithm(
            roles=("ChordNode", "ChordClient"),
            requires=_requires,
            laws={"hops": "at most log n"},
        ),
    },
    promises=(
        "keys_at_owners",
        "right_ring",
        "few_hops",
        "data_found",
        "termination",
        "routing_rule",
    ),
    survives=("delay",),
    assumes=Assumptions(
        # The given client gives up in the end. One of a student's own may count on usual delays.
        longest_delay=lambda constant: 1.0 if constant("patience", 0) else 0.0,
        devices=(4, 10),
        constants={"patience": (100,)},
        corners={
            # Every address: 0, the last one, and the id of each node.
            "long_backlog": Corner(constants={"number_of_puts": 64}, share=0.05),
            "short_backlog": Corner(constants={"number_of_puts": 2}, share=0.2),
        },
        limits=Limits(rounds=2_000, time=200.0, messages=20_000),
    ),
    limits=Limits(rounds=10_000, time=1000.0, messages=1_000_000),
    properties=_properties,
    harness=("ChordClient",),
    editable=("RoutingData", "ChordNetwork.create_device", "ChordNetwork.__new__"),
    reads=(
        *("address_size", "routing_data", "chord_id", "prev", "finger_table", "saved_data"),
        *("PutMessage", "GetReqMessage", "GetRspMessage", "StartJoinMessage", "JoinDoneMessage"),
    ),
    workload=_workload,
    picture=PICTURE,
    measures={"hops": Measure(_hops, "hops between nodes per GET", checks="few_hops")},
)
