"""The declaration of lecture 11, Chord: a distributed hash table on a ring of nodes."""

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
"""The largest `address_size` that a program may have."""
_DEFAULT_BITS = 6
_MIN_DEVICES = 4


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since many commands need none."""
    from lectures.lecture11_chord.properties import KeysAtOwners, RightRing
    from lectures.lecture11_chord.request_properties import DataFound, FewHops
    from lectures.lecture11_chord.rules import RoutingRule

    classes = (KeysAtOwners, RightRing, FewHops, DataFound, RoutingRule)
    return [cls.build_factory() for cls in classes]


def _load_workload() -> Workload:
    """Return the requests that a user can make in a live run, which are imported only then."""
    from lectures.lecture11_chord.workload import WORKLOAD

    return WORKLOAD


def _check_device_count(devices: int, module: ModuleType) -> str:
    """Return why the program in `module` cannot run with this many devices, or an empty string."""
    bits = getattr(module, "address_size", _DEFAULT_BITS)
    if bits > ADDRESS_BITS:
        raise UsageError(f"address_size is too large: the limit is {ADDRESS_BITS:,} bits")
    max_devices = 2**bits + 1  # The client needs no address.
    if devices > max_devices:
        return f"has addresses for at most {max_devices} devices (--set address_size=…)"
    if devices < _MIN_DEVICES:
        return "needs at least 4 devices: a client, a node that joins, and two nodes in the ring"
    return ""


def _measure_hops(run: MeasuredRun) -> float | None:
    """Return the mean number of hops per GET, which the property `few_hops` has counted."""
    from lectures.lecture11_chord.request_properties import FewHops

    return run.judge.average_get_hops() if isinstance(run.judge, FewHops) else None


LECTURE = Lecture(
    "Chord",
    algorithms={
        "ChordNetwork": Algorithm(
            roles=("ChordNode", "ChordClient"),
            requires=_check_device_count,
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
        # Only a client with the constant `patience` can be told to wait for slow messages.
        longest_delay=lambda constant: 1.0 if constant("patience", 0) else 0.0,
        devices=(4, 10),
        constants={"patience": (100,)},
        corners={
            # The client uses every address, including 0, the last one, and each node's id.
            "long_backlog": Corner(constants={"number_of_puts": 64}, share=0.05),
            "short_backlog": Corner(constants={"number_of_puts": 2}, share=0.2),
        },
        limits=Limits(rounds=2_000, time=200.0, messages=20_000),
    ),
    limits=Limits(rounds=10_000, time=1000.0, messages=1_000_000),
    properties=_load_properties,
    harness=("ChordClient",),
    editable=("RoutingData", "ChordNetwork.create_device", "ChordNetwork.__new__"),
    reads=(
        "address_size",
        "routing_data",
        "chord_id",
        "prev",
        "finger_table",
        "saved_data",
        "PutMessage",
        "GetReqMessage",
        "GetRspMessage",
        "StartJoinMessage",
        "JoinDoneMessage",
    ),
    workload=_load_workload,
    gave_up="has_given_up",
    picture=PICTURE,
    measures={"hops": Measure(_measure_hops, "hops between nodes per GET", checks="few_hops")},
)
