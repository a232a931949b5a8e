"""`FaultInjector`: applies a scenario to a run, with its channels, partitions, crashes and pauses.

The classes in `emulators.engine.scenarios` only describe faults, and here they happen. A message
first passes its `Channel`, which may duplicate, lose, corrupt or delay it. If there is a partition
or a crashed device, it then passes `deliver_unless_blocked`, and finally it reaches the timing
model.

Every random decision is drawn from the choices of the run, so the seed reproduces the faults too.
A fault that is planned for a time is a timer of the scheduler. One that is planned for a round is
carried out when that round begins, because a round can last longer than usual.
"""

from __future__ import annotations

from collections.abc import Callable
from copy import copy
from dataclasses import replace
from functools import partial
from heapq import heapify, heappop, heappush
from operator import itemgetter
from typing import TYPE_CHECKING, Any, Protocol

from emulators.engine.events.envelopes import (
    ARRIVES,
    DESTINATION,
    LOST_IN_TRANSIT,
    SENDER,
    SERIAL,
    Outage,
    RawEnvelope,
    as_envelope,
)
from emulators.engine.events.model import FAULT_NOTICE
from emulators.engine.kernel.scheduler import Scheduler, Task
from emulators.engine.scenarios.byzantine import Liar
from emulators.engine.scenarios.byzantine_table import Byzantine
from emulators.engine.scenarios.config_table import (
    DeviceChoice,
    TimeSpec,
    is_in_rounds,
    to_ticks,
    with_unit,
)
from emulators.engine.scenarios.faults import Corruption, Crash, Partition, Pause
from emulators.engine.scenarios.latency import Latency, LatencySampler
from emulators.engine.scenarios.network import Network, without_timing
from emulators.engine.scenarios.topology import TopologyGraph
from emulators.engine.simulation.device_lifecycle import DeviceLifecycle
from emulators.engine.simulation.observers import Observers
from emulators.engine.simulation.port import Port, Transmit
from emulators.engine.simulation.timing.interface import Timing, with_arrival_time
from emulators.MessageStub import MessageStub
from emulators.support.base.old_rules import OldRules
from emulators.support.base.time_units import NEVER, ROUND, Limits

if TYPE_CHECKING:
    from emulators.engine.scenarios.attack import ChannelOverride
    from emulators.engine.simulation.transport import Transport

    class _FaultyRun(Protocol):
        """What the fault injector, and the parts that build on it, need of a run."""

        old_rules: OldRules
        scheduler: Scheduler
        observers: Observers
        timing: Timing
        lifecycle: DeviceLifecycle
        limits: Limits
        ports: dict[Any, Port]
        transport: Transport
        number_of_rounds: int
        fifo: bool | str
        fault_injector: FaultInjector | None

        @property
        def in_rounds(self) -> bool: ...
        @property
        def liars(self) -> set[int]: ...
        def is_fifo_channel(self, source: int, destination: int) -> bool: ...
        def record_loss(
            self,
            device: Any,
            envelope: RawEnvelope,
            reason: str = "",
            outage: Outage | None = None,
        ) -> None: ...
        def duplicate_message(self, device: Any, envelope: RawEnvelope) -> RawEnvelope: ...
        def count_step(self, receiver: Port | None) -> None: ...
        def log(self, index: int, text: str) -> None: ...


FaultCallback = Callable[[], Any]
"""A function that begins or ends a fault."""
_ZERO_LATENCY = Latency("constant", value=0)


class ChannelBehavior:
    """The faults, latency and ordering of a channel. Channels with the same rules share one.

    `usual` has the settings "loss" and "duplicate", which are probabilities, "fifo" and "latency".
    If the latency is None, there are no samplers, and the timing model's own latency applies.
    """

    def __init__(
        self,
        fault_injector: FaultInjector,
        usual: dict[str, Any],
        corruptions: tuple[Corruption, ...] = (),
    ) -> None:
        """Create the behavior from the settings in `usual`, and the rules that corrupt messages."""
        self.loss: float = usual["loss"]
        self.duplicate: float = usual["duplicate"]
        self.fifo: bool = usual["fifo"]
        self.corruptions = corruptions
        self.sample_latency: LatencySampler | None = None
        self.sample_round_latency: LatencySampler | None = None
        latency: Latency | None = usual["latency"]
        if latency:
            if fault_injector.initial_unit:
                latency = latency.with_unit(fault_injector.initial_unit)
            # Under `swap_converts_nothing`, a channel outlasts a swap, and so needs both.
            choices = fault_injector.choices
            self.sample_latency = latency.make_sampler(choices, in_rounds=False)
            self.sample_round_latency = latency.make_sampler(choices, in_rounds=True)

    def with_override(self, override: ChannelOverride) -> ChannelBehavior:
        """Return a copy of this behavior for a message that has a latency or a loss of its own."""
        behavior = copy(self)
        if override.is_spared:
            behavior.loss = 0.0
        latency = override.latency
        if latency is not None:
            behavior.sample_latency = lambda: latency
            behavior.sample_round_latency = lambda: latency
        return behavior


