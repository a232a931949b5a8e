"""The latency that a story can give to messages in the middle of a run.

`LatencyRange` checks the story's arguments, draws the latency of one message, and words the range
for the report. Only the outcomes are recorded, so a replay needs none of this.
"""

from __future__ import annotations

from math import ceil
from random import Random

from emulators.support.base.input_limits import MAX_DURATION
from emulators.support.base.time_units import ROUND, seconds, ticks


class LatencyRange:
    """A latency that is uniform from `low` to `high` seconds, in whole rounds if `in_rounds`."""

    def __init__(self, low: float, high: float, in_rounds: bool) -> None:
        for bound in (low, high):
            if not is_number_up_to(bound, MAX_DURATION):
                raise ValueError(
                    f"set_latency takes seconds from 0 to {MAX_DURATION:,}, not {bound!r}"
                )
        if low > high:
            raise ValueError(f"set_latency takes the lower bound first, but {low} is above {high}")
        self._in_rounds = in_rounds
        # The bounds count rounds or ticks. As in a scenario, a range that contains no whole round
        # means the next one above it.
        if in_rounds:
            self._low = max(1, ceil(ticks(low) / ROUND))
            self._high = max(self._low, ticks(high) // ROUND)
        else:
            self._low = ticks(low)
            self._high = ticks(high)

    def draw(self, rng: Random) -> int:
        """Return the latency of one message, in ticks."""
        # Unlike `randint`, `random` is guaranteed to give the same numbers in every Python version.
        latency = self._low + int(rng.random() * (self._high - self._low + 1))
        return latency * ROUND if self._in_rounds else latency

    def __str__(self) -> str:
        """Return a text such as ``0.2 to 2 s`` or ``1 round``."""
        if self._in_rounds:
            low = str(self._low)
            high = str(self._high)
            unit = "round" if self._high == 1 else "rounds"
        else:
            low = f"{seconds(self._low):g}"
            high = f"{seconds(self._high):g}"
            unit = "s"
        return f"{low} {unit}" if low == high else f"{low} to {high} {unit}"


def is_number_up_to(value: object, limit: int) -> bool:
    """Return whether a value is a number from 0 to `limit`. A Boolean is not, and nor is NaN."""
    return isinstance(value, (int, float)) and not isinstance(value, bool) and 0 <= value <= limit
