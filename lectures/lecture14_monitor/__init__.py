"""Declaration of lecture 14, a distributed monitor."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture, Limits
from lectures.lecture14_monitor.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from lectures.lecture14_monitor.properties import AllCounted, NoStarvation, OneToken
    from lectures.lecture14_monitor.rules import RequestRule, TokenRules

    return OneToken, AllCounted, NoStarvation, RequestRule, TokenRules


def _of_buffer() -> Sequence[Declared]:
    from lectures.lecture14_monitor.properties import AllInBuffer

    return (AllInBuffer,)


def _of_readers() -> Sequence[Declared]:
    from lectures.lecture14_monitor.properties import WriterAlone

    return (WriterAlone,)


def _workload(name: str) -> Workload:
    from lectures.lecture14_monitor.workload import WORKLOADS

    return WORKLOADS[name]


_RULES = ("request_rule", "token_rules")
_OF_ANY_STATE = ("mutual_exclusion", "one_token", "no_starvation", "termination", *_RULES)
_LATE = Assumptions(
    longest_delay=2.0,  # a device that is done keeps the token for FINISH_ROUNDS only
    devices=(2, 5),
    constants={"ENTRIES": (3, 8), "ITEMS": (8,), "THINKING": (0, 5, 20), "FINISH_ROUNDS": (120,)},
    corners={
        "long_backlog": Corner(constants={"ENTRIES": 11}, share=0.1),  # numbers of two digits
        "two_digit_indices": Corner(devices=11, share=0.03),
    },
)
_BUFFERS = _LATE._replace(corners={"small_buffer": Corner(constants={"CAPACITY": 1}, share=0.2)})
_SAFE = Algorithm(
    ("mutual_exclusion", "termination"),
    ("delay", "loss", "crash"),
    assumes=Assumptions(
        most_crashes=1,
        most_losses=3,
        longest_delay=0.5,
        devices=(3, 5),
        constants={"ENTRIES": (3,), "ITEMS": (8,)},
        limits=Limits(rounds=3000, time=300.0, messages=1_000_000),
    ),
)
"""It may send a token again, or make a new one."""

LECTURE = Lecture(
    "A distributed monitor",
    algorithms={
        "MonitorDevice": Algorithm(laws={"messages/entries": "at most n"}),
        "BoundedBuffer": Algorithm(
            assumes=_BUFFERS, properties=_of_buffer, workload=partial(_workload, "buffer")
        ),
        "SafeMonitorDevice": _SAFE,
        "SafeBoundedBuffer": _SAFE._replace(  # the others wait for the items of one that crashes
            survives=("delay", "loss"), properties=_of_buffer, workload=partial(_workload, "buffer")
        ),
        "ReadersWriters": Algorithm(
            (*_OF_ANY_STATE, "writer_alone"),
            properties=_of_readers,
            workload=partial(_workload, "readers"),
        ),
    },
    promises=(
        *("mutual_exclusion", "one_token", "no_task_lost", "no_starvation", "termination"),
        *_RULES,
    ),
    survives=("delay",),
    assumes=_LATE,
    devices=(2, 12),
    limits=Limits(rounds=2000, time=200.0, messages=1_000_000),
    properties=_properties,
    harness=(
        "MonitorDevice.program",
        "MonitorDevice.add_one",
        "BoundedBuffer.program",
        "BoundedBuffer.produce",
        "BoundedBuffer.consume",
        "BoundedBuffer.take_one",
    ),
    reads=(
        *("MonitorRequest", "MonitorToken", "received"),
        *("ENTRIES", "ITEMS", "THINKING", "FINISH_ROUNDS"),
    ),
    picture=PICTURE,
    workload=partial(_workload, "counter"),
)
