"""Traits: what only some timed runs have, beside their usual faults.

Each is drawn from a generator of its own, so a run without it does not depend on it.
"""

from __future__ import annotations

from collections.abc import Hashable
from random import Random

from emulators.kernel.time_units import ticks
from emulators.runs.failure_model import Model
from emulators.simulation.faults.adversary import Adversary
from emulators.stress.survey import Survey

_SHARES = {"long outage": 0.12, "early timeouts": 0.25, "equal times": 0.1, "cut clients": 0.3}
"""How many of the runs have each trait, where their model allows it."""


def luck_of(trait: str, seed: int) -> Random | None:
    """Return the generator of a trait in the run with a seed; None if that run does not have it."""
    luck = Random(f"{trait} {seed}")
    return luck if luck.random() < _SHARES[trait] else None


def equal_latency(model: Model, seed: int) -> int:
    """Return the ticks that all messages of a run take, so that times are equal; mostly 0."""
    config = model.config
    is_drawn = config.type == "async" and not (config.network and config.network.latency)
    if not is_drawn or (luck := luck_of("equal times", seed)) is None:
        return 0
    low, high = config.latency
    return ticks(low + (high - low) * luck.choice((0.2, 0.5, 0.5, 0.8)))


class Impatience:
    """The few early timeouts of a run, each for a device that has just sent a message."""

    def __init__(self, survey: Survey, luck: Random) -> None:
        self._survey, self._luck = survey, luck
        self._left = luck.choice((1, 2, 3))
        self._blind = self._left / min(survey.messages, 200)
        self._at_first = luck.choice((0, 0.2, 0.5))
        self._seen: set[Hashable] = set()

    @classmethod
    def drawn(cls, model: Model, survey: Survey, seed: int) -> Impatience | None:
        """Return the early timeouts of a run, if it has any."""
        is_allowed = model.is_asynchronous and survey.bears_early_timeouts
        luck = luck_of("early timeouts", seed) if is_allowed else None
        return None if luck is None else cls(survey, luck)

    def after_send(self, adversary: Adversary, device: int, kind: Hashable) -> None:
        """Perhaps let the sender time out: at once, or while the answers come in.

        That is likelier after its first message of a kind. It gains no more time than the adversary
        may hold a message back for.
        """
        luck, survey, is_first = self._luck, self._survey, (device, kind) not in self._seen
        self._seen.add((device, kind))
        if self._left and luck.random() < self._blind + self._at_first * is_first:
            self._left -= 1
            most = max(4 * survey.timeout, survey.wait_of(adversary.run.device_at(device)))
            wait = survey.latency * luck.choice((0, 0, luck.uniform(1, 3)))
            adversary.after(wait, lambda: adversary.time_out(device, most))
