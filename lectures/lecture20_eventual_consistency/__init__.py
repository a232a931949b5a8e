"""Declaration of lecture 20, eventual consistency."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture, Limits
from lectures.lecture20_eventual_consistency.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _of_replicas(meaning: str, is_exact: bool) -> Sequence[Declared]:
    from emulators.api.lectures import configured
    from lectures.lecture20_eventual_consistency import properties, specifications

    specification = getattr(specifications, meaning)()
    kinds = properties.RightValues, properties.Convergence, properties.NoUpdateLost
    of_values = (configured(kind, specification, is_exact) for kind in kinds)
    return [*of_values, properties.Available, properties.FewMessages]


def _of_quorums() -> Sequence[Declared]:
    from lectures.lecture20_eventual_consistency import quorum_properties as of
    from lectures.lecture20_eventual_consistency import quorum_rules as rules

    return [
        *(of.OnlySiblings, of.FreshReads, of.SiblingsAtHome),
        *(of.HandedOff, of.Quorums, of.SloppilyAvailable),
        *(rules.NodeRules, rules.GetRule, rules.SloppyRule),
    ]


def _workload() -> Workload:
    from lectures.lecture20_eventual_consistency.workload import WORKLOAD

    return WORKLOAD


_VALUES = ("right_values", "convergence", "no_update_lost")
_TIMES = {"long_backlog": Corner(share=0.15), "equal_times": Corner(network={"clock": []})}
_UPDATES = {
    **_TIMES,
    "busy_users": Corner(share=0.5),
    "equal_values": Corner(),
    "empty_values": Corner(share=0.2),
    "similar_values": Corner(share=0.15),
}
_ASSUMES = Assumptions(
    longest_delay=2.0,
    faults_until=3.0,
    devices=(2, 4),
    corners={**_UPDATES, "other_data_type": Corner()},
)
_ONCE = _ASSUMES._replace(corners={**_UPDATES, "extra_states": Corner()})
_CART = _ASSUMES._replace(
    faults_until=5.0,
    devices=(7, 8),
    corners={**_TIMES, "blind_puts": Corner(), "two_digit_indices": Corner(devices=12, share=0.05)},
)


def _sent_once(meaning: str) -> Algorithm:
    """Return an algorithm in which every message brings all that its sender has seen."""
    exact = partial(_of_replicas, meaning, is_exact=True)
    return Algorithm(_VALUES, survives=("delay", "duplicate"), assumes=_ONCE, properties=exact)


def _shared(meaning: str) -> Algorithm:
    return Algorithm(properties=partial(_of_replicas, meaning, is_exact=False))


LECTURE = Lecture(
    "Eventual consistency",
    algorithms={
        "SendOnce": _sent_once("AddWins"),
        "CounterOnce": _sent_once("Sum"),
        "RegisterOnce": _sent_once("LastWrite"),
        "SetOnce": _sent_once("AddWins"),
        "AntiEntropy": _shared("AddWins"),
        "SharedCounter": _shared("Sum"),
        "SharedRegister": _shared("LastWrite"),
        "SharedSet": _shared("AddWins"),
        "Dynamo": Algorithm(
            (
                "right_values",
                "quorums",
                "node_rules",
                "get_rule",
                "sloppy_rule",
                "available",
                "no_update_lost",
                "handed_off",
                "few_messages",
            ),
            devices=(7, 8),
            properties=_of_quorums,
            assumes=_CART,
        ),
    },
    promises=("available", "few_messages", *_VALUES),
    survives=("loss", "duplicate", "delay", "partition"),
    assumes=_ASSUMES,
    devices=(2, 5),
    limits=Limits(rounds=600, time=60.0, messages=50_000),
    properties=partial(_of_replicas, "AddWins", is_exact=False),
    picture=PICTURE,
    workload=_workload,
    network=lambda constant: {"clock": [{"offset": [-5, 5]}]},
)
