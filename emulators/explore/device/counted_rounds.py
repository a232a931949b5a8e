"""Recognizes runs that go wrong only because a device has timed out by counting its rounds.

A search cannot tell such counting from any other step. It has no clock, so a device may count as
far as it likes while a message is in transit. An algorithm that takes silence for a failure goes
wrong in such a run, but it was never meant to survive one.
"""

from __future__ import annotations

from emulators.base.time_units import DEFAULT_LATENCY, ticks
from emulators.course.declaration import NO_LECTURE
from emulators.runs.config import RunConfig
from emulators.simulation.timing.event_timing import ROUND_WAIT_RANGE

_MAX_USUAL_LATENCY = ticks(DEFAULT_LATENCY[1])
_SHORTEST_ROUND, _LONGEST_ROUND = ROUND_WAIT_RANGE
MAX_USUAL_WAIT_ROUNDS = (_MAX_USUAL_LATENCY + _LONGEST_ROUND) // _SHORTEST_ROUND
"""How many rounds a fast device can count until a slow one has a message, at the usual latency."""


def describe_excessive_delay(config: RunConfig, rounds: int, device: int) -> str:
    """Return a warning if a run has longer delays than its algorithm is meant to survive, or "".

    In the run, `device` has waited for `rounds` rounds in a row while messages were in transit.
    """
    if rounds <= MAX_USUAL_WAIT_ROUNDS or config.lecture == NO_LECTURE:
        return ""
    if "delay" in (config.declared_algorithm.survives or ()):
        return ""
    return (
        f"{config.algorithm} is not meant to survive delays, and goes wrong when device {device} "
        f"counts {rounds} rounds while a message is in transit"
    )
