"""Timeouts that a device makes by counting its rounds, which a search cannot tell from other steps.

Without time, a device may count as far as it likes while a message is on its way. An algorithm
that takes silence for a failure is wrong in such a run, and is not meant to be right in it.
"""

from __future__ import annotations

from emulators.course.declaration import NO_LECTURE
from emulators.kernel.time_units import DEFAULT_LATENCY, ticks
from emulators.runs.config import RunConfig
from emulators.simulation.timing.event_timing import ROUND_WAIT_RANGE

MAX_USUAL_WAIT_ROUNDS = (ticks(DEFAULT_LATENCY[1]) + ROUND_WAIT_RANGE[1]) // ROUND_WAIT_RANGE[0]
"""Most rounds of a fast device until a slow one has a message, with the usual latency."""


def describe_excessive_delay(config: RunConfig, rounds: int, device: int) -> str:
    """Return in words that a run is slower than its algorithm is meant for, or an empty text.

    The `device` has waited so many `rounds` in a row while messages were on their way.
    """
    if rounds <= MAX_USUAL_WAIT_ROUNDS or config.lecture == NO_LECTURE:
        return ""
    if "delay" in (config.declared_algorithm.survives or ()):
        return ""
    return (
        f"{config.algorithm} is not meant to survive delays, and goes wrong when device {device} "
        f"counts {rounds} rounds while a message is in transit"
    )
