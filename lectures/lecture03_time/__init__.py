"""The declaration of lecture 3, time: logical clocks, and the synchronization of physical ones."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Algorithm, Assumptions, Constant, Corner, Lecture, Limits
from lectures.lecture03_time.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload

DRIFT = 0.002
"""The maximum number of seconds that a clock gains or loses per second."""

# The functions below import their modules late, since many commands need none of them.


def _load_properties() -> Sequence[Declared]:
    from lectures.lecture03_time.causality import ClockCondition, Comparison, StrongClockCondition
    from lectures.lecture03_time.clock_error import BoundedError

    return ClockCondition, StrongClockCondition, Comparison, BoundedError


def _load_ntp_properties() -> Sequence[Declared]:
    from lectures.lecture03_time.clock_error import BoundedErrorOfBestSample
    from lectures.lecture03_time.requests import NewNumbers

    return BoundedErrorOfBestSample, NewNumbers


def _load_chat_workload() -> Workload:
    from lectures.lecture03_time.workload import CHAT_WORKLOAD

    return CHAT_WORKLOAD


def _load_clock_workload() -> Workload:
    from lectures.lecture03_time.workload import CLOCK_WORKLOAD

    return CLOCK_WORKLOAD


def _build_network(constant: Constant) -> dict[str, Any]:
    """Return a network in which only device 0 has the true time, and device 1 is always behind.

    The framework passes `constant` to look up the program's constants, which are not needed here.
    """
    clocks = [  # The entry for a single device replaces the one for all devices.
        {"offset": [-3, 3], "drift": [-DRIFT, DRIFT]},
        {"device": 0},
        {"device": 1, "offset": [-3, -1], "drift": -DRIFT},
    ]
    return {"latency": "0.06s:0.1s", "clock": clocks}


_PHYSICAL_CLOCK_ASSUMPTIONS = Assumptions(
    longest_delay=1.0, devices=(2, 3), limits=Limits(rounds=300, time=30.0, messages=5_000)
)

LECTURE = Lecture(
    "Time and network types",
    algorithms={
        "WallClocks": Algorithm(
            assumes=_PHYSICAL_CLOCK_ASSUMPTIONS, needs_clocks=True, is_flawed=True
        ),
        "VectorClocks": Algorithm(("strong_clock_condition", "comparison")),
        "Cristian": Algorithm(
            ("bounded_error",),
            assumes=_PHYSICAL_CLOCK_ASSUMPTIONS,
            needs_clocks=True,
            workload=_load_clock_workload,
        ),
        "Ntp": Algorithm(
            ("bounded_error", "new_numbers"),
            survives=("delay", "loss"),
            assumes=_PHYSICAL_CLOCK_ASSUMPTIONS,
            properties=_load_ntp_properties,
            needs_clocks=True,
            workload=_load_clock_workload,
        ),
    },
    promises=("clock_condition",),
    survives=("delay",),
    assumes=Assumptions(
        devices=(2, 4),
        corners={
            "long_backlog": Corner(share=0.2),
            "equal_times": Corner(share=0.2),
            "two_digit_indices": Corner(devices=11, share=0.03),
        },
    ),
    devices=(2, 9),
    limits=Limits(rounds=700, time=70.0, messages=20_000),
    properties=_load_properties,
    reads=("stamps", "earlier"),
    workload=_load_chat_workload,
    picture=PICTURE,
    network=_build_network,
    harness=(),
)
