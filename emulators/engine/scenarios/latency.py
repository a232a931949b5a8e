"""The latency of messages: constant, uniform, exponential, normal, or occasionally long."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

from emulators.engine.kernel.decisions import DecisionSource
from emulators.engine.scenarios.config_table import (
    TIME_FORMAT_HELP,
    ConfigTable,
    InvalidValue,
    TimeSpec,
    config_field,
    one_of,
    read_probability,
    read_time,
    to_ticks,
    with_unit,
)
from emulators.support.base.time_units import ROUND

LatencySampler = Callable[[], int]
"""A function that draws the latency of one message, in ticks."""

_KEYS_BY_MODEL = {
    "constant": ("value",),
    "uniform": ("low", "high"),
    "exponential": ("mean",),
    "normal": ("mean", "deviation"),
    "sometimes": ("delay", "probability", "otherwise"),
}
"""The keys that each distribution needs."""


@dataclass(frozen=True)
class Latency(ConfigTable):
    """The probability distribution of the latency of messages, as a scenario describes it.

    The `model` decides which of the other fields apply:

    - ``constant``: always `value`.
    - ``uniform``: from `low` to `high`. In sync, this is in whole rounds and includes both ends.
    - ``exponential``: with the given `mean`.
    - ``normal``: with the given `mean` and `deviation`, but never below 0.
    - ``sometimes``: `delay` with the given `probability`, and `otherwise` the rest of the time.

    In sync, a message takes at least one round.
    """

    model: str = config_field(one_of(*_KEYS_BY_MODEL))
    value: TimeSpec | None = config_field(read_time, None)
    low: TimeSpec | None = config_field(read_time, None)
    high: TimeSpec | None = config_field(read_time, None)
    mean: TimeSpec | None = config_field(read_time, None)
    deviation: TimeSpec | None = config_field(read_time, None)
    delay: TimeSpec | None = config_field(read_time, None)
    probability: float | None = config_field(read_probability, None)
    otherwise: TimeSpec | None = config_field(read_time, None)

    def validation_error(self) -> str:
        """Return an error if the keys do not suit the model, or else an empty string."""
        needed = _KEYS_BY_MODEL[self.model]
        present = [name for name in self.plain() if name != "model"]
        missing = [name for name in needed if name not in present]
        superfluous = [name for name in present if name not in needed]
        if missing:
            return f"the model {self.model} needs the key {missing[0]}"
        if superfluous:
            return f"the model {self.model} has no key {superfluous[0]}; it has {', '.join(needed)}"
        if self.model == "uniform":
            # The type of the run is not known yet, so times without a unit count as rounds.
            low = self._field_in_ticks("low", in_rounds=True)
            high = self._field_in_ticks("high", in_rounds=True)
            if low > high:
                return "low is above high"
        return ""

    def _field_in_ticks(self, name: str, in_rounds: bool) -> int:
        """Return the time in the field `name`, converted to ticks.

        A time without a unit counts as rounds if `in_rounds`, and as seconds otherwise.
        """
        return to_ticks(getattr(self, name), in_rounds)

    def with_unit(self, unit: str) -> Latency:
        """Return a copy in which the times that name no unit have this one, ``r`` or ``s``."""
        names = [name for name in _KEYS_BY_MODEL[self.model] if name != "probability"]
        times: dict[str, Any] = {name: with_unit(getattr(self, name), unit) for name in names}
        return replace(self, **times)

    def make_sampler(self, choices: DecisionSource, in_rounds: bool) -> LatencySampler:
        """Return a function that draws a latency in ticks, as whole rounds if `in_rounds`."""
        if self.model == "uniform":  # that model draws whole rounds itself
            return self._make_uniform_sampler(choices, in_rounds)
        draw = self._make_unrounded_sampler(choices, in_rounds)
        if not in_rounds:
            return draw

        def draw_whole_rounds() -> int:
            nearest_round_count = (draw() + ROUND // 2) // ROUND
            return max(1, nearest_round_count) * ROUND

        return draw_whole_rounds

    def _make_uniform_sampler(self, choices: DecisionSource, in_rounds: bool) -> LatencySampler:
        """Return a sampler for the range from `low` to `high`, in whole rounds if `in_rounds`."""
        low = self._field_in_ticks("low", in_rounds)
        high = self._field_in_ticks("high", in_rounds)
        if not in_rounds:
            return choices.between(low, high)
        min_rounds = max(1, math.ceil(low / ROUND))
        max_rounds = max(min_rounds, high // ROUND)  # the range may contain no whole round
        outcome_count = max_rounds - min_rounds + 1
        return lambda: (min_rounds + choices.below(outcome_count)) * ROUND

    def _make_unrounded_sampler(self, choices: DecisionSource, in_rounds: bool) -> LatencySampler:
        """Return a sampler for any model but ``uniform``."""
        if self.model == "constant":
            value = self._field_in_ticks("value", in_rounds)
            return lambda: value

        if self.model == "sometimes":
            delay = self._field_in_ticks("delay", in_rounds)
            usual_latency = self._field_in_ticks("otherwise", in_rounds)
            probability = self.probability or 0.0
            return lambda: delay if choices.random() < probability else usual_latency

        mean = self._field_in_ticks("mean", in_rounds)
        if self.model == "exponential":  # by inverse transform sampling
            return lambda: round(-mean * math.log(1.0 - choices.random()))

        assert self.model == "normal"
        deviation = self._field_in_ticks("deviation", in_rounds)

        def draw_normal() -> int:
            """Draw from a normal distribution, cut off at 0 (Box and Muller, 1958)."""
            radius = math.sqrt(-2.0 * math.log(1.0 - choices.random()))
            angle = 2.0 * math.pi * choices.random()
            return max(0, round(mean + deviation * radius * math.cos(angle)))

        return draw_normal


def latency_in_seconds(low: float, high: float) -> Latency:
    """Return a uniform latency whose bounds are seconds in every type of network."""
    return Latency("uniform", low=f"{low}s", high=f"{high}s")


def read_latency(value: Any) -> Latency:
    """Read a latency from a scenario: a table, a constant, or a range such as ``"1:3"``."""
    if isinstance(value, dict):
        # A table with the key `value` need not name its model.
        table = {"model": "constant", **value} if "value" in value else value
        return Latency.read(table, "latency")
    if isinstance(value, str) and ":" in value:
        low, _, high = value.partition(":")
        table = {"model": "uniform", "low": _read_duration(low), "high": _read_duration(high)}
        return Latency.read(table, "latency")
    return Latency("constant", value=_read_duration(value))


def _read_duration(value: Any) -> TimeSpec:
    """Read a constant latency or one end of a range. A string without a unit becomes a number."""
    if isinstance(value, str):
        with contextlib.suppress(ValueError):
            value = float(value)
    try:
        return read_time(value)
    except InvalidValue:
        allowed = f'{TIME_FORMAT_HELP}, a range of these such as "1:3", or a table with a model'
        raise InvalidValue(allowed) from None
