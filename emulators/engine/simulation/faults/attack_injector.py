"""`AttackInjector`: carries out the faults of an adversary, and records them for a replay.

An adversary and a recording both hand their faults to `plan`, and nothing else touches the run. So
the same faults, in the same order, give the same run. Three rules make this exact:

- A fault happens when its message is sent, or one tick after it was requested.
- Its timer fires before all ordinary ones of that tick, and uses up no serial number.
- The adversary draws from its own random generator, not from that of the run.

A fault is known by its *number*, which is its index in `AttackInjector.faults`. The timers of one
tick fire by rank: fault n begins at rank 2n and ends at rank 2n + 1.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from functools import cached_property, partial
from math import ceil
from typing import Any

from emulators.engine.events.envelopes import (
    CLASS,
    DESTINATION,
    LOST_IN_TRANSIT,
    SENDER,
    SERIAL,
    ForgedEnvelope,
    RawEnvelope,
    as_envelope,
)
from emulators.engine.events.model import RawEvent
from emulators.engine.scenarios.attack import (
    Attack,
    ChannelOverride,
    Cue,
    Fault,
    ForgedMessage,
    MessageName,
)
from emulators.engine.scenarios.message_parts import replace_part
from emulators.engine.simulation.faults import cues
from emulators.engine.simulation.faults.early_timeouts import EarlyTimeouts
from emulators.engine.simulation.faults.fault_injector import FaultInjector
from emulators.engine.simulation.faults.held_messages import HeldMessages
from emulators.engine.simulation.faults.message_forger import MessageForger
from emulators.engine.simulation.faults.thread_switches import ThreadSwitches
from emulators.engine.simulation.port import Port
from emulators.support.base.time_units import NEVER, ROUND, seconds, ticks

_HARMLESS_FAULTS = ("hold", "repeat", "switch")
"""After any other fault, devices may need their timeouts before a quiet network means anything."""
_RANK_BEFORE_FAULTS = -1
_RANK_AFTER_FAULTS = 1 << 40


class AttackInjector:
    """A stage between the ports and the channels of a run, which makes planned faults happen.

    It is also an observer of the run, in order to name each message before an adversary sees it.
    `attack` is a recorded attack to replay, or None.
    """

    def __init__(self, network: FaultInjector, attack: Attack | None) -> None:
        attack = attack or Attack()
        self._fault_injector = network
        self._simulation = network.simulation
        self._scheduler = self._simulation.scheduler
        self.has_begun = False  # until `begin` is called

        # Messages.
        self.current_message: MessageName | None = None
        """The message that is being sent, from its "send" event until it enters its channel."""
        self.message_names: dict[int, MessageName] = {}
        """The name of each message, by serial number."""
        self._sent: dict[MessageName, RawEnvelope] = {}
        self._send_counts: dict[tuple[int, int, str], int] = defaultdict(int)
        self._held = HeldMessages(network, self._enter_channel)
        self._planned_overrides: dict[MessageName, ChannelOverride] = {}
        self._applied_overrides: list[ChannelOverride] = []
        self._is_lost: Callable[[RawEnvelope], bool] | None = None  # see `end_timed_faults`

        # Faults. The other collections refer to each by its number, which is its index in `faults`.
        self.faults: list[Fault] = []
        """All planned faults, including those that never happen."""
        self._faults_by_message: dict[MessageName, list[int]] = defaultdict(list)
        self._initial_faults: list[int] = []  # they happen before any device starts
        self._open_faults: dict[int, None] = {}  # an ordered set of holds and partitions
        self._start_times: dict[int, int] = {}  # of the faults that have happened
        self._end_actions: dict[int, Callable[[], object]] = {}  # of those that are in effect
        self.longest_durations: dict[str, int] = defaultdict(int)
        """For each kind of fault, the most ticks that one has lasted from its start to its end."""
        self._last_planned_time = 0
        self._settled_at = 0  # when the devices should have recovered; 0 if there is no need

        # The rest of the attack. The cleared fields are filled again as `_plan_attack` plans them.
        self._settings = attack._replace(faults=(), cues=(), alarms=(), stays_open=False)
        self._cues: list[Cue] = []
        self._alarms: list[int] = []

        self._forger = MessageForger.of(self._simulation) if self._simulation.liars else None
        self._switches = ThreadSwitches.of(self._simulation)
        self._switches.on_planned.append(self._record_thread_switch)
        self._plan_attack(attack)

    def _plan_attack(self, attack: Attack) -> None:
        """Plan everything in a recorded attack, through the methods that an adversary uses."""
        for fault in attack.faults:
            self.plan(fault)
        for cue in attack.cues:
            self.plan_cue(cue)
        for override in attack.overrides:
            self._planned_overrides[override.message] = override
        for time in attack.alarms:
            self.set_alarm(time)
        if attack.stays_open:
            self.keep_run_open()
        if attack.healed is not None:
            self.heal_at(attack.healed)
        if attack.end is not None:
            self.end_at(attack.end)

    @property
    def attack(self) -> Attack:
        """The attack so far, for a recording. It has only the faults that really happened."""
        faults = tuple(self.faults[number] for number in sorted(self._start_times))
        return self._settings._replace(
            faults=faults,
            cues=tuple(self._cues),
            alarms=tuple(self._alarms),
            overrides=tuple(self._applied_overrides),
        )

    @property
    def is_settled(self) -> bool:
        """Whether the devices have had enough time to recover from the faults."""
        if self._settings.stays_open:
            return False
        return self._scheduler.now >= self._settled_at or self._simulation.lifecycle.all_ended()

    @property
    def has_pending_faults(self) -> bool:
        """Whether a part of the attack is still to come.

        That is the start or the end of a fault, or the time at which the attack heals or ends.
        """
        settings = self._settings
        last_time = max(settings.healed or 0, settings.end or 0, self._last_planned_time)
        if last_time > self._scheduler.now:
            return True
        faults_in_effect = (self.faults[number] for number in self._end_actions)
        return any(fault.lasts is not None for fault in faults_in_effect)

    def open_faults(self, kind: str) -> list[int]:
        """Return the numbers of the faults of one kind, "hold" or "cut", that have not ended."""
        return [number for number in self._open_faults if self.faults[number].kind == kind]

    # -- planning

    def plan(self, fault: Fault) -> int:
        """Plan a fault, and return its number, which is its index in `faults`.

        A thread switch happens at its switch point. Any other fault happens at the time `at`, or
        else when its `message` is sent.
        """
        number = len(self.faults)
        self.faults.append(fault)
        self._last_planned_time = max(self._last_planned_time, fault.at or 0)
        if fault.kind in ("hold", "cut"):
            self._open_faults[number] = None

        if fault.kind == "switch":
            self._switches.planned[fault.device, fault.point] = fault.lasts or 0
        elif fault.at == 0:  # `begin` carries it out, before any device starts
            self._initial_faults.append(number)
        elif fault.at is not None:
            # The timers of one tick fire by rank. Fault n begins at rank 2n, and ends at 2n + 1.
            rank = 2 * number
            self._scheduler.call_first_at(fault.at, rank, partial(self._inject, number))
        elif fault.message is not None:
            self._faults_by_message[fault.message].append(number)
        return number

    def plan_cue(self, cue: Cue, on_return: Callable[[Any], object] = cues.ignore_result) -> None:
        """Plan a cue, which makes a device call one of its methods at the time `cue.at`.

        The cue runs after the faults of that tick. `on_return` is called with the method's result.
        """
        self._cues.append(cue)
        run_cue = partial(cues.run_cue, self._simulation, cue, on_return)
        self._scheduler.call_first_at(cue.at, _RANK_AFTER_FAULTS, run_cue)

    def plan_latency(self, name: MessageName, latency: int) -> None:
        """Let a message take `latency` ticks, whatever the latency of its channel is."""
        override = self._planned_overrides.get(name, ChannelOverride(name))
        self._planned_overrides[name] = override._replace(latency=latency)

    def spare(self, name: MessageName) -> None:
        """Exempt a message from the random losses of its channel, if that has any."""
        if self._fault_injector.channel_behavior(name.sender, name.destination).loss:
            override = self._planned_overrides.get(name, ChannelOverride(name))
            self._planned_overrides[name] = override._replace(is_spared=True)

    def set_alarm(self, time: int) -> None:
        """Keep the run going until `time`, even if nothing else happens.

        Waiting can add rounds to the run, so the time is recorded in the attack for a replay.
        """
        self._alarms.append(time)
        self._keep_running_until(time)

    def _keep_running_until(self, time: int) -> None:
        """Set a timer that does nothing, so that the scheduler has work left until `time`."""
        self._scheduler.call_first_at(time, _RANK_AFTER_FAULTS, lambda: None)

    def keep_run_open(self) -> None:
        """Let the run go on until it is cut off, even if all devices end or wait forever."""
        self._settings = self._settings._replace(stays_open=True)
        self._simulation.lifecycle.expect_restart()  # a run never ends while it expects one

    def use_constant_latency(self, latency: int) -> None:
        """Let every message take `latency` ticks, from the beginning until the attack heals."""
        self._settings = self._settings._replace(latency=latency)

    def end_fault_by(self, number: int, end: int) -> None:
        """Shorten a hold or a partition, so that it ends at time `end` at the latest.

        `number` is its index in `faults`.
        """
        fault = self.faults[number]
        # A fault that has not begun yet starts at its planned time, or with the current message.
        start = self._start_times.get(number, fault.at or self._scheduler.now)
        if fault.lasts is None or start + fault.lasts > end:
            self.faults[number] = fault._replace(lasts=max(0, end - start))
            if number in self._end_actions:  # it is in effect, so it needs an earlier timer
                self._schedule_end(number)

    def heal_at(self, time: int) -> None:
        """Let the faults end at `time`. After that, only Byzantine devices can cause new ones."""
        self._settings = self._settings._replace(healed=time)
        self._scheduler.call_first_at(time, _RANK_AFTER_FAULTS, partial(self._heal, time))

    def limit_recovery_time(self, duration: int) -> None:
        """Let the run reach its time limit at most `duration` ticks after the attack heals."""
        self._settings = self._settings._replace(recovery=duration)

    def end_at(self, time: int) -> None:
        """Cut the run off as soon as everything that is due at `time` has happened."""
        self._settings = self._settings._replace(end=time)
        # The reason for stopping is the same as when a replayed schedule has no moves left.
        stop = partial(self._scheduler.stop, reason="moves")
        self._scheduler.call_first_at(time + 1, _RANK_BEFORE_FAULTS, stop)

    def end_timed_faults(self, is_lost: Callable[[RawEnvelope], bool]) -> None:
        """Cancel the rest of the attack, because a schedule takes over the run.

        From now on, `is_lost` says which messages are dropped. The caller cancels the timers, and
        lets the fault injector release the messages that are held.
        """
        self._is_lost = is_lost
        self._faults_by_message.clear()
        self._planned_overrides.clear()
        self._end_actions.clear()
        self._held.queues.clear()
        self._switches.planned.clear()
        self._settings = self._settings._replace(stays_open=False, healed=None, end=None)
        self._last_planned_time = 0
        self._settled_at = 0

    # -- the beginning and the healing of the attack

    def begin(self) -> None:
        """Apply the attack's latency and its faults for time 0, before any device starts."""
        self.has_begun = True
        latency = self._settings.latency
        if latency:
            self._set_latency(lambda: latency)
        for fault_number in self._initial_faults:
            self._inject(fault_number)

    def _set_latency(self, draw_latency: Callable[[], int]) -> None:
        """Make all ports draw their latencies from `draw_latency`, unless the run has rounds."""
        if not self._simulation.in_rounds:
            for port in self._simulation.ports.values():
                port.latency = draw_latency

    def _heal(self, time: int) -> None:
        """End the faults that are in effect, and start the period in which the devices recover.

        `time` is the time for which `heal_at` has scheduled this call.
        """
        if time != self._settings.healed:  # a later call of `heal_at` has replaced this one
            return
        for fault_number in list(self._end_actions):
            self._end_fault(fault_number)
        if self._settings.latency:
            self._set_latency(self._simulation.timing.latency)
        if self._settings.recovery:
            self._lower_limits(time + self._settings.recovery)
        had_harmful_fault = self._settled_at != 0
        if had_harmful_fault:
            # The devices get half of the remaining time to recover.
            limits = self._simulation.limits
            end_of_run = ticks(limits.time) if limits.time else (limits.rounds or 0) * ROUND
            self._settled_at = max(time, (time + end_of_run) // 2)
            self._keep_running_until(self._settled_at)

    def _lower_limits(self, end: int) -> None:
        """Lower the run's limits on rounds and time, if it has them, to at most `end` ticks."""
        limits = self._simulation.limits
        if limits.rounds:
            limits = limits._replace(rounds=min(limits.rounds, ceil(end / ROUND)))
        if limits.time:
            limits = limits._replace(time=min(limits.time, seconds(end)))
            self._scheduler.deadline = min(self._scheduler.deadline, end)
        self._simulation.limits = limits

    @property
    def _has_healed(self) -> bool:
        """Whether the time at which the attack heals has passed."""
        healed = self._settings.healed
        return healed is not None and self._scheduler.now > healed

    # -- the beginning and the end of a fault

    def _record_start(
        self, fault_number: int, end_action: Callable[[], object] | None = None
    ) -> None:
        """Record that a fault happens now, and schedule its end if it has a duration.

        `fault_number` is the index in `faults`. `end_action` undoes the fault, and is None for a
        fault that is over at once.
        """
        self._start_times[fault_number] = self._scheduler.now
        will_heal = self._settings.healed is not None and not self._has_healed
        if will_heal and self.faults[fault_number].kind not in _HARMLESS_FAULTS:
            # The devices will need time to recover. `_heal` decides how much.
            self._settled_at = NEVER
        if end_action is not None:
            self._end_actions[fault_number] = end_action
            self._schedule_end(fault_number)

    def _schedule_end(self, fault_number: int) -> None:
        """Set the timer that ends a fault which has begun, if the fault has a finite duration."""
        duration = self.faults[fault_number].lasts
        if duration is None or duration == NEVER:
            return
        end = self._start_times[fault_number] + duration
        # The timers of one tick fire by rank. Fault n begins at rank 2n, and ends at 2n + 1.
        rank = 2 * fault_number + 1
        self._scheduler.call_first_at(end, rank, partial(self._end_fault, fault_number))

    def _end_fault(self, fault_number: int) -> None:
        """End a fault, unless it has already ended."""
        self._open_faults.pop(fault_number, None)
        end_action = self._end_actions.pop(fault_number, None)
        if end_action is not None:
            kind = self.faults[fault_number].kind
            duration = self._scheduler.now - self._start_times[fault_number]
            self.longest_durations[kind] = max(self.longest_durations[kind], duration)
            end_action()

    def _inject(self, fault_number: int) -> None:
        """Carry out the fault with this index in `faults`, now that its time has come.

        A fault that is impossible now, such as the crash of a device that is down, is skipped.
        """
        fault = self.faults[fault_number]
        forgery = fault.invention
        if forgery is not None:  # unlike other faults, these go on after the attack has healed
            self._send_forged_message(fault_number, forgery)
        if self._has_healed:
            return
        port = self._simulation.ports[fault.device]
        is_down = port.ended and port.main_task is None
        if fault.kind == "crash" and not port.ended:
            self._crash(fault_number, port)
        elif fault.kind == "restart" and is_down:
            self._record_start(fault_number)
            self._simulation.lifecycle.restart(port)
        elif fault.kind == "cut":
            self._start_partition(fault_number)
        elif fault.kind == "repeat" and fault.message in self._sent:
            self._send_duplicate(fault_number, self._sent[fault.message])
        elif fault.kind == "time_out" and self._early_timeouts.try_time_out(port, fault.lasts):
            self._record_start(fault_number)

    def _crash(self, fault_number: int, port: Port) -> None:
        """Carry out a "crash" fault. If it has a duration, the device restarts at its end."""
        downtime = self.faults[fault_number].lasts
        if downtime is None:
            self._record_start(fault_number)
            self._fault_injector.crash(port, back=None)  # no restart is planned
        else:
            restart_time = self._scheduler.now + downtime
            self._record_start(fault_number, partial(self._fault_injector.recover, port))
            # `back` is a function that says when the device comes back.
            self._fault_injector.crash(port, back=lambda: restart_time)

    def _start_partition(self, fault_number: int) -> None:
        """Carry out a "cut" fault, whose end heals the partition."""
        sides = [list(group) for group in self.faults[fault_number].groups]
        # The fault is recorded first, because an adversary may react to the partition's events.
        # The lambda reads `partition` only when the fault ends.
        self._record_start(fault_number, end_action=lambda: self._fault_injector.heal(partition))
        partition = self._fault_injector.start_partition(sides)

    @cached_property
    def _early_timeouts(self) -> EarlyTimeouts:
        """The helper for "time_out" faults. It is created lazily, because it adds an observer."""
        return EarlyTimeouts(self._simulation)

    def _record_thread_switch(self, device: int, point: int, duration: int) -> None:
        """Add a thread switch that is happening now to the attack, so that a replay repeats it.

        `point` is the number of the switch point in its device. The thread stalls for `duration`
        ticks. If that is 0, it only lets the other threads go first.
        """
        number = len(self.faults)
        self.faults.append(Fault("switch", lasts=duration or None, device=device, point=point))
        self._record_start(number)

    # -- messages

    def _send_forged_message(self, fault_number: int, forgery: ForgedMessage) -> None:
        """Carry out a fault that forges a message, if this run allows it to be built."""
        if self._forger is None:  # the run has no Byzantine device
            return
        envelope = self._forger.build_envelope(forgery)
        if envelope is None:
            return
        self._record_start(fault_number)
        # The name is set first, because the latency is drawn for the message of that name.
        kind = f"made-up {forgery.kind}"
        self.current_message = self._next_name(forgery.sender, forgery.destination, kind)
        self._forger.send(forgery, envelope, self._simulation.timing.latency())

    def _next_name(self, sender: int, destination: int, kind: str) -> MessageName:
        """Count a message that is being sent, and return its name.

        A name is like "the third Vote from device 0 to device 1", where "Vote" is the `kind`.
        """
        key = (sender, destination, kind)
        count = self._send_counts[key] + 1
        self._send_counts[key] = count
        return MessageName(sender, destination, kind, count)

    def on_send(self, event: RawEvent) -> None:
        """Name the message that is being sent, and keep it so that it can be repeated later."""
        _, _, _, envelope = event
        name = self.current_message
        # A forged message keeps the name that `_send_forged_message` has given it.
        if name is None or type(envelope) is not ForgedEnvelope:
            kind = envelope[CLASS].__name__
            name = self._next_name(envelope[SENDER], int(envelope[DESTINATION]), kind)
        self.current_message = name
        self.message_names[envelope[SERIAL]] = name
        self._sent[name] = envelope

    def on_duplicate(self, event: RawEvent) -> None:
        """Give a duplicate the name of its original, and the same `ChannelOverride`, if any."""
        _, _, _, duplicate = event
        name = self.message_names[duplicate.original]
        self.message_names[duplicate.serial] = name
        if name in self._planned_overrides:
            self._fault_injector.override_channel(duplicate, self._planned_overrides[name])

    def transmit(self, target: Port, envelope: RawEnvelope) -> None:
        """Pass a message on to its channel, after applying the faults that are planned for it."""
        name = self.current_message
        if name in self._planned_overrides:
            override = self._planned_overrides[name]
            self._applied_overrides.append(override)
            self._fault_injector.override_channel(envelope, override)
        if name in self._faults_by_message and self._may_attack(name):
            self._apply_message_faults(name, envelope)
        elif self._is_lost is not None and self._is_lost(envelope):
            self._fault_injector.lose(envelope, LOST_IN_TRANSIT)
        elif self._held.queues:  # it may have to wait behind a held message
            self._held.forward(envelope)
        else:
            self._fault_injector.entry_point(target, envelope)
        self.current_message = None

    def _may_attack(self, name: MessageName) -> bool:
        """Return whether the faults that are planned for a message may still happen.

        Once the attack has healed, that holds only for the messages of Byzantine devices.
        """
        return not self._has_healed or name.sender in self._simulation.liars

    def _enter_channel(self, target: Port, envelope: RawEnvelope) -> None:
        """Pass a message to the current `entry_point`, which the user's rules can replace."""
        self._fault_injector.entry_point(target, envelope)

    def _apply_message_faults(self, name: MessageName, envelope: RawEnvelope) -> None:
        """Carry out the faults that are tied to the message being sent, and pass it on unless lost.

        A message can be lost only once, and its sender crashed only once, so further such faults
        are ignored.
        """
        numbers_by_kind = defaultdict(list)
        for fault_number in self._faults_by_message.pop(name):
            numbers_by_kind[self.faults[fault_number].kind].append(fault_number)

        if numbers_by_kind["lose"]:
            self._record_start(numbers_by_kind["lose"][0])
            is_byzantine = name.sender in self._simulation.liars
            reason = "a liar omits it" if is_byzantine else LOST_IN_TRANSIT
            self._fault_injector.lose(envelope, reason)
        else:
            for fault_number in numbers_by_kind["change"] + numbers_by_kind["shorten"]:
                envelope = self._corrupt(fault_number, envelope)
                self._sent[name] = envelope
            for fault_number in numbers_by_kind["hold"]:
                self._held.hold(envelope)
                self._record_start(fault_number, end_action=partial(self._held.release, envelope))
            self._held.forward(envelope)
            for fault_number in numbers_by_kind["repeat"]:
                self._send_duplicate(fault_number, envelope)

        self.current_message = None  # now, because a crash never returns to `transmit`
        if numbers_by_kind["crash"]:
            crash = partial(self._inject, numbers_by_kind["crash"][0])
            self._simulation.lifecycle.crash_after_send(crash)

    def _corrupt(self, fault_number: int, envelope: RawEnvelope) -> RawEnvelope:
        """Carry out a "change" or "shorten" fault, and return the envelope with its new fields.

        If the message lacks the part that the fault names, return the envelope unchanged.
        """
        fault = self.faults[fault_number]

        def new_value(old_value: Any) -> Any:
            if fault.kind == "change":
                return fault.value
            return old_value[:-1]  # "shorten" drops the last item

        arrives, serial, sender, destination, cls, fields, is_plain, sent = envelope
        try:
            fields = replace_part(fields, fault.path, new_value)
        except KeyError, TypeError:  # in this run, the message has no such part
            return envelope
        self._record_start(fault_number)
        corrupted = (arrives, serial, sender, destination, cls, fields, is_plain, sent)
        self._simulation.observers.emit("corrupt", int(destination), corrupted)
        return corrupted

    def _send_duplicate(self, fault_number: int, envelope: RawEnvelope) -> None:
        """Carry out a "repeat" fault, by sending a duplicate of the message into its channel."""
        self._record_start(fault_number)
        destination = int(as_envelope(envelope).destination)
        self._held.forward(self._simulation.duplicate_message(destination, envelope))