class Channel:
    """The channel from one device to the port `target`.

    Its methods are on the hot path, so envelopes are plain tuples here.
    """

    __slots__ = ("behavior", "draw_random", "fault_injector", "last_arrival", "overrides", "target")

    def __init__(
        self, target: Port, behavior: ChannelBehavior, fault_injector: FaultInjector
    ) -> None:
        self.target = target
        self.behavior = behavior
        self.fault_injector = fault_injector
        self.draw_random: Callable[[], float] = fault_injector.choices.random
        self.last_arrival = 0
        """On a FIFO channel, the time or the round at which the latest message arrives."""
        self.overrides: dict[int, ChannelOverride] = {}
        """The exceptions to `behavior`, by the serial number of their message."""

    def transmit(self, envelope: RawEnvelope, is_copied: bool = False) -> None:
        """Send a message through the channel, which may duplicate, lose, corrupt or delay it.

        `is_copied` is set for a duplicate and its original, so that neither is duplicated again.
        """
        behavior = self.behavior
        if self.overrides and envelope[SERIAL] in self.overrides:
            behavior = behavior.with_override(self.overrides[envelope[SERIAL]])
        draw_random = self.draw_random
        injector = self.fault_injector
        simulation = injector.simulation
        # A probability of 0 must not use up a random number.
        if behavior.duplicate and not is_copied and draw_random() < behavior.duplicate:
            duplicate = simulation.duplicate_message(self.target.index, envelope)
            self.transmit(envelope, is_copied=True)
            self.transmit(duplicate, is_copied=True)
            return
        if behavior.loss and draw_random() < behavior.loss:
            injector.lose(envelope, LOST_IN_TRANSIT)
            return
        if behavior.corruptions:
            envelope = self._apply_corruptions(envelope)

        if simulation.timing.in_rounds:
            envelope = self._apply_round_latency(envelope, behavior)
        elif behavior.fifo or behavior.sample_latency is not None:
            envelope = self._apply_latency(envelope, behavior)

        if injector.has_barriers:
            injector.deliver_unless_blocked(envelope, self.target)
        else:
            simulation.timing.put(self.target, envelope)

    def _apply_latency(self, envelope: RawEnvelope, behavior: ChannelBehavior) -> RawEnvelope:
        """Return the envelope with its time of arrival on this channel, in an asynchronous run.

        A channel without a latency of its own keeps the time that the envelope already has. On a
        FIFO channel, a message never arrives before the previous one.
        """
        if behavior.sample_latency is None:
            arrives = envelope[ARRIVES]
        else:
            arrives = self.fault_injector.simulation.scheduler.now + behavior.sample_latency()
        if behavior.fifo:
            arrives = max(arrives, self.last_arrival)
            self.last_arrival = arrives
        return with_arrival_time(envelope, arrives)

    def _apply_round_latency(self, envelope: RawEnvelope, behavior: ChannelBehavior) -> RawEnvelope:
        """Decide in which round a message arrives, and return its envelope with that arrival.

        A message that takes more than one round is also recorded in `due_rounds` of the transport.
        """
        simulation = self.fault_injector.simulation
        next_round = simulation.number_of_rounds + 1
        if behavior.sample_round_latency is None:
            due_round = next_round
        else:
            due_round = simulation.number_of_rounds + behavior.sample_round_latency() // ROUND
        # The run's option `fifo` is not part of the behavior, and only orders each round's inbox.
        if behavior.fifo or (self.overrides and simulation.fifo is True):
            due_round = max(due_round, self.last_arrival)
            self.last_arrival = due_round
        if due_round <= next_round:
            return envelope
        simulation.transport.due_rounds[envelope[SERIAL]] = due_round
        return with_arrival_time(envelope, envelope[ARRIVES] + (due_round - next_round) * ROUND)

    def _apply_corruptions(self, envelope: RawEnvelope) -> RawEnvelope:
        """Let each corruption rule try to change the message, and report each change."""
        injector = self.fault_injector
        for corruption in self.behavior.corruptions:
            corrupted = corruption.corrupt(envelope, injector.choices)
            if corrupted is not None:
                envelope = corrupted
                injector.simulation.observers.emit("corrupt", self.target.index, envelope)
        return envelope


