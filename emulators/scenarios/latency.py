"""Latency of messages: constant, uniform, exponential or normal, or sometimes very long."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from emulators.kernel.decisions import DecisionSource
from emulators.kernel.time_units import ROUND
from emulators.scenarios.config_table import (
    TIME_FORMAT_HELP,
    ConfigTable,
    InvalidValue,
    TimeSpec,
    config_field,
    one_of,
    read_probability,
    read_time,
    to_ticks,
)

LatencySampler = Callable[[], int]
"""Draws one latency, in ticks."""

_PARAMETERS = {
    "constant": ("value",),
    "uniform": ("low", "high"),
    "exponential": ("mean",),
    "normal": ("mean", "deviation"),
    "sometimes": ("delay", "probability", "otherwise"),
}
"""The keys that each distribution needs."""


@dataclass(frozen=True)
class Latency(ConfigTable):
    """Probability distribution of the latency of messages, as a scenario describes it.

    ``constant``: `value`. ``uniform``: from `low` to `high`; whole rounds, both included, in sync.
    ``exponential``: `mean`. ``normal``: `mean`, `deviation`, cut at 0. ``sometimes``: `delay` with
    `probability`, else `otherwise`. A message takes at least one round in sync.
    """

    model: str = config_field(one_of(*_PARAMETERS))
    value: TimeSpec | None = config_field(read_time, None)
    low: TimeSpec | None = config_field(read_time, None)
    high: TimeSpec | None = config_field(read_time, None)
    mean: TimeSpec | None = config_field(read_time, None)
    deviation: TimeSpec | None = config_field(read_time, None)
    delay: TimeSpec | None = config_field(read_time, None)
    probability: float | None = config_field(read_probability, None)
    otherwise: TimeSpec | None = config_field(read_time, None)

    def validation_error(self) -> str:
        """Return an error for a missing or superfluous key of the distribution, or an empty
        text.
        """
        needed = _PARAMETERS[self.model]
        present = [name for name in self.plain() if name != "model"]
        missing = [name for name in needed if name not in present]
        superfluous = [name for name in present if name not in needed]
        if missing:
            return f"the model {self.model} needs the key {missing[0]}"
        if superfluous:
            return f"the model {self.model} has no key {superfluous[0]}; it has {', '.join(needed)}"
        if self.model == "uniform" and self._ticks("low", True) > self._ticks("high", True):
            return "low is above high"
        return ""

    def _ticks(self, name: str, in_rounds: bool) -> int:
        return to_ticks(getattr(self, name), in_rounds)

    def make_sampler(self, choices: DecisionSource, in_rounds: bool) -> LatencySampler:
        """Return a function that draws one latency in ticks; whole rounds if `in_rounds`."""
        draw = _SAMPLERS[self.model](self, choices, in_rounds)
        if not in_rounds or self.model == "uniform":
            return draw
        return lambda: max(1, (draw() + ROUND // 2) // ROUND) * ROUND

    def _constant(self, choices: DecisionSource, in_rounds: bool) -> LatencySampler:
        value = self._ticks("value", in_rounds)
        return lambda: value

    def _uniform(self, choices: DecisionSource, in_rounds: bool) -> LatencySampler:
        low, high = self._ticks("low", in_rounds), self._ticks("high", in_rounds)
        if not in_rounds:
            return choices.between(low, high)
        first, last = max(1, math.ceil(low / ROUND)), max(1, high // ROUND)
        return lambda: (first + choices.below(max(1, last - first + 1))) * ROUND

    def _exponential(self, choices: DecisionSource, in_rounds: bool) -> LatencySampler:
        mean = self._ticks("mean", in_rounds)
        return lambda: round(-mean * math.log(1.0 - choices.random()))

    def _normal(self, choices: DecisionSource, in_rounds: bool) -> LatencySampler:
        """Return a function that draws from a normal distribution (Box and Muller, 1958)."""
        mean, deviation = self._ticks("mean", in_rounds), self._ticks("deviation", in_rounds)

        def draw() -> int:
            radius = math.sqrt(-2.0 * math.log(1.0 - choices.random()))
            angle = 2.0 * math.pi * choices.random()
            return max(0, round(mean + deviation * radius * math.cos(angle)))

        return draw

    def _sometimes(self, choices: DecisionSource, in_rounds: bool) -> LatencySampler:
        late, usual = self._ticks("delay", in_rounds), self._ticks("otherwise", in_rounds)
        chance = self.probability or 0.0
        return lambda: late if choices.random() < chance else usual


_SAMPLERS: dict[str, Callable[[Latency, DecisionSource, bool], LatencySampler]] = {
    "constant": Latency._constant,
    "uniform": Latency._uniform,
    "exponential": Latency._exponential,
    "normal": Latency._normal,
    "sometimes": Latency._sometimes,
}


def read_latency(value: Any) -> Latency:
    """Read a latency: a table, a constant, or a range such as ``"1:3"``."""
    if isinstance(value, dict):
        table = {"model": "constant", **value} if "value" in value else value
        return Latency.read(table, "latency")
    low, colon, high = value.partition(":") if isinstance(value, str) else (value, "", "")
    try:
        ends = [read_time(_as_number(part)) for part in ((low, high) if colon else (low,))]
    except InvalidValue:
        allowed = f'{TIME_FORMAT_HELP}, a range of these such as "1:3", or a table with a model'
        raise InvalidValue(allowed) from None
    if not colon:
        return Latency("constant", value=ends[0])
    return Latency.read({"model": "uniform", "low": ends[0], "high": ends[1]}, "latency")


def _as_number(part: Any) -> Any:
    try:
        return float(part) if isinstance(part, str) else part
    except ValueError:
        return part
