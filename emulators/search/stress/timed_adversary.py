"""The timed adversary, which injects faults into an ordinary run and then lets the network heal.

All devices share one clock. The faults happen during a *fault period* at the start of the run, and
the run's limits are extended by that period. A correct program therefore has its usual time to
recover, and liveness can be checked as well as safety.

Each run has only some of the allowed faults, at rates of its own (see `timed_style`):

- Messages are lost, duplicated or delayed, both uniformly and in targeted groups, such as all votes
  or everything on one link.
- *Outages*, which are crashes and partitions, start at random times and after random sends.
- Outages and old messages also follow *rare events*. A send is rare if the device has not sent that
  kind of message, after that kind of state change, for a while. That is how the adversary hits a
  new leader without knowing what a leader is.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable
from dataclasses import replace
from math import ceil, inf
from random import Random
from typing import NamedTuple

from emulators.engine.events.envelopes import DESTINATION, as_envelope
from emulators.engine.events.model import RawEvent
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.engine.simulation.faults.thread_switches import ThreadSwitches
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.byzantine.collusion import CollusionStrategy, add_byzantine_devices
from emulators.search.stress.byzantine.injectors import TIMED_COLLUSION_RATE, TimedCollusionInjector
from emulators.search.stress.byzantine.message_tampering import MessageTamperer
from emulators.search.stress.calibration import Calibration, time_limit_of
from emulators.search.stress.device_changes import (
    AttributeSnapshot,
    diff_attributes,
    message_kind,
    snapshot_attributes,
)
from emulators.search.stress.fault_throttle import ThrottleLevel
from emulators.search.stress.idle_detection import IdleDetector
from emulators.search.stress.run_features import (
    SideAdversary,
    draw_fixed_latency,
    draw_outage_factor,
    draw_side_adversaries,
    feature_rng,
)
from emulators.search.stress.thread_races import RaceInjector
from emulators.search.stress.timed_style import TimedStyle
from emulators.support.base.time_units import ROUND, seconds, ticks

_MAX_MESSAGES_WITH_FAULTS = 600
"""The faults end after this many messages, unless a run without faults is long too."""
_TIMEOUTS_AFTER_HEALING = 3
"""For how many of the program's timeouts a run continues after healing, if it is cut off."""
_TIMEOUTS_AFTER_HEALING_IF_THROTTLED = 12
_MAX_CALM_START_TIMEOUTS = 6
_LAST_REPEAT_SHARE = 0.9
"""After this share of the fault period, devices that have sent nothing get old messages again."""
_TRIGGER_DECAY = 0.8

# Durations, as multiples of the time scale of a run.
_DEFAULT_DELAY_SCALES = 2
_DEFAULT_OUTAGE_SCALES = 1.5
_MIN_BUSY_SCALES = 4

# The probabilities of the choices that do not depend on the style of a run.
_FAULT_INCLUSION_RATE = 0.7
_INITIAL_OUTAGE_RATE = 0.15
_RANDOM_OUTAGES_RATE = 0.6
_BUSIEST_VICTIM_RATE = 0.7
_SPARE_CLIENTS_RATE = 0.7
_RELEASE_HELD_RATE = 0.3
_REPEAT_OLD_MESSAGE_RATE = 0.4


class _MessageRule(NamedTuple):
    """The `fault` that hits a targeted group of messages, each with the probability `rate`."""

    fault: str
    rate: float
    severity: float
    """From 0 to 1: how long a delay lasts."""


class _Trigger(NamedTuple):
    """The outage `fault` that follows a kind of rare event, with the probability `rate`."""

    fault: str
    rate: float


def extend_limits(config: RunConfig, rounds: int, duration: float, messages: int) -> RunConfig:
    """Return the configuration with its limits raised by `rounds`, `duration` and `messages`.

    `duration` is in seconds. A limit that is not set stays unset.
    """
    max_rounds, max_time, max_messages = config.limits
    if max_rounds:
        max_rounds += rounds
    if max_time:
        max_time = round(max_time + duration, 6)
    if max_messages:
        max_messages += messages
    return replace(config, max_rounds=max_rounds, max_time=max_time, max_messages=max_messages)


