"""A hardware clock that may be set incorrectly and run at its own rate ([CDK] 14.2)."""

from __future__ import annotations

from typing import NamedTuple

from emulators.support.base.time_units import seconds, ticks

_RATE_SCALE = 10**12
"""Rates are fixed-point integers with this scale, so that readings are exact on every computer."""


class DriftingClock(NamedTuple):
    """The clock of a device, which may be set incorrectly and run too fast or too slow.

    At the true time *t*, it shows `offset + (1 + drift) * t` seconds. Unless a scenario says
    otherwise, every clock shows the true time.
    """

    offset: float = 0.0
    """The time that the clock shows when the run starts, in seconds."""
    drift: float = 0.0
    """The seconds that the clock gains per second. A clock with a drift of 0.02 runs 2% fast."""

    def at(self, true_seconds: float) -> float:
        """Return the time that the clock shows at the true time `true_seconds`."""
        return seconds(self.reading(ticks(true_seconds)))

    def reading(self, time: int) -> int:
        """Return what the clock shows at the true time `time`. Both are in ticks."""
        return ticks(self.offset) + time * self._scaled_rate // _RATE_SCALE

    def true_duration(self, time: int, duration: int) -> int:
        """Return how many true ticks after `time` the clock has advanced by `duration` ticks."""
        rate = self._scaled_rate
        local_end = time * rate // _RATE_SCALE + duration
        # Divide rounding up, so that the clock has really reached `local_end` by then.
        true_end = -(-local_end * _RATE_SCALE // rate)
        return max(0, true_end - time)

    @property
    def _scaled_rate(self) -> int:
        """The ticks of this clock per true tick, multiplied by `_RATE_SCALE`."""
        return _RATE_SCALE + round(self.drift * _RATE_SCALE)
