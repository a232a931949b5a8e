"""A timed adversary whose delays are as long as the model allows.

The fault period of an ordinary run follows the timeouts that the calibration has seen, and all
delays end with it. The calibration cannot see a timeout after which a device sends nothing, as when
it gives up waiting. So some runs have no other fault than delays, and enough time for the longest.
"""

from __future__ import annotations

from dataclasses import replace
from math import ceil
from random import Random

from emulators.engine.events.model import RawEvent
from emulators.execution.runs.config import NO_CHECKS, RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.calibration import Calibration, time_limit_of
from emulators.search.stress.run_features import feature_rng
from emulators.search.stress.timed_adversary import TimedAdversary, extend_limits
from emulators.support.base.time_units import ROUND, seconds

_LONGEST_UNBOUNDED_DELAY = 60.0
"""How many seconds a delay may last if the model has no bound on delays."""
_FULL_LENGTH_RATE = 0.5
"""The share of these runs in which every delay has the greatest length."""


class LongDelayAdversary(TimedAdversary):
    """A timed adversary that only delays messages. `rng` decides what sets it apart."""

    def __init__(
        self,
        model: FailureModel,
        calibration: Calibration,
        seed: int,
        to_the_end: bool,
        rng: Random,
    ) -> None:
        self._has_full_length = rng.random() < _FULL_LENGTH_RATE
        self._delays_in_a_row = rng.choice((1, 1, 2))  # as for a request and then its reply
        self._back_off_seconds = 0.0  # extra time for retries whose pauses grow during the delays
        super().__init__(model, calibration, seed, to_the_end)
        # An ordinary style often spares every message of a short run.
        self._style = self._style._replace(targeting_rate=rng.choice((0.3, 0.6, 1)))

    @classmethod
    def from_seed(
        cls, model: FailureModel, calibration: Calibration, seed: int, to_the_end: bool
    ) -> LongDelayAdversary | None:
        """Return the adversary of the run with this seed, or None if it has no long delays."""
        if "delay" not in model.faults:
            return None
        rng = feature_rng("long delays", seed)
        return None if rng is None else cls(model, calibration, seed, to_the_end, rng)

    def _draw_faults(self) -> list[str]:
        return ["delay"]

    def _draw_time_scale(self, seed: int) -> None:
        super()._draw_time_scale(seed)
        longest = self._model.longest_delay
        if longest is None and self._calibration.paced_checks:
            # Keep these properties. Runs in which each device has its own clock have longer delays.
            longest = time_limit_of(self._model.config)
            self._fault_seconds = longest
        else:
            longest = longest or _LONGEST_UNBOUNDED_DELAY
            self._fault_seconds = self._calibration.duration + self._delays_in_a_row * longest
            self._back_off_seconds = self._fault_seconds
        self._default_longest_delay = longest

    def _build_config(self, seed: int) -> RunConfig:
        rounds = ceil(self._back_off_seconds / seconds(ROUND))
        config = super()._build_config(seed)
        if self._back_off_seconds:
            # In so long a run the devices drift apart, which some properties do not allow for.
            checks = [name for name in config.checks if name not in self._calibration.paced_checks]
            config = replace(config, checks=tuple(checks) or (NO_CHECKS,))
        return extend_limits(config, rounds, self._back_off_seconds, messages=0)

    def _delay_message(self, event: RawEvent, severity: float) -> None:
        super()._delay_message(event, 1 if self._has_full_length else severity)
