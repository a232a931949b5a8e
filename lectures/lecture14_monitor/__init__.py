"""The declaration of lecture 14: a distributed monitor, whose state travels in a token.

Properties and workloads are imported inside functions, since many commands need neither.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture, Limits
from lectures.lecture14_monitor.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _load_properties() -> Sequence[Declared]:
    from lectures.lecture14_monitor.properties import AllCounted, NoStarvation, OneToken
    from lectures.lecture14_monitor.rules import RequestRule, TokenRules

    return OneToken, AllCounted, NoStarvation, RequestRule, TokenRules


def _load_buffer_properties() -> Sequence[Declared]:
    from lectures.lecture14_monitor.properties import AllInBuffer

    return (AllInBuffer,)


def _load_readers_writers_properties() -> Sequence[Declared]:
    from lectures.lecture14_monitor.properties import WriterAlone

    return (WriterAlone,)


def _load_workload(name: str) -> Workload:
    from lectures.lecture14_monitor.workload import WORKLOADS

    return WORKLOADS[name]


_RULES = ("request_rule", "token_rules")

_ASSUMPTIONS = Assumptions(
    longest_delay=2.0,  # A device that has finished keeps the token for only `FINISH_ROUNDS`.
    devices=(2, 5),
    constants={"ENTRIES": (3, 8), "ITEMS": (8,), "THINKING": (0, 5, 20), "FINISH_ROUNDS": (120,)},
    corners={
        # With eleven entries, the request numbers reach two digits.
        "long_backlog": Corner(constants={"ENTRIES": 11}, share=0.1),
        "two_digit_indices": Corner(devices=11, share=0.03),
    },
)
_BUFFER_ASSUMPTIONS = _ASSUMPTIONS._replace(
    corners={"small_buffer": Corner(constants={"CAPACITY": 1}, share=0.2)}
)

# A fault-tolerant monitor may resend the token or create a new one, so it promises less.
_SAFE_MONITOR = Algorithm(
    ("mutual_exclusion", "termination"),
    survives=("delay", "loss", "crash"),
    assumes=Assumptions(
        most_crashes=1,
        most_losses=3,
        longest_delay=0.5,
        devices=(3, 5),
        constants={"ENTRIES": (3,), "ITEMS": (8,)},
        limits=Limits(rounds=3000, time=300.0, messages=1_000_000),
    ),
)

LECTURE = Lecture(
    "A distributed monitor",
    algorithms={
        "MonitorDevice": Algorithm(laws={"messages/entries": "at most n"}),
        "BoundedBuffer": Algorithm(
            assumes=_BUFFER_ASSUMPTIONS,
            properties=_load_buffer_properties,
            workload=partial(_load_workload, "buffer"),
        ),
        "SafeMonitorDevice": _SAFE_MONITOR,
        "SafeBoundedBuffer": _SAFE_MONITOR._replace(
            # After a crash, the others would wait forever for the items of the crashed device.
            survives=("delay", "loss"),
            properties=_load_buffer_properties,
            workload=partial(_load_workload, "buffer"),
        ),
        "ReadersWriters": Algorithm(
            (
                "mutual_exclusion",
                "one_token",
                "no_starvation",
                "termination",
                *_RULES,
                "writer_alone",
            ),
            properties=_load_readers_writers_properties,
            workload=partial(_load_workload, "readers"),
        ),
    },
    promises=(
        "mutual_exclusion",
        "one_token",
        "no_task_lost",
        "no_starvation",
        "termination",
        *_RULES,
    ),
    survives=("delay",),
    assumes=_ASSUMPTIONS,
    devices=(2, 12),
    limits=Limits(rounds=2000, time=200.0, messages=1_000_000),
    messages_per_device=10_000,
    properties=_load_properties,
    harness=(
        "MonitorDevice.program",
        "MonitorDevice.add_one",
        "BoundedBuffer.program",
        "BoundedBuffer.produce",
        "BoundedBuffer.consume",
        "BoundedBuffer.take_one",
    ),
    reads=(
        "MonitorRequest",
        "MonitorToken",
        "received",
        "ENTRIES",
        "ITEMS",
        "THINKING",
        "FINISH_ROUNDS",
    ),
    picture=PICTURE,
    workload=partial(_load_workload, "counter"),
)
