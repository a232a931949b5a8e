"""Traits: what only some runs have, beside their usual faults.

Each is drawn from a generator of its own, so a run without it does not depend on it.

Equal latencies end with the faults, because a correct program may need random latencies to break a
symmetry.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Hashable
from random import Random
from typing import TYPE_CHECKING

from emulators.events.model import RawEvent
from emulators.kernel.time_units import ticks
from emulators.runs.failure_model import FailureModel
from emulators.simulation.faults.adversary import Adversary
from emulators.stress.calibration import Calibration

if TYPE_CHECKING:
    from emulators.simulation.faults.attack_injector import AttackInjector
    from emulators.simulation.simulation import Simulation

_FEATURE_PROBABILITIES = {
    "long outage": 0.12,
    "slow faults": 0.2,
    "early timeouts": 0.25,
    "stale answers": 0.2,
    "equal times": 0.1,
    "cut clients": 0.3,
    "random walk": 0.15,
    "full length": 0.1,
}
"""How many of the runs have each trait, where their model allows it."""


def feature_rng(trait: str, seed: int, weight: float = 1) -> Random | None:
    """Return the generator of a trait in the run with a seed; None if that run does not have it."""
    luck = Random(f"{trait} {seed}")
    return luck if luck.random() < weight * _FEATURE_PROBABILITIES[trait] else None


def draw_fixed_latency(model: FailureModel, seed: int) -> int:
    """Return the ticks that all messages of a run take, so that times are equal; mostly 0."""
    config = model.config
    is_drawn = config.type == "async" and not (config.network and config.network.latency)
    if not is_drawn or (luck := feature_rng("equal times", seed)) is None:
        return 0
    low, high = config.latency
    return ticks(low + (high - low) * luck.choice((0.2, 0.5, 0.5, 0.8)))


def draw_outage_factor(seed: int) -> int:
    """Return how many times longer than usual the outages of a run, and their pauses, last.

    The survey sees no timeout after which a device sends nothing, as that of a failure detector.
    """
    luck = feature_rng("slow faults", seed)
    return 1 if luck is None else luck.choice((3, 3, 6))


def uses_random_walk(model: FailureModel, survey: Calibration, seed: int) -> bool:
    """Return whether a walk is a random one. Episodes do better with roles or clients."""
    has_parts = survey.role_attributes or len(model.victims) < model.config.devices
    return feature_rng("random walk", seed, 1 if has_parts else 3) is not None


def draw_side_adversaries(
    model: FailureModel, survey: Calibration, seed: int
) -> list[SideAdversary]:
    """Return the traits of a run that cause faults of their own."""
    allowed = {
        "early timeouts": (
            EarlyTimeoutAdversary,
            model.is_asynchronous and survey.tolerates_early_timeouts,
        ),
        "stale answers": (StaleReplyAdversary, "duplicate" in model.faults),
    }
    return [
        kind(model, survey, luck)
        for name, (kind, is_allowed) in allowed.items()
        if is_allowed and (luck := feature_rng(name, seed))
    ]


class SideAdversary(Adversary):
    """Base class of adversaries that act beside the one of a timed run."""

    def __init__(self, model: FailureModel, survey: Calibration, luck: Random) -> None:
        self._model, self._survey, self._luck = model, survey, luck

    def join_run(
        self, run: Simulation, injector: AttackInjector, is_time: Callable[[], bool]
    ) -> None:
        """Take part in a run; `is_time` says whether a fault may begin."""
        self.attach_to(run, injector)
        self._is_time = is_time
        run.observe(self)


class EarlyTimeoutAdversary(SideAdversary):
    """A few early timeouts, each for a device that has just sent a message."""

    def __init__(self, model: FailureModel, survey: Calibration, luck: Random) -> None:
        super().__init__(model, survey, luck)
        self._left = luck.choice((1, 2, 3))
        self._blind = self._left / min(survey.messages, 200)
        self._at_first = luck.choice((0, 0.2, 0.5))
        self._seen: set[Hashable] = set()

    def on_send(self, event: RawEvent) -> None:
        """Perhaps let the sender time out: at once, or while the answers come in.

        That is likelier after its first message of a kind. It gains about as much time as the
        adversary may hold a message back for.
        """
        if not (self._left and self._is_time()):
            return
        luck, survey, device = self._luck, self._survey, event[2]
        is_first = (device, event[3][4]) not in self._seen
        self._seen.add((device, event[3][4]))
        if luck.random() < self._blind + self._at_first * is_first:
            self._left -= 1
            most = max(4 * survey.timeout, survey.wake_delay_of(self.run.device_at(device)))
            wait = survey.latency * luck.choice((0, 0, luck.uniform(1, 3)))
            self.after(wait, lambda: self.time_out(device, most))


class StaleReplyAdversary(SideAdversary):
    """A request is lost, and copies of the answers to earlier ones of its class come instead.

    An answer is what a device sends back to the sender of the last message that it has received.
    """

    def __init__(self, model: FailureModel, survey: Calibration, luck: Random) -> None:
        super().__init__(model, survey, luck)
        self._last: dict[int, tuple[int, type]] = {}
        self._answers: dict[tuple[int, type], list[RawEvent]] = defaultdict(list)
        self._left: dict[type, int] = defaultdict(lambda: luck.choice((0, 3, 10)))
        self._rate = luck.choice((0.2, 0.5))

    def on_receive(self, event: RawEvent) -> None:
        """Note what a device may answer next."""
        self._last[event[2]] = event[3][2], event[3][4]

    def on_send(self, event: RawEvent) -> None:
        """Keep an answer, or treat a request."""
        _, now, sender, envelope = event
        if not self._is_time() or sender == envelope[3]:
            return
        asker, request = self._last.get(sender, (sender, object))
        if asker == envelope[3]:
            del self._last[sender]
            if not self.run.is_fifo_channel(sender, asker):
                self._answers[asker, request].append(event)
        luck, model, kind = self._luck, self._model, envelope[4]
        if self._left[kind] and luck.random() < self._rate:
            since = -1 if model.longest_delay is None else now - ticks(model.longest_delay)
            old = [answer for answer in self._answers[sender, kind][-20:] if answer[1] > since]
            self._left[kind] -= bool(old)
            for answer in luck.sample(old, min(3, len(old))):
                self.repeat(answer)
            if old and "loss" in model.faults and model.most_losses is None:
                self.lose(event)
