"""Units of virtual time. Time is counted in whole ticks, so sums are exact on every computer."""

from __future__ import annotations

from typing import NamedTuple

TICKS_PER_SECOND = 1_000_000
ROUND = TICKS_PER_SECOND // 10
"""The length of one synchronous round in ticks. A tick is a microsecond, and a round is 0.1 virtual
seconds.
"""
DEFAULT_LATENCY = (0.0, 0.05)
"""The default range, in virtual seconds, from which the transit time is drawn uniformly."""
NEVER = 2**63 - 1
"""A time that no run reaches. `sys.maxsize` would be less than an hour on a 32-bit Python."""


def ticks(seconds: float) -> int:
    """Convert virtual seconds to ticks, which are microseconds."""
    return round(seconds * TICKS_PER_SECOND)


def seconds(time: int) -> float:
    """Convert ticks, which are microseconds, to virtual seconds."""
    return time / TICKS_PER_SECOND


class Limits(NamedTuple):
    """The limits at which a run is stopped. None means no limit."""

    rounds: int | None = None
    """The number of rounds, in a synchronous network."""
    time: float | None = None
    """The virtual time in seconds."""
    messages: int | None = None
    """The number of messages sent."""
