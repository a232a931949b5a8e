"""Declaration of lecture 17, remote procedure calls."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Lecture, Limits
from lectures.lecture17_rpc.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from lectures.lecture17_rpc import memory, properties, views

    return [
        *(properties.OwnAnswers, properties.AtMostOnce, properties.AllAnswered, properties.NoFlood),
        *(memory.BoundedMemory, memory.AnswersForgotten),
        *(views.SafeViews, views.OnePrimary, views.AnsweredUnlessStuck),
    ]


def _workload() -> Workload:
    from lectures.lecture17_rpc.workload import WORKLOAD

    return WORKLOAD


_STORE = "linearizable=store"
_OF_THE_CLIENT = ("own_answers", "no_flood", "all_answered", "termination")
_ONCE = ("at_most_once", *_OF_THE_CLIENT, _STORE)
_OF_MESSAGES = ("loss", "duplicate", "delay", "partition")
_ONE_SERVER = Assumptions(
    devices=(2, 4),
    constants={"OPERATIONS": (3, 8)},
    limits=Limits(rounds=300, time=30.0, messages=5_000),
)

LECTURE = Lecture(
    "Remote procedure calls",
    algorithms={
        "Application": Algorithm(only_extended=True),
        "AtLeastOnce": Algorithm(
            ("at_most_once", "own_answers", "all_answered", _STORE),
            breaks=("at_most_once", _STORE),
        ),
        "Retrying": Algorithm(_OF_THE_CLIENT),
        "Forgetful": Algorithm(
            (*_ONCE, "bounded_memory", "answers_forgotten"),
            assumes=_ONE_SERVER._replace(
                constants={"OPERATIONS": (3, 8, 64)},
                limits=Limits(rounds=1500, time=150.0, messages=5_000),
            ),
        ),
        "PrimaryBackup": Algorithm(
            ("safe_views", "one_primary", "own_answers", _STORE, "answered_unless_stuck"),
            survives=(*_OF_MESSAGES, "crash"),
            assumes=Assumptions(
                victims=("StoreServer",),
                cut_clients=True,
                most_crashes=2,
                longest_delay=5.0,  # one clock: with one for each device, hardly a call is answered
                devices=(6, 7),
                constants={"OPERATIONS": (5,), "PAUSE": (0.5, 2.0)},
                limits=Limits(rounds=400, time=40.0, messages=20_000),
            ),
            devices=(5, 50),
        ),
    },
    promises=_ONCE,
    survives=_OF_MESSAGES,
    assumes=_ONE_SERVER,
    devices=(2, 50),
    properties=_properties,
    reads=("OPERATIONS", "PAUSE", "perform", "calls_answered"),
    picture=PICTURE,
    workload=_workload,
)
