"""Attack injector: carries out the faults of an adversary, and keeps them for a repetition.

An adversary and a recording both hand their faults to `plan`, and nothing else touches the run. So
the same faults, in the same order, give the same run.

Three rules make this exact. A fault happens when its message is sent, or one tick after it was
requested. Its timer fires before all others of that tick, and takes no serial number. And the
adversary draws from its own generator.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from functools import cached_property, partial
from typing import Any

from emulators.events.envelopes import ForgedEnvelope, RawEnvelope
from emulators.kernel.time_units import NEVER, ROUND, seconds, ticks
from emulators.scenarios.attack import Attack, Cue, Fault, ForgedMessage, MessageName
from emulators.scenarios.message_parts import replace_part
from emulators.simulation.faults import cues
from emulators.simulation.faults.early_timeouts import EarlyTimeouts
from emulators.simulation.faults.fault_injector import FaultInjector
from emulators.simulation.faults.held_messages import HeldMessages
from emulators.simulation.faults.message_forger import MessageForger
from emulators.simulation.faults.thread_switches import ThreadSwitches
from emulators.simulation.port import Port

_HARMLESS = ("hold", "repeat", "switch")
"""After any other fault, devices may need their timeouts before a quiet network means anything."""
_LAST = 1 << 40
"""Rank of what comes after all faults of the same moment."""


class AttackInjector:
    """Stands between the ports and the channels of a run, and makes planned faults happen.

    `current_message` is the name of the message that is being sent, from its event to its channel.
    """

    def __init__(self, network: FaultInjector, attack: Attack | None) -> None:
        attack = attack or Attack()
        self._network, self._simulation = network, network.simulation
        self._scheduler = self._simulation.scheduler
        self._attack = attack._replace(faults=(), cues=(), alarms=(), stays_open=False)
        self._held = HeldMessages(network, self._enter)
        self.current_message: MessageName | None = None
        self.message_names: dict[int, MessageName] = {}
        self.faults: list[Fault] = []
        self._sent: dict[MessageName, RawEnvelope] = {}
        self._counts: dict[tuple[int, int, str], int] = defaultdict(int)
        self._at_send: dict[MessageName, list[int]] = defaultdict(list)
        self._open: dict[int, None] = {}
        self._at_first: list[int] = []
        self.has_begun = False
        self._began: dict[int, int] = {}
        self._ends: dict[int, Callable[[], object]] = {}
        self._settled = self._last_planned = 0
        self._cues: list[Cue] = []
        self._alarms: list[int] = []
        self._inventor = MessageForger.of(self._simulation) if self._simulation.liars else None
        self._switches = ThreadSwitches.of(self._simulation)
        self._switches.on_planned.append(self._switched)
        for fault in attack.faults:
            self.plan(fault)
        for cue in attack.cues:
            self.plan_cue(cue)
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
        """The attack so far, with the faults that have happened."""
        faults = tuple(self.faults[at] for at in sorted(self._began))
        return self._attack._replace(
            faults=faults, cues=tuple(self._cues), alarms=tuple(self._alarms)
        )

    @property
    def is_settled(self) -> bool:
        """Whether the devices have had the time to get over the faults."""
        if self._attack.stays_open:
            return False
        return self._scheduler.now >= self._settled or self._simulation.lifecycle.all_ended()

    @property
    def has_pending_faults(self) -> bool:
        """Whether a fault is known to begin or to end later, or the attack has an end."""
        last = max(self._attack.healed or 0, self._attack.end or 0, self._last_planned)
        lasting = (self.faults[number].lasts is not None for number in self._ends)
        return last > self._scheduler.now or any(lasting)

    def open_faults(self, kind: str) -> list[int]:
        """Return the numbers of the faults of a kind that last, or are about to begin."""
        return [number for number in self._open if self.faults[number].kind == kind]

    # -- planning

    def plan(self, fault: Fault) -> int:
        """Let a fault happen when its moment comes; return its number."""
        number = len(self.faults)
        self.faults.append(fault)
        self._last_planned = max(self._last_planned, fault.at or 0)
        if fault.kind in ("hold", "cut"):
            self._open[number] = None
        if fault.kind == "switch":
            self._switches.planned[fault.device, fault.point] = fault.lasts or 0
        elif fault.at == 0:
            self._at_first.append(number)
        elif fault.at is not None:
            self._scheduler.call_first_at(fault.at, 2 * number, partial(self._happen, number))
        elif fault.message is not None:
            self._at_send[fault.message].append(number)
        return number

    def plan_cue(self, cue: Cue, on_return: Callable[[Any], object] = id) -> None:
        """Let a device carry out a cue when its moment comes, after the faults of that moment."""
        self._cues.append(cue)
        give = partial(cues.run_cue, self._simulation, cue, on_return)
        self._scheduler.call_first_at(cue.at, _LAST, give)

    def set_alarm(self, time: int) -> None:
        """Let the scheduler take a step at a time. That can add a round, so it is kept."""
        self._alarms.append(time)
        self._scheduler.call_first_at(time, _LAST, lambda: None)

    def keep_run_open(self) -> None:
        """Let the run go on until it is cut off, even if all devices end or wait for ever."""
        self._attack = self._attack._replace(stays_open=True)
        self._simulation.lifecycle.expect_restart()

    def use_constant_latency(self, latency: int) -> None:
        """Let each message take the same ticks, from the beginning until the attack has healed."""
        self._attack = self._attack._replace(latency=latency)

    def _set_latency(self, latency: Callable[[], int]) -> None:
        if not self._simulation.in_rounds:
            for port in self._simulation.ports.values():
                port.latency = latency

    def begin(self) -> None:
        """Let the faults happen that come before any device begins."""
        self.has_begun = True
        if latency := self._attack.latency:
            self._set_latency(lambda: latency)
        for number in self._at_first:
            self._happen(number)

    def end_fault_by(self, number: int, end: int) -> None:
        """Let a hold or a partition end at a time, unless it ends before."""
        fault = self.faults[number]
        began = self._began.get(number, fault.at or self._scheduler.now)
        if fault.lasts is None or began + fault.lasts > end:
            self.faults[number] = fault._replace(lasts=max(0, end - began))
            if number in self._ends:
                self._plan_end(number)

    def heal_at(self, time: int) -> None:
        """Let all faults end at a time, and none begin after it."""
        self._attack = self._attack._replace(healed=time)
        self._scheduler.call_first_at(time, _LAST, partial(self._heal, time))

    def limit_recovery_time(self, duration: int) -> None:
        """Let the run reach its limit of time so many ticks after it has healed, at the latest."""
        self._attack = self._attack._replace(recovery=duration)

    def end_at(self, time: int) -> None:
        """Cut the run off after a time."""
        self._attack = self._attack._replace(end=time)
        self._scheduler.call_first_at(time + 1, -1, lambda: self._scheduler.stop("moves"))

    def _heal(self, time: int) -> None:
        if time != self._attack.healed:  # it was done sooner
            return
        for number in [*self._ends]:
            self._end(number)
        if self._attack.latency:
            self._set_latency(self._simulation.timing.latency)
        if self._attack.recovery:
            self._lower_limit(time + self._attack.recovery)
        if self._settled:
            limits = self._simulation.limits
            last = ticks(limits.time) if limits.time else (limits.rounds or 0) * ROUND
            self._settled = max(time, (time + last) // 2)
            self._scheduler.call_first_at(self._settled, _LAST, lambda: None)

    def _lower_limit(self, end: int) -> None:
        simulation = self._simulation
        rounds, time, _ = limits = simulation.limits
        simulation.limits = limits._replace(
            rounds=rounds and min(rounds, -(-end // ROUND)), time=time and min(time, seconds(end))
        )
        if time:
            self._scheduler.deadline = min(self._scheduler.deadline, end)

    def _begin(self, number: int, end: Callable[[], object] | None = None) -> None:
        self._began[number] = self._scheduler.now
        is_to_heal = self._attack.healed is not None and not self._is_over
        if is_to_heal and self.faults[number].kind not in _HARMLESS:
            self._settled = NEVER
        if end is not None:
            self._ends[number] = end
            self._plan_end(number)

    def _plan_end(self, number: int) -> None:
        if (lasts := self.faults[number].lasts) is not None and lasts != NEVER:
            end = self._began[number] + lasts
            self._scheduler.call_first_at(end, 2 * number + 1, partial(self._end, number))

    def _end(self, number: int) -> None:
        self._open.pop(number, None)
        self._ends.pop(number, lambda: None)()

    @property
    def _is_over(self) -> bool:
        return self._attack.healed is not None and self._scheduler.now > self._attack.healed

    # -- devices and partitions

    def _happen(self, number: int) -> None:
        fault = self.faults[number]
        if fault.invention is not None:
            self._invent(number, fault.invention)
        if self._is_over:
            return
        port = self._simulation.ports[fault.device]
        if fault.kind == "crash" and not port.ended:
            returns, back = fault.lasts is not None, self._scheduler.now + (fault.lasts or 0)
            self._begin(number, partial(self._network.recover, port) if returns else None)
            self._network.crash(port, (lambda: back) if returns else None)
        elif fault.kind == "restart" and port.ended and port.main_task is None:
            self._begin(number)
            self._simulation.lifecycle.restart(port)
        elif fault.kind == "cut":
            self._begin(number, lambda: self._network.heal(split))
            split = self._network.start_partition([[*group] for group in fault.groups])
        elif fault.kind == "repeat" and fault.message in self._sent:
            self._begin(number)
            self._repeat(self._sent[fault.message])
        elif fault.kind == "time_out" and self._timeouts.try_time_out(port, fault.lasts):
            self._begin(number)

    @cached_property
    def _timeouts(self) -> EarlyTimeouts:
        return EarlyTimeouts(self._simulation)

    def _switched(self, device: int, point: int, lasts: int) -> None:
        self.faults.append(Fault("switch", lasts=lasts or None, device=device, point=point))
        self._begin(len(self.faults) - 1)

    # -- messages

    def _invent(self, number: int, invention: ForgedMessage) -> None:
        """Send a made-up message. Its name is set first: the latency is drawn for that."""
        if self._inventor is not None and (made := self._inventor.build_envelope(invention)):
            self._begin(number)
            self.current_message = self._next_name(*invention[:2], f"made-up {invention.kind}")
            self._inventor.send(invention, made, self._simulation.timing.latency())

    def _next_name(self, sender: int, destination: int, kind: str) -> MessageName:
        key = sender, destination, kind
        self._counts[key] = count = self._counts[key] + 1
        return MessageName(sender, destination, kind, count)

    def on_send(self, event: Any) -> None:
        """Give a name to a message."""
        envelope, name = event[3], self.current_message
        if name is None or type(envelope) is not ForgedEnvelope:
            name = self._next_name(envelope[2], int(envelope[3]), envelope[4].__name__)
        self.current_message = self.message_names[envelope[1]] = name
        self._sent[name] = envelope

    def on_duplicate(self, event: Any) -> None:
        """Give a copy the name of its original."""
        self.message_names[event[3][1]] = self.message_names[event[3].original]

    def transmit(self, target: Port, envelope: RawEnvelope) -> None:
        """Pass a message on to its channel, after the faults that are planned for it."""
        name = self.current_message
        if name in self._at_send and (not self._is_over or name.sender in self._simulation.liars):
            self._attacked(name, envelope)
        elif self._held.queues:
            self._held.forward(envelope)
        else:
            self._network.entry_point(target, envelope)
        self.current_message = None

    def _enter(self, target: Port, envelope: RawEnvelope) -> None:
        self._network.entry_point(
            target, envelope
        )  # which a person's rules may replace at any time

    def _attacked(self, name: MessageName, envelope: RawEnvelope) -> None:
        planned = defaultdict(list)
        for number in self._at_send.pop(name):
            planned[self.faults[number].kind].append(number)
        for number in planned["lose"][:1]:
            self._begin(number)
            is_lie = name.sender in self._simulation.liars
            self._network.lose(envelope, "a liar omits it" if is_lie else "on its way")
        if not planned["lose"]:
            for number in (*planned["change"], *planned["shorten"]):
                envelope = self._sent[name] = self._changed(number, envelope)
            for number in planned["hold"]:
                self._held.hold(envelope)
                self._begin(number, partial(self._held.release, envelope))
            self._held.forward(envelope)
            for number in planned["repeat"]:
                self._begin(number)
                self._repeat(envelope)
        self.current_message = None
        for number in planned["crash"][:1]:
            self._simulation.lifecycle.crash_after_send(partial(self._happen, number))

    def _changed(self, number: int, envelope: RawEnvelope) -> RawEnvelope:
        fault = self.faults[number]
        try:
            fields = replace_part(
                envelope[5],
                fault.path,
                lambda part: fault.value if fault.kind == "change" else part[:-1],
            )
        except (KeyError, TypeError):  # in this run the message has no such part
            return envelope
        self._begin(number)
        envelope = (*envelope[:5], fields, *envelope[6:])
        self._simulation.observers.emit("corrupt", int(envelope[3]), envelope)
        return envelope

    def _repeat(self, envelope: RawEnvelope) -> None:
        self._held.forward(self._simulation.duplicate_message(int(envelope[3]), envelope))
