"""The declaration of lecture 17, remote procedure calls over an unreliable network.

The properties and the workload are imported late, since many commands need neither.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture, Limits
from lectures.lecture17_rpc.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _load_properties() -> Sequence[Declared]:
    """Return the properties that can be checked for any algorithm of the lecture."""
    from lectures.lecture17_rpc import call_rules, deadlines, memory, properties, views

    return [
        properties.OwnAnswers,
        properties.AtMostOnce,
        properties.AllAnswered,
        properties.NoFlood,
        call_rules.ClientRules,
        call_rules.ServerRules,
        deadlines.InTime,
        memory.BoundedMemory,
        memory.AnswersForgotten,
        views.SafeViews,
        views.OnePrimary,
        views.AnsweredUnlessStuck,
    ]


def _load_forgetful_properties() -> Sequence[Declared]:
    """Import and return the properties for task 3, where a client must also send `Done`."""
    from lectures.lecture17_rpc.call_rules import PoliteClientRules

    return [PoliteClientRules]


def _load_replication_properties() -> Sequence[Declared]:
    """Import and return the additional properties for primary-backup replication (task 4)."""
    from lectures.lecture17_rpc import agreement, deadlines, replica_rules, view_rules

    return [
        view_rules.ViewRules,
        replica_rules.ReplicaRules,
        deadlines.ReplicasInTime,
        agreement.BackupAgrees,
    ]


def _load_workload() -> Workload:
    """Return the workload for live runs. It is imported late, since few commands need it."""
    from lectures.lecture17_rpc.workload import WORKLOAD

    return WORKLOAD


_LINEARIZABLE = "linearizable=store"
_CALL_PROMISES = (
    "client_rules",
    "own_answers",
    "no_flood",
    "in_time",
    "all_answered",
    "termination",
)
_EXACTLY_ONCE_PROMISES = ("at_most_once", "server_rules", *_CALL_PROMISES, _LINEARIZABLE)
_REPLICATION_PROMISES = (
    "safe_views",
    "view_rules",
    "replica_rules",
    "one_primary",
    "server_rules",
    "client_rules",
    "own_answers",
    "in_time",
    _LINEARIZABLE,
    "answered_unless_stuck",
)

_CORNERS = {
    "any_first_call": Corner(share=0.5),
    "equal_values": Corner(),
    "empty_values": Corner(),
    "equal_times": Corner(share=0.15),
}
_NETWORK_FAULTS = ("loss", "duplicate", "delay", "partition")
_SINGLE_SERVER_ASSUMPTIONS = Assumptions(
    devices=(2, 4),
    constants={"OPERATIONS": (3, 8)},
    limits=Limits(rounds=300, time=30.0, messages=5_000),
    corners={
        **_CORNERS,
        "long_backlog": Corner(constants={"OPERATIONS": 12, "PAUSE": 0.0}, share=0.1),
        "two_digit_indices": Corner(constants={"OPERATIONS": 12}, devices=12, share=0.02),
    },
)

LECTURE = Lecture(
    "Remote procedure calls",
    algorithms={
        "Application": Algorithm(only_extended=True),
        "AtLeastOnce": Algorithm(
            ("at_most_once", "own_answers", "all_answered", _LINEARIZABLE),
            breaks=("at_most_once", _LINEARIZABLE),
        ),
        "Retrying": Algorithm(_CALL_PROMISES),
        "Forgetful": Algorithm(
            (*_EXACTLY_ONCE_PROMISES, "bounded_memory", "answers_forgotten"),
            properties=_load_forgetful_properties,
            assumes=_SINGLE_SERVER_ASSUMPTIONS._replace(
                constants={"OPERATIONS": (3, 8, 64)},
                limits=Limits(rounds=1500, time=150.0, messages=5_000),
            ),
        ),
        "PrimaryBackup": Algorithm(
            _REPLICATION_PROMISES,
            properties=_load_replication_properties,
            survives=(*_NETWORK_FAULTS, "crash"),
            assumes=Assumptions(
                victims=("StoreServer",),
                cut_clients=True,
                most_crashes=2,
                # A bound gives all devices one clock. With separate ones, few calls would return.
                longest_delay=5.0,
                devices=(6, 7),
                constants={"OPERATIONS": (5,), "PAUSE": (0.5, 2.0)},
                limits=Limits(rounds=400, time=40.0, messages=20_000),
                corners=_CORNERS,
            ),
            devices=(5, 50),
        ),
    },
    promises=_EXACTLY_ONCE_PROMISES,
    survives=_NETWORK_FAULTS,
    assumes=_SINGLE_SERVER_ASSUMPTIONS,
    devices=(2, 50),
    properties=_load_properties,
    harness=("Application",),
    editable=("TIMEOUT",),
    reads=("OPERATIONS", "PAUSE", "perform", "calls_answered"),
    picture=PICTURE,
    workload=_load_workload,
)
