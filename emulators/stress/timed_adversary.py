"""Timed adversary: causes faults in a run with one clock, and ends them in time to judge progress.

Each run has a style of its own: some of the faults, at rates that are drawn (swarm testing: Groce,
Zhang, Eide, Chen and Regehr, ISSTA 2012). Crashes, partitions and old messages come at blind
moments, and right after an event that the device has not had for a while.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable
from dataclasses import replace
from math import ceil, inf
from random import Random

from emulators.events.model import RawEvent
from emulators.kernel.time_units import ROUND, seconds, ticks
from emulators.runs.config import RunConfig
from emulators.runs.failure_model import FailureModel
from emulators.scenarios.fault_kinds import FAULT_KINDS, MODEL_FAULTS
from emulators.simulation.faults.adversary import Adversary
from emulators.simulation.faults.thread_switches import ThreadSwitches
from emulators.stress.byzantine.collusion import CollusionStrategy, add_byzantine_devices
from emulators.stress.byzantine.injectors import TIMED_COLLUSION_RATE, TimedCollusionInjector
from emulators.stress.byzantine.message_tampering import MessageTamperer
from emulators.stress.calibration import Calibration, time_limit_of
from emulators.stress.device_changes import (
    AttributeSnapshot,
    diff_attributes,
    message_kind,
    snapshot_attributes,
)
from emulators.stress.fault_throttle import ThrottleLevel
from emulators.stress.idle_detection import IdleDetector
from emulators.stress.run_features import (
    draw_fixed_latency,
    draw_outage_factor,
    draw_side_adversaries,
    feature_rng,
)
from emulators.stress.thread_races import RaceInjector

_OF_MESSAGES = [
    name for name in MODEL_FAULTS if FAULT_KINDS[name].affects_message and name != "byzantine"
]
_STRIKES = [name for name in MODEL_FAULTS if not FAULT_KINDS[name].affects_message]
_MOST_MESSAGES = 600
"""Messages after which the faults end at the latest, unless a calm run has more."""


class TimedAdversary(Adversary):
    """The adversary of one run, which is to have its `config`. A `calm` one causes no fault.

    Without `to_the_end`, the run is cut off soon after it has healed, unless it has some `ease`.
    """

    def __init__(
        self,
        model: FailureModel,
        survey: Calibration,
        seed: int,
        to_the_end: bool,
        calm: bool = False,
        ease: ThrottleLevel = ThrottleLevel.NONE,
    ) -> None:
        self._model, self._calibration, self._to_the_end = model, survey, to_the_end
        luck = self._luck = Random(seed)
        allowed = [] if calm else sorted(model.faults)
        self._faults = [fault for fault in allowed if luck.random() < 0.7] or allowed
        self._scale = survey.timeout * luck.choice((0.5, 1, 2, 2, 4))
        self._longest_hold = 2 * self._scale
        if {"partition", "restart"} & {*self._faults}:
            self._scale *= draw_outage_factor(seed)
        wanted = max(survey.duration, 4 * self._scale) * luck.choice((0.3, 0.6, 1, 2))
        self._fault_seconds = min(wanted, time_limit_of(model.config))
        self._liars = self._draw_liars()
        self._lies = MessageTamperer(
            luck, survey.observed_values, model.config.devices, model.plausible_lies
        )
        self._conspiracy = (
            None if calm else CollusionStrategy.from_seed(model, survey, seed, TIMED_COLLUSION_RATE)
        )
        self._liars = self._conspiracy.byzantine_devices if self._conspiracy else self._liars
        self._conspirators: TimedCollusionInjector | None = None
        self._races = None if calm else RaceInjector.from_seed(model, survey, seed)
        self._draw_style()
        self._start, self._aftermath = 0, 3 * survey.timeout
        if ease:
            self._ease_off(ease, Random(f"ease {seed}"))
        self._rules: dict[Hashable, tuple[str, float, float]] = {}
        self._shapes: dict[int, AttributeSnapshot] = {}
        self._seen: dict[Hashable, int] = {}
        self._old: dict[int, dict[Hashable, list[RawEvent]]] = defaultdict(dict)
        self._held: dict[int, list[RawEvent]] = defaultdict(list)
        self._down: set[int] = set()
        self._losses, self._struck, self._busy = 0, -inf, 0
        self._faults_ended, self._heal_time = False, 0
        self._latency = 0 if calm else draw_fixed_latency(model, seed)
        self._traits = [] if calm else draw_side_adversaries(model, survey, seed)
        self._luck_of_clients = feature_rng("cut clients", seed) if model.cut_clients else None
        self._idling: IdleDetector | None = None
        self.has_come_to_rest = False
        self.config = self._build_config(seed)

    def stop_when_idle(self) -> None:
        """Spend little on repetitions, and cut the run off at rest; a few keep their length."""
        seed = self.config.seed or 0
        if feature_rng("full length", seed) is None:
            self._idling = IdleDetector(self._model, self._calibration, Random(f"idling {seed}"))

    def _draw_liars(self) -> list[int]:
        model, known = self._model, self._calibration.byzantine_devices
        honest = [device for device in model.victims if device not in known]
        room = min(model.most_liars - len(known), len(honest)) * ("byzantine" in self._faults)
        count = self._luck.choice((room, room, self._luck.randint(1, room))) if room > 0 else 0
        return sorted(self._luck.sample(honest, count))

    def _draw_style(self) -> None:
        luck, faults = self._luck, self._faults
        self._of_messages = [fault for fault in _OF_MESSAGES if fault in faults]
        self._strikes = [fault for fault in _STRIKES if fault in faults and self._model.victims]
        self._rates = {fault: luck.choice((0, 0, 0.03, 0.1, 0.3)) for fault in self._of_messages}
        self._aim = luck.choice((0, 0.1, 0.3, 0.6)) * bool(self._of_messages)
        self._aims_by = luck.choice(((0,), (1, 2), (1, 2), (1,), (0, 1), (0, 2), (0, 1, 2)))
        self._rarity = ticks(self._scale * luck.choice((0.3, 0.7, 1.5)))
        self._eagerness = luck.choice((0, 0.3, 0.3, 0.7))
        self._echo = luck.choice((0, 0.5, 1)) * ("duplicate" in faults)
        self._respite = self._scale * luck.choice((0, 0.2, 0.7))
        self._blind = luck.choice((0, 1, 1, 3)) / min(self._calibration.messages, _MOST_MESSAGES)

    def _ease_off(self, ease: ThrottleLevel, luck: Random) -> None:
        timeout = self._calibration.timeout
        self._aftermath = 12 * timeout
        if ease >= ThrottleLevel.FEW_FAULTS:
            self._rates = {fault: rate / 5 for fault, rate in self._rates.items()}
            self._aim, self._eagerness = self._aim / 3, self._eagerness / 3
            self._fault_seconds /= 2
        if ease >= ThrottleLevel.CALM_START:
            start = min(self._calibration.duration, 6 * timeout) * luck.uniform(0.3, 1)
            start = min(start, (self._model.faults_until or inf) / 2)
            self._start, self._fault_seconds = ticks(start), start + self._fault_seconds

    def _build_config(self, seed: int) -> RunConfig:
        """Return the configuration with the liars, and with its whole limit after the faults."""
        config = add_byzantine_devices(replace(self._model.config, seed=seed), self._liars)
        if not (self._faults or self._latency):
            return config
        limits = config.limits
        return replace(
            config,
            max_rounds=limits.rounds and limits.rounds + ceil(self._fault_seconds / seconds(ROUND)),
            max_time=limits.time and round(limits.time + self._fault_seconds, 6),
            max_messages=limits.messages and limits.messages + self._max_messages,
        )

    @property
    def _max_messages(self) -> int:
        return max(_MOST_MESSAGES, 2 * self._calibration.messages)

    # -- the course of the run

    def begin(self) -> None:
        """Plan the end of the faults, and perhaps let a device be down from the start."""
        if self._races is not None:
            ThreadSwitches.of(self.run).choose = self._races.choose_stall
        if self._conspiracy is not None:
            timeout = self._calibration.timeout
            self._conspirators = TimedCollusionInjector(
                self._conspiracy, self.run, self._injector, timeout
            )
        if not (self._faults or self._latency):
            return
        self._injector.use_constant_latency(self._latency)
        self._plan_healing()
        for trait in self._traits:
            trait.join_run(self.run, self._injector, lambda: self._may_start_fault)
        if self._echo:
            self.after(0.9 * self._fault_seconds, self._remind_the_silent)
        if self._strikes and self._luck.random() < 0.15 and not self._start:
            self._strike(self._luck.choice(self._model.victims), self._luck.choice(self._strikes))
        if self._strikes and self._luck.random() < 0.6:
            wait = self._luck.random() * min(self._scale, self._fault_seconds)
            self.after(seconds(self._start) + wait, self._stir)

    def _plan_healing(self) -> None:
        self._heal_at(ticks(self._fault_seconds))

    def _heal_at(self, time: int) -> None:
        self._heal_time = time
        self._injector.heal_at(time)
        if not self._to_the_end:
            self._injector.end_at(time + ticks(self._aftermath))

    @property
    def _may_start_fault(self) -> bool:
        now, until = self.run.scheduler.now, self._model.faults_until
        is_time = self._start <= now < self._heal_time and (until is None or now <= ticks(until))
        return is_time and bool(self._faults)

    def _stir(self) -> None:
        """Strike at a blind moment, unless a fault is recent; the busiest device is a good aim."""
        if self._may_start_fault:
            luck, victims = self._luck, self._model.victims
            if seconds(self.run.scheduler.now) - self._struck > self._scale:
                is_aimed = self._busy in victims and luck.random() < 0.7
                self._strike(
                    self._busy if is_aimed else luck.choice(victims), luck.choice(self._strikes)
                )
            self.after(self._scale * luck.uniform(0.3, 1), self._stir)

    def on_restart(self, event: RawEvent) -> None:
        """Note that a device is up again."""
        self._down.discard(event[2])
        self.on_heal(event)

    def on_heal(self, event: RawEvent) -> None:
        """Note the end of an outage, which is news."""
        if self._idling is not None:
            self._idling.note_activity(event[1])

    def on_send(self, event: RawEvent) -> None:
        """Decide on the fate of a message, and on what follows from it."""
        _, now, sender, envelope = event
        if self._conspirators is not None:
            self._conspirators.on_send(event)
        elif self._liars and self._conspiracy is None:
            self._lie(event)
        if self._idling is not None:
            self._idling.note_message(envelope)
            if self._idling.update_if_due(self.run):
                self._wind_up(self._idling, now)
        if not self._may_start_fault:
            return
        if self.run.sent >= self._max_messages:
            self._end_faults(now)
        kind = message_kind(envelope)
        if sender != envelope[3]:
            self._decide_fate(event, kind)
        self._busy = sender if sender in self._model.victims else self._busy
        if self._strikes and sender == self._busy and self._luck.random() < self._blind:
            self._strike(sender, self._luck.choice(self._strikes))
        if (self._strikes and self._eagerness) or self._echo or self._held:
            self._watch(sender, kind, now)

    def _wind_up(self, idling: IdleDetector, now: int) -> None:
        """End a run at rest, or faults that were enough, if no property waits for its answer."""
        run = self.run
        if idling.is_at_rest and not (
            run.lifecycle.pending_restarts or self._injector.open_faults("cut")
        ):
            if idling.all_properties_hold(run):
                self.has_come_to_rest = True
                self._injector.end_at(now)
        elif idling.is_budget_spent and self._may_start_fault and idling.all_properties_hold(run):
            self._end_faults(now)

    def _end_faults(self, now: int) -> None:
        if not (self._liars or self._faults_ended):
            self._faults_ended = True
            self._heal_at(now + 1)

    def _lie(self, event: RawEvent) -> None:
        name, envelope = self._injector.current_message, event[3]
        if event[2] not in self._liars:
            self._lies.observed_values.learn(envelope)
        elif name is not None and name.destination != name.sender:
            for fault in self._lies.faults(name, envelope):
                if event[1] <= self._heal_time:
                    self._injector.plan(fault)

    # -- messages

    def _decide_fate(self, event: RawEvent, kind: Hashable) -> None:
        luck, envelope = self._luck, event[3]
        if self._echo and not self.run.is_fifo_channel(envelope[2], envelope[3]):
            self._old[envelope[3]].setdefault((envelope[2], kind), []).append(event)
        for fault, rate in self._rates.items():
            if rate and luck.random() < rate:
                self._hit(event, fault, luck.random())
                return
        if self._aim:
            parts = kind, envelope[2], envelope[3]
            key = tuple(parts[part] for part in self._aims_by)
            if key not in self._rules:
                rate = luck.choice((0.3, 0.7, 1, 1)) * (luck.random() < self._aim)
                self._rules[key] = luck.choice(self._of_messages), rate, luck.random()
            fault, rate, share = self._rules[key]
            if rate and luck.random() < rate:
                self._hit(event, fault, share)

    def _hit(self, event: RawEvent, fault: str, share: float) -> None:
        """Lose, repeat or hold a message; `share` says how long, from a latency to two scales."""
        model, idling = self._model, self._idling
        is_news = idling is None or not idling.is_repetition
        if fault == "duplicate":
            if is_news:  # or else it is a copy already
                self.repeat(event)
        elif fault == "delay":
            longest = self._longest_hold if model.longest_delay is None else model.longest_delay
            duration = min(longest, self._calibration.latency + share * share * longest)
            self.hold(event, duration)
            if idling is not None and is_news:
                idling.note_activity(event[3][0] + ticks(duration))
            self._held[event[3][3]].append(event)
        elif model.most_losses is None or self._losses < model.most_losses:
            self._losses += 1
            self.lose(event)

    # -- rare events

    def _watch(self, device: int, kind: Hashable, now: int) -> None:
        """React if a device has not sent such a message, after such a change, for a while."""
        luck, shape = self._luck, snapshot_attributes(self.run.device_at(device))
        what = (
            kind,
            diff_attributes(
                self._shapes.get(device, shape), shape, self._calibration.role_attributes
            ),
        )
        since = now - self._seen.get((device, what), -self._rarity)
        self._shapes[device], self._seen[device, what] = shape, now
        if since < self._rarity:
            return
        if luck.random() < 0.3:
            for held in self._held.pop(device, ()):
                self.release(held)
        if luck.random() < self._echo:
            for old in self._old[device].values():
                if luck.random() < 0.4:
                    self._repeat_old(luck.choice((old[-1], luck.choice(old))))
        if self._strikes and device in self._model.victims:
            if what not in self._rules:
                rate = luck.choice((0.5, 1)) * (luck.random() < self._eagerness)
                self._rules[what] = luck.choice(self._strikes), rate, 0
            fault, rate, _ = self._rules[what]
            if luck.random() < rate:
                self._rules[what] = fault, 0.8 * rate, 0
                self._strike(device, fault)

    def _repeat_old(self, sent: RawEvent) -> None:
        """Repeat a message, unless its copy would be later than any message may be."""
        longest = self._model.longest_delay
        if longest is None or self.run.scheduler.now - sent[1] < ticks(longest):
            self.repeat(sent)

    def _remind_the_silent(self) -> None:
        """Repeat old messages to devices that have sent nothing, and so have had no rare event."""
        if self._may_start_fault:
            for device in sorted(self._old.keys() - self._shapes.keys() - self._down):
                for old in self._old[device].values():
                    self._repeat_old(self._luck.choice(old))

    def _strike(self, device: int, fault: str) -> None:
        """Crash a device or cut it off, unless the last fault has had no time to show an effect."""
        luck, model, now = self._luck, self._model, seconds(self.run.scheduler.now)
        if now < self._struck + self._respite or device not in model.victims:
            return
        longest = 1.5 * self._scale if model.longest_outage is None else model.longest_outage
        if fault == "partition":
            self._struck = now
            self._isolate(device, longest * luck.uniform(0.3, 1))
            return
        if self._may_crash(device):
            self._struck = now
            self._down.add(device)
            outage = longest * luck.choice((0, luck.random()))
            self.crash(device, outage if fault == "restart" else None)

    def _may_crash(self, device: int) -> bool:
        faulty = len(self._down) + len(self._liars) + self._calibration.crashes
        is_up = device not in self._down and not self.run.ports[device].ended
        return is_up and faulty < self._model.most_crashes

    def _isolate(self, device: int, duration: float) -> None:
        """Cut off a minority of victims around a device, in place of the last partition."""
        minority = self._draw_minority(device, self._luck)
        if self._try_heal_last_partition():
            self.cut(*self._draw_partition_sides(minority, self._luck), heal_after=duration)

    def _try_heal_last_partition(self) -> bool:
        """End the last partition, unless one after another would be a longer one than allowed."""
        if self._model.longest_outage is not None and self._injector.open_faults("cut"):
            return False
        self.heal()
        return True

    def _draw_minority(self, device: int, luck: Random) -> list[int]:
        victims = self._model.victims
        others = [victim for victim in victims if victim != device]
        return [device, *luck.sample(others, luck.randrange(max(1, len(victims) // 2)))]

    def _draw_partition_sides(self, minority: list[int], luck: Random) -> list[list[int]]:
        """Return who is cut off from whom. Clients, which are no victims, mostly reach both sides.

        Where the model allows it, they reach only the majority, or some go with the minority.
        """
        model = self._model
        majority = [victim for victim in model.victims if victim not in minority]
        if majority and (luck.random() < 0.7 or not model.cut_clients):
            return [minority, majority]
        clients = [device for device in self.run.ids if device not in model.victims]
        if self._luck_of_clients is not None and clients and majority:
            count = self._luck_of_clients.randint(1, max(1, len(clients) - 1))
            minority = minority + self._luck_of_clients.sample(clients, count)
        return [minority, [device for device in self.run.ids if device not in minority]]
