"""The table ``[[clock]]`` of a scenario, and the clocks that it gives to the devices of a run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from random import Random

from emulators.base.input_limits import MAX_DURATION
from emulators.kernel.drifting_clock import DriftingClock
from emulators.scenarios.config_table import (
    ConfigTable,
    NumberRange,
    config_field,
    number_or_range,
    read_devices,
)

_MOST_DRIFT = 0.9

_read_offset = number_or_range(MAX_DURATION, "seconds up to a billion either way", "[-1, 1]")
_read_drift = number_or_range(
    _MOST_DRIFT, f"a rate from -{_MOST_DRIFT} to {_MOST_DRIFT} (0.02 is 2 % fast)", "[-0.02, 0.02]"
)


@dataclass(frozen=True)
class ClockRule(ConfigTable):
    """Clocks of some `devices` (None: all), `offset` seconds ahead and too fast by `drift`."""

    devices: tuple[int, ...] | None = config_field(read_devices, None, key="device")
    offset: float | NumberRange = config_field(_read_offset, 0.0)
    drift: float | NumberRange = config_field(_read_drift, 0.0)

    def draw_clock(self, seed: int, device: int) -> DriftingClock:
        """Return the clock of a device in a run.

        It follows from the seed alone: it takes no decision of the run, and each process of a run
        and each replay find the same one.
        """
        luck = Random(f"clock {seed} {device}")
        offset, drift = (
            luck.uniform(*value) if isinstance(value, tuple) else value
            for value in (self.offset, self.drift)
        )
        return DriftingClock(offset, drift)


def draw_clocks(rules: Sequence[ClockRule], devices: int, seed: int) -> dict[int, DriftingClock]:
    """Return the clocks of the devices that the rules name; the last rule that fits counts."""
    named = {
        device: rule
        for rule in rules
        for device in (range(devices) if rule.devices is None else rule.devices)
    }
    return {device: rule.draw_clock(seed, device) for device, rule in named.items()}
