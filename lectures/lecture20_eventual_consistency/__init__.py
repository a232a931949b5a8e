"""The declaration of lecture 20: replicated data types, anti-entropy, and sloppy quorums.

Properties and the workload are imported inside functions, since many commands need neither.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture, Limits
from lectures.lecture20_eventual_consistency.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _load_replica_properties(specification_name: str, is_exact: bool) -> Sequence[Declared]:
    """Return the properties of a data type, given the name of its class in `specifications`.

    `is_exact` says that each message carries all the updates that its sender has seen.
    """
    from emulators.api.lectures import configured
    from lectures.lecture20_eventual_consistency import properties, specifications

    specification = getattr(specifications, specification_name)()
    return [
        configured(properties.RightValues, specification, is_exact),
        configured(properties.Convergence, specification, is_exact),
        configured(properties.NoUpdateLost, specification, is_exact),
        properties.Available,
        properties.FewMessages,
    ]


def _load_dynamo_properties() -> Sequence[Declared]:
    """Return Dynamo's properties. They are imported late, since few commands need them."""
    from lectures.lecture20_eventual_consistency import quorum_properties, quorum_rules

    return [
        quorum_properties.OnlySiblings,
        quorum_properties.FreshReads,
        quorum_properties.SiblingsAtHome,
        quorum_properties.HandedOff,
        quorum_properties.Quorums,
        quorum_properties.SloppilyAvailable,
        quorum_rules.NodeRules,
        quorum_rules.GetRule,
        quorum_rules.SloppyRule,
    ]


def _load_workload() -> Workload:
    """Return the workload for live runs. It is imported late, since few commands need it."""
    from lectures.lecture20_eventual_consistency.workload import WORKLOAD

    return WORKLOAD


_VALUE_PROMISES = ("right_values", "convergence", "no_update_lost")

_TIMING_CORNERS = {
    "long_backlog": Corner(share=0.15),
    "equal_times": Corner(network={"clock": []}),
}
_REPLICA_CORNERS = {
    **_TIMING_CORNERS,
    "busy_users": Corner(share=0.5),
    "equal_values": Corner(),
    "empty_values": Corner(share=0.2),
    "similar_values": Corner(share=0.15),
}

_ANTI_ENTROPY_ASSUMPTIONS = Assumptions(
    longest_delay=2.0,
    faults_until=3.0,
    devices=(2, 4),
    corners={**_REPLICA_CORNERS, "other_data_type": Corner()},
)
_SEND_ONCE_ASSUMPTIONS = _ANTI_ENTROPY_ASSUMPTIONS._replace(
    corners={**_REPLICA_CORNERS, "extra_states": Corner()}
)
_DYNAMO_ASSUMPTIONS = _ANTI_ENTROPY_ASSUMPTIONS._replace(
    faults_until=5.0,
    devices=(7, 8),
    corners={
        **_TIMING_CORNERS,
        "blind_puts": Corner(),
        "two_digit_indices": Corner(devices=12, share=0.05),
    },
)


def _declare_send_once(specification_name: str) -> Algorithm:
    """Declare an algorithm that replicates a data type by sending its whole state only once.

    Such an algorithm cannot repair a lost message. `specification_name` names the data type's class
    in `specifications`.
    """
    return Algorithm(
        _VALUE_PROMISES,
        survives=("delay", "duplicate"),
        assumes=_SEND_ONCE_ASSUMPTIONS,
        properties=partial(_load_replica_properties, specification_name, is_exact=True),
    )


def _declare_anti_entropy(specification_name: str) -> Algorithm:
    """Declare an algorithm that replicates a data type with the student's anti-entropy.

    Its messages may carry any updates. `specification_name` names the data type's class in
    `specifications`.
    """
    load_properties = partial(_load_replica_properties, specification_name, is_exact=False)
    return Algorithm(properties=load_properties)


LECTURE = Lecture(
    "Eventual consistency",
    algorithms={
        "SendOnce": _declare_send_once("AddWins"),
        "CounterOnce": _declare_send_once("Sum"),
        "RegisterOnce": _declare_send_once("LastWrite"),
        "SetOnce": _declare_send_once("AddWins"),
        "AntiEntropy": _declare_anti_entropy("AddWins"),
        "SharedCounter": _declare_anti_entropy("Sum"),
        "SharedRegister": _declare_anti_entropy("LastWrite"),
        "SharedSet": _declare_anti_entropy("AddWins"),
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
            properties=_load_dynamo_properties,
            assumes=_DYNAMO_ASSUMPTIONS,
        ),
    },
    promises=("available", "few_messages", *_VALUE_PROMISES),
    survives=("loss", "duplicate", "delay", "partition"),
    assumes=_ANTI_ENTROPY_ASSUMPTIONS,
    devices=(2, 5),
    limits=Limits(rounds=600, time=60.0, messages=50_000),
    properties=partial(_load_replica_properties, "AddWins", is_exact=False),
    picture=PICTURE,
    workload=_load_workload,
    # The clocks disagree, which exposes a register that orders its writes by the time of day.
    network=lambda constant: {"clock": [{"offset": [-5, 5]}]},
    harness=(),
)