class TimedAdversary(Adversary):
    """The timed adversary of one run. Build the run from its `config`.

    `survey` is the calibration of the program, and `seed` decides everything random. Unless
    `to_the_end` is set, the run is cut off a few timeouts after the network has healed, which is
    enough to check safety. A `calm` adversary causes no faults at all, and one with a
    `throttle_level` leaves the devices more time.
    """

    def __init__(
        self,
        model: FailureModel,
        survey: Calibration,
        seed: int,
        to_the_end: bool,
        calm: bool = False,
        throttle_level: ThrottleLevel = ThrottleLevel.NONE,
    ) -> None:
        self._model = model
        self._calibration = survey
        self._runs_to_the_end = to_the_end
        self._rng = Random(seed)

        self._faults = [] if calm else self._draw_faults()
        self._draw_time_scale(seed)
        self._byzantine_devices = self._draw_byzantine_devices()
        self._tamperer = MessageTamperer(
            self._rng, survey.observed_values, model.config.devices, model.plausible_lies
        )
        expected_messages = min(survey.messages, _MAX_MESSAGES_WITH_FAULTS)
        self._style = TimedStyle.draw(
            self._rng, model, self._faults, self._time_scale, expected_messages
        )
        self._faults_start = 0  # in ticks
        self._seconds_after_healing = _TIMEOUTS_AFTER_HEALING * survey.timeout
        if throttle_level != ThrottleLevel.NONE:
            self._throttle(throttle_level, Random(f"ease {seed}"))

        # The optional features of a run, each of which has its own random number generator.
        self._collusion: CollusionStrategy | None = None
        self._collusion_injector: TimedCollusionInjector | None = None
        self._races: RaceInjector | None = None
        self._fixed_latency = 0  # in ticks; 0 keeps the latencies random
        self._side_adversaries: list[SideAdversary] = []
        self._client_cut_rng: Random | None = None
        self._idle_detector: IdleDetector | None = None
        if not calm:
            self._draw_features(seed)

        # What has happened in the run so far.
        self._message_rules: dict[Hashable, _MessageRule] = {}
        self._triggers: dict[Hashable, _Trigger] = {}
        self._snapshots: dict[int, AttributeSnapshot] = {}
        self._last_seen: dict[Hashable, int] = {}  # when each device last had each kind of event
        # Send events by destination. The old ones are further grouped by sender and kind.
        self._old_messages: dict[int, dict[Hashable, list[RawEvent]]] = defaultdict(dict)
        self._held_messages: dict[int, list[RawEvent]] = defaultdict(list)
        self._crashed: set[int] = set()
        self._losses = 0
        self._last_outage_seconds = -inf
        self._last_active_victim = 0
        self._faults_ended = False
        self._heal_time = 0  # in ticks; set when the run begins

        self.has_come_to_rest = False
        """Whether the run was cut off because nothing was left but repetitions."""
        self.config = self._build_config(seed)

    def stop_when_idle(self) -> None:
        """Let the faults and the run end early once the devices only repeat themselves.

        A few runs keep their full length anyway, since some bugs need a long quiet period.
        """
        seed = self.config.seed or 0
        if feature_rng("full length", seed) is None:
            rng = Random(f"idling {seed}")
            self._idle_detector = IdleDetector(self._model, self._calibration, rng)

    # -- what a run draws in advance

    def _draw_faults(self) -> list[str]:
        """Draw a subset of the model's faults. If that comes out empty, the run gets them all."""
        allowed_faults = sorted(self._model.faults)
        chosen_faults = [
            fault for fault in allowed_faults if self._rng.random() < _FAULT_INCLUSION_RATE
        ]
        return chosen_faults or allowed_faults

    def _draw_time_scale(self, seed: int) -> None:
        """Draw and store how many seconds delays, outages and the whole fault period last.

        All three derive from the time scale, which is a random multiple of the program's timeout.
        """
        calibration = self._calibration
        self._time_scale = calibration.timeout * self._rng.choice((0.5, 1, 2, 2, 4))
        self._default_longest_delay = _DEFAULT_DELAY_SCALES * self._time_scale
        if "partition" in self._faults or "restart" in self._faults:
            self._time_scale *= draw_outage_factor(seed)
        busy_seconds = max(calibration.duration, _MIN_BUSY_SCALES * self._time_scale)
        fault_seconds = busy_seconds * self._rng.choice((0.3, 0.6, 1, 2))
        self._fault_seconds = min(fault_seconds, time_limit_of(self._model.config))

    def _draw_byzantine_devices(self) -> list[int]:
        """Draw the victims that become Byzantine: mostly as many as the model still allows."""
        already_byzantine = self._calibration.byzantine_devices
        honest_victims = [
            victim for victim in self._model.victims if victim not in already_byzantine
        ]
        max_count = min(self._model.most_liars - len(already_byzantine), len(honest_victims))
        if "byzantine" not in self._faults or max_count <= 0:
            return []
        count = self._rng.choice((max_count, max_count, self._rng.randint(1, max_count)))
        return sorted(self._rng.sample(honest_victims, count))

    def _draw_features(self, seed: int) -> None:
        """Draw the run's optional features, such as thread races or a fixed latency.

        If Byzantine devices collude, their strategy replaces the earlier choice of these devices.
        """
        model = self._model
        calibration = self._calibration
        self._collusion = CollusionStrategy.from_seed(
            model, calibration, seed, TIMED_COLLUSION_RATE
        )
        if self._collusion is not None:
            self._byzantine_devices = self._collusion.byzantine_devices
        self._races = RaceInjector.from_seed(model, calibration, seed)
        self._fixed_latency = draw_fixed_latency(model, seed)
        self._side_adversaries = draw_side_adversaries(model, calibration, seed)
        if model.cut_clients:
            self._client_cut_rng = feature_rng("cut clients", seed)

    def _throttle(self, level: ThrottleLevel, rng: Random) -> None:
        """Back off: allow more time after the faults, start them later, or have fewer of them."""
        timeout = self._calibration.timeout
        self._seconds_after_healing = _TIMEOUTS_AFTER_HEALING_IF_THROTTLED * timeout
        if level >= ThrottleLevel.FEW_FAULTS:
            self._style = self._style.with_fewer_faults()
            self._fault_seconds /= 2
        if level >= ThrottleLevel.CALM_START:
            max_calm_seconds = min(self._calibration.duration, _MAX_CALM_START_TIMEOUTS * timeout)
            calm_seconds = max_calm_seconds * rng.uniform(0.3, 1)
            if self._model.faults_until:
                calm_seconds = min(calm_seconds, self._model.faults_until / 2)
            self._faults_start = ticks(calm_seconds)
            self._fault_seconds += calm_seconds

    def _build_config(self, seed: int) -> RunConfig:
        """Return the run's configuration, with its limits extended by the fault period.

        A correct program thus has its usual time and messages left after the faults.
        """
        config = replace(self._model.config, seed=seed)
        config = add_byzantine_devices(config, self._byzantine_devices)
        if not self._has_fault_period:
            return config
        rounds = ceil(self._fault_seconds / seconds(ROUND))
        return extend_limits(config, rounds, self._fault_seconds, self._max_messages)

    @property
    def _has_fault_period(self) -> bool:
        """Whether the run begins with a period of faults or of fixed latency, and then heals."""
        return bool(self._faults or self._fixed_latency)

    @property
    def _max_messages(self) -> int:
        """The number of messages after which the fault period ends early."""
        return max(_MAX_MESSAGES_WITH_FAULTS, 2 * self._calibration.messages)

    # -- the course of the run

    def begin(self) -> None:
        """Install the run's features, and plan its first faults and the end of the fault period."""
        if self._races is not None:
            ThreadSwitches.of(self.run).choose = self._races.choose_stall
        if self._collusion is not None:
            self._collusion_injector = TimedCollusionInjector(
                self._collusion, self.run, self._injector, self._calibration.timeout
            )
        if not self._has_fault_period:
            return
        self._injector.use_constant_latency(self._fixed_latency)
        self._plan_healing()
        for adversary in self._side_adversaries:
            adversary.join_run(self.run, self._injector, lambda: self._may_start_fault)
        if self._style.stale_message_rate:
            self.after(_LAST_REPEAT_SHARE * self._fault_seconds, self._repeat_to_silent_devices)
        if not self._style.outage_faults:
            return

        # Sometimes a victim is out from the very start, and often random outages begin.
        rng = self._rng
        if rng.random() < _INITIAL_OUTAGE_RATE and self._faults_start == 0:
            victim = rng.choice(self._model.victims)
            self._start_outage(victim, rng.choice(self._style.outage_faults))
        if rng.random() < _RANDOM_OUTAGES_RATE:
            wait = rng.random() * min(self._time_scale, self._fault_seconds)
            self.after(seconds(self._faults_start) + wait, self._continue_random_outages)

    def _plan_healing(self) -> None:
        self._heal_at(ticks(self._fault_seconds))

    def _heal_at(self, time: int) -> None:
        """End all faults at `time`, and cut the run off a little later unless it must finish."""
        self._heal_time = time
        self._injector.heal_at(time)
        if not self._runs_to_the_end:
            self._injector.end_at(time + ticks(self._seconds_after_healing))

    @property
    def _may_start_fault(self) -> bool:
        """Whether the run is in its fault period, and the model allows a fault at this time."""
        now = self.run.scheduler.now
        if not self._faults or not self._faults_start <= now < self._heal_time:
            return False
        faults_until = self._model.faults_until
        return faults_until is None or now <= ticks(faults_until)

    def on_restart(self, event: RawEvent) -> None:
        """Record that a device is up again, which ends an outage."""
        _, _, device, _ = event
        self._crashed.discard(device)
        self.on_heal(event)

    def on_heal(self, event: RawEvent) -> None:
        """Count the end of an outage as activity, so that the devices get time to react to it."""
        _, time, _, _ = event
        if self._idle_detector is not None:
            self._idle_detector.note_activity(time)

    def on_send(self, event: RawEvent) -> None:
        """React to a message that is being sent.

        First, Byzantine devices act: together if they collude, or else each on its own. Then the
        run may end early if it only repeats itself. Last, faults are injected while they may start.
        """
        _, now, _, envelope = event
        if self._collusion_injector is not None:
            self._collusion_injector.on_send(event)
        elif self._byzantine_devices and self._collusion is None:
            self._tamper_with(event)
        if self._idle_detector is not None:
            self._idle_detector.note_message(envelope)
            if self._idle_detector.update_if_due(self.run):
                self._end_early_if_idle(self._idle_detector, now)
        if self._may_start_fault:
            self._inject_faults(event)

    def _inject_faults(self, event: RawEvent) -> None:
        """Decide what happens to a message that is being sent, and to its sender.

        The message may be lost, duplicated or delayed. A sender that is a victim may crash or be
        cut off, either at random or because this send is a rare event for it.
        """
        _, now, sender, envelope = event
        destination = envelope[DESTINATION]
        style = self._style
        if self.run.sent >= self._max_messages:
            self._end_faults(now)
        kind = message_kind(envelope)
        if sender != destination:
            self._maybe_disturb_message(event, kind, sender, destination)
        if sender in self._model.victims:
            self._last_active_victim = sender
        may_have_outage = style.outage_faults and sender == self._last_active_victim
        if may_have_outage and self._rng.random() < style.outage_rate_per_send:
            self._start_outage(sender, self._rng.choice(style.outage_faults))
        has_triggers = style.outage_faults and style.trigger_rate
        rare_events_matter = has_triggers or style.stale_message_rate or self._held_messages
        if rare_events_matter:
            self._react_if_rare(sender, kind, now)

    def _end_early_if_idle(self, detector: IdleDetector, now: int) -> None:
        """End the run if it is at rest, which means that its devices only repeat themselves.

        If the run is not at rest but the detector's budget for faults is spent, only the faults
        end. Nothing ends while some property is still waiting for something.
        """
        is_outage_pending = self.run.lifecycle.pending_restarts or self._injector.open_faults("cut")
        if detector.is_at_rest and not is_outage_pending:
            if detector.all_properties_hold(self.run):
                self.has_come_to_rest = True
                self._injector.end_at(now)
            return
        are_faults_exhausted = detector.is_budget_spent and self._may_start_fault
        if are_faults_exhausted and detector.all_properties_hold(self.run):
            self._end_faults(now)

    def _end_faults(self, now: int) -> None:
        """End the fault period ahead of time, unless the run has Byzantine devices."""
        if not self._byzantine_devices and not self._faults_ended:
            self._faults_ended = True
            self._heal_at(now + 1)

    def _tamper_with(self, event: RawEvent) -> None:
        """Tamper with a message if its sender is Byzantine and it goes to another device.

        The message of an honest device stays as it is, but its values are stored for later lies.
        """
        _, now, sender, envelope = event
        if sender not in self._byzantine_devices:
            self._tamperer.observed_values.learn(envelope)
            return
        name = self._injector.current_message
        if name is None or name.destination == name.sender:
            return
        # After healing, the faults are still drawn, but no longer applied.
        for fault in self._tamperer.faults(name, envelope):
            if now <= self._heal_time:
                self._injector.plan(fault)

    # -- faults of single messages

    def _maybe_disturb_message(
        self, event: RawEvent, kind: Hashable, sender: int, destination: int
    ) -> None:
        """Hit a message with at most one fault.

        The rates that apply to all messages come first. If none of them hits, the rule for the
        message's group applies. The message is also stored if it may be repeated later.
        """
        rng = self._rng
        style = self._style
        if style.stale_message_rate and not self.run.is_fifo_channel(sender, destination):
            self._old_messages[destination].setdefault((sender, kind), []).append(event)
        for fault, rate in style.message_fault_rates.items():
            if rate and rng.random() < rate:
                self._apply_message_fault(event, fault, severity=rng.random())
                return
        if style.targeting_rate:
            rule = self._rule_for(kind, sender, destination)
            if rule.rate and rng.random() < rule.rate:
                self._apply_message_fault(event, rule.fault, rule.severity)

    def _rule_for(self, kind: Hashable, sender: int, destination: int) -> _MessageRule:
        """Return the rule for the group of a message, and draw it if the group is new.

        A group consists of the messages that agree in the traits which the style targets, such as
        their sender. A group that is not singled out gets a rule with the rate 0.
        """
        traits = {"kind": kind, "sender": sender, "destination": destination}
        group = tuple(traits[name] for name in self._style.targeted_by)
        if group not in self._message_rules:
            rng = self._rng
            rate = rng.choice((0.3, 0.7, 1, 1))
            is_targeted = rng.random() < self._style.targeting_rate
            self._message_rules[group] = _MessageRule(
                fault=rng.choice(self._style.message_faults),
                rate=rate if is_targeted else 0,
                severity=rng.random(),
            )
        return self._message_rules[group]

    def _apply_message_fault(self, event: RawEvent, fault: str, severity: float) -> None:
        """Duplicate, delay or drop the message being sent. `severity` scales a delay."""
        max_losses = self._model.most_losses
        if fault == "duplicate":
            # A repetition is a duplicate already.
            if self._idle_detector is None or not self._idle_detector.is_repetition:
                self.repeat(event)
        elif fault == "delay":
            self._delay_message(event, severity)
        elif max_losses is None or self._losses < max_losses:  # the fault is "loss"
            self._losses += 1
            self.lose(event)

    def _delay_message(self, event: RawEvent, severity: float) -> None:
        """Hold a message back, from one latency at `severity` 0 to the longest delay at 1."""
        _, _, _, raw_envelope = event
        envelope = as_envelope(raw_envelope)
        max_delay = self._model.longest_delay
        if max_delay is None:
            max_delay = self._default_longest_delay
        # Squaring makes short delays more common than long ones.
        duration = min(max_delay, self._calibration.latency + severity * severity * max_delay)
        self.hold(event, duration)
        if self._idle_detector is not None and not self._idle_detector.is_repetition:
            self._idle_detector.note_activity(envelope.arrives + ticks(duration))
        self._held_messages[envelope.destination].append(event)

    # -- rare events

    def _react_if_rare(self, device: int, kind: Hashable, now: int) -> None:
        """Record a send of a device, and cause faults if that send is a rare event.

        A send is rare if the device has not recently sent this `kind` of message after the same
        change of its attributes. The device may then get its delayed messages, get old messages
        again, or have an outage.
        """
        snapshot = snapshot_attributes(self.run.device_at(device))
        previous_snapshot = self._snapshots.get(device, snapshot)
        self._snapshots[device] = snapshot
        changes = diff_attributes(previous_snapshot, snapshot, self._calibration.role_attributes)
        signature = (kind, changes)
        last_seen = self._last_seen.get((device, signature))
        self._last_seen[device, signature] = now
        if last_seen is not None and now - last_seen < self._style.rare_after:
            return

        if self._rng.random() < _RELEASE_HELD_RATE:
            for held_event in self._held_messages.pop(device, ()):
                self.release(held_event)
        if self._rng.random() < self._style.stale_message_rate:
            self._repeat_some_old_messages(device)
        if self._style.outage_faults and device in self._model.victims:
            self._maybe_trigger_outage(device, signature)

    def _maybe_trigger_outage(self, device: int, signature: Hashable) -> None:
        """Perhaps start an outage of a device that has just had a rare event.

        The `signature` describes the event. When it first occurs, a draw decides whether it is a
        trigger, and for which fault. If it is not, its rate is 0.
        """
        rng = self._rng
        if signature not in self._triggers:
            rate = rng.choice((0.5, 1))
            is_trigger = rng.random() < self._style.trigger_rate
            fault = rng.choice(self._style.outage_faults)
            self._triggers[signature] = _Trigger(fault, rate if is_trigger else 0)
        trigger = self._triggers[signature]
        if rng.random() < trigger.rate:
            # The rate decays, so that the devices eventually get past this event.
            self._triggers[signature] = trigger._replace(rate=_TRIGGER_DECAY * trigger.rate)
            self._start_outage(device, trigger.fault)

    def _repeat_some_old_messages(self, device: int) -> None:
        """Send a device duplicates of some old messages, at most one per sender and kind."""
        rng = self._rng
        for send_events in self._old_messages[device].values():
            if rng.random() < _REPEAT_OLD_MESSAGE_RATE:
                any_event = rng.choice(send_events)
                newest_event = send_events[-1]
                self._repeat_if_allowed(rng.choice((newest_event, any_event)))

    def _repeat_if_allowed(self, send_event: RawEvent) -> None:
        _, sent_at, _, _ = send_event
        max_delay = self._model.longest_delay
        if max_delay is None or self.run.scheduler.now - sent_at < ticks(max_delay):
            self.repeat(send_event)

    def _repeat_to_silent_devices(self) -> None:
        """Send duplicates of old messages to the running devices that have sent nothing.

        Other devices get such duplicates after a rare send, which a silent device never has.
        """
        if not self._may_start_fault:
            return
        # A device gets its first snapshot when it sends something.
        silent_devices = self._old_messages.keys() - self._snapshots.keys() - self._crashed
        for device in sorted(silent_devices):
            for send_events in self._old_messages[device].values():
                self._repeat_if_allowed(self._rng.choice(send_events))

    # -- outages

    def _continue_random_outages(self) -> None:
        """Start an outage unless there was one recently, and schedule the next such attempt.

        The victim that has sent last is preferred, since it is likely to be the busiest one.
        """
        if not self._may_start_fault:
            return
        rng = self._rng
        victims = self._model.victims
        if seconds(self.run.scheduler.now) - self._last_outage_seconds > self._time_scale:
            if self._last_active_victim in victims and rng.random() < _BUSIEST_VICTIM_RATE:
                victim = self._last_active_victim
            else:
                victim = rng.choice(victims)
            self._start_outage(victim, rng.choice(self._style.outage_faults))
        self.after(self._time_scale * rng.uniform(0.3, 1), self._continue_random_outages)

    def _start_outage(self, device: int, fault: str) -> None:
        """Crash a victim or cut it off, depending on `fault`.

        `fault` is "crash", "restart" or "partition". Nothing happens if the device is not a victim,
        if the last outage is too recent, or if the model allows no further crash.
        """
        now = seconds(self.run.scheduler.now)
        is_too_soon = now < self._last_outage_seconds + self._style.outage_gap
        if is_too_soon or device not in self._model.victims:
            return
        max_duration = self._model.longest_outage
        if max_duration is None:
            max_duration = _DEFAULT_OUTAGE_SCALES * self._time_scale
        if fault == "partition":
            self._last_outage_seconds = now
            self._isolate(device, max_duration * self._rng.uniform(0.3, 1))
        elif self._may_crash(device):
            self._last_outage_seconds = now
            self._crashed.add(device)
            # Half of all restarts are immediate.
            downtime = max_duration * self._rng.choice((0, self._rng.random()))
            self.crash(device, restart_after=downtime if fault == "restart" else None)

    def _may_crash(self, device: int) -> bool:
        is_running = device not in self._crashed and not self.run.ports[device].ended
        faulty_count = len(self._crashed) + len(self._byzantine_devices) + self._calibration.crashes
        return is_running and faulty_count < self._model.most_crashes

    def _isolate(self, device: int, duration: float) -> None:
        """Cut off a minority of the victims that includes `device`, replacing any partition."""
        minority = self._draw_minority(device, self._rng)
        if self._try_heal_last_partition():
            self.cut(*self._draw_partition_sides(minority, self._rng), heal_after=duration)

    def _try_heal_last_partition(self) -> bool:
        """Heal the current partition to make way for a new one, and return True if that is allowed.

        If outages are bounded and a partition is still open, nothing is healed and the result is
        False, because two partitions in a row could exceed the bound.
        """
        if self._model.longest_outage is not None and self._injector.open_faults("cut"):
            return False
        self.heal()
        return True

    def _draw_minority(self, device: int, rng: Random) -> list[int]:
        """Draw a set of victims that includes `device` and, if possible, is no more than half."""
        victims = self._model.victims
        other_victims = [victim for victim in victims if victim != device]
        companion_count = rng.randrange(max(1, len(victims) // 2))
        return [device, *rng.sample(other_victims, companion_count)]

    def _draw_partition_sides(self, minority: list[int], rng: Random) -> list[list[int]]:
        """Return the two sides of a partition that cuts off a minority of the victims.

        Clients, the devices that are not victims, are mostly on neither side and so reach both. If
        the model allows it, they sometimes reach only the majority, or some join the minority.
        """
        model = self._model
        majority = [victim for victim in model.victims if victim not in minority]
        if majority and (rng.random() < _SPARE_CLIENTS_RATE or not model.cut_clients):
            return [minority, majority]
        clients = [device for device in self.run.ids if device not in model.victims]
        # Only the runs in which clients may join the minority have this generator.
        if self._client_cut_rng is not None and clients and majority:
            count = self._client_cut_rng.randint(1, max(1, len(clients) - 1))
            minority = minority + self._client_cut_rng.sample(clients, count)
        everyone_else = [device for device in self.run.ids if device not in minority]
        return [minority, everyone_else]
