"""Declaration of lecture 17, remote procedure calls."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture, Limits
from lectures.lecture17_rpc.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from lectures.lecture17_rpc import call_rules, deadlines, memory, properties, views

    return [
        *(properties.OwnAnswers, properties.AtMostOnce, properties.AllAnswered, properties.NoFlood),
        *(call_rules.ClientRules, call_rules.ServerRules, deadlines.InTime),
        *(memory.BoundedMemory, memory.AnswersForgotten),
        *(views.SafeViews, views.OnePrimary, views.AnsweredUnlessStuck),
    ]


def _of_polite_clients() -> Sequence[Declared]:
    from lectures.lecture17_rpc.call_rules import PoliteClientRules

    return [PoliteClientRules]


def _of_replicas() -> Sequence[Declared]:
    from lectures.lecture17_rpc import agreement, deadlines, replica_rules, view_rules

    return [
        view_rules.ViewRules,
        replica_rules.ReplicaRules,
        deadlines.ReplicasInTime,
        agreement.BackupAgrees,
    ]


def _workload() -> Workload:
    from lectures.lecture17_rpc.workload import WORKLOAD

    return WORKLOAD


_STORE = "linearizable=store"
_OF_A_CALL = ("client_rules", "own_answers", "no_flood", "in_time", "all_answered", "termination")
_ONCE = ("at_most_once", "server_rules", *_OF_A_CALL, _STORE)
_REPLICATED = (
    *("safe_views", "view_rules", "replica_rules", "one_primary", "server_rules", "client_rules"),
    *("own_answers", "in_time", _STORE, "answered_unless_stuck"),
)
_CORNERS = {
    "any_first_call": Corner(share=0.5),
    "equal_values": Corner(),
    "empty_values": Corner(),
    "equal_times": Corner(share=0.15),
}
_OF_MESSAGES = ("loss", "duplicate", "delay", "partition")
_ONE_SERVER = Assumptions(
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
            ("at_most_once", "own_answers", "all_answered", _STORE),
            breaks=("at_most_once", _STORE),
        ),
        "Retrying": Algorithm(_OF_A_CALL),
        "Forgetful": Algorithm(
            (*_ONCE, "bounded_memory", "answers_forgotten"),
            properties=_of_polite_clients,
            assumes=_ONE_SERVER._replace(
                constants={"OPERATIONS": (3, 8, 64)},
                limits=Limits(rounds=1500, time=150.0, messages=5_000),
            ),
        ),
        "PrimaryBackup": Algorithm(
            _REPLICATED,
            properties=_of_replicas,
            survives=(*_OF_MESSAGES, "crash"),
            assumes=Assumptions(
                victims=("StoreServer",),
                cut_clients=True,
                most_crashes=2,
                longest_delay=5.0,  # one clock: with one for each device, hardly a call is answered
                devices=(6, 7),
                constants={"OPERATIONS": (5,), "PAUSE": (0.5, 2.0)},
                limits=Limits(rounds=400, time=40.0, messages=20_000),
                corners=_CORNERS,
            ),
            devices=(5, 50),
        ),
    },
    promises=_ONCE,
    survives=_OF_MESSAGES,
    assumes=_ONE_SERVER,
    devices=(2, 50),
    properties=_properties,
    harness=("Application",),
    editable=("TIMEOUT",),
    reads=("OPERATIONS", "PAUSE", "perform", "calls_answered"),
    picture=PICTURE,
    workload=_workload,
)
