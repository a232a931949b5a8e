"""Declaration of lecture 14, a distributed monitor."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Lecture, Limits

if TYPE_CHECKING:
    from emulators.check.factories import Declared


def _properties() -> Sequence[Declared]:
    from lectures.lecture14_monitor.properties import AllCounted, OneToken

    return OneToken, AllCounted


def _of_buffer() -> Sequence[Declared]:
    from lectures.lecture14_monitor.properties import AllInBuffer

    return (AllInBuffer,)


_OF_ANY_STATE = ("mutual_exclusion", "one_token", "termination")
_SAFE = Algorithm(("mutual_exclusion", "termination"), ("delay", "loss", "crash"))
"""It may send a token again, or make a new one."""

LECTURE = Lecture(
    "A distributed monitor",
    algorithms={
        "BoundedBuffer": Algorithm(properties=_of_buffer),
        "SafeMonitorDevice": _SAFE,
        "SafeBoundedBuffer": _SAFE._replace(properties=_of_buffer),
        "ReadersWriters": Algorithm(_OF_ANY_STATE),
    },
    promises=("mutual_exclusion", "one_token", "no_task_lost", "termination"),
    survives=("delay",),
    devices=(2, 12),
    limits=Limits(rounds=2000, time=200.0, messages=1_000_000),
    properties=_properties,
    reads=(
        *("MonitorRequest", "MonitorToken", "received"),
        *("ENTRIES", "ITEMS", "THINKING", "FINISH_ROUNDS"),
    ),
)
