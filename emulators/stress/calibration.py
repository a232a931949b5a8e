"""Survey: what an adversary learns of an algorithm from two runs that are not judged.

A calm run shows how long the algorithm is busy and what its messages hold. A run in which no
message arrives shows how long the devices wait before they try again: their timeouts.

An attribute whose values are a few words is assumed to be a role.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field, replace
from itertools import pairwise
from statistics import median
from typing import Any

from emulators.events.model import RawEvent
from emulators.kernel.time_units import ROUND, seconds, ticks
from emulators.runs.config import RunConfig
from emulators.runs.failure_model import FailureModel
from emulators.simulation.faults.adversary import Adversary
from emulators.simulation.faults.thread_switches import ThreadSwitches
from emulators.stand_ins.loader import ProgramCode
from emulators.stress.byzantine.message_catalog import MessageCatalog
from emulators.stress.byzantine.message_tampering import ObservedValues
from emulators.stress.device_changes import snapshot_attributes
from emulators.stress.trial import Trial

_MOST_MESSAGES, _MOST_IN_VAIN = 1_000, 200
_LONGEST_SILENCE = 30.0
_MOST_ROLES = 5
"""Words that an attribute may have in a calm run, and still be taken for a role."""
_AT_ONCE = ticks(0.02)


@dataclass(frozen=True)
class Calibration:
    """What is usual for an algorithm; times are virtual seconds.

    A calm run has `messages` until `duration`, each on its way for `latency`. A victim waits for
    `timeout` before it acts by itself, and no device for longer than `timeouts_by_class` has
    for its class. `role_attributes` are
    attributes with few words as values. `byzantine_devices` and `crashes` are those of the run's own network.
    """

    duration: float
    messages: int
    latency: float
    timeout: float
    timeouts_by_class: dict[str, float]
    role_attributes: frozenset[str]
    observed_values: ObservedValues
    byzantine_devices: frozenset[int]
    crashes: int
    checks_liveness: bool
    checks_safety: bool
    message_catalog: MessageCatalog = field(default_factory=MessageCatalog)
    switch_points: int = 0
    """How often a thread of the calm run could have let another one run."""
    tolerates_early_timeouts: bool = False

    def wake_delay_of(self, device: object) -> float:
        """Return after how many seconds a device has acted by itself, if it ever does."""
        return 2 * self.timeouts_by_class.get(type(device).__name__, min(self.timeout, 1.0))


def time_limit_of(config: RunConfig) -> float:
    """Return the virtual seconds after which a run stops."""
    limits = config.limits
    return limits.time or (limits.rounds or 1000) * seconds(ROUND)


def calibrate(model: FailureModel, program: ProgramCode) -> Calibration:
    """Return the survey of an algorithm. Raises `UsageError` if it cannot be run."""
    config = replace(model.config, seed=0)
    calm, deaf = _Calm("byzantine" in model.faults), _Deaf()
    judged = Trial(config, program).build()
    unjudged = replace(config, checks=(), max_messages=_MOST_MESSAGES)
    trial = Trial(unjudged, program, adversary=calm).build()
    if not ((flaw := trial.run()) and flaw.is_costly):
        silence = min(time_limit_of(config), _LONGEST_SILENCE)
        alone = replace(unjudged, max_rounds=None, max_time=silence, max_messages=_MOST_IN_VAIN)
        Trial(alone, program, adversary=deaf).build().run()
    latency = max(seconds(round(median(calm.ways or [0]))), 0.01)
    waits = {device: _gaps(times) for device, times in deaf.times.items()}
    of_victims = [wait for device in model.victims for wait in waits.get(device, ())]
    of_all = [wait for own in waits.values() for wait in own]
    timeout = median(of_victims or of_all or [0.0])
    longest: dict[str, float] = {}
    for device, own in waits.items():
        if own:
            name = type(trial.emulator.device_at(device)).__name__
            longest[name] = max(longest.get(name, 0.25), *own)
    injector = trial.emulator.fault_injector
    assert injector is not None
    return Calibration(
        duration=max(seconds(calm.last), 5 * latency),
        messages=max(trial.emulator.sent, 1),
        latency=latency,
        timeout=max(timeout, 8 * latency),
        timeouts_by_class=longest,
        role_attributes=frozenset(
            name for name, words in calm.words.items() if 1 < len(words) <= _MOST_ROLES
        ),
        observed_values=calm.vocabulary,
        byzantine_devices=frozenset(trial.emulator.liars),
        crashes=len(injector.network.crashes),
        checks_liveness=judged.checks_liveness,
        checks_safety=judged.checks_safety,
        message_catalog=calm.repertoire,
        switch_points=ThreadSwitches.of(trial.emulator).contested_points,
        tolerates_early_timeouts=judged.tolerates_early_timeouts,
    )


def _gaps(times: list[int]) -> list[float]:
    gaps = (later - earlier for earlier, later in pairwise([0, *times]))
    return [seconds(gap) for gap in gaps if gap > _AT_ONCE]


class _Calm(Adversary):
    """Adversary that only watches; `for_liars` also which kinds of messages there are."""

    def __init__(self, for_liars: bool) -> None:
        self._for_liars, self.repertoire = for_liars, MessageCatalog()
        self.last = 0
        self.ways: list[int] = []
        self.words: dict[str, set[Any]] = defaultdict(set)
        self.vocabulary = ObservedValues()

    def on_send(self, event: RawEvent) -> None:
        self.last = event[1]
        self.vocabulary.learn(event[3])
        if self._for_liars:
            self.repertoire.learn(event[3], self.run)
        for name, value in snapshot_attributes(self.run.device_at(event[2])).items():
            if type(value) in (str, bool):
                self.words[name].add(value)

    def on_receive(self, event: RawEvent) -> None:
        self.ways.append(event[3][0] - event[3][7])


class _Deaf(Adversary):
    """Adversary that lets no message arrive, and notes when each device sends one."""

    def __init__(self) -> None:
        self.times: dict[int, list[int]] = defaultdict(list)

    def on_send(self, event: RawEvent) -> None:
        self.times[event[2]].append(event[1])
        self.lose(event)