class ActivePartition:
    """A partition that currently separates the groups of devices in `sides`.

    With `hold`, messages between the sides wait until it heals. Otherwise they are lost.
    """

    def __init__(self, sides: list[list[int]], hold: bool) -> None:
        self.sides = sides
        self.holds_messages = hold
        self._side_of = {device: number for number, side in enumerate(sides) for device in side}

    def separates(self, one: int, other: int) -> bool:
        """Return whether two devices are on different sides. A device on no side reaches all."""
        side_of = self._side_of
        return one in side_of and other in side_of and side_of[one] != side_of[other]


class FaultInjector:
    """The network of one run, which applies the topology and the faults of its scenario.

    An adversary and the user cause their faults through it too.
    """

    def __init__(self, simulation: _FaultyRun, network: Network, number_of_devices: int) -> None:
        network.validate(number_of_devices)
        self.simulation = simulation
        self.network = network
        self.number_of_devices = number_of_devices
        self.choices = simulation.scheduler.choices

        # Messages.
        self.entry_point: Transmit = self.transmit
        """The stage that takes each message. It is `transmit`, until the user intercepts them."""
        self.has_barriers = False
        """Whether a partition or a crash currently blocks any messages."""
        self.held_by_serial: dict[int, RawEnvelope] = {}
        """The messages that an adversary or the user holds back, and the `WaitingCopies`."""
        self._behaviors: dict[Any, ChannelBehavior] = {}  # by the rules that apply
        self._channels: dict[tuple[int, int], Channel | None] = {}  # None if it has no effect
        self._partitions: list[ActivePartition] = []
        self._held_by_partitions: list[tuple[RawEnvelope, Port]] = []

        # Devices.
        self.paused_until: dict[int, int] = {}
        """The paused devices, each with the end of its pause, or 0 if no time is set for that."""
        self.paused_by_user: set[int] = set()
        self.slowdowns: dict[int, float] = {}
        """By which factor the waits of each device are longer. The default is 1."""
        self.byzantine_behaviors: dict[int, Liar] = {}
        self.byzantine_entries: dict[int, Byzantine] = {}
        """The scenario's entry for each Byzantine device, by the index that this run has drawn."""
        self.truthful_so_far: set[int] = set()
        """The devices with a built-in Byzantine behavior that has not affected any message yet."""
        self.class_overrides = simulation.lifecycle.class_overrides
        self._active_pauses: list[tuple[int, Pause]] = []
        self._sleeping_tasks: set[Task] = set()  # those that sleep until their pause is over
        self._down_until: dict[int, int] = {}  # the crashed devices that lose their messages
        simulation.lifecycle.before_restart = self.reconnect

        # Planned faults.
        self.caused_faults: list[tuple[str, Crash | Partition | Pause]] = []
        """The scenario's timed faults that have happened, each with the name of its kind."""
        self._round_actions: list[tuple[int, int, FaultCallback]] = []
        """A heap of (round, serial number, action). The serial number breaks ties."""
        self._last_planned_time = -1  # before the start of the run, as long as nothing is planned
        self._have_timed_faults_ended = False
        self.initial_unit = ""
        """After a swap, the unit that the run began with, ``r`` or ``s``, and otherwise empty."""
        self._time_of_round_zero = 0  # after a swap, the scenario's rounds are counted from here

        # All of the following can draw random numbers, so recordings depend on their order.
        self.graph: TopologyGraph | None = None
        if network.topology is not None:
            self.graph = network.topology.build_graph(number_of_devices, self.choices)
        for byzantine in network.byzantine:
            self._add_byzantine_device(byzantine)
        self._planned_pauses = [
            (self.resolve_device(pause.device), pause) for pause in network.pauses
        ]
        self._planned_partitions = [
            (partition, partition.resolve_sides(number_of_devices, self.choices))
            for partition in network.partitions
        ]
        self._planned_crashes = [
            (self.resolve_device(crash.device), crash) for crash in network.crashes
        ]

    # -- the devices that a scenario names

    def resolve_device(self, chosen: DeviceChoice) -> int:
        """Return the index of a device that a scenario names as a number, "last" or "any".

        For "any", the index is drawn at random.
        """
        if chosen == "any":
            return self.choices.below(self.number_of_devices)
        if chosen == "last":
            return self.number_of_devices - 1
        return int(chosen)

    def _add_byzantine_device(self, byzantine: Byzantine) -> None:
        """Make a device Byzantine, as a scenario asks.

        Either it gets a built-in behavior that alters its messages, or it runs another class.
        """
        index = self.resolve_device(byzantine.device)
        self.byzantine_entries[index] = byzantine
        if byzantine.behaviour:
            self.truthful_so_far.add(index)
        else:
            self.truthful_so_far.discard(index)  # An earlier entry may name the same device.
        behavior = byzantine.create_liar(index, self.number_of_devices, self.choices)
        if behavior is not None:
            self.byzantine_behaviors[index] = behavior
        else:
            self.class_overrides[index] = byzantine.kind  # the class that it runs instead

    def apply_byzantine_behavior(self, index: int, message: MessageStub) -> list[MessageStub]:
        """Return what a Byzantine device sends in place of `message`, which this may change."""
        behavior = self.byzantine_behaviors[index]
        if index not in self.truthful_so_far:
            return behavior.sends(message)
        fields = dict(vars(message))
        messages = behavior.sends(message)
        # The built-in behaviors drop a message, or assign to its fields.
        if not messages or any(value is not fields[name] for name, value in vars(message).items()):
            self.truthful_so_far.remove(index)
            kind = "lie" if messages else "omit"
            self.simulation.observers.emit(FAULT_NOTICE, index, (kind, None))
        return messages

    # -- channels

    def transmit(self, target: Port, envelope: RawEnvelope) -> None:
        """Send a message through its channel, which is created when it is first used."""
        sender = envelope[SENDER]
        ends = (sender, target.index)
        try:
            channel = self._channels[ends]
        except KeyError:
            channel = self._create_channel(sender, target)
            self._channels[ends] = channel
        if channel is None:  # it would have no effect on the message
            self.simulation.timing.put(target, envelope)
        else:
            channel.transmit(envelope)

    def _create_channel(self, sender: int, target: Port) -> Channel | None:
        """Create the channel from `sender` to `target`, or return None if it would do nothing."""
        if sender != target.index:
            return Channel(target, self.channel_behavior(sender, target.index), self)
        # The messages of a device to itself may have a latency, but never any faults.
        latency = self.network.latency if self.network.delay_self else _ZERO_LATENCY
        if latency is None:  # the latency of the timing model applies
            return None
        settings = {"loss": 0.0, "duplicate": 0.0, "fifo": self.network.fifo, "latency": latency}
        return Channel(target, ChannelBehavior(self, settings), self)

    def override_channel(self, envelope: RawEnvelope, override: ChannelOverride) -> None:
        """Give one message its own latency, or exempt it from losses, as `override` says.

        Call this before the message enters its channel. A device's message to itself is left alone,
        unless the scenario delays such messages.
        """
        sender = envelope[SENDER]
        target = self.simulation.ports[envelope[DESTINATION]]
        if sender == target.index and not self.network.delay_self:
            return
        ends = (sender, target.index)
        channel = self._channels.get(ends)
        if channel is None:
            channel = self._create_channel(sender, target)
        if channel is None:  # a device's channel to itself, which had nothing to do until now
            fifo = self.simulation.is_fifo_channel(*ends)
            settings = {"loss": 0.0, "duplicate": 0.0, "fifo": fifo, "latency": None}
            channel = Channel(target, ChannelBehavior(self, settings), self)
        channel.overrides[envelope[SERIAL]] = override
        self._channels[ends] = channel

    def channel_behavior(self, source: int, destination: int) -> ChannelBehavior:
        """Return how a channel behaves: as the whole network does, unless its link has rules."""
        network = self.network
        link_rules = tuple(rule for rule in network.links if rule.applies_to(source, destination))
        corruptions = tuple(
            rule for rule in network.corruptions if rule.applies_to(source, destination)
        )
        key = (link_rules, corruptions)
        if key not in self._behaviors:
            settings: dict[str, Any] = {
                "loss": network.loss,
                "duplicate": network.duplicate,
                "latency": network.latency,
                "fifo": network.fifo,
            }
            for rule in link_rules:
                settings = rule.override(settings)
            self._behaviors[key] = ChannelBehavior(self, settings, corruptions)
        return self._behaviors[key]

    def deliver_unless_blocked(self, envelope: RawEnvelope, target: Port) -> None:
        """Hand a message to the timing model, unless a partition or a crash blocks it."""
        arrives = envelope[ARRIVES]
        sender = envelope[SENDER]
        for partition in self._partitions:
            if partition.separates(sender, target.index):
                if partition.holds_messages:
                    self._held_by_partitions.append((envelope, target))
                else:
                    self.lose(envelope, "partition", outage=Outage.PARTITION)
                return
        if arrives < self._down_until.get(target.index, 0):
            self.lose(envelope, f"device {target.index} is down", outage=Outage.CRASH)
        else:
            self.simulation.timing.put(target, envelope)

    def blocks(self, sender: int, destination: int) -> bool:
        """Return whether a partition or a crash blocks the messages on a channel."""
        is_separated = any(split.separates(sender, destination) for split in self._partitions)
        return is_separated or destination in self._down_until

    def lose(self, envelope: RawEnvelope, reason: str, outage: Outage | None = None) -> None:
        """Report that a message is lost, with the reason."""
        destination = as_envelope(envelope).destination
        self.simulation.record_loss(int(destination), envelope, reason, outage)

    # -- scheduling faults

    def begin(self) -> None:
        """Schedule all partitions, pauses and crashes of the scenario when the run begins."""
        for partition, sides in self._planned_partitions:
            start = partial(self._start_planned_partition, partition, sides)
            self._schedule(partition.start, start)
        for index, pause in self._planned_pauses:
            self._schedule(pause.start, partial(self._start_planned_pause, index, pause))
        for index, crash in self._planned_crashes:
            self._schedule(crash.at, partial(self._crash_as_planned, index, crash))

    def _schedule(self, when: TimeSpec, action: FaultCallback) -> None:
        """Schedule an action for a round or a time of the scenario.

        If `when` is a time that has already come, call the action at once.
        """
        time = self._time_of(when)
        if self._is_counted_in_rounds(when) and not self.initial_unit:
            self._schedule_in_round(round(time / ROUND), action)
        elif time <= self.simulation.scheduler.now:
            action()
        else:
            self.schedule_at(time, action)

    def _time_of(self, when: TimeSpec) -> int:
        """Convert a round or a time of the scenario to ticks since the start of the run."""
        in_rounds = self.simulation.in_rounds
        when = with_unit(when, self.initial_unit)
        origin = self._time_of_round_zero if is_in_rounds(when, in_rounds) else 0
        return origin + to_ticks(when, in_rounds)

    def _schedule_after(self, delay: TimeSpec, action: FaultCallback) -> int:
        """Schedule an action after a delay, and return the time in ticks at which it is expected.

        The time is only an estimate if the delay counts rounds.
        """
        simulation = self.simulation
        delay = with_unit(delay, self.initial_unit)
        delay_in_ticks = to_ticks(delay, simulation.in_rounds)
        time = simulation.scheduler.now + delay_in_ticks
        if self._is_counted_in_rounds(delay):
            rounds = max(1, round(delay_in_ticks / ROUND))
            self._schedule_in_round(simulation.number_of_rounds + rounds, action)
        else:
            self.schedule_at(time, action)
        return time

    def _is_counted_in_rounds(self, time: TimeSpec) -> bool:
        """Return whether the run is synchronous, and a time of the scenario is given in rounds."""
        # In a synchronous run, a time without a unit means rounds.
        return self.simulation.in_rounds and is_in_rounds(time, in_rounds=True)

    def schedule_at(self, time: int, action: FaultCallback) -> None:
        """Schedule the beginning or the end of a fault for a time in ticks."""
        self._last_planned_time = max(self._last_planned_time, time)
        self.simulation.scheduler.call_at(time, action)

    def _schedule_in_round(self, round_number: int, action: FaultCallback) -> None:
        """Schedule an action for the start of a round, after those that it already has."""
        serial = self.simulation.scheduler.next_serial()
        heappush(self._round_actions, (round_number, serial, action))

    def begin_round(self, number: int) -> None:
        """Carry out the actions that are scheduled for round `number` or an earlier one."""
        while self._round_actions:
            due_round, _, action = self._round_actions[0]
            if due_round > number:
                return
            heappop(self._round_actions)
            action()

    @property
    def has_pending_faults(self) -> bool:
        """Whether a scheduled fault has yet to begin or to end."""
        now = self.simulation.scheduler.now
        return self.has_pending_round_faults or self._last_planned_time >= now

    @property
    def has_pending_round_faults(self) -> bool:
        """Whether a fault is scheduled to begin or to end in a later round."""
        return bool(self._round_actions)

    def end_timed_faults(self) -> None:
        """End all random faults and all delays, because a schedule takes over the run.

        Held messages are released, pauses end, and faults that were planned for later are dropped.
        Crashes, and partitions that lose messages, now last forever. The caller cancels the timers.
        """
        self._have_timed_faults_ended = True
        self.network = without_timing(self.network) or Network()
        self._behaviors.clear()
        self._channels.clear()
        self._round_actions.clear()
        self._last_planned_time = -1
        self._down_until = dict.fromkeys(self._down_until, NEVER)
        for partition in list(self._partitions):
            if partition.holds_messages:
                self.heal(partition)
        for serial in sorted(self.held_by_serial):
            envelope = self.held_by_serial.pop(serial)
            self.transmit(self.simulation.ports[as_envelope(envelope).destination], envelope)

        paused = self.paused_by_user | {index for index, _ in self._active_pauses}
        self.paused_by_user.clear()
        self._active_pauses.clear()
        for index in sorted(paused):
            self._update_pause_and_slowdown(index)
            self.simulation.observers.emit("resume", index)

    def convert_rounds_to_times(self) -> None:
        """Reschedule the actions of later rounds by time, because the run stops having rounds."""
        simulation = self.simulation
        for due_round, _, action in sorted(self._round_actions):
            delay = (due_round - simulation.number_of_rounds) * ROUND
            self.schedule_at(simulation.scheduler.now + delay, action)
        self._round_actions.clear()

    def prepare_for_swap(self, default_latency: Latency | None) -> None:
        """Keep the scenario's meaning when the run is about to switch between sync and async.

        A time without a unit keeps the unit that the run began with. From the first swap on, faults
        follow the clock, because the count of rounds stands still in async. `default_latency` is
        for the channels that the scenario gives no latency.
        """
        simulation = self.simulation
        scheduler = simulation.scheduler
        if not self.initial_unit:
            self.initial_unit = "r" if simulation.in_rounds else "s"
            if simulation.in_rounds:
                self._time_of_round_zero = scheduler.now - simulation.number_of_rounds * ROUND
            self.network = replace(self.network, latency=self.network.latency or default_latency)

        # The next timing model delivers all messages in transit at once, so no channel has to wait
        # for its latest one, and a message that a partition holds must not be overtaken.
        self._behaviors.clear()
        self._channels.clear()
        for port in simulation.ports.values():
            port.last_arrival_from.clear()
        self._held_by_partitions = [
            (with_arrival_time(envelope, scheduler.now), port)
            for envelope, port in self._held_by_partitions
        ]

        for index in list(self.paused_until):
            self._update_pause_and_slowdown(index)
        # A task that went on sleeping through its pause would hold up the round for all others.
        timers = scheduler.timers
        scheduler.ready.extend(item for _, _, item in timers if item in self._sleeping_tasks)
        timers[:] = [timer for timer in timers if timer[-1] not in self._sleeping_tasks]
        heapify(timers)
        self._sleeping_tasks.clear()

    # -- partitions

    def _start_planned_partition(self, partition: Partition, sides: list[list[int]]) -> None:
        """Start a partition of the scenario, and schedule its healing if it has any."""
        self.caused_faults.append(("partition", partition))
        active_partition = self.start_partition(sides, hold=partition.hold)
        if partition.heal is not None:
            self._schedule(partition.heal, partial(self.heal, active_partition))

    def start_partition(self, sides: list[list[int]], hold: bool = False) -> ActivePartition:
        """Separate groups of devices, and return the partition, which `heal` can end.

        It also blocks the messages that are in transit, which they are until they are received.
        With `hold`, they wait and are not lost.
        """
        partition = ActivePartition(sides, hold)
        self._partitions.append(partition)
        self.has_barriers = True
        self.simulation.observers.emit("partition", device=None, subject=sides)
        for port in self.simulation.ports.values():
            for envelope in self.simulation.timing.withdraw(port):
                self.deliver_unless_blocked(envelope, port)
            if not self.simulation.old_rules.partition_spares_inboxes:
                self._block_unread_messages(port, partition)
        return partition

    def _block_unread_messages(self, port: Port, partition: ActivePartition) -> None:
        for envelope in sorted(port.inbox, key=itemgetter(SERIAL)):
            if partition.separates(envelope[SENDER], port.index):
                self.simulation.transport.remove_in_transit(envelope[SERIAL])
                self.deliver_unless_blocked(envelope, port)

    def toggle_link(self, one: int, other: int) -> None:
        """Cut the link between two devices, or repair it if it is already cut."""
        # A cut link is a partition with a single device on each side.
        sides = [[one], [other]]
        for partition in self._partitions:
            if sorted(partition.sides) == sorted(sides):
                self.heal(partition)
                return
        self.start_partition(sides)

    def heal(self, split: ActivePartition) -> None:
        """End the partition `split`, and deliver the held messages that nothing else blocks."""
        if split not in self._partitions:  # the user has already healed it
            return
        self._partitions.remove(split)
        self._update_barriers()
        self.simulation.observers.emit("heal", device=None, subject=split.sides)
        held = self._held_by_partitions
        self._held_by_partitions = []
        for envelope, port in held:
            arrives = max(as_envelope(envelope).arrives, self.simulation.scheduler.now)
            self.deliver_unless_blocked(with_arrival_time(envelope, arrives), port)

    def heal_all(self) -> None:
        """End all partitions."""
        for partition in list(self._partitions):
            self.heal(partition)

    @property
    def partition_sides(self) -> list[list[list[int]]]:
        """The groups of devices of each current partition."""
        return [partition.sides for partition in self._partitions]

    def _update_barriers(self) -> None:
        """Recompute `has_barriers`: whether a partition or a crash blocks any messages."""
        self.has_barriers = bool(self._partitions or self._down_until)

    def held_messages(self) -> list[RawEnvelope]:
        """Return the messages that a partition, an adversary or the user holds back."""
        envelopes = [envelope for envelope, _ in self._held_by_partitions]
        envelopes.extend(self.held_by_serial.values())
        return envelopes

    def remove_held(self, serial: int) -> tuple[Port, RawEnvelope] | None:
        """Remove a held message, and return the port of its destination and its envelope.

        Return None if no message with this serial number is held back.
        """
        if serial in self.held_by_serial:
            envelope = self.held_by_serial.pop(serial)
            return self.simulation.ports[as_envelope(envelope).destination], envelope
        for position, (envelope, port) in enumerate(self._held_by_partitions):
            if as_envelope(envelope).serial == serial:
                del self._held_by_partitions[position]
                return port, envelope
        return None

    # -- crashes

    def _crash_as_planned(self, index: int, crash: Crash) -> None:
        """Carry out a crash of the scenario, unless the device is no longer running."""
        port = self.simulation.ports[index]
        if port.ended:
            return
        self.caused_faults.append(("crash", crash))
        schedule_recovery = None
        if crash.recovery is not None:
            recover = partial(self._recover_as_planned, port, crash)
            schedule_recovery = partial(self._schedule_after, crash.recovery, recover)
        self.crash(
            port,
            back=schedule_recovery,
            keeps_inbox=crash.inbox == "kept",
            is_switch_off=crash.is_switch_off,
        )

    def _recover_as_planned(self, port: Port, crash: Crash) -> None:
        self.caused_faults.append(("restart", crash))
        self.recover(port, stable=crash.storage == "stable")

    def crash(
        self,
        port: Port,
        back: Callable[[], int] | None,
        keeps_inbox: bool = False,
        is_switch_off: bool = False,
    ) -> None:
        """Crash a device. Unless `keeps_inbox`, it loses all messages that arrive before a restart.

        `back` is None if no restart is planned. Otherwise it is a function that returns the time
        of the restart, for which the caller schedules `recover`. It is called right after the
        crash, so it can do that scheduling itself.
        """
        simulation = self.simulation
        if back is not None:
            simulation.lifecycle.expect_restart()
        simulation.lifecycle.crash(port, is_switch_off=is_switch_off)
        restart_time = NEVER if back is None else back()
        if not keeps_inbox:
            self._down_until[port.index] = restart_time
            self.has_barriers = True
            # Deliver its messages anew, which loses those that arrive before the restart.
            for envelope in simulation.timing.withdraw(port, arrived=True):
                self.deliver_unless_blocked(envelope, port)
        simulation.lifecycle.stop_if_all_ended()

    def reconnect(self, port: Port) -> None:
        """Let a restarting device receive again. Messages that arrived in its downtime are lost."""
        if port.index not in self._down_until:
            return
        del self._down_until[port.index]
        self._update_barriers()
        # There are such messages only if the restart comes later than was expected.
        for envelope in list(port.inbox):
            if as_envelope(envelope).arrives < self.simulation.scheduler.now:
                port.inbox.remove(envelope)
                self.lose(envelope, f"device {port.index} is down", outage=Outage.CRASH)
        heapify(port.inbox)

    def recover(self, port: Port, stable: bool = True) -> None:
        """Carry out the planned restart of a device.

        With `stable`, the device gets back the attributes that it keeps in stable storage.
        """
        lifecycle = self.simulation.lifecycle
        lifecycle.stop_expecting_restart()
        if port.ended:  # the user may have restarted it already
            lifecycle.restart(port, stable=stable)
        lifecycle.stop_if_all_ended()

    # -- pauses and slowdowns

    def has_pauses(self, index: int) -> bool:
        """Return whether the scenario pauses a device, or slows it down, at some time."""
        return any(device == index for device, _ in self._planned_pauses)

    def wait_out_pause(self, port: Port) -> None:
        """Suspend the running task of a device for as long as the device is paused."""
        simulation = self.simulation
        scheduler = simulation.scheduler
        task = scheduler.current_task()
        if task is None or task.owner is not port:
            return
        while self._is_paused_round_by_round(port.index):
            simulation.timing.wait_for_round(port, task)
        if not simulation.in_rounds:
            # A loop, because another pause may begin during this one.
            while self.paused_until.get(port.index, 0) > scheduler.now:
                self._sleeping_tasks.add(task)
                scheduler.pause(self.paused_until[port.index] - scheduler.now)
                if task not in self._sleeping_tasks:  # a swap has woken it
                    self.wait_out_pause(port)
                    return
                self._sleeping_tasks.remove(task)

    def _hold_running_task(self) -> None:
        port = self.simulation.scheduler.current_owner()
        if port is not None and port.index in self.paused_until:
            self.wait_out_pause(port)

    def _is_paused_round_by_round(self, index: int) -> bool:
        """Return whether a device is paused, and has to check in each round whether it still is.

        Normally, a device sleeps through its pause in one go. That does not work for the user's
        pause, whose end is unknown, or in a synchronous run, where a sleep holds up the round.
        """
        if index in self.paused_by_user:
            return True
        return self.simulation.in_rounds and index in self.paused_until

    def wait_with_slowdown(self, port: Port) -> None:
        """Wait for a device's next round, stretched by its slowdown, and then for any pause."""
        simulation = self.simulation
        scheduler = simulation.scheduler
        task = port.current_task()
        factor = self.slowdowns.get(port.index, 1.0)
        started_at = scheduler.now
        simulation.timing.wait_for_round(port, task)
        if simulation.in_rounds:
            # The wait above was the first of `factor` rounds.
            for _ in range(round(factor) - 1):
                if self._have_timed_faults_ended:
                    break
                simulation.timing.wait_for_round(port, task)
        elif not self._have_timed_faults_ended:
            waited = scheduler.now - started_at
            scheduler.pause(round(waited * (factor - 1)))
        self.wait_out_pause(port)

    def _start_planned_pause(self, index: int, pause: Pause) -> None:
        """Start a pause or slowdown of the scenario, and schedule its end if it has one."""
        port = self.simulation.ports[index]
        if not port.ended or index in self._down_until:  # A crashed device may come back.
            self.caused_faults.append(("pause", pause))
        self._active_pauses.append((index, pause))
        self._update_pause_and_slowdown(index)
        slowdown = None if pause.factor is None else f"{pause.factor:g} times slower"
        self.simulation.observers.emit("pause", index, slowdown)
        if pause.end is not None:
            self._schedule(pause.end, partial(self._end_planned_pause, index, pause))

    def _end_planned_pause(self, index: int, pause: Pause) -> None:
        """End a pause or slowdown of the scenario. Others that overlap with it stay in effect."""
        self._active_pauses.remove((index, pause))
        self._try_to_resume(index)

    def pause_device(self, index: int) -> None:
        """Pause a device for the user, until `resume_device` is called."""
        self.paused_by_user.add(index)
        self._update_pause_and_slowdown(index)
        self.simulation.observers.emit("pause", index)

    def resume_device(self, index: int) -> None:
        """End the user's pause of a device, if there is one."""
        if index in self.paused_by_user:
            self.paused_by_user.remove(index)
            if not self._try_to_resume(index):
                self.simulation.observers.emit("log", index, "the scenario keeps it paused")

    def _try_to_resume(self, index: int) -> bool:
        """Resume a device whose pause has ended, unless another pause still holds it."""
        self._update_pause_and_slowdown(index)
        old_rules = self.simulation.old_rules
        if index in self.paused_until and not old_rules.every_pause_ends_with_resume:
            return False
        self.simulation.observers.emit("resume", index)
        return True

    def _update_pause_and_slowdown(self, index: int) -> None:
        """Recompute `paused_until` and `slowdowns` for a device, whose pauses may overlap.

        Of several pauses the latest end counts, and of several slowdowns the largest factor. A
        pause that has no end time, such as the user's, counts as ending at 0.
        """
        end_times = []
        factors = []
        for device, pause in self._active_pauses:
            if device != index:
                continue
            if pause.factor is None:  # the device stands still altogether
                end_times.append(self._time_of(pause.end or 0))
            else:
                factors.append(pause.factor)
        self.paused_until.pop(index, None)
        if end_times or index in self.paused_by_user:
            self.paused_until[index] = max(end_times, default=0)
        self.slowdowns[index] = max(factors, default=1.0)

        run = self.simulation
        if index not in self.paused_until:
            run.lifecycle.release_timers(run.ports[index])
        elif not run.old_rules.paused_device_may_go_on:
            run.lifecycle.hold_timers(run.ports[index])
            run.scheduler.after_wait = self._hold_running_task
