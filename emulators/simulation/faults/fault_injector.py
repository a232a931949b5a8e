"""Fault injector: channels that lose, delay and duplicate messages; partitions, crashes, pauses.

A description (emulators/scenarios) meets a simulation here. Decisions are drawn from the choices of
the run; moments are timers of its scheduler or, where they count rounds, the beginnings of rounds.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from heapq import heapify, heappop, heappush
from typing import TYPE_CHECKING, Any, Protocol

from emulators.events.envelopes import RawEnvelope
from emulators.kernel.scheduler import Scheduler
from emulators.kernel.time_units import NEVER, ROUND, Limits
from emulators.scenarios.byzantine import Liar
from emulators.scenarios.byzantine_table import Byzantine
from emulators.scenarios.config_table import DeviceChoice, TimeSpec, is_in_rounds, to_ticks
from emulators.scenarios.faults import Corruption, Crash, Partition, Pause
from emulators.scenarios.latency import Latency, LatencySampler
from emulators.scenarios.network import Network
from emulators.scenarios.topology import TopologyGraph
from emulators.simulation.device_lifecycle import DeviceLifecycle
from emulators.simulation.observers import Observers
from emulators.simulation.port import Port, Transmit
from emulators.simulation.timing.interface import Timing

if TYPE_CHECKING:
    from emulators.simulation.transport import Transport

    class _FaultyRun(Protocol):
        """What those who cause faults need of a run."""

        scheduler: Scheduler
        observers: Observers
        timing: Timing
        lifecycle: DeviceLifecycle
        limits: Limits
        ports: dict[Any, Port]
        transport: Transport
        number_of_rounds: int
        fault_injector: FaultInjector | None

        @property
        def in_rounds(self) -> bool: ...
        @property
        def liars(self) -> set[int]: ...
        def is_fifo_channel(self, source: int, destination: int) -> bool: ...
        def record_loss(self, device: Any, envelope: RawEnvelope, reason: str = "") -> None: ...
        def duplicate_message(self, device: Any, envelope: RawEnvelope) -> RawEnvelope: ...
        def count_step(self, receiver: Port | None) -> None: ...
        def log(self, index: int, text: str) -> None: ...


FaultCallback = Callable[[], Any]
_AT_ONCE = Latency("constant", value=0)


class ChannelBehavior:
    """Probabilities of faults, latency and order, shared by all channels that have the same."""

    def __init__(
        self,
        fault_injector: FaultInjector,
        usual: dict[str, Any],
        corruptions: tuple[Corruption, ...] = (),
    ) -> None:
        self.loss: float = usual["loss"]
        self.duplicate: float = usual["duplicate"]
        self.fifo: bool = usual["fifo"]
        self.corruptions = corruptions
        latency: Latency | None = usual["latency"]
        choices = fault_injector.choices
        self.sample_latency: LatencySampler | None = (
            latency.make_sampler(choices, False) if latency else None
        )
        self.sample_round_latency: LatencySampler | None = (
            latency.make_sampler(choices, True) if latency else None
        )


class Channel:
    """The channel from one device to another."""

    __slots__ = ("draw_random", "behavior", "fault_injector", "last_arrival", "target")

    def __init__(
        self, target: Port, behavior: ChannelBehavior, fault_injector: FaultInjector
    ) -> None:
        self.target = target
        self.behavior = behavior
        self.fault_injector = fault_injector
        self.draw_random: Callable[[], float] = fault_injector.choices.random
        self.last_arrival = 0

    def transmit(self, envelope: RawEnvelope, is_copied: bool = False) -> None:
        """Send a message through the channel, which may lose or duplicate it."""
        behavior, chance, injector = self.behavior, self.draw_random, self.fault_injector
        simulation = injector.simulation
        if behavior.duplicate and not is_copied and chance() < behavior.duplicate:
            copy = simulation.duplicate_message(self.target.index, envelope)
            self.transmit(envelope, is_copied=True)
            return self.transmit(copy, is_copied=True)
        if behavior.loss and chance() < behavior.loss:
            return injector.lose(envelope, "on its way")
        if behavior.corruptions:
            envelope = self._corrupted(envelope)
        if simulation.timing.in_rounds:
            envelope = self._late_by_rounds(envelope, behavior)
        elif behavior.fifo or behavior.sample_latency is not None:
            envelope = self._late(envelope, behavior)
        if injector.has_barriers:
            return injector.deliver_unless_blocked(envelope, self.target)
        return simulation.timing.put(self.target, envelope)

    def _late(self, envelope: RawEnvelope, behavior: ChannelBehavior) -> RawEnvelope:
        arrives = envelope[0]
        if behavior.sample_latency is not None:
            arrives = self.fault_injector.simulation.scheduler.now + behavior.sample_latency()
        if behavior.fifo:
            arrives = self.last_arrival = max(arrives, self.last_arrival)
        return (arrives, *envelope[1:])

    def _late_by_rounds(self, envelope: RawEnvelope, behavior: ChannelBehavior) -> RawEnvelope:
        """Deliver a message some rounds later; a FIFO channel keeps the order."""
        simulation = self.fault_injector.simulation
        rounds = (
            1 if behavior.sample_round_latency is None else behavior.sample_round_latency() // ROUND
        )
        due = simulation.number_of_rounds + rounds
        if behavior.fifo:
            due = self.last_arrival = max(due, self.last_arrival)
        if due <= simulation.number_of_rounds + 1:
            return envelope
        simulation.transport.due_rounds[envelope[1]] = due
        late = (due - simulation.number_of_rounds - 1) * ROUND
        return (envelope[0] + late, *envelope[1:])

    def _corrupted(self, envelope: RawEnvelope) -> RawEnvelope:
        for corruption in self.behavior.corruptions:
            changed = corruption.corrupt(envelope, self.fault_injector.choices)
            if changed is not None:
                envelope = changed
                self.fault_injector.simulation.observers.emit(
                    "corrupt", self.target.index, envelope
                )
        return envelope


class ActivePartition:
    """A partition that separates groups of devices now."""

    def __init__(self, sides: list[list[int]], hold: bool) -> None:
        self.sides = sides
        self.holds_messages = hold
        self._side = {device: at for at, side in enumerate(sides) for device in side}

    def separates(self, one: int, other: int) -> bool:
        """Return whether two devices are in different groups of the partition."""
        sides = self._side.get(one), self._side.get(other)
        return None not in sides and sides[0] != sides[1]


class FaultInjector:
    """The network of one run: applies the topology and the faults of its scenario.

    `has_barriers` tells whether a partition or a crash stops messages at present.
    `held_by_serial` are the messages that an adversary or a person holds back, by their numbers.
    `entry_point` takes the messages that are sent; it is `transmit`, unless a person has set rules.
    `paused_by_user` are the devices that a person has paused.
    """

    def __init__(self, simulation: _FaultyRun, network: Network, number_of_devices: int) -> None:
        network.validate(number_of_devices)
        self.simulation = simulation
        self.network = network
        self.number_of_devices = number_of_devices
        self.choices = simulation.scheduler.choices
        self.graph: TopologyGraph | None = None
        if network.topology is not None:
            self.graph = network.topology.build_graph(number_of_devices, self.choices)
        self.has_barriers = False
        self.entry_point: Transmit = self.transmit
        self.held_by_serial: dict[int, RawEnvelope] = {}
        self.paused_until: dict[int, int] = {}
        self.paused_by_user: set[int] = set()
        self.slowdowns: dict[int, float] = {}
        self._paused: list[tuple[int, Pause]] = []
        self._splits: list[ActivePartition] = []
        self._down: dict[int, int] = {}
        self._held: list[tuple[RawEnvelope, Port]] = []
        self._plan: list[tuple[int, int, FaultCallback]] = []
        self._last_planned = -1
        self._behaviors: dict[Any, ChannelBehavior] = {}
        self._channels: dict[tuple[int, int], Channel | None] = {}
        self.byzantine_behaviors: dict[int, Liar] = {}
        self.class_overrides = simulation.lifecycle.class_overrides
        simulation.lifecycle.before_restart = self.reconnect
        for byzantine in network.byzantine:
            self._place(byzantine)
        self._pauses = [(self.resolve_device(one.device), one) for one in network.pauses]
        self._sides = [
            one.resolve_sides(number_of_devices, self.choices) for one in network.partitions
        ]
        self._crashes = [(self.resolve_device(one.device), one) for one in network.crashes]

    # -- who is meant

    def resolve_device(self, chosen: DeviceChoice) -> int:
        """Return the index of a device that a scenario names, such as 3, `last` or `any`."""
        if chosen == "any":
            return self.choices.below(self.number_of_devices)
        return self.number_of_devices - 1 if chosen == "last" else int(chosen)

    def _place(self, byzantine: Byzantine) -> None:
        index = self.resolve_device(byzantine.device)
        liar = byzantine.create_liar(index, self.number_of_devices, self.choices)
        if liar is not None:
            self.byzantine_behaviors[index] = liar
        else:
            self.class_overrides[index] = byzantine.kind

    # -- channels

    def transmit(self, target: Port, envelope: RawEnvelope) -> None:
        """Send a message through its channel, which is created when it is first used."""
        ends = envelope[2], target.index
        try:
            channel = self._channels[ends]
        except KeyError:
            behavior = self._to_itself() if ends[0] == ends[1] else self.channel_behavior(*ends)
            channel = self._channels[ends] = Channel(target, behavior, self) if behavior else None
        if channel is None:
            self.simulation.timing.put(target, envelope)
        else:
            channel.transmit(envelope)

    def channel_behavior(self, source: int, destination: int) -> ChannelBehavior:
        """Return the behavior of a channel: probabilities of faults, latency and order."""
        network = self.network
        links = tuple(rule for rule in network.links if rule.applies_to(source, destination))
        faults = tuple(rule for rule in network.corruptions if rule.applies_to(source, destination))
        if (links, faults) not in self._behaviors:
            usual: dict[str, Any] = {
                name: getattr(network, name) for name in ("loss", "duplicate", "latency", "fifo")
            }
            for rule in links:
                usual = rule.override(usual)
            self._behaviors[links, faults] = ChannelBehavior(self, usual, faults)
        return self._behaviors[links, faults]

    def _to_itself(self) -> ChannelBehavior | None:
        """Return the behavior of a device's channel to itself: a latency, if any, but no faults."""
        latency = self.network.latency if self.network.delay_self else _AT_ONCE
        usual = {"loss": 0.0, "duplicate": 0.0, "fifo": self.network.fifo, "latency": latency}
        return None if latency is None else ChannelBehavior(self, usual)

    def deliver_unless_blocked(self, envelope: RawEnvelope, target: Port) -> None:
        """Deliver a message to its port, unless a partition or a crash prevents it."""
        for split in self._splits:
            if split.separates(envelope[2], target.index):
                if split.holds_messages:
                    self._held.append((envelope, target))
                else:
                    self.lose(envelope, "partition")
                return None
        if envelope[0] < self._down.get(target.index, 0):
            return self.lose(envelope, f"device {target.index} is down")
        return self.simulation.timing.put(target, envelope)

    def lose(self, envelope: RawEnvelope, reason: str) -> None:
        """Report that a message is lost, with the reason."""
        self.simulation.record_loss(int(envelope[3]), envelope, reason)

    # -- moments

    def begin(self) -> None:
        """Schedule all partitions, pauses and crashes of the scenario when the run begins."""
        for partition, sides in zip(self.network.partitions, self._sides, strict=True):
            self._at(partition.start, partial(self._split, partition, sides))
        for index, pause in self._pauses:
            self._at(pause.start, partial(self._pause, index, pause))
        for index, crash in self._crashes:
            self._at(crash.at, partial(self._crash, index, crash))

    def _at(self, when: TimeSpec, action: FaultCallback) -> None:
        """Schedule a function for a time or round of the run; call it now if that has passed."""
        simulation = self.simulation
        if simulation.in_rounds and is_in_rounds(when, True):
            self._in_round(round(to_ticks(when, True) / ROUND), action)
        elif to_ticks(when, simulation.in_rounds) <= simulation.scheduler.now:
            action()
        else:
            self.schedule_at(to_ticks(when, simulation.in_rounds), action)

    def _after(self, duration: TimeSpec, action: FaultCallback) -> int:
        """Schedule a function after a duration; return the expected time in ticks."""
        simulation = self.simulation
        length = to_ticks(duration, simulation.in_rounds)
        if simulation.in_rounds and is_in_rounds(duration, True):
            rounds = max(1, round(length / ROUND))
            self._in_round(simulation.number_of_rounds + rounds, action)
        else:
            self.schedule_at(simulation.scheduler.now + length, action)
        return simulation.scheduler.now + length

    def schedule_at(self, time: int, action: FaultCallback) -> None:
        """Schedule the beginning or the end of a fault for a time in ticks."""
        self._last_planned = max(self._last_planned, time)
        self.simulation.scheduler.call_at(time, action)

    @property
    def has_pending_faults(self) -> bool:
        """Whether a fault of the scenario is still to begin or to end."""
        return self.has_pending_round_faults or self._last_planned >= self.simulation.scheduler.now

    def _in_round(self, number: int, action: FaultCallback) -> None:
        heappush(self._plan, (number, self.simulation.scheduler.next_serial(), action))

    def begin_round(self, number: int) -> None:
        """Carry out the faults that are planned for the round that begins."""
        while self._plan and self._plan[0][0] <= number:
            heappop(self._plan)[2]()

    @property
    def has_pending_round_faults(self) -> bool:
        """Whether a fault is planned for a later round."""
        return bool(self._plan)

    def convert_rounds_to_times(self) -> None:
        """Convert faults planned for rounds to times, when a run leaves synchronous mode."""
        simulation = self.simulation
        for number, _, action in sorted(self._plan, key=lambda one: one[:2]):
            left = (number - simulation.number_of_rounds) * ROUND
            self.schedule_at(simulation.scheduler.now + left, action)
        self._plan.clear()

    # -- partitions

    def _split(self, partition: Partition, sides: list[list[int]]) -> None:
        split = self.start_partition(sides, partition.hold)
        if partition.heal is not None:
            self._at(partition.heal, partial(self.heal, split))

    def start_partition(self, sides: list[list[int]], hold: bool = False) -> ActivePartition:
        """Separate groups of devices from now on; return the partition."""
        split = ActivePartition(sides, hold)
        self._splits.append(split)
        self.has_barriers = True
        self.simulation.observers.emit("partition", None, sides)
        for port in self.simulation.ports.values():
            for envelope in self.simulation.timing.withdraw(port):
                self.deliver_unless_blocked(envelope, port)
        return split

    def toggle_link(self, one: int, other: int) -> None:
        """Cut the channel between two devices, or mend it if it is cut."""
        for split in self._splits:
            if split.sides in ([[one], [other]], [[other], [one]]):
                self.heal(split)
                return
        self.start_partition([[one], [other]])

    def heal(self, split: ActivePartition) -> None:
        """End a partition."""
        if split not in self._splits:  # a person has mended it before
            return
        self._splits.remove(split)
        self._lower_barriers()
        self.simulation.observers.emit("heal", None, split.sides)
        held, self._held = self._held, []
        for envelope, port in held:
            arrives = max(envelope[0], self.simulation.scheduler.now)
            self.deliver_unless_blocked((arrives, *envelope[1:]), port)

    def heal_all(self) -> None:
        """End all partitions."""
        for split in [*self._splits]:
            self.heal(split)

    @property
    def partition_sides(self) -> list[list[list[int]]]:
        """The groups of devices of each partition that exists now."""
        return [split.sides for split in self._splits]

    def _lower_barriers(self) -> None:
        self.has_barriers = bool(self._splits or self._down)

    def held_messages(self) -> list[RawEnvelope]:
        """Return the messages that wait for a partition to heal, or for an adversary."""
        return [*(envelope for envelope, _ in self._held), *self.held_by_serial.values()]

    def remove_held(self, serial: int) -> tuple[Port, RawEnvelope] | None:
        """Remove and return a message that is held back; None if there is none."""
        if (detained := self.held_by_serial.pop(serial, None)) is not None:
            return self.simulation.ports[detained[3]], detained
        for number, (envelope, port) in enumerate(self._held):
            if envelope[1] == serial:
                del self._held[number]
                return port, envelope
        return None

    # -- devices

    def _crash(self, index: int, crash: Crash) -> None:
        port = self.simulation.ports[index]
        if port.ended:
            return
        recover = partial(self.recover, port, crash.storage == "stable")
        recovery = crash.recovery
        back = None if recovery is None else partial(self._after, recovery, recover)
        self.crash(port, back, keeps_inbox=crash.inbox == "kept")

    def crash(self, port: Port, back: Callable[[], int] | None, keeps_inbox: bool = False) -> None:
        """Crash a device. `back` returns the time at which somebody will call `recover`."""
        simulation = self.simulation
        if back is not None:
            simulation.lifecycle.expect_restart()
        simulation.lifecycle.crash(port)
        until = NEVER if back is None else back()
        if not keeps_inbox:
            self._down[port.index] = until
            self.has_barriers = True
            for envelope in simulation.timing.withdraw(port, arrived=True):
                self.deliver_unless_blocked(envelope, port)
        simulation.lifecycle.stop_if_all_ended()

    def reconnect(self, port: Port) -> None:
        """Let a restarted device receive messages again; those that came before are lost."""
        if self._down.pop(port.index, None) is not None:
            self._lower_barriers()
            for envelope in [one for one in port.inbox if one[0] < self.simulation.scheduler.now]:
                port.inbox.remove(envelope)
                self.lose(envelope, f"device {port.index} is down")
            heapify(port.inbox)

    def recover(self, port: Port, stable: bool = True) -> None:
        """Restart a device that was expected back."""
        self.simulation.lifecycle.stop_expecting_restart()
        if port.ended:  # unless a person was faster
            self.simulation.lifecycle.restart(port, stable=stable)
        self.simulation.lifecycle.stop_if_all_ended()

    def has_pauses(self, index: int) -> bool:
        """Return whether the scenario pauses a device, or slows it down, at some time."""
        return any(index == device for device, _ in self._pauses)

    def wait_out_pause(self, port: Port) -> None:
        """Suspend the running task of a device for as long as the device is paused."""
        simulation, scheduler = self.simulation, self.simulation.scheduler
        task = scheduler.current_task()
        if task is None or task.owner is not port:
            return
        while (
            simulation.in_rounds and port.index in self.paused_until
        ) or port.index in self.paused_by_user:
            simulation.timing.wait_for_round(port, task)
        if not simulation.in_rounds:
            while self.paused_until.get(port.index, 0) > scheduler.now:
                scheduler.pause(self.paused_until[port.index] - scheduler.now)

    def wait_with_slowdown(self, port: Port) -> None:
        """Suspend a slow device until its next round; the wait is multiplied by its slowdown."""
        simulation, scheduler = self.simulation, self.simulation.scheduler
        task, factor, began = (
            port.current_task(),
            self.slowdowns.get(port.index, 1.0),
            scheduler.now,
        )
        simulation.timing.wait_for_round(port, task)
        if simulation.in_rounds:
            for _ in range(round(factor) - 1):
                simulation.timing.wait_for_round(port, task)
        else:
            scheduler.pause(round((scheduler.now - began) * (factor - 1)))
        self.wait_out_pause(port)

    def _pause(self, index: int, pause: Pause) -> None:
        what = None if pause.factor is None else f"{pause.factor:g} times slower"
        self._paused.append((index, pause))
        self._slow_down(index)
        self.simulation.observers.emit("pause", index, what)
        if pause.end is not None:
            self._at(pause.end, partial(self._go_on, index, pause))

    def _go_on(self, index: int, pause: Pause) -> None:
        self._paused.remove((index, pause))
        self._slow_down(index)
        self.simulation.observers.emit("resume", index)

    def pause_device(self, index: int) -> None:
        """Pause a device until `resume_device`."""
        self.paused_by_user.add(index)
        self._slow_down(index)
        self.simulation.observers.emit("pause", index)

    def resume_device(self, index: int) -> None:
        """End what `pause_device` has begun, unless it has ended."""
        if index in self.paused_by_user:
            self.paused_by_user.remove(index)
            self._slow_down(index)
            self.simulation.observers.emit("resume", index)

    def _slow_down(self, index: int) -> None:
        """Set how slow a device is now, from all its pauses that overlap."""
        pauses = [pause for device, pause in self._paused if device == index]
        in_rounds = self.simulation.in_rounds
        ends = [to_ticks(one.end or 0, in_rounds) for one in pauses if one.factor is None]
        factors = [one.factor for one in pauses if one.factor is not None]
        self.paused_until.pop(index, None)
        if ends or index in self.paused_by_user:
            self.paused_until[index] = max(ends, default=0)
        self.slowdowns[index] = max(factors, default=1.0)
