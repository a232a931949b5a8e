"""Measures a program in two unchecked runs, so that the adversary can adapt to its time scale.

A run without faults shows how long the algorithm is busy and what its messages contain. In a second
run, no message arrives, so the gaps between the sends of a device reveal its timeouts.

The adversary does not know the algorithm. It assumes that an attribute holds a role, such as leader
or follower, if that attribute takes only a few string or Boolean values.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import pairwise
from statistics import median
from typing import Any

from emulators.engine.events.envelopes import as_envelope
from emulators.engine.events.model import RawEvent
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.engine.simulation.faults.thread_switches import ThreadSwitches
from emulators.engine.simulation.memory import MAX_BYTES
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.byzantine.message_catalog import MessageCatalog
from emulators.search.stress.byzantine.message_tampering import ObservedValues
from emulators.search.stress.client_operations import OpenOperations
from emulators.search.stress.device_changes import message_kind, snapshot_attributes
from emulators.search.stress.trial import Trial
from emulators.support.base.time_units import ROUND, seconds, ticks

_MAX_MESSAGES = 1_000
_MAX_LOST_MESSAGES = 200
_MAX_SILENT_SECONDS = 30.0
_MAX_ROLES = 5
"""An attribute with more distinct values than this is not considered a role."""
_BURST_TICKS = ticks(0.02)
"""Sends that are at most this far apart belong to one burst, with no timeout between them."""
_MIN_LATENCY_SECONDS = 0.01
_MIN_DURATION_IN_LATENCIES = 5
_MIN_TIMEOUT_IN_LATENCIES = 8
_MIN_CLASS_TIMEOUT_SECONDS = 0.25
_DEFAULT_ROUNDS = 1000


@dataclass(frozen=True)
class Calibration:
    """The usual behavior of a program. All times are in virtual seconds."""

    duration: float
    """The time of the last send in a run without faults, but at least five latencies."""
    messages: int
    """How many messages that run sends."""
    latency: float
    """The median time that a message is in transit."""
    timeout: float
    """How long a victim typically waits before it acts on its own, but at least eight latencies."""
    timeouts_by_class: dict[str, float]
    """The longest such wait for each class of devices. Classes that only react are missing."""
    role_attributes: frozenset[str]
    """The names of the attributes that appear to hold a role."""
    observed_values: ObservedValues
    """The values that the fields of the messages have had."""
    byzantine_devices: frozenset[int]
    """The devices that are Byzantine even without an adversary."""
    crashes: int
    """How many crashes the configured network has even without an adversary."""
    checks_liveness: bool
    """Whether some property needs a run that heals and continues to its end."""
    checks_safety: bool
    """Whether some property can be violated in the middle of any run."""
    message_catalog: MessageCatalog = field(default_factory=MessageCatalog)
    """The kinds of messages that Byzantine devices can imitate."""
    switch_points: int = 0
    """How often a thread could have let another one run, in the run without faults."""
    tolerates_early_timeouts: bool = False
    """Whether all properties allow for a timeout that fires early."""
    answer_kinds: frozenset[Hashable] = frozenset()
    """The kinds of messages that complete an operation of a client."""
    client_classes: frozenset[str] = frozenset()
    """The names of the classes whose devices have had an operation answered."""
    servers: int = 0
    """How many devices have had none."""
    paced_checks: frozenset[str] = frozenset()
    """The checks whose properties assume that the devices are about equally fast."""

    @property
    def longest_timeout(self) -> float:
        """The longest time that any device waits before it acts on its own."""
        return max([self.timeout, *self.timeouts_by_class.values()])

    def wake_delay_of(self, device: object) -> float:
        """Return twice the timeout of a device, which is long enough for that timeout to fire.

        If no timeout was measured for its class, the usual one is assumed, up to one second.
        """
        timeout = self.timeouts_by_class.get(type(device).__name__, min(self.timeout, 1.0))
        return 2 * timeout


def time_limit_of(config: RunConfig) -> float:
    """Return the virtual seconds after which a run stops."""
    limits = config.limits
    if limits.time:
        return limits.time
    return (limits.rounds or _DEFAULT_ROUNDS) * seconds(ROUND)


def calibrate(model: FailureModel, program: ProgramCode) -> Calibration:
    """Measure a program in a run without faults, and in one where every message is lost.

    The second run is skipped if the first is too costly. Raises `UsageError` if the program cannot
    be run.
    """
    config = replace(model.config, seed=0)
    checked_trial = Trial(config, program).build()  # never run: it only describes the properties
    unchecked_config = replace(config, checks=(), max_messages=_MAX_MESSAGES)

    probe = _FaultFreeProbe(builds_catalog="byzantine" in model.faults)
    trial = Trial(unchecked_config, program, adversary=probe, max_bytes=MAX_BYTES).build()
    defect = trial.run()
    is_too_slow = defect is not None and defect.is_costly
    waits = {} if is_too_slow else _measure_waits(unchecked_config, program)

    run = trial.emulator
    assert run.fault_injector is not None
    median_latency_ticks = round(median(probe.latencies)) if probe.latencies else 0
    latency = max(seconds(median_latency_ticks), _MIN_LATENCY_SECONDS)
    return Calibration(
        duration=max(seconds(probe.last_send_time), _MIN_DURATION_IN_LATENCIES * latency),
        messages=max(run.sent, 1),
        latency=latency,
        timeout=max(_median_wait(waits, model.victims), _MIN_TIMEOUT_IN_LATENCIES * latency),
        timeouts_by_class=_longest_wait_by_class(waits, trial),
        role_attributes=probe.role_attributes(),
        observed_values=probe.observed_values,
        byzantine_devices=frozenset(run.liars),
        crashes=len(run.fault_injector.network.crashes),
        checks_liveness=checked_trial.checks_liveness,
        checks_safety=checked_trial.checks_safety,
        message_catalog=probe.catalog,
        switch_points=ThreadSwitches.of(run).contested_points,
        tolerates_early_timeouts=checked_trial.tolerates_early_timeouts,
        answer_kinds=frozenset(probe.answer_kinds),
        client_classes=frozenset(type(run.device_at(client)).__name__ for client in probe.clients),
        servers=len(run.ids) - len(probe.clients),
        paced_checks=frozenset(
            name
            for name in model.config.checks
            if any(factory.kind.needs_pace for factory, _ in model.config.chosen_properties([name]))
        ),
    )


def _measure_waits(config: RunConfig, program: ProgramCode) -> dict[int, list[float]]:
    """Run a program with all messages lost. Return the seconds each device waits between sends."""
    duration = min(time_limit_of(config), _MAX_SILENT_SECONDS)
    config = replace(config, max_rounds=None, max_time=duration, max_messages=_MAX_LOST_MESSAGES)
    probe = _TotalLossProbe()
    Trial(config, program, adversary=probe).build().run()
    waits = {}
    for device, send_times in probe.send_times.items():
        gaps = [later - earlier for earlier, later in pairwise([0, *send_times])]
        waits[device] = [seconds(gap) for gap in gaps if gap > _BURST_TICKS]
    return waits


def _median_wait(waits: Mapping[int, list[float]], victims: Sequence[int]) -> float:
    """Return the median wait of the victims, or of all devices if no victim waits, or else 0."""
    for devices in (victims, waits.keys()):
        samples = [wait for device in devices for wait in waits.get(device, ())]
        if samples:
            return median(samples)
    return 0.0


def _longest_wait_by_class(waits: Mapping[int, list[float]], trial: Trial) -> dict[str, float]:
    """Return the longest wait, in seconds, for each class of the trial's devices.

    `waits` has the pauses between the sends of each device. A class whose devices never wait is
    omitted, and no result is below `_MIN_CLASS_TIMEOUT_SECONDS`.
    """
    longest_by_class: dict[str, float] = {}
    for device, device_waits in waits.items():
        if device_waits:
            name = type(trial.emulator.device_at(device)).__name__
            longest_by_class[name] = max(
                longest_by_class.get(name, _MIN_CLASS_TIMEOUT_SECONDS), *device_waits
            )
    return longest_by_class


class _FaultFreeProbe(Adversary):
    """An adversary that only watches. With `builds_catalog`, it also fills a message catalog."""

    def __init__(self, builds_catalog: bool) -> None:
        self._builds_catalog = builds_catalog
        self._attribute_values: dict[str, set[Any]] = defaultdict(set)
        self._operations = OpenOperations()
        self.answer_kinds: set[Hashable] = set()
        self.clients: set[int] = set()
        self.catalog = MessageCatalog()
        self.last_send_time = 0
        self.latencies: list[int] = []
        self.observed_values = ObservedValues()

    def on_send(self, event: RawEvent) -> None:
        """Learn from the message, and from the attributes that its sender has now."""
        _, time, sender, envelope = event
        self.last_send_time = time
        self.observed_values.learn(envelope)
        if self._builds_catalog:
            self.catalog.learn(envelope, self.run)
        for name, value in snapshot_attributes(self.run.device_at(sender)).items():
            if type(value) in (str, bool):
                self._attribute_values[name].add(value)

    def on_receive(self, event: RawEvent) -> None:
        """Record how long the message was in transit."""
        _, _, _, raw_envelope = event
        envelope = as_envelope(raw_envelope)
        self.latencies.append(envelope.arrives - envelope.sent)
        self._operations.note_receive(event)

    def on_invoke(self, event: RawEvent) -> None:
        """Start tracking a client's operation, so that its answer can be recognized later."""
        self._operations.note_invoke(event)

    def on_respond(self, event: RawEvent) -> None:
        """If a message has answered this operation, record its kind and mark the client."""
        _, _, client, _ = event
        answer = self._operations.close(client)
        if answer is not None:
            self.answer_kinds.add(message_kind(answer))
            self.clients.add(client)

    def role_attributes(self) -> frozenset[str]:
        """Return the names of the attributes that have had several values, but only a few."""
        return frozenset(
            name for name, values in self._attribute_values.items() if 1 < len(values) <= _MAX_ROLES
        )


class _TotalLossProbe(Adversary):
    """An adversary that drops every message, and records when each device sends."""

    def __init__(self) -> None:
        self.send_times: dict[int, list[int]] = defaultdict(list)

    def on_send(self, event: RawEvent) -> None:
        """Record the time of the send, and drop the message."""
        _, time, sender, _ = event
        self.send_times[sender].append(time)
        self.lose(event)
