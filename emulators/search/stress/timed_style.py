"""The random parameters that the timed adversary draws once for a run.

Each run has only some of the faults, at rates of its own, instead of all faults at an average rate.
This is swarm testing (Groce, Zhang, Eide, Chen and Regehr, ISSTA 2012).

A value that appears several times among the choices of a draw is that much more likely.
"""

from __future__ import annotations

from collections.abc import Collection
from random import Random
from typing import NamedTuple

from emulators.engine.scenarios.fault_kinds import FAULT_KINDS, MODEL_FAULTS
from emulators.execution.runs.failure_model import FailureModel
from emulators.support.base.time_units import ticks

_MESSAGE_FAULTS = [
    name for name in MODEL_FAULTS if FAULT_KINDS[name].affects_message and name != "byzantine"
]
_OUTAGE_FAULTS = [name for name in MODEL_FAULTS if not FAULT_KINDS[name].affects_message]
_TARGETING_CHOICES = (
    ("kind",),
    ("sender", "destination"),
    ("sender", "destination"),
    ("sender",),
    ("kind", "sender"),
    ("kind", "destination"),
    ("kind", "sender", "destination"),
)


class TimedStyle(NamedTuple):
    """Which faults a timed run has, and how often they happen."""

    message_faults: list[str]
    """The faults of the run that affect a single message: loss, duplication and delay."""
    outage_faults: list[str]
    """The faults of the run that take a device out: crashes, restarts and partitions."""
    message_fault_rates: dict[str, float]
    """For each message fault, the probability that it hits any one message."""
    targeting_rate: float
    """The probability that a group of messages is singled out for one fault throughout the run."""
    targeted_by: tuple[str, ...]
    """What the messages of such a group share: their "kind", "sender" or "destination"."""
    rare_after: int
    """An event is rare if its device has not had it for this many ticks."""
    trigger_rate: float
    """The probability that a kind of rare event becomes a trigger for outages."""
    stale_message_rate: float
    """The probability that a device gets old messages again after a rare event."""
    outage_gap: float
    """The minimum number of seconds between the starts of two outages."""
    outage_rate_per_send: float
    """The probability that any one send of a victim is followed by an outage."""

    @classmethod
    def draw(
        cls,
        rng: Random,
        model: FailureModel,
        faults: Collection[str],
        time_scale: float,
        expected_messages: int,
    ) -> TimedStyle:
        """Draw the style of a run that may have these `faults`.

        `time_scale` is about how many seconds an outage lasts, and `expected_messages` about how
        many messages the run will send while faults can happen.
        """
        message_faults = [fault for fault in _MESSAGE_FAULTS if fault in faults]
        outage_faults = [fault for fault in _OUTAGE_FAULTS if fault in faults]

        # Each tuple lists the possible values of a parameter. A value that is listed twice is twice
        # as likely, and a rate of 0 turns that kind of fault off for the whole run.
        # Keep the order of the draws, because it determines which run a seed stands for.
        message_fault_rates = {
            fault: rng.choice((0, 0, 0.03, 0.1, 0.3)) for fault in message_faults
        }
        targeting_rate = rng.choice((0, 0.1, 0.3, 0.6))
        targeted_by = rng.choice(_TARGETING_CHOICES)
        rare_after_seconds = time_scale * rng.choice((0.3, 0.7, 1.5))
        trigger_rate = rng.choice((0, 0.3, 0.3, 0.7))
        stale_message_rate = rng.choice((0, 0.5, 1))
        outage_gap_seconds = time_scale * rng.choice((0, 0.2, 0.7))
        outages_per_expected_messages = rng.choice((0, 1, 1, 3))

        return cls(
            message_faults=message_faults,
            outage_faults=outage_faults if model.victims else [],
            message_fault_rates=message_fault_rates,
            targeting_rate=targeting_rate if message_faults else 0,
            targeted_by=targeted_by,
            rare_after=ticks(rare_after_seconds),
            trigger_rate=trigger_rate,
            # A stale message is a late duplicate.
            stale_message_rate=stale_message_rate if "duplicate" in faults else 0,
            outage_gap=outage_gap_seconds,
            outage_rate_per_send=outages_per_expected_messages / expected_messages,
        )

    def with_fewer_faults(self) -> TimedStyle:
        """Return the style with lower rates, for a run in which the adversary is throttled."""
        rates = {fault: rate / 5 for fault, rate in self.message_fault_rates.items()}
        return self._replace(
            message_fault_rates=rates,
            targeting_rate=self.targeting_rate / 3,
            trigger_rate=self.trigger_rate / 3,
        )
