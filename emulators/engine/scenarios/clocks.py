"""The ``[[clock]]`` table of a scenario, which gives devices clocks that are off or drift."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from random import Random

from emulators.engine.kernel.drifting_clock import DriftingClock
from emulators.engine.scenarios.config_table import (
    ConfigTable,
    NumberRange,
    config_field,
    number_or_range,
    read_devices,
)
from emulators.support.base.input_limits import MAX_DURATION

_MAX_DRIFT = 0.9

_read_offset = number_or_range(MAX_DURATION, "seconds up to a billion either way", "[-1, 1]")
_read_drift = number_or_range(
    _MAX_DRIFT, f"a rate from -{_MAX_DRIFT} to {_MAX_DRIFT} (0.02 is 2 % fast)", "[-0.02, 0.02]"
)


@dataclass(frozen=True)
class ClockRule(ConfigTable):
    """How the clocks of some devices deviate. From a range, each device draws its own value."""

    devices: tuple[int, ...] | None = config_field(read_devices, None, key="device")
    """The devices that get such a clock, or None for all."""
    offset: float | NumberRange = config_field(_read_offset, 0.0)
    """How many seconds the clock is ahead."""
    drift: float | NumberRange = config_field(_read_drift, 0.0)
    """How much too fast the clock runs: 0.02 is 2 percent."""

    def draw_clock(self, seed: int, device: int) -> DriftingClock:
        """Return the clock that a device has in the run with this seed.

        The clock depends only on the seed and the device, and takes none of the run's random
        decisions. Every process of a run, and every replay, therefore gets the same one.
        """
        rng = Random(f"clock {seed} {device}")
        offset = _draw_number(self.offset, rng)
        drift = _draw_number(self.drift, rng)
        return DriftingClock(offset, drift)


def _draw_number(value: float | NumberRange, rng: Random) -> float:
    if isinstance(value, tuple):
        low, high = value
        return rng.uniform(low, high)
    return value


def draw_clocks(rules: Sequence[ClockRule], devices: int, seed: int) -> dict[int, DriftingClock]:
    """Return the clocks of the devices that the rules cover, by index. The last rule wins."""
    rule_by_device = {}
    for rule in rules:
        covered = range(devices) if rule.devices is None else rule.devices
        for device in covered:
            rule_by_device[device] = rule
    return {device: rule.draw_clock(seed, device) for device, rule in rule_by_device.items()}
